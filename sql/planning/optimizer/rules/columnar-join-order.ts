/**
 * Join ordering for the columnar engine. It has only hash joins, whose left side streams and whose right side's keys
 * filter the scans on the left. The search therefore needs no access paths, and can compare all bushy trees by dynamic
 * programming over subsets. It also chooses the build side of each inner join.
 */

import { groupBy, type Steps } from '../../../../base/index.ts';
import type { Expression } from '../../../../engine/index.ts';
import type { Join, LogicalPlan } from '../../plan/logical-plan.ts';
import { join } from '../../plan/plan-builders.ts';
import { isPipeline } from '../../plan/plan-walk.ts';
import { estimateRows, type JoinSide, joinSelectivity, sideOf } from '../cardinality.ts';
import { equiKeys } from '../equi-keys.ts';

/** A joined table, or the subquery of a semi or anti join. */
export interface JoinInput {
  readonly plan: LogicalPlan;
  readonly type: Join['type'];
  /** For a subquery, its join conditions. `needs` is the set of inputs that must be joined before it. */
  readonly conditions: readonly Expression[];
  readonly needs: bigint;
}

export interface JoinCondition {
  readonly expression: Expression;
  /** Inputs that it refers to, one bit each. */
  readonly needs: bigint;
}

/** With more inputs, the joins with the smallest results are fixed first. The search has 3^n steps. */
const MAX_EXHAUSTIVE_INPUTS = 9;

// The costs per row, in about nanoseconds.
/** Adding a table's row to a hash table. */
const HASH_BUILD_COST = 12;
/** The same for a computed row, which is wider, and whose count is less certain. */
const COMPUTED_INPUT_BUILD_COST = 20;
/** Testing a row against the keys of the build side in the scan. */
const FILTER_COST = 1;
const PROBE_COST = 4;
const OUTPUT_COST = 2;
/** Breaks ties, so that larger tables are joined later. Eager aggregation can then go below them. */
const EARLY_HASH_BUILD_PENALTY = 0.05;
/** Comparing two rows in a join without an equality. */
const ROW_PAIR_COST = 30;
/** An estimate that is too low does most harm in such a join, so a tree has as few of them as possible. */
const NESTED_LOOP_COST = 1e13;

/** The conditions between one set of inputs. */
interface JoinGraphEdge {
  readonly needs: bigint;
  readonly expressions: readonly Expression[];
  readonly selectivity: number;
  /** For a subquery, its own bit. It must be the whole right side of its join. */
  readonly subquery: bigint | undefined;
  readonly isEquality: boolean;
}

/** A tree that is not taken apart again. */
interface JoinSubtree {
  readonly inputs: bigint;
  readonly plan: LogicalPlan;
  readonly type: Join['type'];
  /** It is not rounded up to 1. A subquery counts as one row, and its edge has the share of the rows that it keeps. */
  readonly rows: number;
}

export function* orderColumnarJoins(
  inputs: readonly JoinInput[],
  conditions: readonly JoinCondition[],
): Steps<LogicalPlan> {
  const edges = edgesOf(inputs, conditions);
  let parts = inputs.map(({ plan, type }, i): JoinSubtree => {
    const rows = type === 'inner' ? estimateRows(plan) : 1;
    return { inputs: inputBit(i), plan, type, rows };
  });
  while (parts.length > MAX_EXHAUSTIVE_INPUTS) {
    parts = joinSmallestPair(parts, edges);
    yield;
  }
  yield;
  return new JoinOrderSearch(parts, edges).best().plan;
}

function inputBit(input: number): bigint {
  return 1n << BigInt(input);
}

function edgesOf(inputs: readonly JoinInput[], conditions: readonly JoinCondition[]): readonly JoinGraphEdge[] {
  const plansOf = (needs: bigint): LogicalPlan[] =>
    inputs.flatMap(({ plan }, i) => (needs & inputBit(i) ? [plan] : []));
  const crossed = (plans: readonly LogicalPlan[]): LogicalPlan =>
    plans.reduce((left, right) => join('inner', left, right, []));
  const edges: JoinGraphEdge[] = [];
  for (const [needs, group] of groupBy(conditions, (condition) => condition.needs)) {
    const expressions = group.map(({ expression }) => expression);
    const plans = plansOf(needs);
    const joined = join('inner', crossed(plans.slice(0, -1)), plans.at(-1) as LogicalPlan, expressions);
    const isEquality = plans.length === 2 && equiKeys(joined).left.length > 0;
    const selectivity = joinSelectivity(sideOf(joined.left), sideOf(joined.right), expressions);
    edges.push({ needs, expressions, selectivity, subquery: undefined, isEquality });
  }
  for (const [i, { plan, type, conditions: expressions, needs }] of inputs.entries()) {
    if (type === 'inner') continue;
    // A subquery without a correlation follows the first table, which is never a subquery.
    const before = needs === 0n ? inputBit(0) : needs;
    const joined = join(type, crossed(plansOf(before)), plan, expressions);
    const selectivity = estimateRows(joined) / Math.max(1, estimateRows(joined.left));
    const isEquality = equiKeys(joined).left.length > 0;
    edges.push({ needs: before | inputBit(i), expressions, selectivity, subquery: inputBit(i), isEquality });
  }
  return edges.map((edge) => withOtherJoins(edge, edges, inputs));
}

