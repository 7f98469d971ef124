/**
 * Divides the work of a plan among threads. Every thread runs the same copy of the plan (a fragment), but some scans
 * return only that thread's share of their rows. A subplan is *divided* if the threads together return each of its rows
 * once, and *whole* if every thread has all of its rows.
 */

import type { Expression, FieldType } from '../../../engine/index.ts';
import { isVolatile } from '../../planning/plan/expressions.ts';
import {
  mapPhysicalChildren,
  type PhysicalExchange,
  type PhysicalHashJoin,
  type PhysicalPlan,
  type PhysicalScan,
  type PhysicalWindow,
  physicalChildren,
} from '../../planning/plan/physical-plan.ts';
import { columnOf } from '../compute/pipeline/key-filter.ts';
import { operatorCost, rowsOf, SPLIT_ROW, scanCost, sendingCost } from './operator-costs.ts';

/** How the rows of a scan are shared out: in blocks (morsels) that threads claim, or by the value of one column. */
export type Split = { readonly kind: 'morsels' } | { readonly kind: 'key'; readonly column: number };

/** What the planning needs to know about the data and the running statement. */
export interface Circumstances {
  readonly threads: number;
  tableRows(scan: PhysicalScan): number;
  /** Returns an upper bound of the number of distinct values in a column, or 0 if it cannot be split by a hash. */
  valuesIn(scan: PhysicalScan, column: number): number;
  /** Returns whether the zone maps of a column that can be split assign most blocks to one thread. */
  isClustered(scan: PhysicalScan, column: number): boolean;
  /** Returns whether the expression can neither warn nor fail, so that several threads may repeat it. */
  isQuiet(expression: Expression): boolean;
  /** Returns the estimated time of a subplan that is computed before the threads start. */
  timeOf(plan: PhysicalPlan): number;
}

/** A subplan as the threads run it. */
export interface Fragment {
  readonly plan: PhysicalPlan;
  readonly original: PhysicalPlan;
  /** `input`: computed once beforehand, and given to every thread. `plan` is then a placeholder. */
  readonly role: 'divided' | 'whole' | 'input';
  readonly split?: Split;
  readonly children: readonly Fragment[];
  /** The estimated elapsed time in nanoseconds. */
  readonly time: number;
}

/** A hash of fewer values than this would give the threads unequal shares. */
const FEWEST_VALUES = 256;
/** Splitting by a column with few values is slower in proportion to this, because its largest values dominate. */
const SKEW = 10;
/** The share of extra time for the blocks that belong to several threads. */
const STRIPE_ENDS = 0.15;
/** Statistics can underestimate the distinct values of skewed strings a hundredfold. At least this share is assumed. */
const LEAST_DISTINCT_SHARE = 0.25;

/** Returns a node without an input, whose rows come from another thread. */
export function placeholder({ columns, estimatedRows }: PhysicalPlan): PhysicalExchange {
  return { kind: 'exchange', columns, estimatedRows, child: { kind: 'values', columns, estimatedRows, rows: [] } };
}

export function fastest<T extends { readonly time: number }>(options: readonly (T | undefined)[]): T | undefined {
  return options.reduce((best, option) => (best && !(option && option.time < best.time) ? best : option), undefined);
}

/** Returns the expressions of the plan's top operator, or undefined if threads do not run that operator. */
function expressionsOf(plan: PhysicalPlan): readonly Expression[] | undefined {
  switch (plan.kind) {
    case 'scan':
      return plan.isColumnar === true ? plan.conditions : undefined;
    case 'filter':
      return plan.isConstant === true ? undefined : plan.conditions;
    case 'project':
      return plan.expressions;
    case 'hash-join':
      return [...plan.leftKeys, ...plan.rightKeys, ...plan.conditions];
    case 'aggregate':
      if (plan.isOrdered === true) return undefined;
      return [
        ...plan.groupBy,
        ...plan.aggregates.flatMap(({ descriptor: { args, orderBy } }) => [
          ...args,
          ...orderBy.map(({ expression }) => expression),
        ]),
      ];
    case 'expand':
      return plan.groups;
    case 'distinct':
      return [];
    case 'set-operation':
      return plan.operator === 'union' && plan.all ? [] : undefined;
    case 'top-n':
      return plan.items.map(({ expression }) => expression);
    case 'window':
      return [
        ...plan.partitionBy,
        ...plan.orderBy.map(({ expression }) => expression),
        ...plan.calls.flatMap(({ descriptor }) => descriptor.args),
      ];
    default:
      return undefined;
  }
}

/** Returns whether the top operator gives the same results in any thread. */
export function isMovable(plan: PhysicalPlan): boolean {
  return expressionsOf(plan)?.some(isVolatile) === false;
}

export class Division {
  readonly #known = new WeakMap<PhysicalPlan, Map<number | undefined, Fragment | undefined>>();
  readonly #wholes = new WeakMap<PhysicalPlan, Fragment>();
  readonly #circumstances: Circumstances;

