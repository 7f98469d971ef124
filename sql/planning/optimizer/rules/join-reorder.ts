/**
 * Cost-based join reordering. A group of inner joins, with the semi and anti joins above it, is flattened and rebuilt.
 * Small groups compare all left-deep orders by dynamic programming (Selinger), and larger ones are ordered greedily. A
 * semi join whose subquery is unique on the join key becomes an inner join and so may come first. A small subquery is
 * deduplicated for this purpose if that avoids a table scan.
 */

import { memoized, pushAll, runToCompletion, type Steps } from '../../../../base/index.ts';
import type { Expression } from '../../../../engine/index.ts';
import { columnUidsOfAll } from '../../plan/expressions.ts';
import { hasOneRowPerKey } from '../../plan/functional-dependency.ts';
import type { Join, LogicalPlan } from '../../plan/logical-plan.ts';
import { join, keepColumns, select } from '../../plan/plan-builders.ts';
import { mapChildrenInSteps } from '../../plan/plan-walk.ts';
import { PlanningCache } from '../../plan/planning-cache.ts';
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

/** In a group of more inputs than this, which MySQL could not join, a greedy step compares only the few smallest. */
const MAX_COMPARED_INPUTS = 64;
const CANDIDATES_IN_LARGE_GROUPS = 3;

/** Once the exhaustive searches for one plan have compared this many joins, its further groups are ordered greedily. */
const MAX_EXHAUSTIVE_JOINS = 50_000;
const SETS_PER_STEP = 16n;
const comparedJoins = new PlanningCache<object, number>();

export function reorderJoins(plan: LogicalPlan): LogicalPlan {
  return runToCompletion(reorderJoinsInSteps(plan));
}

export function* reorderJoinsInSteps(plan: LogicalPlan): Steps<LogicalPlan> {
  if (plan.kind === 'data-source') return plan;
  if (!isReorderable(plan)) return yield* mapChildrenInSteps(plan, reorderJoinsInSteps);
  const opened = withFlattenedInputs(plan);
  if (opened !== undefined) return yield* reorderJoinsInSteps(opened);
  const group = new JoinGroup();
  yield* group.collect(plan);
  const joined = select(yield* usesOnlyColumnar(plan) ? group.columnarOrder() : group.rowStoreOrder(), group.left);
  return group.hasMoreColumns ? keepColumns(joined, plan.columns) : joined;
}

/** The best plan found for one set of inputs. */
interface PartialJoinOrder {
  readonly cost: number;
  readonly make: () => LogicalPlan;
}

/** An input that may be joined next, and the positions of the group's conditions that its join would test. */
interface JoinCandidate {
  readonly next: number;
  readonly all: bigint;
  readonly between: readonly number[];
  readonly isConnected: boolean;
}

interface JoinExtension {
  readonly next: number;
  readonly all: bigint;
  readonly join: JoinStep;
  readonly cost: number;
  readonly isConnected: boolean;
}

class JoinGroup {
  readonly inputs: JoinInput[] = [];
  hasMoreColumns = false;
  /** The conditions that reference fewer than two inputs, and so belong to no join. */
  left: readonly Expression[] = [];
  readonly #expressions: Expression[] = [];
  readonly #filteringJoins: Join[] = [];
  #conditions: readonly JoinCondition[] = [];
  /** The positions of the conditions that read each input. */
  #conditionsByInput: readonly number[][] = [];
  /** The row estimate for each set of inputs, which is independent of their order. */
  readonly #rowsByInputSet = new Map<bigint, number>();
  /** The per-row index lookup cost, by input and set of conditions. */
  readonly #lookupCosts = new Map<string, number>();

