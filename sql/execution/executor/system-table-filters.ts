/**
 * Predicate pushdown into system tables. A condition on one string column, such as TABLE_NAME, is tested on a list of
 * names before their rows are generated, and again on the finished rows.
 *
 * The early test reports nothing. If it raises a warning or an error, all names are kept, so that the later test raises it
 * once, and only for the rows that reach the condition.
 */

import {
  type Batch,
  batchOf,
  type CompiledExpression,
  compileExpression,
  compilePredicate,
  type EvaluationContext,
  type Expression,
  type FieldType,
  type GroupKey,
  groupKeyOf,
  mayTakeLong,
  operandsOf,
} from '../../../engine/index.ts';
import { impliedByOr } from '../../planning/optimizer/rules/implied-conditions.ts';
import { columnUids, conjuncts, isExecutionConstant, isVolatile, rewrite } from '../../planning/plan/expressions.ts';
import type { PhysicalVirtualScan } from '../../planning/plan/physical-plan.ts';
import type { ColumnFilter } from '../../schema/catalog/virtual-schema.ts';
import { tryEvaluate } from './prediction.ts';

/** Creates the filter for one execution of a scan. */
export type FilterFactory = (context: EvaluationContext) => ColumnFilter;

/** Returns the upper-case name of the table's column at a position of the scan's output. */
export function scannedColumn({ table, offsets }: PhysicalVirtualScan, position: number): string {
  return table.info.columns[offsets[position] ?? -1]?.name.toUpperCase() ?? '';
}

/** Returns the conditions that read only the column at `position`, including those that an OR implies. */
export function conditionsOnColumn({ columns, conditions = [] }: PhysicalVirtualScan, position: number): Expression[] {
  if (columns[position]?.type.class !== 'string') return [];
  return conditions.flatMap(conjuncts).flatMap((condition) => {
    const others = columnUids(condition);
    if (!others.delete(position) || isVolatile(condition)) return [];
    const own = others.size === 0 ? [condition] : impliedByOr(condition, new Set([position]), others);
    return own.filter(isCheapCondition);
  });
}

/** The early test does not yield to other sessions. An equality with a name is quick even if the other value is long. */
function isCheapCondition(condition: Expression): boolean {
  const isEquality = condition.kind === 'call' && ['=', '<=>', 'in'].includes(condition.name);
  return isEquality
    ? !condition.args.some(mayTakeLong)
    : !mayTakeLong(condition) || comparedValues(condition) !== undefined;
}

/** Rewrites an expression over one column so that it reads the batches that `batch` makes from lists of names. */
export function rebindToSingleColumn(expression: Expression): {
  readonly expression: Expression;
  batch(names: string[]): Batch;
} {
  const types: FieldType[] = [];
  const moved = rewrite(expression, (node) => {
    if (node.kind !== 'column') return undefined;
    types[0] = node.type;
    return { ...node, index: 0 };
  });
  return { expression: moved, batch: (names) => batchOf([names], types, names.length) };
}

/** Compiles one of the conditions that `conditionsOnColumn` returned. */
export function compileColumnFilter(condition: Expression): FilterFactory {
  const { expression, batch } = rebindToSingleColumn(condition);
  const { select } = compilePredicate(expression);
  const values = comparedValues(condition)?.map(compileExpression);
  return (context) => ({
    select: (names) => evaluateSilently(context, (silent) => select(batch(names), silent)),
    equalTo: values && evaluateSilently(context, (silent) => equalityFilterKeys(values, silent)),
  });
}

/** Runs an evaluation, and returns undefined if it raises a warning or an error. */
export function evaluateSilently<T>(
  context: EvaluationContext,
  evaluate: (silent: EvaluationContext) => T,
): T | undefined {
  context.checkInterrupted();
  return tryEvaluate(context, evaluate);
}

/** Returns the constants of which the column must equal one, if the condition is `=`, IN or an OR of these. */
function comparedValues(condition: Expression): readonly Expression[] | undefined {
  const values: Expression[] = [];
  for (const branch of operandsOf('or', condition)) {
    if (branch.kind !== 'call' || (branch.name !== '=' && branch.name !== 'in')) return undefined;
    const isReversed = branch.name === '=' && branch.args[1]?.kind === 'column';
    const [column, ...others] = isReversed ? branch.args.toReversed() : branch.args;
    if (column?.kind !== 'column') return undefined;
    const { collation } = (values[0] ?? column).type;
    const isComparable = ({ type }: Expression): boolean => type.class === 'string' && type.collation === collation;
    if (!branch.args.every(isComparable) || !others.every(isExecutionConstant)) return undefined;
    for (const value of others) values.push(value);
  }
  return values;
}

function equalityFilterKeys(
  values: readonly CompiledExpression[],
  context: EvaluationContext,
): ColumnFilter['equalTo'] {
  const type = values[0]?.type;
  if (type === undefined) return undefined;
  const keyOf = groupKeyOf(type);
  const keys = new Set<GroupKey>();
  for (const { evaluateRow } of values) {
    const value = evaluateRow([], context);
    if (value !== null) keys.add(keyOf(value));
  }
  return { collation: type.collation, keys };
}
