/** Commits of large transactions on a standalone store, with other work at each of their stages. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import {
  chain,
  type Key,
  keyOf,
  MIN_KEY,
  NO_TS,
  nextKey,
  type PeerId,
  type RegionId,
  type Ts,
  withResolvers,
} from '../../../base/index.ts';
import type { Transaction, TransactionOptions } from '../../../tikv-lite/index.ts';
import { toKeyOperations } from '../../../tikv-lite/kv/sorted-batch.ts';
import { dataKey, lockKey, statusKey } from '../../../tikv-lite/mvcc/keys.ts';
import { commitTsOf, decodeStatus, newestStatusOf } from '../../../tikv-lite/mvcc/version.ts';
import { regionKeyOf } from '../../../tikv-lite/raftstore/region-keys.ts';
import { LockTable } from '../../../tikv-lite/txn/lock-table.ts';
import { TransactionRegion } from '../../../tikv-lite/txn/transaction-region.ts';
import { Folding } from '../feed/folding.ts';
import { contentsAt, LoneHost } from '../feed/lone-host.ts';

/** These rows make a transaction large. */
const ROWS = 4200;
const OLD = 'old'.repeat(60);
const NEW = 'new'.repeat(60);
const NAMES = Array.from({ length: ROWS }, (_, i) => `row${String(i).padStart(5, '0')}`);
const KEYS = NAMES.map(keyOf);
const [FIRST, LAST] = [KEYS[0]!, KEYS.at(-1)!];

const STAGES = ['partly prewritten', 'decided', 'partly cleaned up'] as const;
type Stage = (typeof STAGES)[number];

function allRows(value: string): Record<string, string> {
  return Object.fromEntries(NAMES.map((name) => [name, value]));
}

function text(value: Uint8Array | undefined): string | undefined {
  return value && Buffer.from(value).toString();
}

class Host extends LoneHost {
  isKilled = false;

  static async withRows(): Promise<Host> {
    const host = new Host(1);
    await host.open();
    await host.write(allRows(OLD));
    return host;
  }

  get store(): LoneHost['lone']['node']['store'] {
    return this.lone.node.store;
  }

  async begin(options: Partial<TransactionOptions> = {}): Promise<Transaction> {
    const checkInterrupted = (): void => assert.ok(!this.isKilled, 'killed');
    const startTs = await this.now();
    return this.storage.begin(startTs, { mode: 'pessimistic', maxMemoryBytes: 1 << 27, checkInterrupted, ...options });
  }

  async lock(txn: Transaction, keys: readonly Key[], forUpdateTs = txn.startTs): Promise<void> {
    await this.settle(Promise.resolve(txn.lockKeys(keys, { forUpdateTs, waitTimeoutMs: 0 })));
  }

  /** Returns a transaction that has locked and overwritten all rows. */
  async update(options?: Partial<TransactionOptions>): Promise<Transaction> {
    const txn = await this.begin(options);
    await this.lock(txn, KEYS);
    for (const key of KEYS) txn.put(key, Buffer.from(NEW));
    return txn;
  }

  async commit(txn: Transaction): Promise<Ts> {
    return (await this.settle(Promise.resolve(txn.commit()))).commitTs;
  }

  /** Starts the commit, and stops the world when it has reached the stage. */
  async commitUntil(txn: Transaction, stage: Stage): Promise<{ readonly committed: Promise<Ts> }> {
    const committed = Promise.resolve(txn.commit()).then(({ commitTs }) => commitTs);
    const isReached = (): boolean => {
      if (stage === 'partly prewritten') return this.memory.get(lockKey(FIRST)) !== undefined;
      return this.isNew(stage === 'decided' ? FIRST : KEYS[100]!) && !this.isNew(LAST);
    };
    assert.ok(await this.world.run(10_000, isReached), `the commit reaches the stage '${stage}'`);
    return { committed };
  }

  /** Returns whether the engine has the new version of the row. */
  isNew(key: Key): boolean {
    return text(this.memory.get(dataKey(key)))!.endsWith(NEW);
  }

  async contents(): Promise<Record<string, string>> {
    return contentsAt(this, await this.now());
  }