  /** Takes the joins apart, and orders those inside their inputs. */
  *collect(plan: Join): Steps<void> {
    yield* this.#flattenJoins(plan);
    const places = new Map<number, bigint>();
    const addColumns = (columns: LogicalPlan['columns'], place: number): void => {
      for (const { uid } of columns) places.set(uid, 1n << BigInt(place));
    };
    for (const [i, input] of this.inputs.entries()) addColumns(input.plan.columns, i);
    const needsOf = (expressions: readonly Expression[]): bigint =>
      [...columnUidsOfAll(expressions)].reduce((needs, uid) => needs | (places.get(uid) ?? 0n), 0n);
    for (const { type, right, conditions } of this.#filteringJoins) {
      const input = yield* reorderJoinsInSteps(right);
      yield;
      const keys = type === 'semi' ? this.#distinctOnJoinKeys(input, conditions) : undefined;
      if (keys !== undefined) {
        addColumns(keys.columns, this.inputs.length);
        this.inputs.push({ plan: keys, type: 'inner', conditions: [], needs: 0n });
        pushAll(this.#expressions, conditions);
        this.hasMoreColumns = true;
      } else {
        this.inputs.push({ plan: input, type, conditions, needs: needsOf(conditions) });
      }
    }
    const conditions = this.#expressions.map((expression) => ({ expression, needs: needsOf([expression]) }));
    const isJoining = ({ needs }: JoinCondition): boolean => (needs & (needs - 1n)) !== 0n;
    this.#conditions = conditions.filter(isJoining);
    this.#conditionsByInput = this.inputs.map(() => []);
    for (const [at, { needs }] of this.#conditions.entries()) {
      const digits = needs.toString(2);
      for (let one = 0; one >= 0; one = digits.indexOf('1', one + 1))
        this.#conditionsByInput[digits.length - 1 - one]?.push(at);
    }
    this.left = conditions.filter((condition) => !isJoining(condition)).map(({ expression }) => expression);
  }

  /**
   * Returns a semi join's subquery if it is unique on the join key, or its distinct keys if looking them up is
   * worthwhile.
   */
  #distinctOnJoinKeys(subquery: LogicalPlan, conditions: readonly Expression[]): LogicalPlan | undefined {
    if (hasOneRowPerKey(subquery, conditions)) return subquery;
    for (const { plan: table, type } of this.inputs.slice(0, MAX_COMPARED_INPUTS)) {
      if (type !== 'inner') continue;
      const { left: keys, others } = equiKeys(join('inner', subquery, table, conditions));
      // Values that are distinct in their own type may be equal after a cast, so the keys must be plain columns.
      if (others.length > 0 || keys.some(({ kind }) => kind !== 'column')) continue;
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

  *#flattenJoins(plan: LogicalPlan): Steps<void> {
    if (!isReorderable(plan)) {
      const input = plan.kind === 'data-source' ? plan : yield* reorderJoinsInSteps(plan);
      this.inputs.push({ plan: input, type: 'inner', conditions: [], needs: 0n });
      return;
    }
    yield* this.#flattenJoins(plan.left);
    if (plan.type === 'inner') {
      yield* this.#flattenJoins(plan.right);
      pushAll(this.#expressions, plan.conditions);
    } else {
      this.#filteringJoins.push(plan);
    }
  }

  columnarOrder(): Steps<LogicalPlan> {
    return this.inputs.length > MAX_COMPARED_INPUTS
      ? this.#greedyOrder()
      : orderColumnarJoins(this.inputs, this.#conditions);
  }

  rowStoreOrder(): Steps<LogicalPlan> {
    const isSmall = this.inputs.length <= MAX_EXHAUSTIVE_INPUTS;
    return isSmall && (comparedJoins.get(JoinGroup) ?? 0) < MAX_EXHAUSTIVE_JOINS
      ? this.#exhaustiveOrder()
      : this.#greedyOrder();
  }

  /** Finds the cheapest order by dynamic programming over the sets of inputs. */
  *#exhaustiveOrder(): Steps<LogicalPlan> {
    const states = this.#initialOrders();
    const whole = (1n << BigInt(this.inputs.length)) - 1n;
    let compared = 0;
    for (let joined = 1n; joined < whole; joined++) {
      const state = states.get(joined);
      if (state === undefined) continue;
      const left = state.make();
      const extensions = this.#candidates(joined).map((candidate) => this.#extend(left, candidate));
      for (const { all, join: step, cost } of preferConnected(extensions)) {
        const total = state.cost + cost;
        // The first order is always kept, so that there is a plan even if no cost is comparable.
        const known = states.get(all);
        if (known === undefined || total < known.cost) states.set(all, { cost: total, make: () => joinOf(step) });
      }
      compared += extensions.length;
      if (joined % SETS_PER_STEP === 0n) yield;
    }
    comparedJoins.set(JoinGroup, (comparedJoins.get(JoinGroup) ?? 0) + compared);
    return (states.get(whole) as PartialJoinOrder).make();
  }

  *#greedyOrder(): Steps<LogicalPlan> {
    const starts = [...this.#initialOrders()].sort(([, one], [, other]) => one.cost - other.cost);
    let [joined, { make }] = starts[0] as [bigint, PartialJoinOrder];
    let plan = make();
    const rowsOf = (at: number): number => estimateRows(this.inputs[at]!.plan);
    const bySize =
      this.inputs.length > MAX_COMPARED_INPUTS
        ? [...this.inputs.keys()].sort((one, other) => rowsOf(one) - rowsOf(other))
        : undefined;
    for (let count = 1; count < this.inputs.length; count++) {
      const candidates =
        bySize === undefined ? preferConnected(this.#candidates(joined)) : this.#firstCandidates(joined, bySize);
      const next = cheapest(candidates.map((candidate) => this.#extend(plan, candidate)))!;
      plan = joinOf(next.join);
      joined = next.all;
      bySize?.splice(bySize.indexOf(next.next), 1);
      yield;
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

  #candidates(joined: bigint): readonly JoinCandidate[] {
    return this.inputs.map((_, next) => this.#candidate(joined, next)).filter((candidate) => candidate !== undefined);
  }

  /** Returns the first few of `inputs` that may be joined next. */
  #firstCandidates(joined: bigint, inputs: readonly number[]): readonly JoinCandidate[] {
    const connected: JoinCandidate[] = [];
    const others: JoinCandidate[] = [];
    for (const next of inputs) {
      const candidate = this.#candidate(joined, next);
      if (candidate !== undefined) (candidate.isConnected ? connected : others).push(candidate);
      const found = this.#conditions.length + this.#filteringJoins.length === 0 ? others : connected;
      if (found.length === CANDIDATES_IN_LARGE_GROUPS) break;
    }
    return connected.length > 0 ? connected : others.slice(0, CANDIDATES_IN_LARGE_GROUPS);
  }

  #candidate(joined: bigint, next: number): JoinCandidate | undefined {
    const { type, conditions, needs } = this.inputs[next] as JoinInput;
    const all = joined | (1n << BigInt(next));
    if (all === joined || (needs & joined) !== needs) return undefined;
    const between = this.#conditionsByInput[next]!.filter((at) => (this.#conditions[at]!.needs | all) === all);
    return { next, all, between, isConnected: (type === 'inner' ? between : conditions).length > 0 };
  }

  #extend(left: LogicalPlan, { next, all, between, isConnected }: JoinCandidate): JoinExtension {
    const { plan: right, type, conditions: own } = this.inputs[next] as JoinInput;
    const conditions = type === 'inner' ? between.map((at) => this.#conditions[at]!.expression) : own;
    const step = { left, right, type, conditions };
    // The columns of an inner join do not matter for its estimate, and listing them would take longer than that.
    const estimate = (): number =>
      estimateRows(
        type === 'inner' ? { kind: 'join', type, left, right, columns: [], conditions, straight: false } : joinOf(step),
      );
    const rows = memoized(this.#rowsByInputSet, all, estimate);
    const perLookup = memoized(this.#lookupCosts, `${next} ${between.join()}`, () => lookupCost(joinOf(step), 1));
    return { next, all, join: step, cost: stepCost(step, rows, perLookup), isConnected };
  }
}

/** Cross joins are considered only if no input is connected by a condition. */
function preferConnected<T extends { readonly isConnected: boolean }>(joins: readonly T[]): readonly T[] {
  const connected = joins.filter(({ isConnected }) => isConnected);
  return connected.length > 0 ? connected : joins;
}

function joinOf({ type, left, right, conditions }: JoinStep): Join {
  return join(type, left, right, conditions);
}
