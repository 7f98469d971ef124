/**
 * Turns a plan into a distributed (MPP) plan for several columnar nodes. Operators that need only local rows run on
 * every node, and an exchange is inserted where rows from several nodes must be combined. The transformation has no
 * side effects.
 *
 * A subplan is either *spread* (each node produces part of its rows) or *whole* (the process that runs it gets all
 * rows, through the exchanges in it). The root is whole.
 */

import { type Expression, findCollation, type ResolveOptions } from '../../../engine/index.ts';
import type { PreparedPlan } from '../../planning/binder/prepare-query.ts';
import { type PartialAggregationTarget, splitAggregation } from '../../planning/optimizer/partial-aggregation.ts';
import { isVolatile } from '../../planning/plan/expressions.ts';
import {
  mapPhysicalChildren,
  type PhysicalAggregate,
  type PhysicalExchange,
  type PhysicalHashJoin,
  type PhysicalLoopJoin,
  type PhysicalPlan,
  type PhysicalScan,
  physicalChildren,
} from '../../planning/plan/physical-plan.ts';
import { shardColumnOf } from '../shard.ts';

interface Spread {
  readonly isSpread: true;
  readonly plan: PhysicalPlan;
  /** The columns by which the rows are partitioned across nodes. */
  readonly by: readonly number[];
}

interface Whole {
  readonly isSpread: false;
  readonly plan: PhysicalPlan;
  /** Any node can run the subplan and gets the same result. */
  readonly isMovable: boolean;
}

type Placed = Spread | Whole;

/** Returns the plan and its subqueries with exchanges for `nodes` nodes. */
export function distribute({ plan, initial, slotCount }: PreparedPlan, nodes: number): PreparedPlan {
  const distribution = new Distribution(nodes);
  return {
    plan: distribution.whole(plan),
    initial: initial.map((subquery) => ({ ...subquery, plan: distribution.whole(subquery.plan) })),
    slotCount,
  };
}

/** The operators that give the same result on any node when their inputs are whole. */
const MOVABLE: ReadonlySet<PhysicalPlan['kind']> = new Set([
  'filter',
  'project',
  'hash-join',
  'loop-join',
  'aggregate',
  'expand',
  'sort',
  'distinct',
  'max-one-row',
  'values',
]);

class Distribution {
  readonly #nodes: number;
  /** Memoizes results, so that a subplan used in several places stays shared. */
  readonly #placed = new Map<PhysicalPlan, Placed>();

  constructor(nodes: number) {
    this.#nodes = nodes;
  }

  whole(plan: PhysicalPlan): PhysicalPlan {
    return gathered(this.#place(plan)).plan;
  }

  #place(plan: PhysicalPlan): Placed {
    const known = this.#placed.get(plan);
    if (known !== undefined) return known;
    const placed = this.#placeStep(plan);
    this.#placed.set(plan, placed);
    return placed;
  }

  #placeStep(plan: PhysicalPlan): Placed {
    switch (plan.kind) {
      case 'scan':
        return plan.isColumnar === true ? spreadScan(plan) : { isSpread: false, plan, isMovable: false };
      case 'filter': {
        const child = this.#place(plan.child);
        return child.isSpread && plan.conditions.every(isSteady) ? over(child, plan) : this.#stay(plan);
      }
      case 'project': {
        const child = this.#place(plan.child);
        if (!child.isSpread || !plan.expressions.every(isSteady)) return this.#stay(plan);
        return { ...over(child, plan), by: positionsIn(plan.expressions, child.by) };
      }
      case 'expand': {
        const child = this.#place(plan.child);
        return child.isSpread && plan.groups.every(isSteady) ? { ...over(child, plan), by: [] } : this.#stay(plan);
      }
      case 'hash-join':
      case 'loop-join':
        return this.#join(plan);
      case 'aggregate':
        return this.#aggregate(plan);
      case 'distinct': {
        const child = this.#place(plan.child);
        if (!child.isSpread) return this.#stay(plan);
        // Each node removes its own duplicates. Duplicates across nodes are removed above the exchange.
        const near = over(child, plan);
        return child.by.length > 0
          ? near
          : { isSpread: false, plan: { ...plan, child: exchange(near) }, isMovable: true };
      }
      case 'top-n':
      case 'limit': {
        const child = this.#place(plan.child);
        if (!child.isSpread || plan.found !== undefined || plan.offset !== undefined) return this.#stay(plan);
        const isChoice = plan.kind === 'top-n' && !plan.items.every(({ expression }) => isSteady(expression));
        if (isChoice) return this.#stay(plan);
        // Ties may be broken differently on each node, so the result is not movable.
        return { isSpread: false, plan: { ...plan, child: exchange(over(child, plan)) }, isMovable: false };
      }
      case 'set-operation': {
        const children = plan.children.map((child) => this.#place(child));
        if (plan.operator !== 'union' || !plan.all || !children.every(({ isSpread }) => isSpread))
          return this.#stay(plan);
        return { isSpread: true, plan: { ...plan, children: children.map((child) => child.plan) }, by: [] };
      }
      default:
        return this.#stay(plan);
    }
  }