/** Estimates an edge again if another one filters one of its tables, as a join of a calendar with itself does. */
function withOtherJoins(
  edge: JoinGraphEdge,
  edges: readonly JoinGraphEdge[],
  inputs: readonly JoinInput[],
): JoinGraphEdge {
  if (!edge.isEquality || edge.subquery !== undefined) return edge;
  const rowsOf = ({ needs, selectivity }: JoinGraphEdge): number =>
    inputs.reduce(
      (rows, { plan, type }, i) => (needs & inputBit(i) && type === 'inner' ? rows * estimateRows(plan) : rows),
      selectivity,
    );
  const [left, right] = inputs.flatMap(({ plan }, i): JoinSide[] => {
    if ((edge.needs & inputBit(i)) === 0n) return [];
    const least = Math.min(
      ...edges.filter((other) => other !== edge && (other.needs & inputBit(i)) !== 0n).map(rowsOf),
    );
    return [{ ...sideOf(plan), leftByOthers: least < estimateRows(plan) ? least : undefined }];
  }) as [JoinSide, JoinSide];
  if (left.leftByOthers === undefined && right.leftByOthers === undefined) return edge;
  return { ...edge, selectivity: joinSelectivity(left, right, edge.expressions) };
}

/** Returns the edges that the join of two sets of inputs is the first to cover. */
function edgesBetween(edges: readonly JoinGraphEdge[], left: bigint, right: bigint): readonly JoinGraphEdge[] {
  const all = left | right;
  return edges.filter(({ needs }) => (needs & all) === needs && (needs & left) !== 0n && (needs & right) !== 0n);
}

function joinedRows(left: JoinSubtree, right: JoinSubtree, between: readonly JoinGraphEdge[]): number {
  return between.reduce((rows, { selectivity }) => rows * selectivity, Math.min(1e100, left.rows * right.rows));
}

/** The join is marked as straight, so that its sides stay as they are. */
function joinSubtrees(left: JoinSubtree, right: JoinSubtree, edges: readonly JoinGraphEdge[]): JoinSubtree {
  const between = edgesBetween(edges, left.inputs, right.inputs);
  const conditions = between.flatMap(({ expressions }) => expressions);
  const plan = { ...join(right.type, left.plan, right.plan, conditions, right.type === 'inner'), isReordered: true };
  return { inputs: left.inputs | right.inputs, plan, type: 'inner', rows: joinedRows(left, right, between) };
}

/** One step of greedy operator ordering (Fegaras, 1998). */
function joinSmallestPair(parts: readonly JoinSubtree[], edges: readonly JoinGraphEdge[]): JoinSubtree[] {
  let best: { readonly left: JoinSubtree; readonly right: JoinSubtree; readonly rank: number } | undefined;
  for (const left of parts) {
    for (const right of parts) {
      if (left === right || left.type !== 'inner' || (right.type === 'inner' && right.rows > left.rows)) continue;
      const between = edgesBetween(edges, left.inputs, right.inputs);
      if (right.type !== 'inner' && between.length === 0) continue;
      const rows = joinedRows(left, right, between);
      const rank = between.some(({ isEquality }) => isEquality) ? rows : NESTED_LOOP_COST * Math.max(1, rows);
      if (best === undefined || rank < best.rank) best = { left, right, rank };
    }
  }
  const { left, right } = best as NonNullable<typeof best>;
  return [...parts.filter((part) => part !== left && part !== right), joinSubtrees(left, right, edges)];
}

/** Finds the cheapest tree. A set of parts is a number with one bit for each. */
class JoinOrderSearch {
  readonly #subtrees: readonly JoinSubtree[];
  readonly #edges: readonly JoinGraphEdge[];
  /** For each set: its rows, the parts that an equality connects it with, and the cost of hashing its rows. */
  readonly #rowsBySubset: Float64Array;
  readonly #neighbors: Int32Array;
  readonly #buildCosts: Float64Array;
  /** For each set, the cost and the right side of its best tree. The cost is NaN if it has no tree. */
  readonly #costBySubset: Float64Array;
  readonly #bestRightSets: Int32Array;
  /** The set of the subqueries, and by set of one subquery, the parts that it needs. */
  #subqueryInputMask = 0;
  readonly #requiredInputMasks = new Map<number, number>();

