/** Rewrites the definitions of vector indexes for the binlog, in the form that `indexLine` gives MySQL. */

import { isVectorIndex, type TableInfo } from '../../../../engine/index.ts';
import type * as ddl from '../../../../parser/index.ts';
import { indexLine } from '../show-create.ts';
import { isVectorRequest } from '../vector-index.ts';
import { constraintsOf, type TableStatement } from './ignored-clauses.ts';

/** Returns the vector indexes of the table in the order of their creation, so those of the last statement come last. */
function vectorIndexLines(table: TableInfo): string[] {
  return table.indexes
    .filter(isVectorIndex)
    .sort((one, other) => one.id - other.id)
    .map((index) => indexLine(table, index));
}

/** `node` has only the actions that took effect, and `table` is their result. */
export function editVectorIndexes(editor: ddl.DdlTextEditor, node: TableStatement, table: TableInfo): void {
  const lines = vectorIndexLines(table);
  for (const constraint of constraintsOf(node).toReversed()) {
    if (constraint.kind === 'index' && isVectorRequest(constraint)) editor.replace(constraint, lines.pop() ?? '');
  }
}

/** Returns the ALTER TABLE that stands for CREATE VECTOR INDEX, or undefined for any other statement. */
export function createdVectorIndex(node: ddl.Statement, tableName: string, table: TableInfo): string | undefined {
  if (node.kind !== 'create-index' || !isVectorRequest(node)) return undefined;
  return `ALTER TABLE ${tableName} ADD ${vectorIndexLines(table).at(-1)}`;
}
