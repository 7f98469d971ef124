/**
 * Eager aggregation (Yan and Larson, 1995) for the columnar engine. A query that groups facts by the strings of their
 * dimensions is first grouped by the numeric join keys, below the joins. The joins and the strings then see one row per
 * key instead of one per fact.
 */

import { type AggregateDescriptor, type Expression, splitAggregate } from '../../../../engine/index.ts';
import {
  columnOf,
  columnUidsOfAll,
  isExecutionConstant,
  isVolatile,
  readsAnyColumn,
  readsOnlyColumns,
  substituteColumns,
  uidsOf,
} from '../../plan/expressions.ts';
import type { AggregateCall, Aggregation, LogicalPlan, PlanColumn } from '../../plan/logical-plan.ts';
import { propagatesNullFrom } from '../../plan/null-rejection.ts';
import { aggregation } from '../../plan/plan-builders.ts';
import { expressionsOf, mapChildren, mapOwnExpressions } from '../../plan/plan-walk.ts';
import { usesOnlyColumnar } from '../access-path.ts';
import { estimateRows } from '../cardinality.ts';
import { newColumn, type OptimizerContext } from '../optimizer-context.ts';

/** With fewer rows, a second aggregation costs more to compile than it saves. */
const MIN_INPUT_ROWS = 5000;
/** The partial aggregation must leave at most this share of the rows that the whole one would read. */
const MAX_GROUPS_PER_ROW = 0.25;
/** Aggregates that may read the other side of a join, because repeated rows do not change them. */
const IDEMPOTENT_AGGREGATES: ReadonlySet<string> = new Set(['min', 'max']);
const SPLITTABLE_AGGREGATES: ReadonlySet<string> = new Set(['count', 'sum', 'avg', 'min', 'max']);

export function aggregateEagerly(plan: LogicalPlan, context: OptimizerContext): LogicalPlan {
  const rebuilt = mapChildren(plan, (child) => aggregateEagerly(child, context));
  if (rebuilt.kind !== 'aggregation' || rebuilt.groupBy.length === 0) return rebuilt;
  const input = rebuilt.child.kind === 'expand' ? rebuilt.child.child : rebuilt.child;
  if (input.kind !== 'join' || !usesOnlyColumnar(input) || estimateRows(input) < MIN_INPUT_ROWS) return rebuilt;
  if (!rebuilt.aggregates.every(({ descriptor }) => isSplittable(descriptor))) return rebuilt;
  const groups = [...rebuilt.groupBy, ...(input === rebuilt.child ? [] : expressionsOf(rebuilt.child))];
  if (groups.some(isVolatile) || !groups.some(({ type }) => type.class === 'string')) return rebuilt;
  const [best] = pushdownTargets(input, groups, rebuilt.aggregates).sort((one, other) => one.groups - other.groups);
  return best === undefined || best.groups > estimateRows(input) * MAX_GROUPS_PER_ROW
    ? rebuilt
    : splitAroundJoin(rebuilt, best, context);
}

/** The arguments are computed for rows that the joins drop, so they must not fail for some rows. Exact sums have no order. */
function isSplittable({ name, distinct, args }: AggregateDescriptor): boolean {
  return SPLITTABLE_AGGREGATES.has(name) && !distinct && args.every(cannotOverflow);
}

const MAX_PRECISION = 65;

/** Arithmetic whose result fits into the widest DECIMAL cannot overflow. */
function cannotOverflow(expression: Expression): boolean {
  const { class: typeClass, length } = expression.type;
  if (expression.kind !== 'call') return typeClass === 'int' || typeClass === 'decimal';
  const { name, args } = expression;
  const isArithmetic = ['+', '-', '*', 'to decimal'].includes(name) || (name === '/' && isExecutionConstant(args[1]!));
  return isArithmetic && typeClass === 'decimal' && length < MAX_PRECISION && args.every(cannotOverflow);
}

