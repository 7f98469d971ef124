/**
 * Join order: groups of inner joins are taken apart, with the semi and anti joins above them, and put together by cost. Up to
 * a number of tables all left-deep orders are compared (dynamic programming over sets of tables, after Selinger); beyond,
 * the cheapest next step is taken each time. A semi join whose subquery has each key once is an inner join, and may come
 * first; a small subquery is made such a one where that saves reading a table.
 */

import type { Expression } from '../../../engine/index.ts';
import { columnUids } from '../../plan/expressions.ts';
import { hasOneRowPerKey } from '../../plan/functional-dependency.ts';
import type { Join, LogicalPlan } from '../../plan/logical-plan.ts';
import { join, keep, select } from '../../plan/plan-builders.ts';
import { mapChildren } from '../../plan/plan-walk.ts';
import { estimateRows } from '../cardinality.ts';
import { readCost } from '../cost.ts';
import { equiKeys } from '../equi-keys.ts';
import { type JoinStep, stepCost } from '../join-cost.ts';
import { findLookup } from '../physical-index-join.ts';

/** More inputs than this are ordered greedily. */
const MAX_COMPARED = 10;

export function reorderJoins(plan: LogicalPlan): LogicalPlan {
  if (!isPart(plan)) return mapChildren(plan, reorderJoins);
  const group = new Group();
  group.take(plan);
  const ordered = group.inputs.length > MAX_COMPARED ? group.greedy() : group.best();
  const joined = select(ordered, group.left);
  return group.hasMoreColumns ? keep(joined, plan.columns) : joined;
}

function isPart(plan: LogicalPlan): plan is Join {
  return plan.kind === 'join' && plan.type !== 'left' && !(plan.type === 'inner' && plan.straight);
}

/** A table, or a subquery that rows of others have to pass. */
interface Input {
  readonly plan: LogicalPlan;
  readonly type: Join['type'];
  /** Of a subquery: its own conditions, and the tables that must be there before. */
  readonly conditions: readonly Expression[];
  readonly needs: bigint;
}

interface Condition {
  readonly expression: Expression;
  /** Inputs that it refers to, one bit each. */
  readonly needs: bigint;
}

/** An order for one set of inputs. */
interface State {
  readonly cost: number;
  readonly make: () => LogicalPlan;
}

interface Step {
  readonly all: bigint;
  readonly join: JoinStep;
  readonly isConnected: boolean;
  readonly cost: number;
}

class Group {
  readonly inputs: Input[] = [];
  hasMoreColumns = false;
  /** Conditions that no join takes: those without columns of two inputs. */
  left: readonly Expression[] = [];
  readonly #expressions: Expression[] = [];
  readonly #filters: Join[] = [];
  #conditions: readonly Condition[] = [];
  /** Rows of a set of inputs, whatever their order. */
  readonly #rows = new Map<bigint, number>();
  /** What a row pays that asks an input for the keys in some of the conditions. */
  readonly #lookups = new Map<string, number>();

  take(plan: Join): void {
    this.#flatten(plan);
    const places = new Map<number, bigint>();
    const addColumns = (columns: LogicalPlan['columns'], place: number): void => {
      for (const { uid } of columns) places.set(uid, 1n << BigInt(place));
    };
    this.inputs.forEach(({ plan: input }, i) => {
      addColumns(input.columns, i);
    });
    const needsOf = (expressions: readonly Expression[]): bigint => {
      let needs = 0n;
      for (const expression of expressions) for (const uid of columnUids(expression)) needs |= places.get(uid) ?? 0n;
      return needs;
    };
    for (const { type, right, conditions } of this.#filters) {
      const input = reorderJoins(right);
      const keys = type === 'semi' ? this.#eachKeyOnce(input, conditions) : undefined;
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
    const isJoining = ({ needs }: Condition): boolean => (needs & (needs - 1n)) !== 0n;
    this.#conditions = conditions.filter(isJoining);
    this.left = conditions.filter((condition) => !isJoining(condition)).map(({ expression }) => expression);
  }

  /** The subquery of a semi join, or the distinct keys of it where they are worth asking a table for. */
  #eachKeyOnce(subquery: LogicalPlan, conditions: readonly Expression[]): LogicalPlan | undefined {
    if (hasOneRowPerKey(subquery, conditions)) return subquery;
    for (const { plan: table, type } of this.inputs) {
      const { left: keys, others } = equiKeys(join('inner', subquery, table, conditions));
      // What is compared in another type may be equal there, and not as it is.
      if (type !== 'inner' || others.length > 0 || keys.some(({ kind }) => kind !== 'column')) continue;
      const uids = new Set(keys.flatMap((key) => [...columnUids(key)]));
      const child = keep(
        subquery,
        subquery.columns.filter(({ uid }) => uids.has(uid)),
      );
      const distinct: LogicalPlan = { kind: 'distinct', child, columns: child.columns };
      const lookup = findLookup(join('inner', distinct, table, conditions));
      if (lookup !== undefined && readCost(distinct) + lookup.cost < readCost(table) / 2) return distinct;
    }
    return undefined;
  }

