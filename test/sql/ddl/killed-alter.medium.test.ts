import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type Key,
  type KeyRange,
  keyFromBytes,
  keyOf,
  keyToBytes,
  prefixRange,
  realEnv,
  type Ts,
  yieldNow,
} from '../../../base/index.ts';
import { tableRange } from '../../../engine/index.ts';
import { discardedRanges, unfinishedTableCopiesRange } from '../../../sql/metadata/meta-keys.ts';
import { Catalog } from '../../../sql/schema/catalog/catalog.ts';
import type { Storage, Transaction, TransactionOptions } from '../../../tikv-lite/index.ts';
import { SqlHarness } from '../support/sql-harness.ts';
import { openTestStorage } from '../support/test-storage.ts';

/** A storage that simulates a crash: after `left` transactions it refuses all further ones, including cleanup. */
interface MortalStorage extends Storage {
  left: number;
  count(range: KeyRange): Promise<number>;
}

/** Without `ingests` an index is filled by transactions, as it is in a cluster. */
async function openMortalStorage(ingests = false): Promise<MortalStorage> {
  const storage = await openTestStorage({ shortcuts: ingests });
  const begin = storage.begin.bind(storage);
  const mortal: MortalStorage = Object.assign(storage, {
    left: Number.POSITIVE_INFINITY,
    begin: (startTs: Ts, options: TransactionOptions): Transaction => {
      if (mortal.left-- <= 0) throw new Error('the process is gone');
      return begin(startTs, options);
    },
    count: async (range: KeyRange): Promise<number> => {
      const scanner = storage.snapshot(await storage.currentTs()).scan(range, {});
      const pairs = await scanner.next(100);
      scanner.close();
      return pairs.length;
    },
  });
  return mortal;
}

/** A table of some rows, then `statement` in a process that dies after `transactions`. */
async function killedIn(statement: string, transactions: number, rows = 600, ingests = false): Promise<MortalStorage> {
  const storage = await openMortalStorage(ingests);
  const first = await SqlHarness.open(storage);
  await first.query('CREATE DATABASE d');
  await first.query('CREATE TABLE d.t (id INT PRIMARY KEY, v INT)');
  await first.query(`INSERT INTO d.t VALUES ${Array.from({ length: rows }, (_, i) => `(${i}, ${i % 7})`).join(', ')}`);
  storage.left = transactions;
  await assert.rejects(first.query(statement), /the process is gone/);
  await first.close().catch(() => undefined);
  storage.left = Number.POSITIVE_INFINITY;
  return storage;
}

test('an index whose backfill an earlier version did not finish is removed, and can be added again', async (t) => {
  const storage = await openMortalStorage();
  const first = await SqlHarness.open(storage);
  await first.query('CREATE DATABASE d');
  await first.query('CREATE TABLE d.t (id INT PRIMARY KEY, v INT, INDEX by_v (v))');
  await first.close();
  const catalog = await Catalog.open(storage, realEnv);
  await catalog.changeSchema((schema) => {
    const { info, tables } = schema.databases().get('d') ?? {};
    const table = tables?.get('t');
    if (info === undefined || table === undefined) throw new Error('the table is gone');
    const indexes = table.indexes.map((index) => (index.primary ? index : { ...index, state: 'write-only' as const }));
    schema.putTable(info, { ...table, indexes });
  });
  await catalog.close();
  const sql = await SqlHarness.open(storage);
  t.after(() => sql.close());
  await sql.query('INSERT INTO d.t VALUES (1, 3), (2, 3)');
  await sql.query('ALTER TABLE d.t ADD INDEX by_v (v)');
  const found = await sql.query('SELECT COUNT(*) FROM d.t FORCE INDEX (by_v) WHERE v = 3');
  assert.deepEqual(found.rows, [['2']]);
});

test('the shadow table of an ALTER TABLE whose process died is discarded', async (t) => {
  const storage = await killedIn('ALTER TABLE d.t MODIFY v VARCHAR(10)', 2);
  assert.equal(await storage.count(unfinishedTableCopiesRange), 1);
  const discarded = await storage.count(discardedRanges);
  const sql = await SqlHarness.open(storage);
  t.after(() => sql.close());
  await sql.query('ALTER TABLE d.t COMMENT = "x"');
  assert.equal(await storage.count(unfinishedTableCopiesRange), 0);
  assert.equal(await storage.count(discardedRanges), discarded + 1);
  assert.deepEqual((await sql.query('SELECT COUNT(*), SUM(v) FROM d.t')).rows, [['600', '1795']]);
});

/** Returns the table keys that belong to no table and are not scheduled for deletion. */
async function leaked(storage: MortalStorage): Promise<readonly string[]> {
  const catalog = await Catalog.open(storage, realEnv);
  const tables = [...(catalog.snapshot().database('d')?.tables.values() ?? [])];
  const known = tables.map(({ id }) => tableRange(id));
  const reader = storage.snapshot(await storage.currentTs());
  for (const { value } of await reader.scan(discardedRanges, {}).next(1000)) {
    const { start, end } = JSON.parse(Buffer.from(value).toString()) as { start: string; end: string };
    known.push({ start: keyFromBytes(Buffer.from(start, 'hex')), end: keyFromBytes(Buffer.from(end, 'hex')) });
  }
  await catalog.close();
  const rows = await reader.scan(prefixRange(keyOf('t')), {}).next(1_000_000);
  const isKnown = (key: Key): boolean =>
    known.some(({ start, end }) => key >= start && (end === undefined || key < end));
  return rows.filter(({ key }) => !isKnown(key)).map(({ key }) => keyToBytes(key).toString('hex'));
}

const BY_INDEX = 'SELECT COUNT(*), SUM(v) FROM d.t FORCE INDEX (by_v) WHERE v >= 0';

for (const { change, query, ingests = false, killedAfter = [2, 4, 6] } of [
  { change: 'ADD INDEX by_v (v)', query: BY_INDEX },
  { change: 'ADD KEY by_v (v)', query: BY_INDEX, ingests: true, killedAfter: [2, 3] },
  { change: 'MODIFY v VARCHAR(10)', query: 'SELECT COUNT(*), SUM(v) FROM d.t' },
  { change: 'MODIFY v VARCHAR(10), ADD KEY by_v (v)', query: BY_INDEX, ingests: true },
  { change: 'DROP PRIMARY KEY, ADD PRIMARY KEY (v, id)', query: 'SELECT COUNT(*), SUM(v) FROM d.t WHERE v >= 0' },
]) {
  test(`ALTER TABLE on a large table resumes after the process died: ${change}`, async () => {
    for (const transactions of killedAfter) {
      const storage = await killedIn(`ALTER TABLE d.t ${change}`, transactions, 3000, ingests);
      const sql = await SqlHarness.open(storage);
      for (;;) {
        const { rows } = await sql.query("SELECT COUNT(*) FROM information_schema.DDL_JOBS WHERE STATE = 'running'");
        if (rows[0]?.[0] === '0') break;
        await yieldNow(realEnv.timers);
      }
      const job = await sql.query('SELECT STATE, ROW_COUNT FROM information_schema.DDL_JOBS LIMIT 1');
      assert.deepEqual(job.rows, [['synced', '3000']], `killed after ${transactions} transactions`);
      assert.deepEqual((await sql.query(query)).rows, [['3000', '8994']]);
      await sql.close();
      assert.deepEqual(await leaked(storage), []);
    }
  });
}
