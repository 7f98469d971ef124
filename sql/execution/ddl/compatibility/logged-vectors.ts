/** Vectors in the binlog. MySQL 8.0 gets a LONGBLOB, and the rest follows in comments that only Shoal executes. */

import { isVectorFunction, type SqlError, sqlErrors } from '../../../../engine/index.ts';
import type * as ast from '../../../../parser/index.ts';
import { type DdlTextEditor, nodesOfKind } from '../../../../parser/index.ts';
import { isStoredCall } from '../../../planning/binder/stored-calls.ts';
import type { DdlContext } from '../ddl-context.ts';
import { columnDefinitionsOf, type TableStatement } from './ignored-clauses.ts';

/** Returns whether the type comes from the binlog of an earlier version of Shoal, in which VECTOR held any bytes. */
export function isLegacyVectorType({ statement }: DdlContext, { name, followsBlob }: ast.DataType): boolean {
  return name === 'vector' && followsBlob !== true && statement.replicatedStep?.isFromShoal === true;
}

export function editVectorColumns(context: DdlContext, editor: DdlTextEditor, node: TableStatement): void {
  if (columnDefinitionsOf(node).some(({ type }) => isLegacyVectorType(context, type)))
    editor.replace('vector-type', 'LONGBLOB');
  else editor.commentOutVectorTypes();
}

/** Returns the error with which MySQL 8.0 refuses a view or a table's expression that computes with vectors. */
export function vectorFunctionError(tree: ast.Statement | ast.Expression): SqlError | undefined {
  if (nodesOfKind(tree, 'cast').some(({ type }) => type.name === 'vector'))
    return sqlErrors.syntaxOfShoalOnly('VECTOR');
  const call = nodesOfKind(tree, 'call').find((each) => isVectorFunction(each.name) && !isStoredCall(each));
  return call && sqlErrors.spDoesNotExist('FUNCTION', call.name);
}