  constructor(circumstances: Circumstances) {
    this.#circumstances = circumstances;
  }

  /**
   * Returns the fastest way to divide the plan, if there is one. With `by`, all rows that are equal in that output
   * column are in the same thread.
   */
  divide(plan: PhysicalPlan, by?: number): Fragment | undefined {
    const known = this.#known.get(plan) ?? new Map<number | undefined, Fragment | undefined>();
    this.#known.set(plan, known);
    if (!known.has(by)) known.set(by, isMovable(plan) ? this.#divide(plan, by) : undefined);
    return known.get(by);
  }

  /** Returns `plan`, which stands for `original`, over its divided inputs. */
  over(
    plan: PhysicalPlan,
    inputs: readonly (Fragment | undefined)[],
    original: PhysicalPlan = plan,
  ): Fragment | undefined {
    if (!inputs.every((input) => input !== undefined)) return undefined;
    // All threads build the hash table of a join whose right side is whole.
    const isRepeated = plan.kind === 'hash-join' && inputs[1]!.role !== 'divided';
    const repeated = isRepeated ? operatorCost({ ...plan, left: NO_ROWS }) : 0;
    const time = repeated + (operatorCost(this.withLikelyGroups(plan)) - repeated) / this.#circumstances.threads;
    return combined(plan, original, 'divided', inputs, time);
  }

  /** Returns the plan with a cautious estimate of its groups. Sending many more than expected would be very slow. */
  withLikelyGroups<Plan extends PhysicalPlan>(plan: Plan): Plan {
    if (plan.kind !== 'aggregate' && plan.kind !== 'distinct') return plan;
    const { child } = plan;
    const keys = plan.kind === 'distinct' ? child.columns.keys() : plan.groupBy.flatMap((key) => columnOf(key) ?? []);
    const strings = [...keys].filter((key) => child.columns[key]!.type.class === 'string');
    const most = Math.min(rowsOf(child), Math.max(0, ...strings.map((key) => this.#valuesBelow(child, key))));
    return { ...plan, estimatedRows: Math.max(plan.estimatedRows, most * LEAST_DISTINCT_SHARE) };
  }

  /** Returns an upper bound of the distinct values in a column that comes from a scan, and otherwise 0. */
  #valuesBelow(plan: PhysicalPlan, column: number | undefined): number {
    if (column === undefined) return 0;
    if (plan.kind === 'scan') return plan.isColumnar === true ? this.#circumstances.valuesIn(plan, column) : 0;
    if (plan.kind === 'filter') return this.#valuesBelow(plan.child, column);
    if (plan.kind === 'project') return this.#valuesBelow(plan.child, columnOf(plan.expressions[column]));
    if (plan.kind !== 'hash-join') return 0;
    const width = plan.left.columns.length;
    return column < width ? this.#valuesBelow(plan.left, column) : this.#valuesBelow(plan.right, column - width);
  }

  #divide(plan: PhysicalPlan, by: number | undefined): Fragment | undefined {
    switch (plan.kind) {
      case 'scan':
        return this.#scan(plan, by);
      case 'filter':
        return this.over(plan, [this.divide(plan.child, by)]);
      case 'project':
        if (by === undefined) return this.over(plan, [this.divide(plan.child)]);
        return this.#byKey(plan, [plan.expressions[by]]);
      case 'expand':
        return by === undefined ? this.over(plan, [this.divide(plan.child)]) : undefined;
      case 'set-operation':
        // The hash of another type depends on its scale or collation.
        if (by !== undefined && plan.children.some(({ columns }) => columns[by]!.type.class !== 'int'))
          return undefined;
        return this.over(
          plan,
          plan.children.map((child) => this.divide(child, by)),
        );
      case 'hash-join':
        return this.#join(plan, by);
      case 'aggregate':
        return this.#byKey(plan, by === undefined ? plan.groupBy : [plan.groupBy[by]]);
      case 'window':
        return this.#window(plan, by);
      case 'distinct': {
        const keys = by === undefined ? plan.columns.map((_, column) => column) : [by];
        return this.over(plan, [fastest(keys.map((key) => this.divide(plan.child, key)))]);
      }
      default:
        return undefined;
    }
  }

  /** Divides the operator's input by one of `keys`. */
  #byKey(
    plan: Extract<PhysicalPlan, { readonly child: PhysicalPlan }>,
    keys: readonly (Expression | undefined)[],
  ): Fragment | undefined {
    return this.over(plan, [this.#byOneOf(plan.child, keys)]);
  }

  #byOneOf(plan: PhysicalPlan, keys: readonly (Expression | undefined)[]): Fragment | undefined {
    const columns = keys.flatMap((key) => {
      const column = columnOf(key);
      return column !== undefined && compareAlike(key!.type, plan.columns[column]!.type) ? [column] : [];
    });
    return fastest(columns.map((column) => this.divide(plan, column)));
  }

  /** A sort is divided only below a window, because any other operator may rely on the order of all its rows. */
  #window(plan: PhysicalWindow, by: number | undefined): Fragment | undefined {
    const { child, partitionBy } = plan;
    const keys = partitionBy.filter((key) => by === undefined || columnOf(key) === by);
    if (child.kind !== 'sort') return this.#byKey(plan, keys);
    return child.items.some(({ expression }) => isVolatile(expression))
      ? undefined
      : this.over(plan, [this.#byKey(child, keys)]);
  }

  #scan(original: PhysicalScan, by: number | undefined): Fragment | undefined {
    const { threads, tableRows, valuesIn, isClustered } = this.#circumstances;
    const rows = tableRows(original);
    const scan = { plan: original, original, role: 'divided', children: [] } as const;
    const time = scanCost(original, rows) / threads;
    if (by === undefined) return { ...scan, split: { kind: 'morsels' }, time };
    const values = valuesIn(original, by);
    if (values < Math.min(FEWEST_VALUES, rows) || values === 0) return undefined;
    // Unless zone maps decide, every thread repeats the scan's filters, and then tests the rows that are left.
    const splitting = isClustered(original, by)
      ? time * STRIPE_ENDS
      : time * (threads - 1) + rowsOf(original) * SPLIT_ROW * (1 + SKEW / Math.log2(values + 1));
    return { ...scan, split: { kind: 'key', column: by }, time: time + splitting };
  }

  /** The left side is always divided. The right side is whole, or is divided by the same integer key. */
  #join(plan: PhysicalHashJoin, by: number | undefined): Fragment | undefined {
    const { left, right, type } = plan;
    const width = left.columns.length;
    const options: (Fragment | undefined)[] = [];
    if (by === undefined || by < width) {
      const divided = this.divide(left, by);
      options.push(divided && this.over(plan, [divided, this.#whole(right)]));
    }
    for (const [k, leftKey] of plan.leftKeys.entries()) {
      const rightKey = plan.rightKeys[k]!;
      const [leftColumn, rightColumn] = [columnOf(leftKey), columnOf(rightKey)];
      if (leftColumn === undefined || rightColumn === undefined) continue;
      // NOT IN depends on whether any right row is NULL.
      if (leftKey.type.class !== 'int' || rightKey.type.class !== 'int' || type === 'null-aware-anti') continue;
      if (by !== undefined && by !== leftColumn && !(type === 'inner' && by === width + rightColumn)) continue;
      const divided = this.divide(left, leftColumn);
      if (divided === undefined) continue;
      options.push(this.over(plan, [divided, this.divide(right, rightColumn)]));
      options.push(this.over(plan, [divided, this.#whole(right)]));
    }
    return fastest(options);
  }

  /** Every thread repeats a subplan of scans, filters and joins. Any other subplan becomes an input. */
  #whole(plan: PhysicalPlan): Fragment {
    const known = this.#wholes.get(plan);
    if (known !== undefined) return known;
    const { isQuiet, tableRows, timeOf } = this.#circumstances;
    const isRepeatable = REPEATED.has(plan.kind) && isMovable(plan) && expressionsOf(plan)!.every(isQuiet);
    let whole: Fragment;
    if (isRepeatable) {
      const inputs = physicalChildren(plan).map((child) => this.#whole(child));
      const time = plan.kind === 'scan' ? scanCost(plan, tableRows(plan)) : operatorCost(plan);
      whole = combined(plan, plan, 'whole', inputs, time);
    } else {
      const time = timeOf(plan) + sendingCost(plan);
      whole = { plan: placeholder(plan), original: plan, role: 'input', children: [], time };
    }
    this.#wholes.set(plan, whole);
    return whole;
  }
}

function compareAlike(one: FieldType, other: FieldType): boolean {
  return one.class === other.class && (one.class !== 'string' || one.collation === other.collation);
}

/** These operators return the same rows in every thread. A group's values, for example, may depend on the order. */
const REPEATED: ReadonlySet<PhysicalPlan['kind']> = new Set(['scan', 'filter', 'project', 'hash-join']);

const NO_ROWS: PhysicalPlan = { kind: 'values', columns: [], estimatedRows: 0, rows: [] };

function combined(
  plan: PhysicalPlan,
  original: PhysicalPlan,
  role: Fragment['role'],
  children: readonly Fragment[],
  ownTime: number,
): Fragment {
  const time = children.reduce((sum, child) => sum + child.time, ownTime);
  return { plan, original, role, children, time };
}

/** A node of the plan that the threads run. */
export interface FragmentNode extends Pick<Fragment, 'plan' | 'original' | 'role' | 'split'> {}

/** Builds the plan of a fragment from new nodes, and returns them. The root comes last. */
export function nodesOf(fragment: Fragment, into: FragmentNode[] = []): readonly FragmentNode[] {
  const children = fragment.children.map((child) => nodesOf(child, into).at(-1)!.plan);
  const { plan, original, role, split } = fragment;
  const own = role === 'input' ? plan : mapPhysicalChildren(plan, () => children.shift()!);
  into.push({ plan: { ...own }, original, role, ...(split && { split }) });
  return into;
}
