/** One-phase commits of large transactions on a standalone store, with other work at each of their stages. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { type Key, keyOf, NO_TS, type PeerId, type RegionId, type Ts } from '../../../base/index.ts';
import type { Transaction, TransactionOptions } from '../../../tikv-lite/index.ts';
import { toKeyOperations } from '../../../tikv-lite/kv/sorted-batch.ts';
import { dataKey, statusKey } from '../../../tikv-lite/mvcc/keys.ts';
import { commitTsOf, decodeStatus, newestStatusOf } from '../../../tikv-lite/mvcc/version.ts';
import { regionKeyOf } from '../../../tikv-lite/raftstore/region-keys.ts';
import { copyInMemory } from '../../../tikv-lite/server/memory-copies.ts';
import { TransactionRegion } from '../../../tikv-lite/txn/transaction-region.ts';
import { Folding } from '../feed/folding.ts';
import { contentsAt, LoneHost } from '../feed/lone-host.ts';

/** With their locks, these rows are too many for one prewrite request. */
const ROWS = 2100;
const OLD = 'old'.repeat(60);
const NEW = 'new'.repeat(60);
const NAMES = Array.from({ length: ROWS }, (_, i) => `row${String(i).padStart(5, '0')}`);
const KEYS = NAMES.map(keyOf);
const [FIRST, LAST] = [KEYS[0]!, KEYS.at(-1)!];

