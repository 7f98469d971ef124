/**
 * Cost-based join reordering. A group of inner joins, with the semi and anti joins above it, is flattened and rebuilt.
 * Small groups compare all left-deep orders by dynamic programming (Selinger), and larger ones are ordered greedily. A
 * semi join whose subquery is unique on the join key becomes an inner join and so may come first. A small subquery is
 * deduplicated for this purpose if that avoids a table scan.
 */

import { memoized } from '../../../../base/index.ts';
import type { Expression } from '../../../../engine/index.ts';
import { columnUidsOfAll } from '../../plan/expressions.ts';
import { hasOneRowPerKey } from '../../plan/functional-dependency.ts';
import type { Join, LogicalPlan } from '../../plan/logical-plan.ts';
import { join, keepColumns, select } from '../../plan/plan-builders.ts';
import { mapChildren } from '../../plan/plan-walk.ts';
import { usesOnlyColumnar } from '../access-path.ts';
import { estimateRows } from '../cardinality.ts';
import { lookupCost, readCost } from '../cost.ts';
import { cheapest, HASH_BUILD_COST } from '../cost-units.ts';
import { equiKeys } from '../equi-keys.ts';
import { type JoinStep, stepCost } from '../join-cost.ts';
import { findLookup } from '../physical-index-join.ts';
import { type JoinCondition, type JoinInput, orderColumnarJoins } from './columnar-join-order.ts';
import { isReorderable, withFlattenedInputs } from './open-join-inputs.ts';

/** More inputs than this are ordered greedily. */
const MAX_EXHAUSTIVE_INPUTS = 10;

/** Avoiding the scan of a table is not worthwhile if it costs less than this share of the subquery. */
const MIN_SCAN_TO_SUBQUERY_RATIO = 0.25;

export function reorderJoins(plan: LogicalPlan): LogicalPlan {
  if (!isReorderable(plan)) return mapChildren(plan, reorderJoins);
  const opened = withFlattenedInputs(plan);
  if (opened !== undefined) return reorderJoins(opened);
  const group = new JoinGroup(plan);
  const joined = select(usesOnlyColumnar(plan) ? group.columnarOrder() : group.rowStoreOrder(), group.left);
  return group.hasMoreColumns ? keepColumns(joined, plan.columns) : joined;
}

/** The best plan found for one set of inputs. */
interface PartialJoinOrder {
  readonly cost: number;
  readonly make: () => LogicalPlan;
}

interface JoinExtension {
  readonly all: bigint;
  readonly join: JoinStep;
  readonly cost: number;
}

class JoinGroup {
  readonly inputs: JoinInput[] = [];
  hasMoreColumns = false;
  /** The conditions that reference fewer than two inputs, and so belong to no join. */
  readonly left: readonly Expression[];
  readonly #expressions: Expression[] = [];
  readonly #filteringJoins: Join[] = [];
  readonly #conditions: readonly JoinCondition[];
  /** The row estimate for each set of inputs, which is independent of their order. */
  readonly #rowsByInputSet = new Map<bigint, number>();
  /** The per-row index lookup cost, by input and set of conditions. */
  readonly #lookupCosts = new Map<string, number>();

  constructor(plan: Join) {
    this.#flattenJoins(plan);
    const places = new Map<number, bigint>();
    const addColumns = (columns: LogicalPlan['columns'], place: number): void => {
      for (const { uid } of columns) places.set(uid, 1n << BigInt(place));
    };
    for (const [i, input] of this.inputs.entries()) addColumns(input.plan.columns, i);
    const needsOf = (expressions: readonly Expression[]): bigint =>
      [...columnUidsOfAll(expressions)].reduce((needs, uid) => needs | (places.get(uid) ?? 0n), 0n);
    for (const { type, right, conditions } of this.#filteringJoins) {
      const input = reorderJoins(right);
      const keys = type === 'semi' ? this.#distinctOnJoinKeys(input, conditions) : undefined;
      if (keys !== undefined) {
        addColumns(keys.columns, this.inputs.length);
        this.inputs.push({ plan: keys, type: 'inner', conditions: [], needs: 0n });
        this.#expressions.push(...conditions);
        this.hasMoreColumns = true;
      } else {
        this.inputs.push({ plan: input, type, conditions, needs: needsOf(conditions) });
      }
    }
    const conditions = this.#expressions.map((expression) => ({ expression, needs: needsOf([expression]) }));
    const isJoining = ({ needs }: JoinCondition): boolean => (needs & (needs - 1n)) !== 0n;
    this.#conditions = conditions.filter(isJoining);
    this.left = conditions.filter((condition) => !isJoining(condition)).map(({ expression }) => expression);
  }

