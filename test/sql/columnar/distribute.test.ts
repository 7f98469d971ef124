/** Tests which rows the plans for columnar nodes send, and which plans use threads. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Expression, fieldTypes } from '../../../engine/index.ts';
import { distribute } from '../../../sql/columnar/nodes/distribute.ts';
import { ParallelPlanner } from '../../../sql/columnar/threads/parallel-plan.ts';
import { type PhysicalPlan, physicalChildren } from '../../../sql/planning/plan/physical-plan.ts';

const type = fieldTypes.bigint();
const column = (index: number): Expression => ({ kind: 'column', index, type }) as Expression;

function operator(kind: PhysicalPlan['kind'], width: number, estimatedRows: number, rest: object): PhysicalPlan {
  const columns = Array.from({ length: width }, (_, uid) => ({ uid, type }));
  return { kind, columns, estimatedRows, ...rest } as unknown as PhysicalPlan;
}

/** Scans a table of two columns that is sharded by the first. */
function scan(rows: number): PhysicalPlan {
  const indexes = [{ primary: true, columns: [{ columnOffset: 0 }] }];
  const table = { pkIsHandle: true, indexes, columns: [{ type, offset: 0 }] };
  return operator('scan', 2, rows, { table, isColumnar: true, offsets: [0, 1], conditions: [] });
}

function rowsSent(plan: PhysicalPlan): number[] {
  return [...(plan.kind === 'exchange' ? [plan.estimatedRows] : []), ...physicalChildren(plan).flatMap(rowsSent)];
}

test('a distributed join with GROUP BY sends the small table and the groups between nodes, not the large table', () => {
  const sides = { left: scan(1_000_000), right: scan(100), leftKeys: [column(0)], rightKeys: [column(1)] };
  const join = operator('hash-join', 4, 100, { type: 'inner', ...sides, conditions: [] });
  const groups = operator('aggregate', 1, 50, { child: join, groupBy: [column(2)], aggregates: [] });
  const plan = operator('project', 1, 50, { child: groups, expressions: [column(0)] });
  assert.deepEqual(rowsSent(distribute({ plan, initial: [], slotCount: 0 }, 3).plan), [50, 100]);
});

test('a filter or top-N query uses one thread if rows are stored sorted by its filter or sort column, else several', () => {
  const rows = 10_000_000;
  const planner = new ParallelPlanner({
    threads: 2,
    isEager: false,
    tableRows: () => rows,
    valuesIn: () => 0,
    isClustered: () => false,
    followsRowOrder: (_, at) => at === 0,
    isQuiet: () => true,
    limitOf: () => ({ count: 10, offset: 0 }),
  });
  const usesThreads = (at: number) => {
    const filtered = { ...scan(rows), conditions: [column(at)], passingRows: 1000 };
    return [
      operator('aggregate', 1, 5, { child: filtered, groupBy: [column(1)], aggregates: [] }),
      operator('top-n', 2, 10, { child: scan(rows), items: [{ expression: column(at) }], count: { type } }),
    ].map((plan) => planner.planFor(plan) !== undefined);
  };
  assert.deepEqual(usesThreads(0), [false, false]);
  assert.deepEqual(usesThreads(1), [true, true]);
});
