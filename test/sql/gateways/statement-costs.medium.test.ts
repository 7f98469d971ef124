/** Pins the requests, the sequential round trips and the Raft entries of ordinary statements in a cluster. */

import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { test } from 'node:test';
import { defined, type Key, type StoreId, type TableId } from '../../../base/index.ts';
import { recordRange } from '../../../engine/index.ts';
import { openClusterStorage } from '../../../tikv-lite/index.ts';
import { regionKeyOf } from '../../../tikv-lite/raftstore/region-keys.ts';
import type { StoreKvService } from '../../../tikv-lite/txn/store-kv-service.ts';
import { Stores, WireStores } from '../../tikv-lite/client/stores.ts';
import { openGateway, run } from './gateway-over-stores.ts';

/** Far above all other delays of the simulation, including those of Raft. */
const ROUND_TRIP_MS = 200;

const ROWS = Array.from({ length: 30 }, (_, i) => `(${i}, ${i}, 0)`).join(', ');
const SETUP = [
  'SET GLOBAL innodb_stats_auto_recalc = 0',
  'CREATE DATABASE d',
  'USE d',
  'CREATE TABLE parent (id INT PRIMARY KEY, k INT, v INT, KEY (k))',
  'CREATE TABLE child (id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES parent (id))',
  'CREATE TABLE t (id INT PRIMARY KEY, k INT, v INT, KEY (k))',
  `INSERT INTO parent VALUES ${ROWS}`,
  `INSERT INTO t VALUES ${ROWS}`,
];

type Work = Readonly<Record<string, (n: number) => string>>;

function sysbenchReads(n: number): string {
  const points = Array.from({ length: 10 }, (_, i) => `SELECT v FROM t WHERE id = ${n + i}`);
  const range = `FROM t WHERE id BETWEEN ${n} AND ${n + 9}`;
  const ranges = [`v ${range}`, `SUM(k) ${range}`, `v ${range} ORDER BY v`, `DISTINCT v ${range} ORDER BY v`];
  return [...points, ...ranges.map((rest) => `SELECT ${rest}`)].join('; ');
}

function sysbenchWrites(n: number): string {
  return (
    `UPDATE t SET k = k + 1 WHERE id = ${10 + n}; UPDATE t SET v = 1 WHERE id = ${15 + n}; ` +
    `DELETE FROM t WHERE id = ${20 + n}; INSERT INTO t VALUES (${20 + n}, 50, 0)`
  );
}

const SYSBENCH: Work = {
  read_only: (n) => `BEGIN; ${sysbenchReads(n)}; COMMIT`,
  read_write: (n) => `BEGIN; ${sysbenchReads(n)}; ${sysbenchWrites(n)}; COMMIT`,
};

const WORK: Work = {
  'point select': (n) => `SELECT v FROM t WHERE id = ${n}`,
  'select by index': (n) => `SELECT v FROM t WHERE k = ${n}`,
  insert: (n) => `INSERT INTO t VALUES (${100 + n}, 100, 0)`,
  'insert with a foreign key': (n) => `INSERT INTO child VALUES (${n}, ${n})`,
  'update by key': (n) => `UPDATE parent SET v = v + 1 WHERE id = ${n}`,
  'update by index': (n) => `UPDATE parent SET v = v + 1 WHERE k = ${n}`,
  'delete by index': (n) => `DELETE FROM t WHERE k = ${n}`,
  'lock and update': (n) =>
    `BEGIN; SELECT v + 1 FROM parent WHERE id = ${n} FOR UPDATE; UPDATE parent SET v = 9 WHERE id = ${n}; COMMIT`,
  'sysbench writes': (n) => `BEGIN; ${sysbenchWrites(n)}; COMMIT`,
  'insert in a transaction': (n) => `BEGIN; INSERT INTO t VALUES (${200 + n}, 100, 0); COMMIT`,
};

function leaderOf({ cluster }: Stores, key: Key) {
  return cluster.untilLed(defined(cluster.nodes[0]?.store.regionOf(key), 'a region').regionId);
}