  /** Returns a function that counts the engine operations since this call, by column family. */
  countWrites(t: TestContext): () => Record<string, number> {
    const writes = t.mock.method(this.memory, 'write').mock;
    return () => {
      const counts: Record<string, number> = {};
      for (const { key } of writes.calls.flatMap((call) => toKeyOperations(call.arguments[0])))
        if (/^[a-z]/.test(key)) counts[key[0]!] = (counts[key[0]!] ?? 0) + 1;
      return counts;
    };
  }
}

for (const rows of [ROWS, 3 * ROWS]) {
  test(`a commit of ${rows} rows reads each lock once, and its second phase is one request`, async (t) => {
    const host = new Host(1);
    await host.open();
    const keys = Array.from({ length: rows }, (_, i) => keyOf(`row${String(i).padStart(5, '0')}`));
    const reads = { points: 0, scanned: 0 };
    const [get, scan] = [host.memory.get.bind(host.memory), host.memory.scan.bind(host.memory)];
    host.memory.get = (key) => {
      reads.points++;
      return get(key);
    };
    host.memory.scan = (range, limit, reverse) => {
      const page = scan(range, limit, reverse);
      void chain(page, ({ length }) => (reads.scanned += length));
      return page;
    };
    const cleanups = t.mock.method(TransactionRegion.prototype, 'resolveLock').mock;
    for (const statement of ['insert', 'update', 'delete']) {
      const txn = await host.begin();
      await host.lock(txn, keys);
      for (const key of keys) {
        if (statement === 'delete') txn.delete(key);
        else txn.put(key, Buffer.from(NEW));
      }
      Object.assign(reads, { points: 0, scanned: 0 });
      cleanups.resetCalls();
      const writes = host.countWrites(t);
      const { appliedEntries } = host.store.statistics;
      await host.commit(txn);
      assert.deepEqual(writes(), { l: 2 * rows, d: rows, ...(statement === 'insert' ? {} : { h: rows }) });
      const perRow = [reads.points, reads.scanned].map((count) => Math.round((10 * count) / rows) / 10);
      assert.deepEqual(perRow, [statement === 'insert' ? 0 : 1, 1], statement);
      assert.equal(cleanups.callCount(), 1);
      assert.ok(host.store.statistics.appliedEntries - appliedEntries < rows / 150);
      assert.equal(host.storage.state.locks, 0);
    }
  });
}

for (const rows of [ROWS, 3 * ROWS]) {
  const keys = Array.from({ length: rows }, (_, i) => keyOf(`row${String(i).padStart(5, '0')}`));

  test(`locking ${rows} ascending new keys looks up no key but the first of each request`, async (t) => {
    const host = new Host(1);
    await host.open();
    const txn = await host.begin();
    const [reads, lookups] = [t.mock.method(host.memory, 'get').mock, t.mock.method(LockTable.prototype, 'get').mock];
    const options = { forUpdateTs: txn.startTs, waitTimeoutMs: 0, shouldNotExist: true };
    await host.settle(Promise.resolve(txn.lockKeys(keys, options)));
    assert.ok(reads.callCount() + lookups.callCount() < rows / 100);
    assert.equal(host.storage.state.locks, rows);
    await assert.rejects(host.lock(await host.begin(), [keys[1000]!]), { kind: 'lock-not-available' });
    await host.lock(await host.begin(), [nextKey(keys[1000]!)]);
  });

  test(`the feed asks about a large transaction without passing the ${rows} locks of another`, async (t) => {
    const host = new Host(1);
    await host.open();
    const { promise: resumed, resolve: resume } = withResolvers();
    void host.lone.node.host.concurrency.oneLockCleanupAtATime(() => resumed);
    const [around, between] = [await host.begin(), await host.begin()];
    for (const name of ['a', 'b', ...NAMES.map((row) => `z${row}`)]) around.put(keyOf(name), Buffer.from(NEW));
    for (const key of keys) between.put(key, Buffer.from(NEW));
    await host.commit(around);
    await host.commit(between);
    const scans = t.mock.method(host.memory, 'scan').mock;
    await host.settle(host.storage.resolveLocks({ start: MIN_KEY }, around.startTs));
    assert.ok(scans.callCount() < 10, `${scans.callCount()} scans`);
    resume();
  });
}

