/**
 * Matches expressions to functional indexes and to indexed generated columns. An expression is replaced by its column if
 * both are equal in every row (`agreement.ts`), so ordinary index selection applies to it. Otherwise its conditions may
 * imply others on the column (`implied-conditions.ts`). Expressions are compared by the SQL text stored in the schema.
 */

import { type ColumnInfo, coercibilityOf, type Expression, type TableInfo } from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { isLeafKind, quoteIdentifier } from '../../../parser/index.ts';
import { columnOf, columnUids } from '../plan/expressions.ts';
import type { ExpressionBinder } from './bind-expression.ts';
import { ExpressionText } from './expression-text.ts';
import type { ClauseName, IndexedExpression, ScopeColumn } from './scope.ts';
import { agreementOf } from './stored-copies/agreement.ts';
import { withApproximateCopy } from './stored-copies/implied-conditions.ts';

export const INDEXABLE_CLAUSES: ReadonlySet<ClauseName> = new Set(['where clause', 'on clause', 'order clause']);

/** For each function, the argument positions that may hold an indexed array. */
const ARRAY_ARGUMENT_POSITIONS: Readonly<Record<string, readonly number[]>> = {
  'member of': [1],
  json_contains: [0],
  json_overlaps: [0, 1],
};

/** The stored text of `CAST(x AS CHAR(n))`, with or without COLLATE. A functional index on a long text needs the cast. */
const CAST_TO_CHAR =
  /^(?:\(cast\((.*) as char\((\d+)\) charset \w+\) collate \w+\)|cast\((.*) as char\((\d+)\) charset \w+\))$/s;

/** Returns the expressions whose values an indexed generated column holds after a conversion to its type. */
export function equivalentExpressions(table: TableInfo, info: ColumnInfo, column: ScopeColumn): IndexedExpression[] {
  const text = info.generated?.text;
  if (text === undefined || info.elementType !== undefined) return [];
  if (!table.indexes.some(({ columns }) => columns.some(({ columnOffset }) => columnOffset === info.offset))) return [];
  const cast = CAST_TO_CHAR.exec(text);
  const whole = info.isIndexExpression === true ? [] : [{ text, column, isConverted: true }];
  if (cast === null) return whole;
  // The cast may also convert to another character set, which `agreementOf` sees only in the column's type.
  if (!text.includes(` charset ${info.type.collation.charset})`)) return whole;
  return [
    ...whole,
    { text: cast[1] ?? cast[3] ?? '', column, isConverted: true, castLength: Number(cast[2] ?? cast[4]) },
  ];
}

/** Returns the column that replaces the expression, or undefined. `bindPlain` binds the expression as it is written. */
export function bindIndexedExpression(
  binder: ExpressionBinder,
  indexed: readonly IndexedExpression[],
  node: ast.Expression,
  bindPlain: () => Expression,
): Expression | undefined {
  // Literals and plain column names are never the expression of a functional index.
  if (isLeafKind(node.kind) || !INDEXABLE_CLAUSES.has(binder.clause)) return undefined;
  // In ORDER BY, the replacement would no longer match the same expression in GROUP BY or DISTINCT.
  const isOrder = binder.clause === 'order clause' && binder.block.isUngrouped !== true;
  const found = matchIndexedExpression(
    binder,
    indexed.filter(({ arrayOffset, isConverted }) => arrayOffset === undefined && !(isOrder && isConverted === true)),
    node,
  );
  return found.length === 0 ? undefined : withStoredCopy(binder, bindPlain(), found);
}