/** Starts a region at each key. Those of indexes are led by `indexStore`, and the others by the first store. */
async function split(stores: Stores, keys: readonly Key[], indexStore = 1): Promise<void> {
  const { world, cluster } = stores;
  for (const key of keys) {
    const leader = await leaderOf(stores, key);
    await world.settle(leader.admin.split([{ splitKey: regionKeyOf(key), ...cluster.splitIds(leader.region) }]));
    await world.run(ROUND_TRIP_MS);
  }
  for (const key of keys) {
    const leader = await leaderOf(stores, key);
    const target = leader.region.peers.find(({ storeId }) => storeId === (key.endsWith('i') ? indexStore : 1));
    if (target?.peerId !== leader.peer.peerId)
      await world.settle(leader.leadership.transfer(defined(target, 'a peer').peerId));
    await world.run(ROUND_TRIP_MS);
  }
}

/**
 * Without `indexStore`, all tables share one region. With `localReads`, the gateway is a node that leads none of their
 * regions, and runs sysbench's transactions. The round trips do not include Raft's.
 */
async function measure(indexStore?: number, localReads?: 'ON' | 'OFF'): Promise<Record<string, string>> {
  const isNode = localReads !== undefined;
  const stores = await Stores.open({ seed: 3, stores: isNode ? 3 : (indexStore ?? 1) });
  const { world, pd } = stores;
  const wire = new WireStores(stores);
  // Only the requests that a statement has caused are counted and delayed.
  const requests = new AsyncLocalStorage<string[]>();
  const send = (name: string): Promise<void> =>
    new Promise((resolve) => world.queue.schedule(requests.getStore()?.push(name) ? ROUND_TRIP_MS : 0, resolve));
  const [call, getTs] = [wire.call.bind(wire), pd.getTs.bind(pd)];
  wire.call = (...args) => send(args[2]).then(() => call(...args));
  pd.getTs = () => send('ts').then(getTs);
  const machine = world.machine('timed client');
  const ownStore = isNode ? (stores.service(3 as StoreId) as StoreKvService) : undefined;
  const storage = openClusterStorage({ ...machine, pd, stores: wire, ownStore });
  const { session } = await openGateway(stores, { wire, storage }, SETUP);
  if (isNode) await world.settle(run(session, `SET shoal_local_reads = ${localReads}`));
  const schema = session.session.server.sharedPlanner.catalog.snapshot();
  const tables = ['parent', 'child', 't'].map((name) => schema.table('d', name)?.id as TableId);
  const starts = tables.map((table) => recordRange(table).start).flatMap((rows) => [`${rows.slice(0, -1)}i`, rows]);
  const keys = (indexStore === undefined ? ['t'] : starts) as Key[];
  await split(stores, keys, indexStore);
  let entries = 0;
  for (const key of keys) {
    const leader = await leaderOf(stores, key);
    // PD must not move the leaders during the measurement.
    leader.leadership.transfer = () => Promise.resolve();
    const propose = leader.propose.bind(leader);
    leader.propose = (...args) => {
      entries++;
      return propose(...args);
    };
  }
  const runAll = async (statements: string): Promise<void> => {
    for (const sql of statements.split('; ')) await run(session, sql);
  };
  const costs: Record<string, string> = {};
  for (const [name, statements] of Object.entries(isNode ? SYSBENCH : WORK)) {
    // The first run fills the region cache.
    await world.settle(runAll(statements(1)));
    await world.run(ROUND_TRIP_MS);
    entries = 0;
    const sent: string[] = [];
    const startedMs = machine.clock.monotonicMs();
    await world.settle(requests.run(sent, () => runAll(statements(2))));
    const trips = Math.floor((machine.clock.monotonicMs() - startedMs) / ROUND_TRIP_MS);
    await world.run(3 * ROUND_TRIP_MS);
    costs[name] = `trips ${trips}, entries ${entries}: ${sent.join(' ')}`;
  }
  return costs;
}

