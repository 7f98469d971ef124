/** Walking, comparing and rewriting bound expressions. All functions are pure and share unchanged subtrees. */

import { flatMap } from '../../../base/index.ts';
import {
  asTruthValue,
  type CallExpression,
  type ColumnExpression,
  type ConstantExpression,
  callsFunction,
  coercibilityOf,
  type Expression,
  fieldTypes,
  functionTraits,
  operandsOf,
} from '../../../engine/index.ts';
import type { ComparisonOperator } from '../../../parser/index.ts';
import { isSameValue } from '../../schema/table/stored-row.ts';
import type { PlanColumn, SortItem } from './logical-plan.ts';

export type ExpressionMap = (expression: Expression) => Expression;

export function columnOf(column: PlanColumn): ColumnExpression {
  return { kind: 'column', index: column.uid, type: column.type, name: column.name };
}

/** Calls `visit` for every column below and including `expression`. */
export function forEachColumn(expression: Expression, visit: (column: ColumnExpression) => void): void {
  if (expression.kind === 'column') visit(expression);
  else if (expression.kind === 'call') for (const arg of expression.args) forEachColumn(arg, visit);
}

export function columnUids(expression: Expression, into = new Set<number>()): Set<number> {
  forEachColumn(expression, (column) => into.add(column.index));
  return into;
}

/** Returns the uids of all columns that the expressions read, added to `into`. */
export function columnUidsOfAll(expressions: readonly Expression[], into = new Set<number>()): Set<number> {
  for (const expression of expressions) columnUids(expression, into);
  return into;
}

/** Returns the arguments if the expression is a call of one of these functions, and otherwise none. */
export function argumentsOf(expression: Expression, ...names: readonly string[]): readonly Expression[] {
  return expression.kind === 'call' && names.includes(expression.name) ? expression.args : [];
}

/** Returns the uids of those expressions that are columns. */
export function bareColumnUids(expressions: readonly Expression[]): Set<number> {
  return new Set(flatMap(expressions, (expression) => (expression.kind === 'column' ? [expression.index] : [])));
}

export function uidsOf(columns: readonly PlanColumn[]): Set<number> {
  const uids = new Set<number>();
  for (const column of columns) uids.add(column.uid);
  return uids;
}

const MAX_COPIED_UIDS = 256;

/** Like `uidsOf`, but may leave out the columns that the expressions do not read, which is faster for a wide join. */
export function uidsReadBy(
  columns: readonly PlanColumn[],
  expressions: readonly Expression[],
  more?: readonly Expression[],
): Set<number> {
  if (columns.length <= MAX_COPIED_UIDS) return uidsOf(columns);
  const read = columnUidsOfAll(expressions, columnUidsOfAll(more ?? []));
  return read.size === 0 ? read : uidsOf(columns.filter(({ uid }) => read.has(uid)));
}

/** True when every column of the expression is in `uids`. */
export function readsOnlyColumns(expression: Expression, uids: ReadonlySet<number>): boolean {
  if (expression.kind === 'column') return uids.has(expression.index);
  return expression.kind !== 'call' || expression.args.every((arg) => readsOnlyColumns(arg, uids));
}

export function readsAnyColumn(expression: Expression, uids: ReadonlySet<number>): boolean {
  if (expression.kind === 'column') return uids.has(expression.index);
  return expression.kind === 'call' && expression.args.some((arg) => readsAnyColumn(arg, uids));
}

/**
 * Rewrites an expression top-down. `replace` returns a new node, or undefined to keep the node and visit its arguments.
 */
export function rewrite(expression: Expression, replace: (node: Expression) => Expression | undefined): Expression {
  const replaced = replace(expression);
  if (replaced !== undefined) return replaced;
  if (expression.kind !== 'call') return expression;
  let changed = false;
  const args = expression.args.map((arg) => {
    const next = rewrite(arg, replace);
    if (next !== arg) changed = true;
    return next;
  });
  return changed ? { ...expression, args } : expression;
}