  constructor(parts: readonly JoinSubtree[], edges: readonly JoinGraphEdge[]) {
    this.#subtrees = parts;
    this.#edges = edges;
    const size = 1 << parts.length;
    this.#rowsBySubset = new Float64Array(size).fill(1);
    this.#neighbors = new Int32Array(size);
    this.#buildCosts = new Float64Array(size);
    this.#costBySubset = new Float64Array(size).fill(Number.NaN);
    this.#bestRightSets = new Int32Array(size);
    const setOf = (inputs: bigint): number =>
      parts.reduce((set, part, i) => ((part.inputs & inputs) === 0n ? set : set | (1 << i)), 0);
    const open = edges.map((edge) => ({ ...edge, set: setOf(edge.needs) })).filter(({ set }) => !isSingletonSet(set));
    for (const { subquery, set } of open) {
      if (subquery === undefined) continue;
      this.#subqueryInputMask |= setOf(subquery);
      this.#requiredInputMasks.set(setOf(subquery), set & ~setOf(subquery));
    }
    for (let set = 1; set < size; set++) {
      const first = set & -set;
      const part = parts[31 - Math.clz32(first)] as JoinSubtree;
      let rows = Math.min(1e100, this.#rowsBySubset[set ^ first]! * part.rows);
      let neighbors = this.#neighbors[set ^ first]!;
      for (const edge of open) {
        if ((edge.set & first) === 0) continue;
        if ((edge.set & set) === edge.set) rows *= edge.selectivity;
        if (edge.isEquality) neighbors |= edge.set;
      }
      this.#rowsBySubset[set] = rows;
      this.#neighbors[set] = neighbors;
      const hashed = set === first && part.type !== 'inner' ? estimateRows(part.plan) : rows;
      this.#buildCosts[set] =
        Math.max(1, hashed) * (set === first && isPipeline(part.plan) ? HASH_BUILD_COST : COMPUTED_INPUT_BUILD_COST);
    }
  }

  best(): JoinSubtree {
    const costs = this.#costBySubset;
    for (let set = 1; set < costs.length; set++) {
      if (isSingletonSet(set)) costs[set] = 0;
      for (let right = (set - 1) & set; right > 0; right = (right - 1) & set) {
        const left = set ^ right;
        const inputs = costs[left]! + costs[right]!;
        if (Number.isNaN(inputs) || inputs >= costs[set]!) continue;
        const cost = inputs + this.#joinCost(left, right);
        if (Number.isNaN(cost) || cost >= costs[set]!) continue;
        costs[set] = cost;
        this.#bestRightSets[set] = right;
      }
    }
    return this.#bestJoinTree(costs.length - 1);
  }

  /** Returns NaN if the sets cannot be joined in this way. */
  #joinCost(left: number, right: number): number {
    if (isSingletonSet(left) && (left & this.#subqueryInputMask) !== 0) return Number.NaN;
    const needed = (right & this.#subqueryInputMask) === right ? this.#requiredInputMasks.get(right) : undefined;
    if (needed !== undefined && (needed & left) !== needed) return Number.NaN;
    const probing = Math.max(1, this.#rowsBySubset[left]!);
    const output = Math.max(1, this.#rowsBySubset[left | right]!);
    const building = this.#buildCosts[right]!;
    if ((this.#neighbors[left]! & right) === 0)
      return NESTED_LOOP_COST + building + probing * (building / HASH_BUILD_COST) * ROW_PAIR_COST;
    const early = 1 + EARLY_HASH_BUILD_PENALTY * (this.#subtrees.length - countSetBits(left | right));
    const cost =
      building * early + probing * FILTER_COST + Math.min(probing, output) * PROBE_COST + output * OUTPUT_COST;
    // A semi or anti join hashes its left side if that is much smaller.
    return needed === undefined
      ? cost
      : Math.min(cost, this.#buildCosts[left]! + (building / HASH_BUILD_COST) * PROBE_COST);
  }

  #bestJoinTree(set: number): JoinSubtree {
    if (isSingletonSet(set)) return this.#subtrees[31 - Math.clz32(set)] as JoinSubtree;
    const right = this.#bestRightSets[set]!;
    return joinSubtrees(this.#bestJoinTree(set ^ right), this.#bestJoinTree(right), this.#edges);
  }
}

function isSingletonSet(set: number): boolean {
  return (set & (set - 1)) === 0;
}

function countSetBits(set: number): number {
  return set === 0 ? 0 : 1 + countSetBits(set & (set - 1));
}