type Stage = 'encoding' | 'proposed' | 'partly applied';
const STAGES: readonly Stage[] = ['encoding', 'proposed', 'partly applied'];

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
    const startTs = await this.storage.currentTs();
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
    let hasReadRows = false;
    const get = this.memory.get.bind(this.memory);
    this.memory.get = (key) => {
      hasReadRows ||= key === dataKey(FIRST);
      return get(key);
    };
    const committed = Promise.resolve(txn.commit()).then(({ commitTs }) => commitTs);
    const isReached = (): boolean => {
      if (stage === 'encoding') return hasReadRows;
      if (stage === 'proposed') return this.store.statistics.proposals.bytes > ROWS * NEW.length;
      return this.isNew(FIRST) && !this.isNew(LAST);
    };
    assert.ok(await this.world.run(10_000, isReached), `the commit reaches the stage '${stage}'`);
    return { committed };
  }

  /** Returns whether the engine has the new version of the row. */
  isNew(key: Key): boolean {
    return text(this.memory.get(dataKey(key)))!.endsWith(NEW);
  }

  async contents(): Promise<Record<string, string>> {
    return contentsAt(this, await this.storage.currentTs());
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

test('a large update commits as one Raft entry with the old and new version of each row, and reads each row once', async (t) => {
  const host = await Host.withRows();
  let reads = 0;
  const get = host.memory.get.bind(host.memory);
  host.memory.get = (key) => {
    reads++;
    return get(key);
  };
  const txn = await host.update();
  const writes = t.mock.method(host.memory, 'write').mock;
  const { appliedEntries } = host.store.statistics;
  await host.commit(txn);
  assert.equal(host.store.statistics.appliedEntries - appliedEntries, 1);
  const batches = writes.calls.map((call) => call.arguments[0].filter(({ key }) => /^[a-z]/.test(key)));
  assert.deepEqual(
    batches
      .flat()
      .map(({ key }) => key[0])
      .join(''),
    'hd'.repeat(ROWS),
  );
  assert.ok(Math.max(...batches.map(({ length }) => length)) <= 1024, 'each engine write is short');
  assert.ok(reads <= ROWS * 1.01, `${reads} reads`);
  assert.equal(host.storage.state.locks, 0);
  assert.deepEqual(await host.contents(), allRows(NEW));
});

for (const [rows, bytes] of [
  [1, 17 << 20],
  [50, 100 << 10],
] as const) {
  test(`a commit of ${rows} values of ${bytes} bytes writes each value once and no lock records`, async (t) => {
    const host = new Host(1);
    await host.open();
    const counts = host.countWrites(t);
    const values = Object.fromEntries(NAMES.slice(0, rows).map((name) => [name, name.padEnd(bytes, '.')]));
    await host.write(values, 'pessimistic');
    assert.deepEqual(counts(), { d: rows });
    assert.ok(Object.entries(await host.contents()).every(([name, value]) => values[name] === value));
  });
}

test('a key that the transaction has already locked is not locked or read again', async (t) => {
  const host = new Host(1);
  await host.open();
  await host.write({ [FIRST]: OLD });
  const requests = t.mock.method(TransactionRegion.prototype, 'pessimisticLock').mock;
  const txn = await host.begin();
  const lockAndRead = async (key: Key): Promise<string | undefined> => {
    const options = { forUpdateTs: await host.storage.currentTs(), waitTimeoutMs: 0, returnValues: true };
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
  await host.lock(txn, [LAST], await host.storage.currentTs());
  assert.equal(await lockAndRead(LAST), 'other', 'the value is forgotten with the lock');
  await host.write({ other: OLD });
  const [key, forUpdateTs] = [keyOf('other'), await host.storage.currentTs()];
  const readValues = await txn.currentReader(forUpdateTs).batchGet([key]);
  await txn.lockKeys([key], { forUpdateTs, waitTimeoutMs: 0, readValues });
  const before = requests.callCount();
  assert.equal(await lockAndRead(key), OLD);
  assert.equal(requests.callCount(), before, 'a value that was read before the lock is known too');
});

test('all records of a large commit get a commit_ts above the reads made while it was being encoded', async () => {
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
  const { committed } = await host.commitUntil(txn, 'encoding');
  const readTs = await host.storage.currentTs();
  assert.equal(text(host.storage.snapshot(readTs).get(FIRST) as Uint8Array), OLD, 'the read does not wait');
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

test('no read sees a partial result while a large commit is being applied', async () => {
  const host = await Host.withRows();
  const { storage } = host;
  const txn = await host.begin();
  // The primary key is applied last, and a read of the latest version may otherwise pass the lock of a primary.
  await host.lock(txn, KEYS.toReversed());
  for (const key of KEYS) txn.put(key, Buffer.from(NEW));
  const before = storage.snapshot(await storage.currentTs());
  const { committed } = await host.commitUntil(txn, 'partly applied');
  assert.deepEqual([text(before.get(FIRST) as Uint8Array), text(before.get(LAST) as Uint8Array)], [OLD, OLD]);
  const now = storage.snapshot(await storage.currentTs());
  const reads = [now.get(LAST), storage.getLatest(LAST), storage.getLatest(KEYS.at(-2)!)];
  const values = await host.settle(Promise.all(reads.map((read) => Promise.resolve(read))));
  assert.deepEqual(
    values.map((value) => text(value)),
    [NEW, NEW, NEW],
  );
  await host.settle(committed);
});

test('a small write is applied without waiting for an earlier large commit that is still being applied', async () => {
  const host = await Host.withRows();
  const { committed } = await host.commitUntil(await host.update(), 'proposed');
  const [region] = host.store.regions;
  const { appliedIndex } = region!;
  let seen: readonly unknown[] = [];
  const small = region!.propose([{ kind: 'put', key: keyOf('other'), value: Buffer.of(1) }], () => {
    seen = [region!.appliedIndex - appliedIndex, host.isNew(LAST)];
  });
  await host.settle(Promise.all([committed, small]));
  assert.deepEqual(seen, [2, false]);
});

for (const stage of STAGES) {
  test(`a large commit keeps all its rows or none after a power cut at this stage: ${stage}`, async () => {
    const host = await Host.withRows();
    const after = await host.storage.currentTs();
    await host.commitUntil(await host.update(), stage);
    void host.memory.flush();
    host.crash();
    await host.open();
    const isCommitted = stage === 'partly applied';
    assert.equal(host.storage.state.locks, 0);
    assert.deepEqual(await host.contents(), allRows(isCommitted ? NEW : OLD));
    const folding = new Folding(host.lone.feed, after);
    await host.settle(folding.subscription.waitForResolvedTs(await host.storage.currentTs()));
    assert.deepEqual(folding.contents(), isCommitted ? allRows(NEW) : {});
  });

  test(`CDC subscribers get each change once, with its old value, before the resolved ts passes it: ${stage}`, async () => {
    const host = await Host.withRows();
    const early = new Folding(host.lone.feed, NO_TS, 'row', host.temporaryFiles());
    await host.settle(early.subscription.waitForResolvedTs(await host.storage.currentTs()));
    const { committed } = await host.commitUntil(await host.update(), stage);
    const late = new Folding(host.lone.feed);
    const freshTs = await host.storage.currentTs();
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
    const { committed } = await host.commitUntil(await host.update(), stage);
    const split = { splitKey: regionKeyOf(KEYS.at(-9)!), newRegionId: 40 as RegionId, newPeerIds: [41 as PeerId] };
    await host.settle(host.store.regions[0]!.admin.split([split]));
    assert.equal(host.isNew(FIRST), host.isNew(LAST));
    await host.settle(committed);
    assert.deepEqual(await host.contents(), allRows(NEW));
    assert.equal(host.storage.state.locks, 0);
  });
}

test('a checkpoint and a copy of the store wait for the rest of a partly applied commit', async (t) => {
  const host = await Host.withRows();
  await host.commitUntil(await host.update(), 'partly applied');
  const wasComplete: boolean[] = [];
  const capture = host.store.checkpointer.captureReplicas.bind(host.store.checkpointer);
  t.mock.method(host.store.checkpointer, 'captureReplicas', () => {
    wasComplete.push(host.isNew(LAST));
    return capture();
  });
  const [copy] = await host.settle(Promise.all([copyInMemory(host.lone), host.store.checkpointer.run()]));
  assert.deepEqual(wasComplete, [true]);
  assert.ok(text(copy.get(dataKey(LAST)))!.endsWith(NEW));
  host.crash();
  await host.open();
  assert.deepEqual(await host.contents(), allRows(NEW));
});

test('a store that is closed during a partly applied commit keeps all of it', async () => {
  const host = await Host.withRows();
  const { committed } = await host.commitUntil(await host.update(), 'partly applied');
  await host.settle(Promise.all([host.lone.close(), committed]));
  await host.open();
  assert.deepEqual(await host.contents(), allRows(NEW));
});

test('a large commit waits for a range lock that was taken while its Raft entry was being encoded', async () => {
  const host = await Host.withRows();
  const txn = await host.update({ features: host.store.features });
  txn.put(keyOf('row!'), Buffer.from(NEW));
  const reader = await host.begin({ features: host.store.features });
  const { committed } = await host.commitUntil(txn, 'encoding');
  const gap = { range: { start: keyOf('row'), end: FIRST }, mode: 'gap' } as const;
  const { startTs } = reader;
  await reader.ranges!.lock([gap], { readTs: startTs, statementTs: startTs, waitTimeoutMs: 0, isInstant: false });
  await host.world.run(300);
  assert.ok(!host.isNew(FIRST));
  await reader.rollback();
  await host.settle(committed);
  assert.deepEqual(await host.contents(), { 'row!': NEW, ...allRows(NEW) });
});

test('a large commit interrupted while encoding its Raft entry changes nothing and releases its locks', async () => {
  const host = await Host.withRows();
  const { committed } = await host.commitUntil(await host.update(), 'encoding');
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
    allowedUntil: ((await host.storage.currentTs()) + (1000n << 18n)) as Ts,
    allow: () => Promise.reject(new Error('the schema has changed')),
  };
  const { committed } = await host.commitUntil(await host.update({ commitBound }), 'encoding');
  commitBound.allowedUntil = await host.storage.currentTs();
  await assert.rejects(host.settle(committed), /the schema has changed/);
  assert.deepEqual(await host.contents(), allRows(OLD));
});

test('a transaction whose Raft entry would be too large uses two phases', async (t) => {
  const host = new Host(1);
  await host.open();
  const values = (fill: string) => Object.fromEntries(NAMES.slice(0, 14).map((name) => [name, fill.repeat(1 << 20)]));
  await host.write(values('a'));
  const counts = host.countWrites(t);
  await host.write(values('b'));
  await host.world.run(1000);
  assert.deepEqual(counts(), { l: 28, h: 14, d: 14 });
});