  /**
   * Returns a semi join's subquery if it is unique on the join key, or its distinct keys if looking them up is
   * worthwhile.
   */
  #distinctOnJoinKeys(subquery: LogicalPlan, conditions: readonly Expression[]): LogicalPlan | undefined {
    if (hasOneRowPerKey(subquery, conditions)) return subquery;
    for (const { plan: table, type } of this.inputs) {
      const { left: keys, others } = equiKeys(join('inner', subquery, table, conditions));
      // Values that are distinct in their own type may be equal after a cast, so the keys must be plain columns.
      if (type !== 'inner' || others.length > 0 || keys.some(({ kind }) => kind !== 'column')) continue;
      const uids = columnUidsOfAll(keys);
      const columns = subquery.columns.filter(({ uid }) => uids.has(uid));
      const distinct: LogicalPlan = { kind: 'distinct', child: keepColumns(subquery, columns), columns };
      const lookup = findLookup(join('inner', distinct, table, conditions));
      if (lookup === undefined || readCost(table) < readCost(distinct) * MIN_SCAN_TO_SUBQUERY_RATIO) continue;
      // Without an index into the subquery, the semi join reads all of it too.
      const isReadAnyway = !Number.isFinite(lookupCost(join('semi', table, subquery, conditions), 1));
      const reading = isReadAnyway ? estimateRows(subquery) * HASH_BUILD_COST : readCost(distinct);
      if (reading + lookup.cost < readCost(table) / 2) return distinct;
    }
    return undefined;
  }

  #flattenJoins(plan: LogicalPlan): void {
    if (!isReorderable(plan)) {
      this.inputs.push({ plan: reorderJoins(plan), type: 'inner', conditions: [], needs: 0n });
      return;
    }
    this.#flattenJoins(plan.left);
    if (plan.type === 'inner') {
      this.#flattenJoins(plan.right);
      this.#expressions.push(...plan.conditions);
    } else {
      this.#filteringJoins.push(plan);
    }
  }

  columnarOrder(): LogicalPlan {
    return orderColumnarJoins(this.inputs, this.#conditions);
  }

  rowStoreOrder(): LogicalPlan {
    return this.inputs.length > MAX_EXHAUSTIVE_INPUTS ? this.#greedyOrder() : this.#exhaustiveOrder();
  }

  /** Finds the cheapest order by dynamic programming over the sets of inputs. */
  #exhaustiveOrder(): LogicalPlan {
    const states = this.#initialOrders();
    const whole = (1n << BigInt(this.inputs.length)) - 1n;
    for (let joined = 1n; joined < whole; joined++) {
      const state = states.get(joined);
      if (state === undefined) continue;
      for (const { all, join: step, cost } of this.#nextJoinSteps(state.make(), joined)) {
        const total = state.cost + cost;
        // The first order is always kept, so that there is a plan even if no cost is comparable.
        const known = states.get(all);
        if (known === undefined || total < known.cost) states.set(all, { cost: total, make: () => joinOf(step) });
      }
    }
    return (states.get(whole) as PartialJoinOrder).make();
  }

  #greedyOrder(): LogicalPlan {
    const starts = [...this.#initialOrders()].sort(([, one], [, other]) => one.cost - other.cost);
    let [joined, { make }] = starts[0] as [bigint, PartialJoinOrder];
    let plan = make();
    for (let count = 1; count < this.inputs.length; count++) {
      const next = cheapest(this.#nextJoinSteps(plan, joined))!;
      plan = joinOf(next.join);
      joined = next.all;
    }
    return plan;
  }

  #initialOrders(): Map<bigint, PartialJoinOrder> {
    const starts = new Map<bigint, PartialJoinOrder>();
    this.inputs.forEach(({ plan, type }, i) => {
      if (type === 'inner') starts.set(1n << BigInt(i), { cost: readCost(plan), make: () => plan });
    });
    return starts;
  }

  /** Returns the possible next joins. Cross joins are considered only if no input is connected by a condition. */
  #nextJoinSteps(left: LogicalPlan, joined: bigint): readonly JoinExtension[] {
    const steps: JoinExtension[] = [];
    for (let next = 0; next < this.inputs.length; next++) {
      const bit = 1n << BigInt(next);
      const { plan: right, type, conditions: own, needs } = this.inputs[next] as JoinInput;
      if ((joined & bit) !== 0n || (needs & joined) !== needs) continue;
      const all = joined | bit;
      const between = this.#conditions.filter(
        (other) => (other.needs & bit) !== 0n && (other.needs & all) === other.needs,
      );
      const conditions = type === 'inner' ? between.map(({ expression }) => expression) : own;
      const step = { left, right, type, conditions };
      const key = `${next} ${between.map((condition) => this.#conditions.indexOf(condition)).join()}`;
      const rows = memoized(this.#rowsByInputSet, all, () => estimateRows(joinOf(step)));
      const perLookup = memoized(this.#lookupCosts, key, () => lookupCost(joinOf(step), 1));
      const cost = stepCost(step, rows, perLookup);
      steps.push({ all, join: step, cost });
    }
    const connected = steps.filter((step) => step.join.conditions.length > 0);
    return connected.length > 0 ? connected : steps;
  }
}

function joinOf({ type, left, right, conditions }: JoinStep): Join {
  return join(type, left, right, conditions);
}