test('further requests join the cleanup of a region, and a row that a writer has resolved is not committed again', async (t) => {
  const host = await Host.withRows();
  const txn = await host.update();
  const writes = host.countWrites(t);
  const { committed } = await host.commitUntil(txn, 'decided');
  const outcome = { startTs: txn.startTs, commitTs: commitTsOf(host.memory.get(dataKey(FIRST))!) };
  const [region] = host.lone.node.host.regions;
  const requests = [[], [KEYS[5]!, KEYS[900]!], [], [LAST]].map(async (keys) =>
    region!.resolveLock({ ...outcome, keys }),
  );
  await host.settle(Promise.all([committed, ...requests]));
  assert.deepEqual(writes(), { l: 2 * ROWS, h: ROWS, d: ROWS });
  assert.deepEqual(await contentsAt(host, (outcome.commitTs - 1n) as Ts), allRows(OLD));
});

test('readers, writers and subscribers pass a committed transaction while its cleanup stands still', async (t) => {
  const host = await Host.withRows();
  const folding = new Folding(host.lone.feed);
  const { promise: resumed, resolve: resume } = withResolvers();
  void host.lone.node.host.concurrency.oneLockCleanupAtATime(() => resumed);
  await host.commit(await host.update());
  const waits = t.mock.method(host.lone.node.host.regions[0]!.waits, 'wait').mock;
  await host.write({ [KEYS[7]!]: 'later' }, 'pessimistic');
  assert.equal(waits.callCount(), 0);
  const expected = { ...allRows(NEW), [KEYS[7]!]: 'later' };
  const subscribers = [folding, new Folding(host.lone.feed)];
  for (const isCleanedUp of [false, true]) {
    for (const subscriber of subscribers) {
      await host.settle(subscriber.subscription.waitForResolvedTs(await host.now()));
      assert.deepEqual(subscriber.contents(), expected);
      assert.equal(subscriber.told.length, 2 * ROWS + 1);
    }
    assert.deepEqual(await host.contents(), expected);
    assert.equal(host.isNew(LAST), isCleanedUp);
    resume();
    await host.world.run(5000);
  }
  assert.equal(host.storage.state.locks, 0);
});

test('a key that the transaction has already locked is not locked or read again', async (t) => {
  const host = new Host(1);
  await host.open();
  await host.write({ [FIRST]: OLD });
  const requests = t.mock.method(TransactionRegion.prototype, 'pessimisticLock').mock;
  const txn = await host.begin();
  const lockAndRead = async (key: Key): Promise<string | undefined> => {
    const options = { forUpdateTs: await host.now(), waitTimeoutMs: 0, returnValues: true };
    const { locked, values } = await txn.lockKeys([key], options);
    assert.deepEqual(locked, [key]);
    return text(values.get(key));
  };
  for (let i = 0; i < 2; i++) assert.deepEqual([await lockAndRead(FIRST), await lockAndRead(LAST)], [OLD, undefined]);
  const checkpoint = txn.checkpoint();
  txn.delete(FIRST);
  txn.put(LAST, Buffer.from(NEW));
  assert.deepEqual([await lockAndRead(FIRST), await lockAndRead(LAST)], [undefined, NEW]);
  txn.rollbackTo(checkpoint);
  assert.deepEqual([await lockAndRead(FIRST), await lockAndRead(LAST)], [OLD, undefined]);
  assert.equal(requests.callCount(), 2);
  await txn.unlockLast!([LAST]);
  await host.write({ [LAST]: 'other' });
  await host.lock(txn, [LAST], await host.now());
  assert.equal(await lockAndRead(LAST), 'other', 'the value is forgotten with the lock');
  await host.write({ other: OLD });
  const [key, forUpdateTs] = [keyOf('other'), await host.now()];
  const readValues = await txn.currentReader(forUpdateTs).batchGet([key]);
  await txn.lockKeys([key], { forUpdateTs, waitTimeoutMs: 0, readValues });
  const before = requests.callCount();
  assert.equal(await lockAndRead(key), OLD);
  assert.equal(requests.callCount(), before, 'a value that was read before the lock is known too');
});

