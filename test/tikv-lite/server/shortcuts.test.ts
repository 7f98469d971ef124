/** The same work on a real store with its shortcuts on and off. Spies observe which of them take effect. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type Key, NO_TS, ResourceStack, realEnv, type TableId } from '../../../base/index.ts';
import { encodeIntHandle, recordKey, recordRange } from '../../../engine/index.ts';
import { MemoryEngine, MemoryStore, openStandaloneStore, openStorage, type Storage } from '../../../tikv-lite/index.ts';
import { TransientMemtable } from '../../../tikv-lite/leveldb/transient-memtable.ts';
import { dataKey } from '../../../tikv-lite/mvcc/keys.ts';
import { MvccReader } from '../../../tikv-lite/mvcc/reader.ts';
import { commitTsOf } from '../../../tikv-lite/mvcc/version.ts';
import { TableWriteTimes } from '../../../tikv-lite/txn/table-write-times.ts';
import { TransactionRegion } from '../../../tikv-lite/txn/transaction-region.ts';
import { temporaryDirectory } from '../kv/temporary-directory.ts';

const { clock, timers } = realEnv;
const TABLE = 7 as TableId;
const VALUE = Buffer.from('row');
const MEMORY = { maxMemoryBytes: 1 << 26 };

function rows(from: number, count: number): readonly Key[] {
  return Array.from({ length: count }, (_, i) => recordKey(TABLE, encodeIntHandle(from + i)));
}

async function insert(storage: Storage, keys: readonly Key[], writesNewKeys = false): Promise<void> {
  const transaction = storage.begin(await storage.currentTs(), { mode: 'optimistic', writesNewKeys, ...MEMORY });
  for (const key of keys) transaction.put(key, VALUE);
  await transaction.commit();
}

/** Returns for each shortcut whether it was used. */
async function usedShortcuts(t: TestContext, shortcuts: boolean): Promise<Record<string, boolean>> {
  const opened = new ResourceStack();
  t.after(() => opened.close());
  const { path } = opened.add(await temporaryDirectory(), (it) => it.remove());
  const options = { directory: path, pdDirectory: join(path, 'pd'), address: '127.0.0.1:0', shortcuts };
  const { node, pd } = opened.add(await openStandaloneStore(realEnv, options), (it) => it.close());
  const storage = opened.add(await openStorage({ host: node.host, oracle: pd, clock, timers }), (it) => it.close());
  const { engine } = node.store;
  const locks = t.mock.method(TransactionRegion.prototype, 'pessimisticLock').mock;
  const unchangedTables = t.mock.method(TableWriteTimes.prototype, 'areWritesOlderThan').mock;
  const lockProbes = t.mock.method(MvccReader.prototype, 'isUnlockedBetween').mock;
  const writes = t.mock.method(engine, 'write').mock;

  const transient = t.mock.method(TransientMemtable.prototype, 'admit').mock;
  await insert(storage, rows(0, 200));
  const wroteSortedBatch = writes.calls.some((call) => call.arguments[0].some(({ kind }) => kind === 'run'));
  await insert(storage, rows(200, 1), true);
  const startTs = await storage.currentTs();
  const large = storage.begin(startTs, { mode: 'pessimistic', ...MEMORY });
  await large.lockKeys(rows(0, 100), { forUpdateTs: startTs, waitTimeoutMs: 0 });
  await large.lockKeys(rows(100, 1), { forUpdateTs: startTs, waitTimeoutMs: 0 });
  for (let i = 0; i < 2; i++)
    await large.lockKeys(rows(101, 1), { forUpdateTs: startTs, waitTimeoutMs: 0, returnValues: true });
  for (const key of rows(1000, 4100)) large.put(key, VALUE);
  await large.commit();
  const bulk = storage.beginBulkWrite(await storage.currentTs());
  const [bulkKey] = rows(9000, 1);
  await bulk.write([{ key: bulkKey!, value: VALUE }], false);
  await bulk.commit();

  const snapshot = storage.snapshot(await storage.currentTs());
  const scanner = snapshot.scan(recordRange(TABLE), {});
  let count = 0;
  for (let page = await scanner.next(500); page.length > 0; page = await scanner.next(500)) count += page.length;
  assert.equal(count, 4302);
  await engine.flush();
  return {
    rangeAndVersionCache: engine.cache !== undefined,
    tombstoneRanges: engine.tombstones !== undefined,
    rowCounts: storage.snapshot(await storage.currentTs()).countRecords?.(8 as TableId) !== undefined,
    tableWriteTimes: unchangedTables.calls.some(({ result }) => result),
    rangeProbe: wroteSortedBatch,
    lockProbe: lockProbes.callCount() > 0,
    knownValues: locks.calls.filter((call) => call.arguments[0].returnValues).length === 1,
    transientLocks: transient.callCount() > 0,
    ingestion: commitTsOf(engine.get(dataKey(bulkKey!))!) === NO_TS,
  };
}

for (const shortcuts of [true, false]) {
  test(`with optional optimizations ${shortcuts ? 'on, a store uses each of them' : 'off, a store uses none'}`, async (t) => {
    const used = await usedShortcuts(t, shortcuts);
    assert.deepEqual(
      Object.keys(used).filter((name) => used[name] !== shortcuts),
      [],
    );
  });

  test(`an in-memory store honors the switch for optional optimizations (shortcuts = ${shortcuts})`, () => {
    const engine = new MemoryEngine();
    const { host } = new MemoryStore({ engine, clock, timers, shortcuts });
    assert.deepEqual([engine.tombstones !== undefined, host.hasFastPaths], [shortcuts, shortcuts]);
  });
}
