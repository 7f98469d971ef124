/** Tests the policy that selects tables for automatic columnar replicas, with synthetic queries and times. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { AutomaticReplicaPolicy } from '../../../sql/columnar/automatic-tables.ts';

const MEGABYTE = 2 ** 20;
const MINUTE_MS = 60_000;
const [SALES, ITEMS, LOGS] = [1, 2, 3];
const rows = 1_000_000;

function tables(): AutomaticReplicaPolicy {
  return new AutomaticReplicaPolicy({ memoryBytes: 100 * MEGABYTE, diskBytes: 50 * MEGABYTE });
}

/** Queries that read the tables whole, a second apart. */
function read(automatic: AutomaticReplicaPolicy, ids: readonly number[], times: number, fromMs = 0): void {
  for (let i = 0; i < times; i++) automatic.note({ tables: ids, rows }, fromMs + i * 1000);
}

describe('the choice of tables for automatic columnar replicas', () => {
  it('a table qualifies for an automatic columnar replica after several full scans in a short time', () => {
    const automatic = tables();
    read(automatic, [SALES], 4);
    assert.equal(automatic.tryAdmitReplica(SALES, { rows, columns: 8 }, 4000), false);
    read(automatic, [SALES], 2, 5000);
    assert.equal(automatic.tryAdmitReplica(SALES, { rows, columns: 8 }, 7000), true);
    assert.match(automatic.decisionReasonOf(SALES) ?? '', /read 59\d+ rows lately, the table has about 1000000/);
  });

  it('a table gets no automatic columnar replica if its full scans are far apart in time', () => {
    const automatic = tables();
    for (let i = 0; i < 50; i++) automatic.note({ tables: [SALES], rows }, i * 20 * MINUTE_MS);
    assert.equal(automatic.tryAdmitReplica(SALES, { rows, columns: 8 }, 49 * 20 * MINUTE_MS), false);
  });

  it('a small table qualifies for an automatic columnar replica if it is joined with a large one', () => {
    const automatic = tables();
    read(automatic, [SALES, ITEMS], 6);
    assert.equal(automatic.tryAdmitReplica(ITEMS, { rows: 25, columns: 3 }, 6000), true);
  });

  it('a table gets no automatic columnar replica if its estimated size exceeds the limit for such replicas', () => {
    const automatic = tables();
    read(automatic, [LOGS], 600);
    assert.equal(automatic.tryAdmitReplica(LOGS, { rows: 20 * rows, columns: 8 }, 600_000), false);
    assert.equal(automatic.decisionReasonOf(LOGS), 'would take more than 50 MB of disk');
  });

  it('the least-read automatic columnar replica is dropped when their total size exceeds the limit', () => {
    const automatic = tables();
    read(automatic, [SALES], 9);
    read(automatic, [ITEMS], 7);
    for (const table of [SALES, ITEMS]) assert.ok(automatic.tryAdmitReplica(table, { rows, columns: 8 }, 9000));
    const size = { memoryBytes: 60 * MEGABYTE, diskBytes: 0 };
    automatic.evictIdleAndOverBudget(new Map([[SALES, size]]), 10_000);
    assert.deepEqual([...automatic.replicatedTables()], [SALES, ITEMS]);
    automatic.evictIdleAndOverBudget(
      new Map([
        [SALES, size],
        [ITEMS, size],
      ]),
      11_000,
    );
    assert.deepEqual([...automatic.replicatedTables()], [SALES]);
    assert.match(automatic.decisionReasonOf(ITEMS) ?? '', /more than 100 MB of memory/);
    read(automatic, [ITEMS], 20, 12_000);
    assert.equal(automatic.tryAdmitReplica(ITEMS, { rows, columns: 8 }, 32_000), false, 'not again right behind it');
    automatic.evictIdleAndOverBudget(new Map([[SALES, { memoryBytes: 0, diskBytes: 51 * MEGABYTE }]]), 33_000);
    assert.deepEqual([...automatic.replicatedTables()], [], 'the disk has a budget, too');
  });

  it('an automatic columnar replica that has not been read for a day is dropped', () => {
    const automatic = tables();
    read(automatic, [SALES], 6);
    automatic.tryAdmitReplica(SALES, { rows, columns: 8 }, 6000);
    automatic.evictIdleAndOverBudget(new Map(), 23 * 60 * MINUTE_MS);
    assert.equal(automatic.has(SALES), true);
    automatic.evictIdleAndOverBudget(new Map(), 25 * 60 * MINUTE_MS);
    assert.equal(automatic.has(SALES), false);
  });
});