test('all records of a large commit get a commit_ts above the reads made while it was being prewritten', async () => {
  const host = await Host.withRows();
  const txn = await host.begin();
  const [deleted, onlyLocked] = [KEYS[1]!, KEYS[2]!];
  const [missingDeleted, missingLocked] = [keyOf('row00002a'), keyOf('row00002b')];
  const inserted = Array.from({ length: 600 }, (_, i) => keyOf(`row!${String(i).padStart(3, '0')}`));
  await host.lock(txn, [...KEYS, missingLocked]);
  for (const key of KEYS) if (key !== onlyLocked) txn.put(key, Buffer.from(NEW));
  for (const key of [deleted, missingDeleted]) txn.delete(key);
  for (const key of inserted) txn.insert(key, Buffer.from(NEW));
  const oldTs = commitTsOf(host.memory.get(dataKey(onlyLocked))!);
  const { committed } = await host.commitUntil(txn, 'partly prewritten');
  const readTs = await host.now();
  assert.equal(text(await host.settle(Promise.resolve(host.storage.snapshot(readTs).get(FIRST)))), OLD);
  const commitTs = await host.settle(committed);
  assert.ok(commitTs > readTs);
  const record = (key: Key): Uint8Array => host.memory.get(dataKey(key))!;
  for (const key of [...KEYS, ...inserted, missingDeleted])
    assert.equal(commitTsOf(record(key)), key === onlyLocked ? oldTs : commitTs, key);
  assert.equal(commitTsOf(record(missingLocked)), NO_TS);
  for (const key of [onlyLocked, missingLocked])
    assert.deepEqual(newestStatusOf(record(key)), { kind: 'lock', ts: commitTs });
  for (const key of [onlyLocked, missingLocked, missingDeleted])
    assert.equal(decodeStatus(host.memory.get(statusKey(key, txn.startTs))!).commitTs, commitTs);
  assert.deepEqual(await contentsAt(host, (commitTs - 1n) as Ts), allRows(OLD));
});

test('no read sees a partial result while the locks of a large commit are being cleaned up', async () => {
  const host = await Host.withRows();
  const { storage } = host;
  const txn = await host.update();
  const before = storage.snapshot(await storage.currentTs());
  const { committed } = await host.commitUntil(txn, 'partly cleaned up');
  const now = storage.snapshot(await storage.currentTs());
  const reads = [
    before.get(FIRST),
    before.get(LAST),
    now.get(LAST),
    storage.getLatest(LAST),
    storage.getLatest(KEYS.at(-2)!),
  ];
  const values = await host.settle(Promise.all(reads.map((read) => Promise.resolve(read))));
  assert.deepEqual(
    values.map((value) => text(value)),
    [OLD, OLD, NEW, NEW, NEW],
  );
  await host.settle(committed);
});

for (const stage of STAGES) {
  test(`a large commit keeps all its rows or none after a power cut at this stage: ${stage}`, async () => {
    const host = await Host.withRows();
    const after = await host.now();
    await host.commitUntil(await host.update(), stage);
    void host.memory.flush();
    host.crash();
    await host.open();
    const isCommitted = stage !== 'partly prewritten';
    assert.deepEqual(await host.contents(), allRows(isCommitted ? NEW : OLD));
    const folding = new Folding(host.lone.feed, after);
    await host.settle(folding.subscription.waitForResolvedTs(await host.now()));
    assert.deepEqual(folding.contents(), isCommitted ? allRows(NEW) : {});
    await host.world.run(60_000);
    assert.equal(host.storage.state.locks, 0);
  });

  test(`CDC subscribers get each change once, with its old value, before the resolved ts passes it: ${stage}`, async () => {
    const host = await Host.withRows();
    const early = new Folding(host.lone.feed, NO_TS, 'row', host.temporaryFiles());
    await host.settle(early.subscription.waitForResolvedTs(await host.now()));
    const { committed } = await host.commitUntil(await host.update(), stage);
    const late = new Folding(host.lone.feed);
    const freshTs = await host.now();
    const hurried = early.subscription.waitForResolvedTs(freshTs);
    const [commitTs] = await host.settle(Promise.all([committed, hurried]));
    for (const folding of [early, late]) {
      await host.settle(folding.subscription.waitForResolvedTs(commitTs));
      assert.deepEqual(folding.contents(), allRows(NEW));
      assert.equal(folding.told.length, 2 * ROWS);
    }
  });

  test(`a large commit stays atomic when its region splits: ${stage}`, async () => {
    const host = await Host.withRows();
    const folding = new Folding(host.lone.feed);
    const { committed } = await host.commitUntil(await host.update(), stage);
    const split = { splitKey: regionKeyOf(KEYS.at(-9)!), newRegionId: 40 as RegionId, newPeerIds: [41 as PeerId] };
    await host.settle(host.store.regions[0]!.admin.split([split]));
    await host.settle(folding.subscription.waitForResolvedTs(await host.settle(committed)));
    assert.equal(folding.told.length, 2 * ROWS);
    assert.deepEqual(await host.contents(), allRows(NEW));
    assert.equal(host.storage.state.locks, 0);
  });
}

