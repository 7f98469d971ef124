/** Functional indexes. Each expression key part is backed by a hidden generated column. */

import type { ColumnId } from '../../../base/index.ts';
import {
  type ColumnInfo,
  type FieldType,
  fieldTypes,
  jsonValueCollation,
  plainColumn,
  sqlErrors,
} from '../../../engine/index.ts';
import { type CastType, type Expression, parseStoredExpression } from '../../../parser/index.ts';
import { expressionText } from '../../planning/binder/expression-text.ts';
import { bindRowExpression } from '../../planning/binder/table-expression.ts';
import { findNamed } from '../../schema/find-named.ts';
import { columnNamesIn } from './column-dependents.ts';
import type { DdlContext } from './ddl-context.ts';
import { checkExpression } from './expression-rules.ts';

/** The default name of an index whose first part is an expression. */
export const FUNCTIONAL_INDEX = 'functional_index';

/** MySQL treats longer string results as TEXT. */
const MAX_VARCHAR_RESULT_LENGTH = 512;

const JSON_ARRAY_TYPE: FieldType = { ...fieldTypes.json(), nullable: true };
const ELEMENT_TYPES: ReadonlySet<string> = new Set('signed unsigned decimal date datetime time char binary'.split(' '));

/** The table that an index is built for. Its hidden columns are appended to `columns`. */
export interface IndexedTable {
  readonly columns: ColumnInfo[];
  nextColumnId: number;
}

/**
 * Adds the hidden column for the key part at `position` of an index, and returns its offset. Throws MySQL's errors for
 * invalid functional indexes (3753 to 3762, 3800).
 */
export function addExpressionColumn(
  context: DdlContext,
  table: IndexedTable,
  expression: Expression,
  index: string,
  position: number,
): number {
  const { columns } = table;
  const offset = columns.length;
  if (expression.kind === 'column') throw sqlErrors.functionalIndexOnField();
  const named = columns.filter((column) => column.isIndexExpression !== true);
  checkExpression({ kind: 'functional index', name: index }, expression, named);
  const isArray = expression.kind === 'cast' && expression.type.array === true;
  if (isArray) checkArrayElementType(expression.type);
  const type = expressionType(context, expression, named);
  columns.push({
    ...plainColumn(offset, unusedName(`_V$_${index}_${position}`, columns), isArray ? JSON_ARRAY_TYPE : type),
    ...(isArray && { elementType: type.class === 'string' ? { ...type, collation: jsonValueCollation } : type }),
    id: table.nextColumnId++ as ColumnId,
    generated: { text: expressionText(expression, named), stored: false },
    invisible: true,
    isIndexExpression: true,
  });
  return offset;
}

/** Throws 1235. */
function checkArrayElementType({ name, length, charset }: CastType): void {
  if (!ELEMENT_TYPES.has(name)) throw sqlErrors.notSupportedYet(`CAST-ing data to array of ${name.toUpperCase()}`);
  if ((name === 'char' || name === 'binary') && (length === undefined || length > MAX_VARCHAR_RESULT_LENGTH))
    throw sqlErrors.notSupportedYet('CAST-ing data to array of char/binary BLOBs');
  if (charset !== undefined && charset !== 'utf8mb4' && charset !== 'binary')
    throw sqlErrors.notSupportedYet('specifying charset for multi-valued index');
}

/** The longest start of a name that leaves room for a numeric suffix. */
const MAX_STEM_LENGTH = 60;

/** Returns the name, with a numeric suffix if it is taken. */
export function unusedName(name: string, taken: readonly { readonly name: string }[]): string {
  let unused = name;
  for (let number = 2; findNamed(taken, unused) !== undefined; number++)
    unused = `${name.slice(0, MAX_STEM_LENGTH)}_${number}`;
  return unused;
}

/**
 * Recomputes the hidden column's type after the columns `before` have changed. Returns the same object if it is
 * unchanged. A collation that an earlier version derived differently stays.
 */
export function refreshHiddenColumnType(
  context: DdlContext,
  column: ColumnInfo,
  columns: readonly ColumnInfo[],
  before: readonly ColumnInfo[],
): ColumnInfo {
  const named = columns.filter((other) => other.isIndexExpression !== true);
  const type = expressionType(context, parseStoredExpression(column.generated?.text ?? ''), named);
  const keepsCollation = [...columnNamesIn(column.generated?.text ?? '')].every(
    (name) => findNamed(before, name)?.type.collation === findNamed(named, name)?.type.collation,
  );
  if (column.elementType !== undefined) return column;
  const { name, length, scale, unsigned, collation } = column.type;
  const isSame =
    type.name === name &&
    type.length === length &&
    type.scale === scale &&
    type.unsigned === unsigned &&
    (keepsCollation || type.collation === collation);
  return isSame ? column : { ...column, type };
}

/** Whether MySQL declares the column nullable. Shoal declares every hidden column so, whatever its expression. */
export function isNullableInMysql(context: DdlContext, column: ColumnInfo, columns: readonly ColumnInfo[]): boolean {
  if (column.isIndexExpression !== true || column.elementType !== undefined) return column.type.nullable;
  const named = columns.filter((other) => other.isIndexExpression !== true);
  return bindRowExpression(parseStoredExpression(column.generated?.text ?? ''), '', named, context.environment).type
    .nullable;
}

function expressionType(context: DdlContext, expression: Expression, columns: readonly ColumnInfo[]): FieldType {
  const { type } = bindRowExpression(expression, '', columns, context.environment);
  if (type.class === 'json') throw sqlErrors.functionalIndexOnJsonOrGeometry();
  if (type.class === 'string' || type.class === 'bytes') {
    const isLong = type.name.endsWith('text') || type.name.endsWith('blob');
    if (isLong || type.length > MAX_VARCHAR_RESULT_LENGTH) throw sqlErrors.functionalIndexOnLob();
  }
  return { ...type, nullable: true };
}