  /** Runs the operator in one process, after gathering all its input. */
  #stay(plan: PhysicalPlan): Whole {
    const children = new Map(physicalChildren(plan).map((child) => [child, gathered(this.#place(child))]));
    const isMovable =
      MOVABLE.has(plan.kind) && isSteadyStep(plan) && [...children.values()].every((child) => child.isMovable);
    return {
      isSpread: false,
      plan: mapPhysicalChildren(plan, (child) => (children.get(child) as Whole).plan),
      isMovable,
    };
  }

  // ---- groups ---------------------------------------------------------------------------------------------------------

  #aggregate(plan: PhysicalAggregate): Placed {
    const child = this.#place(plan.child);
    if (!child.isSpread || !isSteadyStep(plan)) return this.#stay(plan);
    const by = positionsIn(plan.groupBy, child.by);
    // All rows of a group are on one node.
    if (by.length > 0) return { ...over(child, plan), by };
    const halves = splitAggregation({ ...plan, isOrdered: false }, FAR_SIDE);
    if (halves === undefined) return this.#stay({ ...plan, isOrdered: false });
    const near: PhysicalAggregate = {
      kind: 'aggregate',
      child: child.plan,
      columns: halves.columns,
      estimatedRows: plan.estimatedRows,
      groupBy: halves.groupBy,
      aggregates: halves.aggregates.map((descriptor) => ({ uid: -1, descriptor })),
    };
    return {
      isSpread: false,
      plan: halves.final(exchange({ isSpread: true, plan: near, by: [] })),
      isMovable: true,
    };
  }

  // ---- joins -----------------------------------------------------------------------------------------------------

  #join(plan: PhysicalHashJoin | PhysicalLoopJoin): Placed {
    if (!isSteadyStep(plan)) return this.#stay(plan);
    const left = this.#place(plan.left);
    const right = this.#place(plan.right);
    const ways = this.#waysToJoin(plan, left, right).sort((one, other) => one.rows - other.rows);
    return ways[0]?.make() ?? this.#stay(plan);
  }

  /** Returns the possible join strategies, each with the number of rows that it transfers. */
  #waysToJoin(plan: PhysicalHashJoin | PhysicalLoopJoin, left: Placed, right: Placed): Way[] {
    const nodes = this.#nodes;
    const [leftRows, rightRows] = [outputRows(plan.left), outputRows(plan.right)];
    const isInner = plan.type === 'inner';
    const join = (near: PhysicalPlan, other: PhysicalPlan, by: readonly number[]): Spread => ({
      isSpread: true,
      plan: { ...plan, left: near, right: other },
      by,
    });
    const behind = (by: readonly number[]): readonly number[] => by.map((at) => at + plan.left.columns.length);
    const ways: Way[] = [];
    // Broadcast join. The right side can be broadcast for any join type, and the left side only for an inner join.
    if (left.isSpread && (right.isSpread || right.isMovable)) {
      ways.push({ rows: rightRows * nodes, make: () => join(left.plan, gathered(right).plan, left.by) });
    }
    if (isInner && right.isSpread && (left.isSpread || left.isMovable)) {
      ways.push({ rows: leftRows * nodes, make: () => join(gathered(left).plan, right.plan, behind(right.by)) });
    }
    if (plan.kind !== 'hash-join' || plan.type === 'null-aware-anti' || !left.isSpread || !right.isSpread) return ways;
    // Shuffle join on an integer key. A side that is already partitioned by that key does not move.
    for (const [i, leftKey] of plan.leftKeys.entries()) {
      const rightKey = plan.rightKeys[i] as Expression;
      if (!isInteger(leftKey) || !isInteger(rightKey)) continue;
      const isLeftThere = isAmong(leftKey, left.by);
      const isRightThere = isAmong(rightKey, right.by);
      ways.push({
        rows: (isLeftThere ? 0 : leftRows) + (isRightThere ? 0 : rightRows),
        make: () => {
          const near = isLeftThere ? left : moved(left, leftKey);
          const other = isRightThere ? right : moved(right, rightKey);
          return join(near.plan, other.plan, isInner ? [...near.by, ...behind(other.by)] : near.by);
        },
      });
    }
    return ways;
  }
}