const ONE_REGION = {
  'point select': 'trips 1, entries 0: getLatest',
  'select by index': 'trips 2, entries 0: ts scanRanges',
  insert: 'trips 3, entries 1: ts ts prewrite',
  'insert with a foreign key': 'trips 5, entries 1: ts pessimisticLock scanRanges ts prewrite',
  'update by key': 'trips 4, entries 1: ts pessimisticLock ts prewrite',
  'update by index': 'trips 5, entries 1: ts scanRanges pessimisticLock ts prewrite',
  'delete by index': 'trips 5, entries 1: ts scanRanges pessimisticLock ts prewrite',
  'lock and update': 'trips 4, entries 1: ts pessimisticLock ts prewrite',
  'sysbench writes':
    'trips 9, entries 1: ts pessimisticLock lockRanges pessimisticLock pessimisticLock lockRanges lockRanges ts prewrite',
  'insert in a transaction': 'trips 4, entries 1: ts pessimisticLock ts prewrite',
};

const ONE_STORE = {
  ...ONE_REGION,
  insert: 'trips 3, entries 4: ts ts prewrite prewrite commit commit',
  'insert with a foreign key':
    'trips 5, entries 4: ts pessimisticLock scanRanges ts prewrite prewrite commit commit releaseRanges',
  'update by index': 'trips 5, entries 1: ts scanRanges pessimisticLock ts prewrite releaseRanges',
  'delete by index': 'trips 5, entries 4: ts scanRanges pessimisticLock ts prewrite prewrite commit commit',
  'sysbench writes':
    'trips 9, entries 4: ts pessimisticLock lockRanges pessimisticLock pessimisticLock lockRanges lockRanges ts prewrite prewrite commit commit',
  'insert in a transaction': 'trips 4, entries 4: ts pessimisticLock ts prewrite prewrite commit commit',
};

const TWO_STORES = {
  ...ONE_STORE,
  'insert in a transaction': 'trips 5, entries 4: ts pessimisticLock lockRanges ts prewrite prewrite commit commit',
  'select by index': 'trips 3, entries 0: ts scanRanges get',
  'insert with a foreign key':
    'trips 7, entries 4: ts pessimisticLock scanRanges prewrite prewrite ts checkRanges commit commit releaseRanges',
  'update by index':
    'trips 6, entries 1: ts scanRanges pessimisticLock reserveCommit ts checkRanges prewrite releaseRanges',
  'delete by index': 'trips 7, entries 4: ts scanRanges pessimisticLock prewrite prewrite ts checkRanges commit commit',
};

test('in one region, every transaction commits with one request and one Raft entry', async () => {
  assert.deepEqual(await measure(), ONE_REGION);
});

test('putting rows and indexes in different regions of one store adds no round trips to any statement', async () => {
  assert.deepEqual(await measure(1), ONE_STORE);
});

test('with rows and indexes on different stores, validating locked key ranges takes an extra request', async () => {
  assert.deepEqual(await measure(2), TWO_STORES);
});

const NODE_WRITES = 'pessimisticLock pessimisticLock pessimisticLock lockRanges ts prewrite';

test('a node sends one request for all reads of a transaction, and one for each write', async () => {
  const readOnly = 'trips 2, entries 0: ts readIndexes';
  assert.deepEqual(await measure(undefined, 'ON'), {
    read_only: readOnly,
    read_write: `trips 8, entries 1: ts readIndexes ${NODE_WRITES}`,
  });
  assert.deepEqual(await measure(1, 'ON'), {
    read_only: readOnly,
    read_write: `trips 8, entries 4: ts readIndexes ${NODE_WRITES} prewrite commit commit`,
  });
});

test('without local reads, a node sends one request for each statement', async () => {
  const reads = `${'get '.repeat(10)}coprocessor coprocessor coprocessor coprocessor`;
  assert.deepEqual(await measure(undefined, 'OFF'), {
    read_only: `trips 15, entries 0: ts ${reads}`,
    read_write: `trips 21, entries 1: ts ${reads} ${NODE_WRITES}`,
  });
});
