/** The number of store requests that replayed rows need in a cluster does not grow with their number. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReplayedRow, ReplayedRows } from '../../../sql/index.ts';
import { Stores } from '../../tikv-lite/client/stores.ts';
import { openGateway, run } from '../gateways/gateway-over-stores.ts';

const ids = (count: number): number[] => Array.from({ length: count }, (_, i) => i + 1);

function event(kind: ReplayedRows['kind'], row: ReplayedRow): ReplayedRows {
  const rows: ReplayedRows = {
    ...{ kind, database: 'd', table: 'child', checksForeignKeys: true, startsStatement: true },
    inDatabase: () => rows,
    matchColumns: (columns) => columns.map(() => ({ kind: 'same' })),
    rows: () => [row],
  };
  return rows;
}

test('the replication applier reads and locks the rows of a batch together, not one by one', async () => {
  const stores = await Stores.open({ seed: 7, stores: 1 });
  const client = stores.client();
  const { session } = await openGateway(stores, client, [
    'CREATE DATABASE d',
    'USE d',
    'CREATE TABLE parent (id INT PRIMARY KEY)',
    'CREATE TABLE child (id INT PRIMARY KEY, u INT UNIQUE, parent INT, FOREIGN KEY (parent) REFERENCES parent (id))',
    `INSERT INTO parent VALUES ${ids(40).map((id) => `(${id})`)}`,
    `INSERT INTO child VALUES ${ids(80).map((id) => `(${id}, ${id}, NULL)`)}`,
  ]);
  const query = (sql: string) => stores.world.settle(run(session, sql));
  const requestsFor = async (count: number): Promise<number> => {
    const events = ids(count).flatMap((id) => [
      event('update', { before: [id, id, null], after: [id, -id, null] }),
      event('delete', { before: [id + 40, id + 40, null], after: null }),
      event('insert', { before: null, after: [id + 100, id, id] }),
    ]);
    await query('BEGIN');
    client.wire.calls.clear();
    await stores.world.settle(Promise.resolve(session.session.statements.applyRowEvents(events)));
    const requests = [...client.wire.calls.values()].reduce((sum, calls) => sum + calls, 0);
    const { resultRows } = await query('SELECT COUNT(*), COUNT(parent), COUNT(IF(u < 0, 1, NULL)) FROM child');
    assert.deepEqual(resultRows[0]?.map(Number), [80, count, count]);
    await query('ROLLBACK');
    return requests;
  };
  const [few, many] = [await requestsFor(4), await requestsFor(40)];
  assert.ok(many <= few + 2, `${many} requests for 120 rows, and ${few} for 12`);
});
