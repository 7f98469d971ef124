/** How long the server would work for a physical plan, by the estimates of its planner. */

import type { Datum, Expression } from '../../engine/index.ts';
import type { PreparedPlan } from '../binder/prepare-query.ts';
import { hasWholeKeys } from '../executor/ranges-operator.ts';
import { isRestricted } from '../plan/key-ranges.ts';
import { findsRecords, type PhysicalLimit, type PhysicalPlan, physicalChildren } from '../plan/physical-plan.ts';
import { MAX_PAGE_PAIRS } from './limits.ts';

/** Rows of a table as of now; plans are kept while tables grow. */
export type TableRows = (tableId: number) => number;

/**
 * What a row costs the server, in microseconds of CPU, by the operator that takes it in; measured with 200 bytes a row and
 * everything in the cache.
 */
const ROW_MICROS: Readonly<Partial<Record<PhysicalPlan['kind'], number>>> = {
  scan: 0.3,
  reader: 0.9,
  filter: 0.1,
  project: 0.1,
  aggregate: 0.3,
  sort: 2.5,
  window: 3,
  distinct: 3,
  'set-operation': 3,
  'hash-join': 1,
};
const OTHER_ROW_MICROS = 0.2;
const PAIR_MICROS = 0.1;

/** The same for a row that the server only reads for a helper, and for a read by itself: there and back again. */
const RELAYED_ROW_MICROS = 0.9;
const RELAYED_READ_MICROS = 40;

/** Of the server's work that moving a query may cost. */
const WORTH_MOVING = 0.75;

interface Effort {
  /** What the server works where it runs the plan itself. */
  readonly micros: number;
  /** And where it only reads for a helper. */
  readonly relayedMicros: number;
}

/** Of plans whose work depends on neither parameters nor the size of tables: most of those that are run often. */
const fixedWeights = new WeakMap<PreparedPlan, number>();

/** Microseconds that the server works for the plan; 0 where reading for a helper would take nearly as long. */
export function weightOf(prepared: PreparedPlan, parameters: readonly Datum[], tableRows: TableRows): number {
  const known = fixedWeights.get(prepared);
  if (known !== undefined) return known;
  let isFixed = true;
  const plans = [prepared.plan, ...prepared.initial.map((subquery) => subquery.plan)];
  const { micros, relayedMicros } = sum(plans.map(weigh));
  const weight = relayedMicros > micros * WORTH_MOVING ? 0 : micros;
  if (isFixed) fixedWeights.set(prepared, weight);
  return weight;

  function weigh(part: PhysicalPlan): Effort {
    switch (part.kind) {
      case 'scan': {
        if (isRestricted(part.ranges) || findsRecords(part)) return reading(part.estimatedRows, part.kind);
        isFixed = false;
        return reading(Math.max(tableRows(part.table.id), part.estimatedRows), part.kind);
      }
      case 'reader':
      case 'point-get':
        // Of a reader's rows the stores have done the rest.
        return reading(part.estimatedRows, part.kind);
      case 'apply':
        return sum([weigh(part.left), times(weigh(part.right), part.isRepeated ? part.left.estimatedRows : 1)]);
      case 'index-join': {
        const { estimatedRows: lookups } = part.left;
        const looked = readsKeys(part.right) ? reading(lookups, 'scan') : times(weigh(part.right), lookups);
        return sum([weigh(part.left), looked]);
      }
      case 'loop-join': {
        const pairs = part.left.estimatedRows * part.right.estimatedRows;
        return sum([...physicalChildren(part).map(weigh), { micros: pairs * PAIR_MICROS, relayedMicros: 0 }]);
      }
      case 'cte-scan':
        return part.plan === undefined ? NOTHING : weigh(part.plan);
      case 'limit':
        return times(weigh(part.child), isStream(part.child) ? shareTaken(part) : 1);
      default: {
        const children = physicalChildren(part);
        const rows = children.reduce((all, child) => all + child.estimatedRows, 0);
        const micros = (rows + part.estimatedRows) * (ROW_MICROS[part.kind] ?? OTHER_ROW_MICROS);
        return sum([...children.map(weigh), { micros, relayedMicros: 0 }]);
      }
    }
  }

  /** Of the rows below a limit; its numbers are constants or parameters. */
  function shareTaken({ count, offset, child }: PhysicalLimit): number {
    const wanted = numberOf(count) + (offset === undefined ? 0 : numberOf(offset));
    return Math.min(1, wanted / Math.max(1, child.estimatedRows));
  }

  function numberOf(expression: Expression): number {
    if (expression.kind === 'constant') return Number(expression.value);
    if (expression.kind !== 'parameter') return Number.POSITIVE_INFINITY;
    isFixed = false;
    return Number(parameters[expression.index] ?? 0);
  }
}

function reading(rows: number, kind: PhysicalPlan['kind']): Effort {
  const reads = 1 + rows / MAX_PAGE_PAIRS;
  return {
    micros: rows * (ROW_MICROS[kind] ?? OTHER_ROW_MICROS),
    relayedMicros: rows * RELAYED_ROW_MICROS + reads * RELAYED_READ_MICROS,
  };
}

/** Its records are asked for by their keys, many at a time. */
function readsKeys(plan: PhysicalPlan): boolean {
  if (plan.kind === 'filter' || plan.kind === 'project') return readsKeys(plan.child);
  return plan.kind === 'scan' && hasWholeKeys(plan);
}

/** It answers its first rows before it has read the last. */
function isStream(plan: PhysicalPlan): boolean {
  if (plan.kind === 'filter' || plan.kind === 'project' || plan.kind === 'limit') return isStream(plan.child);
  return plan.kind === 'scan' || plan.kind === 'reader' || (plan.kind === 'apply' && isStream(plan.left));
}

function times({ micros, relayedMicros }: Effort, factor: number): Effort {
  return { micros: micros * factor, relayedMicros: relayedMicros * factor };
}

function sum(efforts: readonly Effort[]): Effort {
  return efforts.reduce(
    (all, { micros, relayedMicros }) => ({
      micros: all.micros + micros,
      relayedMicros: all.relayedMicros + relayedMicros,
    }),
    NOTHING,
  );
}

const NOTHING: Effort = { micros: 0, relayedMicros: 0 };