/** An input of the joins that can be aggregated by `keys`, which are its columns that are read above it. */
interface PushdownTarget {
  readonly input: LogicalPlan;
  readonly keys: readonly PlanColumn[];
  readonly groups: number;
}

function readsOnlyColumnsOf(own: ReadonlySet<number>, { descriptor }: AggregateCall): boolean {
  return descriptor.args.every((arg) => readsOnlyColumns(arg, own));
}

/** Returns whether the aggregate skips the rows that an outer join has filled with NULL, or is not computed below it. */
function ignoresNullExtendedRows(own: ReadonlySet<number>, call: AggregateCall): boolean {
  return !readsOnlyColumnsOf(own, call) || call.descriptor.args.some((arg) => propagatesNullFrom(arg, own));
}

/** `above` are the expressions above `plan`, apart from the aggregates. */
function pushdownTargets(
  plan: LogicalPlan,
  above: readonly Expression[],
  calls: readonly AggregateCall[],
): PushdownTarget[] {
  if (plan.kind !== 'join' || (plan.type !== 'inner' && plan.type !== 'left')) return [];
  const needed = [...above, ...plan.conditions];
  return [plan.left, plan.right].flatMap((input) => {
    const own = uidsOf(input.columns);
    if (plan.type === 'left' && input === plan.right && !calls.every((call) => ignoresNullExtendedRows(own, call)))
      return [];
    const others = calls.filter((call) => !readsOnlyColumnsOf(own, call)).map(({ descriptor }) => descriptor);
    if (
      others.some(({ name, args }) => !IDEMPOTENT_AGGREGATES.has(name) || args.some((arg) => readsAnyColumn(arg, own)))
    )
      return [];
    const read = columnUidsOfAll(needed);
    const keys = input.columns.filter(({ uid }) => read.has(uid));
    const deeper = pushdownTargets(input, needed, calls);
    // Equal integers and dates are identical, so a group's key can stand for those of its rows.
    if (keys.length === 0 || keys.some(({ type }) => type.class !== 'int' && type.name !== 'date')) return deeper;
    const groups = estimateRows({ kind: 'distinct', child: input, columns: keys });
    const isReduced = groups <= estimateRows(input) * MAX_GROUPS_PER_ROW;
    return isReduced ? [{ input, keys, groups }, ...deeper] : deeper;
  });
}

function splitAroundJoin(plan: Aggregation, { input, keys }: PushdownTarget, context: OptimizerContext): Aggregation {
  const own = uidsOf(input.columns);
  const columns = keys.map((key) => newColumn(columnOf(key), context));
  const renamed = new Map(keys.map(({ uid }, i) => [uid, columnOf(columns[i] as PlanColumn)]));
  const partials: AggregateCall[] = [];
  const aggregates = plan.aggregates.map((call): AggregateCall => {
    const halves = readsOnlyColumnsOf(own, call) ? splitAggregate(call.descriptor, context.resolveOptions) : undefined;
    if (halves === undefined) return call;
    const results = halves.partial.map((descriptor) => {
      const type = { ...descriptor.type, nullable: true };
      const column = { uid: context.nextUid(), type, name: `partial ${descriptor.name}` };
      partials.push({ uid: column.uid, descriptor });
      columns.push(column);
      return columnOf(column);
    });
    return { uid: call.uid, descriptor: halves.final(results) };
  });
  const partial: Aggregation = { ...aggregation(input, keys.map(columnOf), columns), aggregates: partials };
  const replace = (node: LogicalPlan): LogicalPlan => {
    if (node === input) return partial;
    const rebuilt = node.kind === 'join' || node.kind === 'expand' ? mapChildren(node, replace) : node;
    return rebuilt === node ? node : mapOwnExpressions(rebuilt, (expression) => substituteColumns(expression, renamed));
  };
  const groupBy = plan.groupBy.map((expression) => substituteColumns(expression, renamed));
  return { ...plan, child: replace(plan.child), groupBy, aggregates };
}