function outputRows(plan: PhysicalPlan): number {
  if (plan.kind === 'project') return outputRows(plan.child);
  return plan.kind === 'scan' ? (plan.passingRows ?? plan.estimatedRows) : plan.estimatedRows;
}

interface Way {
  readonly rows: number;
  make(): Spread;
}

/** Distributes a scan. Volatile conditions are evaluated after the rows have been gathered. */
function spreadScan(plan: PhysicalScan): Placed {
  const column = shardColumnOf(plan.table);
  const at = column === undefined ? -1 : plan.offsets.indexOf(column);
  const conditions = plan.conditions.filter(isSteady);
  const scan: Spread = { isSpread: true, plan: { ...plan, conditions }, by: at < 0 ? [] : [at] };
  if (conditions.length === plan.conditions.length) return scan;
  const { columns, estimatedRows } = plan;
  const rest = plan.conditions.filter((condition) => !isSteady(condition));
  return {
    isSpread: false,
    plan: { kind: 'filter', columns, estimatedRows, child: exchange(scan), conditions: rest },
    isMovable: false,
  };
}

function over(child: Spread, plan: Extract<PhysicalPlan, { readonly child: PhysicalPlan }>): Spread {
  return { isSpread: true, plan: { ...plan, child: child.plan }, by: child.by };
}

function gathered(placed: Placed): Whole {
  return placed.isSpread ? { isSpread: false, plan: exchange(placed), isMovable: true } : placed;
}

function exchange({ plan }: Spread, key?: Expression): PhysicalExchange {
  const { columns, estimatedRows } = plan;
  return { kind: 'exchange', columns, estimatedRows, child: plan, key };
}

function moved(placed: Spread, key: Expression): Spread {
  return { isSpread: true, plan: exchange(placed, key), by: key.kind === 'column' ? [key.index] : [] };
}

/** Returns the positions of the expressions that are references to one of `columns`. */
function positionsIn(expressions: readonly Expression[], columns: readonly number[]): readonly number[] {
  return expressions.flatMap((expression, at) => (isAmong(expression, columns) ? [at] : []));
}

function isAmong(expression: Expression, columns: readonly number[]): boolean {
  return expression.kind === 'column' && columns.includes(expression.index);
}

/** Only integers can be used as shuffle keys. */
function isInteger({ type }: Expression): boolean {
  return type.class === 'int' && type.name !== 'bit';
}

function isSteady(expression: Expression): boolean {
  return !isVolatile(expression);
}

function isSteadyStep(plan: PhysicalPlan): boolean {
  switch (plan.kind) {
    case 'filter':
      return plan.conditions.every(isSteady);
    case 'project':
      return plan.expressions.every(isSteady);
    case 'expand':
      return plan.groups.every(isSteady);
    case 'sort':
      return plan.items.every(({ expression }) => isSteady(expression));
    case 'hash-join':
      return [...plan.leftKeys, ...plan.rightKeys, ...plan.conditions].every(isSteady);
    case 'loop-join':
      return plan.conditions.every(isSteady);
    case 'aggregate':
      return [...plan.groupBy, ...plan.aggregates.flatMap(({ descriptor }) => descriptor.args)].every(isSteady);
    case 'values':
      return plan.rows.flat().every(isSteady);
    default:
      return true;
  }
}

/** The partial aggregates are sums and counts, whose types do not depend on session settings. */
const RESOLVE: ResolveOptions = {
  collationConnection: findCollation('binary')!,
  sqlMode: { noUnsignedSubtraction: false },
  divPrecisionIncrement: 4,
  database: null,
};

export const FAR_SIDE: PartialAggregationTarget = {
  resolve: RESOLVE,
  all: (expressions) => [...expressions],
  computes: () => true,
};
