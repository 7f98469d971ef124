/** Tests that statements finish on stores in the TiKV-only mode: beside other writers, on a full disk, and in bulk. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_TS, MIN_KEY } from '../../../base/index.ts';
import type { ClientSession } from '../../../sql/index.ts';
import type { PrewriteRequest } from '../../../tikv-lite/mvcc/commands/prewrite.ts';
import { isIndexKey } from '../../../tikv-lite/mvcc/index-keys.ts';
import { RESERVED_DISK_BYTES } from '../../tikv/imitation/service.ts';
import { Stores } from '../../tikv-lite/client/stores.ts';
import { openGateway, run } from './gateway-over-stores.ts';

const TABLES = [
  'CREATE DATABASE d',
  'CREATE TABLE d.t (id INT PRIMARY KEY, kind INT, v INT, at TIMESTAMP NULL, KEY (kind))',
  'CREATE TABLE d.report (n INT)',
];
const ROWS = "INSERT INTO d.t VALUES (1, 1, 1, '1990-01-01'), (2, 1, 50, '2037-01-01')";

async function open() {
  const stores = await Stores.open({ seed: 1, stores: 1, segmentBytes: 32 << 20, isTikvOnly: true });
  const client = stores.client();
  const sessions = await openGateway(stores, client, [...TABLES, ROWS], { isShared: true });
  const on =
    (session: ClientSession) =>
    async (...statements: readonly string[]): Promise<string> => {
      let rows = '';
      for (const sql of statements) rows = (await stores.world.settle(run(session, sql))).resultRows.join(' ');
      return rows;
    };
  return { stores, ...client, ...sessions, a: on(sessions.session), b: on(sessions.other) };
}

test('a commit fails only for a change to a row that its scan would match', async () => {
  const { a, b } = await open();
  const scans = [
    'DELETE FROM d.t WHERE v < 10',
    'DELETE FROM d.t WHERE at < NOW() - INTERVAL 1 DAY',
    'DELETE FROM d.t WHERE v < @most',
    'UPDATE d.t FORCE INDEX (kind) SET v = 2 WHERE kind = 1 AND v < 10',
    'INSERT INTO d.report SELECT COUNT(*) FROM d.t WHERE v < 10',
    'INSERT INTO d.report SELECT v FROM d.t FORCE INDEX (kind) WHERE kind IN (1, 2) AND v < 10',
    'SELECT * FROM d.t WHERE v < 10 ORDER BY id DESC FOR UPDATE',
  ];
  const harmless = ["INSERT INTO d.t VALUES (3, 1, 60, '2037-01-01')", 'UPDATE d.t SET v = 51 WHERE id = 2'];
  const matching = [
    "INSERT INTO d.t VALUES (3, 1, 5, '1990-01-01')",
    "UPDATE d.t SET v = 5, at = '1990-01-01' WHERE id = 2",
  ];
  for (const scan of scans) {
    const removal = scan.startsWith('INSERT') ? ['DELETE FROM d.t WHERE id = 1'] : [];
    for (const change of [...harmless, ...matching, ...removal]) {
      await a('DELETE FROM d.t', ROWS, 'SET @most = 10', 'BEGIN', scan, 'SET @most = 0');
      await b(change);
      if (harmless.includes(change)) await assert.doesNotReject(a('COMMIT'), `${scan}; ${change}`);
      else await assert.rejects(a('COMMIT'), { errno: 1213 }, `${scan}; ${change}`);
    }
  }
});

test('each scan of a transaction is checked with its own parameters and time zone', async () => {
  const { a, b } = await open();
  await a('BEGIN', 'DELETE FROM d.t WHERE v = 7', 'DELETE FROM d.t WHERE v = 8');
  await b('INSERT INTO d.t VALUES (3, 1, 7, NULL)');
  await assert.rejects(a('COMMIT'), { errno: 1213 });
  await a('BEGIN', 'DELETE FROM d.t WHERE HOUR(at) = 5', "SET time_zone = '+03:00'");
  await b("INSERT INTO d.t VALUES (4, 1, 0, '2000-01-01 05:00:00')");
  await assert.rejects(a('COMMIT'), { errno: 1213 });
});

test('a commit whose timestamp keeps being rejected gives up, and KILL ends it sooner', async () => {
  const { stores, storage, wire, other, a } = await open();
  let rejections = 0;
  let onRejection = (): unknown => undefined;
  const call = wire.call.bind(wire);
  wire.call = (async (...request: Parameters<typeof call>) => {
    if (request[2] !== 'commit') return call(...request);
    rejections++;
    await onRejection();
    return { kind: 'failed', error: { kind: 'commit-ts-expired' } };
  }) as typeof call;
  await assert.rejects(a('BEGIN', 'DELETE FROM d.t WHERE v < 10', 'COMMIT'), { errno: 1213 });
  assert.equal(rejections, 17);
  onRejection = () => run(other, 'KILL QUERY 1');
  await assert.rejects(a('DELETE FROM d.t WHERE v < 10'), { errno: 1317 });
  assert.equal(rejections, 18);
  await stores.world.run(100);
  assert.equal(await stores.world.settle(storage.hasLocks({ start: MIN_KEY }, MAX_TS)), false);
});

test('reads continue on a full disk, and space can be freed on an almost full one', async () => {
  const { stores, a } = await open();
  const insert = 'INSERT INTO d.t VALUES (3, 1, 1, NULL)';
  stores.freeDiskBytes = 0;
  await stores.world.run(30_000);
  assert.equal(await a('SELECT COUNT(*) FROM d.t'), '2');
  assert.equal(await a('SELECT v FROM d.t WHERE id = 2'), '50');
  await assert.rejects(a(insert), { errno: 1021 });
  stores.freeDiskBytes = RESERVED_DISK_BYTES;
  await assert.rejects(a(insert), { errno: 1021 });
  assert.equal(await a('DELETE FROM d.t WHERE v < 10', 'SELECT id FROM d.t'), '2');
  await a('TRUNCATE d.t', 'DROP TABLE d.report');
  stores.freeDiskBytes = 2 * RESERVED_DISK_BYTES;
  assert.equal(await a(insert, 'SELECT id FROM d.t'), '3');
});

test('an index build commits disjoint sorted batches, and follows the rows that change meanwhile', async () => {
  const { wire, other, a } = await open();
  const rows = Array.from({ length: 4096 }, (_, id) => `(${id}, ${(id * 1237) % 4096})`);
  await a('CREATE TABLE d.big (id INT PRIMARY KEY, v INT)', `INSERT INTO d.big VALUES ${rows.join()}`);
  const batches: PrewriteRequest['mutations'][] = [];
  let changes: Promise<unknown> | undefined;
  let batchesDuringChanges = 0;
  const change = async (): Promise<void> => {
    await run(other, 'UPDATE d.big SET v = v + 10000 WHERE id = 2000');
    await run(other, 'DELETE FROM d.big WHERE id = 3000');
    batchesDuringChanges = batches.length;
  };
  const call = wire.call.bind(wire);
  wire.call = (async (...request: Parameters<typeof call>) => {
    const { mutations = [] } = request[2] === 'prewrite' ? (request[3][0] as PrewriteRequest) : {};
    // The first window is one transaction. The batches of the second wait for the changes.
    if (mutations.length > 100 && isIndexKey(mutations[0]!.key) && batches.push(mutations) > 1)
      await (changes ??= change());
    return call(...request);
  }) as typeof call;
  await a('ALTER TABLE d.big ADD UNIQUE (v)', 'ADMIN CHECK TABLE d.big');
  assert.equal(batchesDuringChanges, 4);
  const keys = batches
    .slice(1, 4)
    .sort((x, y) => (x[0]!.key < y[0]!.key ? -1 : 1))
    .flatMap((batch) => batch.map(({ key }) => key));
  assert.deepEqual(keys, keys.toSorted());
  assert.ok(batches.length > 4 && batches.length <= 6, 'only the batches with a changed row are repeated');
  assert.equal(await a('SELECT COUNT(*) FROM d.big FORCE INDEX (v) WHERE v >= 0'), '4095');
  await a('ALTER TABLE d.big DROP INDEX v', 'INSERT INTO d.big VALUES (5000, 0)');
  await assert.rejects(a('ALTER TABLE d.big ADD UNIQUE (v)'), { errno: 1062 });
});