export function substituteColumns(expression: Expression, byUid: ReadonlyMap<number, Expression>): Expression {
  return rewrite(expression, (node) => (node.kind === 'column' ? byUid.get(node.index) : undefined));
}

/** Changes the index of each column for which `indexOf` returns a new one. */
export function renumberColumns(expression: Expression, indexOf: (old: number) => number | undefined): Expression {
  return rewrite(expression, (node) =>
    node.kind === 'column' ? { ...node, index: indexOf(node.index) ?? node.index } : undefined,
  );
}

export function mapSortItems(items: readonly SortItem[], map: ExpressionMap): SortItem[] {
  return items.map(({ expression, descending }) => ({ expression: map(expression), descending }));
}

/** Returns a function that replaces each column among `from` by the column at the same position of `to`. */
export function columnRenamer(from: readonly Expression[], to: readonly PlanColumn[]): ExpressionMap {
  const uids = new Map(from.flatMap((old, i) => (old.kind === 'column' ? [[old.index, to[i]?.uid] as const] : [])));
  return (expression) => renumberColumns(expression, (uid) => uids.get(uid));
}

/** Returns whether two expressions have the same structure. `expression-index.ts` has the matching hash function. */
export function sameExpression(left: Expression, right: Expression): boolean {
  if (left === right) return true;
  switch (left.kind) {
    case 'column':
      return right.kind === 'column' && left.index === right.index;
    case 'parameter':
      return right.kind === 'parameter' && left.index === right.index;
    case 'constant':
      return right.kind === 'constant' && sameConstant(left, right);
    case 'call':
      return right.kind === 'call' && sameCall(left, right);
  }
}

function sameConstant(left: ConstantExpression, right: ConstantExpression): boolean {
  return (
    left.type.name === right.type.name &&
    left.type.collation === right.type.collation &&
    left.type.scale === right.type.scale &&
    left.isHexLiteral === right.isHexLiteral &&
    left.isBitLiteral === right.isBitLiteral &&
    left.isBooleanLiteral === right.isBooleanLiteral &&
    isSameValue(left.value, right.value)
  );
}

/** The functions whose type is an argument of the call. */
const CASTS: ReadonlySet<string> = new Set(['cast', 'cast as', 'cast to length', 'in fixed digits', 'column value']);

function sameCastTarget({ type: left }: CallExpression, { type: right }: CallExpression): boolean {
  return (
    left.length === right.length &&
    left.scale === right.scale &&
    left.unsigned === right.unsigned &&
    left.collation === right.collation
  );
}

function sameCall(left: CallExpression, right: CallExpression): boolean {
  return (
    left.name === right.name &&
    left.type.name === right.type.name &&
    (!CASTS.has(left.name) || sameCastTarget(left, right)) &&
    sameExpressions(left.args, right.args)
  );
}

export function sameExpressions(left: readonly Expression[], right: readonly Expression[]): boolean {
  return left.length === right.length && left.every((item, i) => sameExpression(item, right[i] as Expression));
}

/** Returns the operands of nested ANDs, in order. A condition that is not a number is converted to one. */
export function conjuncts(expression: Expression): Expression[] {
  return operandsOf('and', asTruthValue(expression));
}

/** Joins conditions with AND or OR. The tree is balanced, so that its depth stays small for long lists. */
export function combineConditions(name: 'and' | 'or', conditions: readonly Expression[]): Expression {
  if (conditions.length === 1) return conditions[0] as Expression;
  const middle = conditions.length >> 1;
  const args = [
    combineConditions(name, conditions.slice(0, middle)),
    combineConditions(name, conditions.slice(middle)),
  ];
  return { kind: 'call', name, args, type: { ...fieldTypes.boolean(), nullable: true } };
}

export function isNull(value: Expression): Expression {
  return { kind: 'call', name: 'is null', args: [value], type: fieldTypes.boolean() };
}