  #flatten(plan: LogicalPlan): void {
    if (!isPart(plan)) {
      this.inputs.push({ plan: reorderJoins(plan), type: 'inner', conditions: [], needs: 0n });
      return;
    }
    this.#flatten(plan.left);
    if (plan.type === 'inner') {
      this.#flatten(plan.right);
      this.#expressions.push(...plan.conditions);
    } else {
      this.#filters.push(plan);
    }
  }

  /** For each set of inputs, from small to large, the cheapest order that joins them. */
  best(): LogicalPlan {
    const states = this.#starts();
    const whole = (1n << BigInt(this.inputs.length)) - 1n;
    for (let joined = 1n; joined < whole; joined++) {
      const state = states.get(joined);
      if (state === undefined) continue;
      for (const { all, join: step, cost } of this.#steps(state.make(), joined)) {
        const total = state.cost + cost;
        // The first order is always kept, so that there is a plan even if no cost is comparable.
        const known = states.get(all);
        if (known === undefined || total < known.cost) states.set(all, stateOf(step, total));
      }
    }
    return (states.get(whole) as State).make();
  }

  greedy(): LogicalPlan {
    const starts = [...this.#starts()].sort(([, one], [, other]) => one.cost - other.cost);
    let [joined, { make }] = starts[0] as [bigint, State];
    let plan = make();
    for (let count = 1; count < this.inputs.length; count++) {
      const next = this.#steps(plan, joined).reduce((best, step) => (step.cost < best.cost ? step : best));
      plan = joinOf(next.join);
      joined = next.all;
    }
    return plan;
  }

  #starts(): Map<bigint, State> {
    const starts = new Map<bigint, State>();
    this.inputs.forEach(({ plan, type }, i) => {
      if (type === 'inner') starts.set(1n << BigInt(i), { cost: readCost(plan), make: () => plan });
    });
    return starts;
  }

  /** Joins with the inputs that conditions connect with those in `joined`; with any where there are none. */
  #steps(left: LogicalPlan, joined: bigint): readonly Step[] {
    const steps: Step[] = [];
    for (let next = 0; next < this.inputs.length; next++) {
      const bit = 1n << BigInt(next);
      const { plan: right, type, conditions: own, needs } = this.inputs[next] as Input;
      if ((joined & bit) !== 0n || (needs & joined) !== needs) continue;
      const all = joined | bit;
      const between = this.#conditions.filter(
        (other) => (other.needs & bit) !== 0n && (other.needs & all) === other.needs,
      );
      const conditions = type === 'inner' ? between.map(({ expression }) => expression) : own;
      const step = { left, right, type, conditions };
      const key = `${next} ${between.map((condition) => this.#conditions.indexOf(condition)).join()}`;
      const cost = stepCost(step, this.#rowsOf(all, step), this.#lookup(key, step));
      steps.push({ all, join: step, isConnected: conditions.length > 0, cost });
    }
    const connected = steps.filter(({ isConnected }) => isConnected);
    return connected.length > 0 ? connected : steps;
  }

  #rowsOf(all: bigint, step: JoinStep): number {
    let rows = this.#rows.get(all);
    if (rows === undefined) {
      rows = estimateRows(joinOf(step));
      this.#rows.set(all, rows);
    }
    return rows;
  }

  #lookup(key: string, step: JoinStep): number {
    let cost = this.#lookups.get(key);
    if (cost === undefined) {
      cost = findLookup(joinOf(step))?.costPerRow ?? Number.POSITIVE_INFINITY;
      this.#lookups.set(key, cost);
    }
    return cost;
  }
}

function stateOf(step: JoinStep, cost: number): State {
  let plan: LogicalPlan | undefined;
  return {
    cost,
    make: () => {
      plan ??= joinOf(step);
      return plan;
    },
  };
}

function joinOf({ type, left, right, conditions }: JoinStep): Join {
  return join(type, left, right, conditions);
}