test('a store that is closed during a cleanup keeps all of it', async () => {
  const host = await Host.withRows();
  const { committed } = await host.commitUntil(await host.update(), 'partly cleaned up');
  await host.settle(Promise.all([host.lone.close(), committed]));
  await host.open();
  assert.deepEqual(await host.contents(), allRows(NEW));
});

test('a large commit waits for a range lock that was taken before its prewrite', async () => {
  const host = await Host.withRows();
  const txn = await host.update();
  txn.put(keyOf('row!'), Buffer.from(NEW));
  const reader = await host.begin();
  const gap = { range: { start: keyOf('row'), end: FIRST }, mode: 'gap' } as const;
  const { startTs } = reader;
  await reader.ranges!.lock([gap], { readTs: startTs, statementTs: startTs, waitTimeoutMs: 0, isInstant: false });
  const committed = Promise.resolve(txn.commit());
  await host.world.run(300);
  assert.ok(!host.isNew(FIRST));
  await reader.rollback();
  await host.settle(committed);
  assert.deepEqual(await host.contents(), { 'row!': NEW, ...allRows(NEW) });
});

test('a large commit interrupted during its prewrite changes nothing and releases its locks', async () => {
  const host = await Host.withRows();
  const { committed } = await host.commitUntil(await host.update(), 'partly prewritten');
  host.isKilled = true;
  await assert.rejects(host.settle(committed), /killed/);
  await host.world.run(100);
  assert.equal(host.storage.state.locks, 0);
  assert.deepEqual(await host.contents(), allRows(OLD));
  await host.write({ [LAST]: NEW }, 'pessimistic');
});

test('a conflict on the last key fails an optimistic commit as a whole', async () => {
  const host = await Host.withRows();
  const txn = await host.update({ mode: 'optimistic' });
  await host.write({ [LAST]: 'other' });
  await assert.rejects(host.commit(txn), { kind: 'write-conflict', key: LAST });
  assert.deepEqual(await host.contents(), { ...allRows(OLD), [LAST]: 'other' });
});

test('a large commit checks the schema again if its timestamp is past the time for which the schema is known valid', async () => {
  const host = await Host.withRows();
  const commitBound = {
    allowedUntil: ((await host.now()) + (1000n << 18n)) as Ts,
    allow: () => Promise.reject(new Error('the schema has changed')),
  };
  const { committed } = await host.commitUntil(await host.update({ commitBound }), 'partly prewritten');
  commitBound.allowedUntil = await host.now();
  await assert.rejects(host.settle(committed), /the schema has changed/);
  assert.deepEqual(await host.contents(), allRows(OLD));
});

test('a transaction of few, large values uses two phases', async (t) => {
  const host = new Host(1);
  await host.open();
  const values = (fill: string) => Object.fromEntries(NAMES.slice(0, 14).map((name) => [name, fill.repeat(1 << 20)]));
  await host.write(values('a'));
  await host.world.run(1000);
  const counts = host.countWrites(t);
  await host.write(values('b'));
  await host.world.run(1000);
  assert.deepEqual(counts(), { l: 28, h: 14, d: 14 });
});