export function isNotNull(value: Expression): Expression {
  return { kind: 'call', name: 'not', args: [isNull(value)], type: fieldTypes.boolean() };
}

/** A volatile expression is never moved, merged or folded. */
export function isVolatile(expression: Expression): boolean {
  return callsFunction(expression, ({ volatility }) => volatility === 'volatile');
}

export function callsWithSideEffects(expression: Expression): boolean {
  return callsFunction(expression, (traits) => traits.hasSideEffects);
}

/** No columns and nothing volatile: one value per execution (free columns count as columns). */
export function isExecutionConstant(expression: Expression): boolean {
  if (expression.kind === 'column') return false;
  if (expression.kind !== 'call') return true;
  return functionTraits(expression.name).volatility !== 'volatile' && expression.args.every(isExecutionConstant);
}

/** Returns whether the expression reads the result of a subquery whose error is raised only if the value is needed. */
export function readsFallibleParameter(expression: Expression): boolean {
  if (expression.kind === 'parameter') return expression.mayFail === true;
  return expression.kind === 'call' && expression.args.some(readsFallibleParameter);
}

/** Returns the parameter through which a subquery reads a column of its outer query. */
export function outerParameter(column: ColumnExpression, index: number): Expression {
  return {
    kind: 'parameter',
    index,
    type: column.type,
    coercibility: coercibilityOf(column),
    isPredicate: column.isPredicate,
  };
}

/** Returns a reference to the column at a position of the input row, as physical plans address columns. */
export function columnAt({ type, name }: Pick<PlanColumn, 'type' | 'name'>, index: number): ColumnExpression {
  return { kind: 'column', index, type, name };
}

export const NULL_CONSTANT: Expression = { kind: 'constant', value: null, type: fieldTypes.null() };

/** Returns `value` where all conditions are true, and NULL elsewhere. Unlike a resolved IF, it keeps the value's type. */
export function nullUnless(conditions: readonly Expression[], value: Expression): Expression {
  if (conditions.length === 0) return value;
  const args = [combineConditions('and', conditions), value, NULL_CONSTANT];
  return { kind: 'call', name: 'if', args, type: { ...value.type, nullable: true } };
}

export function integerConstant(value: number): Expression {
  return { kind: 'constant', value, type: fieldTypes.bigint() };
}

export const COMPARISON_OPERATORS = ['=', '<=>', '<>', '<', '<=', '>', '>='];

/** Maps a comparison operator to the one that has the same result for swapped operands. */
export const SWAPPED_OPERATORS: Readonly<Record<string, string>> = {
  '=': '=',
  '<=>': '<=>',
  '<>': '<>',
  '<': '>',
  '<=': '>=',
  '>': '<',
  '>=': '<=',
};

/** Maps a comparison operator to its negation. `<=>` has none. */
export const NEGATED_OPERATORS: Readonly<Record<string, ComparisonOperator>> = {
  '=': '<>',
  '<>': '=',
  '<': '>=',
  '<=': '>',
  '>': '<=',
  '>=': '<',
};

export function hasSameUids(left: readonly PlanColumn[], right: readonly PlanColumn[]): boolean {
  return left.length === right.length && left.every(({ uid }, i) => uid === right[i]?.uid);
}

export function sameTypedExpression(left: Expression, right: Expression): boolean {
  return sameExpression(left, right) && hasSameTypes(left, right);
}

/** Compares what `sameExpression` ignores, such as the collation of a comparison and the length of a cast. */
function hasSameTypes(left: Expression, right: Expression): boolean {
  const [one, other] = [left.type, right.type];
  if (one.collation !== other.collation || one.unsigned !== other.unsigned) return false;
  if (left.kind !== 'call' || right.kind !== 'call') return true;
  if (one.length !== other.length || one.scale !== other.scale) return false;
  return left.args.every((arg, i) => hasSameTypes(arg, right.args[i] as Expression));
}