/** Returns the column that equals `plain` in every row, or else `plain`, with the column that approximates it. */
function withStoredCopy(
  { context, block }: ExpressionBinder,
  plain: Expression,
  found: readonly IndexedExpression[],
): Expression {
  const { sqlMode } = context.environment;
  const { columns } = block.scope;
  const read = columnUids(plain);
  // A virtual column that depends on the time zone had the writer's value in the stored copy.
  if (columns.some((column) => read.has(column.uid) && (column.base ?? column).storedUid !== undefined)) return plain;
  const holders = found.flatMap(({ text, column, isConverted = false, castLength }) => {
    if (castLength !== undefined && column.type.name !== 'varchar') return [];
    const type = { ...column.type, length: Math.min(column.type.length, castLength ?? column.type.length) };
    const agreement = agreementOf({ value: plain, text, type, isDeclared: isConverted }, sqlMode);
    return agreement === undefined ? [] : [{ column: columnOf(column), type, agreement, isConverted }];
  });
  const holder = holders.find(({ agreement }) => agreement === 'exact') ?? holders[0];
  if (holder === undefined) return plain;
  const { column, type, agreement, isConverted } = holder;
  if (agreement !== 'exact') {
    const cutAt = type.name === 'varchar' && type.length < plain.type.length ? type.length : undefined;
    const refusesInvalidDates = sqlMode.noZeroDate && sqlMode.noZeroInDate && !sqlMode.allowInvalidDates;
    const mayBeMissing = agreement === 'parsed' && !refusesInvalidDates;
    if (mayBeMissing && !type.nullable) return plain;
    return withApproximateCopy(plain, { column, agreement, cutAt, mayBeMissing });
  }
  if (plain.type.class !== 'string') return column;
  // The hidden column of a functional index has the collation that an earlier version may have derived differently.
  if (!isConverted && plain.type.collation.id === column.type.collation.id) return column;
  const coercibility = coercibilityOf(plain);
  if (plain.type.collation === column.type.collation) return { ...column, coercibility };
  return { kind: 'call', name: 'cast', args: [column], type: plain.type, coercibility };
}

/** Annotates a MEMBER OF, JSON_CONTAINS or JSON_OVERLAPS call with the multi-valued indexes on its array argument. */
export function withMultiValuedIndexColumns(
  binder: ExpressionBinder,
  node: ast.Expression,
  bound: Expression,
): Expression {
  if (bound.kind !== 'call' || !INDEXABLE_CLAUSES.has(binder.clause)) return bound;
  const args = node.kind === 'member-of' ? [node.operand, node.array] : node.kind === 'call' ? node.args : [];
  const arrays = binder.block.scope.indexed.filter(({ arrayOffset }) => arrayOffset !== undefined);
  for (const argument of args.length === 2 ? (ARRAY_ARGUMENT_POSITIONS[bound.name] ?? []) : []) {
    const offsets = matchIndexedExpression(binder, arrays, args[argument] as ast.Expression).map(
      ({ arrayOffset }) => arrayOffset as number,
    );
    const uids = [...columnUids(bound.args[argument] as Expression)];
    if (offsets.length > 0) return { ...bound, indexed: { argument, offsets, uids } };
  }
  return bound;
}

function matchIndexedExpression(
  { context, block, clause }: ExpressionBinder,
  indexed: readonly IndexedExpression[],
  node: ast.Expression,
): readonly IndexedExpression[] {
  if (indexed.length === 0) return [];
  const named: ScopeColumn[] = [];
  let isForeign = false;
  const printer = new ExpressionText({
    introducers: true,
    query: () => {
      isForeign = true;
      return '';
    },
    column: (reference) => {
      const column = block.scope.find(reference, clause);
      if (column === undefined) isForeign = true;
      else named.push(column);
      return quoteIdentifier((column?.base ?? column)?.origin?.column ?? '');
    },
  });
  const text = printer.print(node);
  const [first] = named;
  if (isForeign || first === undefined) return [];
  const found = indexed.filter(
    ({ text: known, column }) => known === text && named.every((other) => isOfSameRow(other, column)),
  );
  if (found.length === 0) return found;
  for (const column of named) context.requireColumnAccess(column);
  // The expression matches the index only with these literals.
  context.pinLiterals(node);
  return found;
}

function isOfSameRow(one: ScopeColumn, other: ScopeColumn): boolean {
  return one.relation === other.relation && one.base?.relation === other.base?.relation;
}
