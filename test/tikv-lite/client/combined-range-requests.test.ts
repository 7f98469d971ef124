/** Tests the requests that lock, validate or release ranges on the side: scans, prewrites and commits. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defined, type StoreId, type Ts, withResolvers } from '../../../base/index.ts';
import type { Transaction } from '../../../tikv-lite/index.ts';
import { StoreUnreachableError } from '../../../tikv-lite/txn/kv-service.ts';
import { bytes, key, text } from './cluster.ts';
import { type Client, Stores } from './stores.ts';

const RANGE = { start: key('c'), end: key('f') };

/** The first store leads three regions. The holder's range is in the first, and its writes are in the others. */
async function open({ moves = false } = {}) {
  const stores = await Stores.open({ seed: 1, stores: moves ? 2 : 1 });
  const [own, other] = [stores.client(), stores.client()];
  await stores.moveLeader('a', 1);
  for (const at of ['m', 'w']) await stores.split(at);
  for (const at of ['a', 'm', 'w']) await stores.moveLeader(at, 1);
  await stores.write(own.storage, { e: 'old', n: 'old', x: 'old' });
  await stores.cluster.until('the deferred commits are applied', () =>
    stores.host(1 as StoreId).regions.every(({ lockCount }) => lockCount === 0),
  );
  const settle = <T>(work: () => T) => stores.world.settle((async () => await work())());
  const options = { mode: 'pessimistic', maxMemoryBytes: 1 << 20 } as const;
  const holder = own.storage.begin(await stores.now(own.storage), options);
  const prepare = (names: readonly string[]) =>
    settle(async () => {
      await lockRange(holder);
      await holder.lockKeys(names.map(key), { forUpdateTs: holder.startTs, waitTimeoutMs: 0, returnValues: true });
      for (const name of names) holder.put(key(name), bytes('new'));
      own.wire.calls.clear();
    });
  const regionAt = (name: string) => defined(stores.host(1 as StoreId).regionAtOrBefore(key(name)), 'a region');
  const { startTs } = holder;
  const loseLock = () =>
    settle(() => regionAt('c').releaseRanges({ startTs, commitTs: startTs, range: RANGE, expires: false }));
  const intrude = () => stores.write(other.storage, { d: 'new' });
  return { stores, own, other, holder, settle, prepare, regionAt, loseLock, intrude };
}

function lockRange({ ranges, startTs }: Transaction) {
  return ranges?.lock([{ range: RANGE, mode: 'gap' }], { readTs: startTs, waitTimeoutMs: 0 });
}

function scanAndLock({ ranges, prefetcher }: Transaction, limit = 10) {
  return prefetcher?.lookUp(RANGE, limit, false, undefined, ranges?.lockingScan(RANGE, 'shared'));
}

function dieAfterPrewrites({ wire }: Client): void {
  wire.beforeCall = (method, storeId) => {
    if (method !== 'prewrite') throw new StoreUnreachableError(storeId, 'the client is cut off', false);
  };
}

for (const writes of [['n'], ['n', 'x']]) {
  test(`a ${writes.length}-key commit needs no extra request if its range lock was lost but the range is unchanged`, async () => {
    const { own, holder, settle, prepare, loseLock } = await open();
    await prepare(writes);
    await loseLock();
    await settle(() => holder.commit());
    assert.equal(own.wire.calls.get('checkRanges'), undefined);
  });

  for (const moves of [false, true])
    test(`a ${writes.length}-key commit fails if it lost a range lock and the range changed on ${moves ? 'another' : 'the same'} store`, async () => {
      const { stores, other, holder, settle, prepare, loseLock, intrude } = await open({ moves });
      await prepare(writes);
      await loseLock();
      if (moves) await stores.moveLeader('c', 2);
      await intrude();
      await assert.rejects(
        settle(() => holder.commit()),
        { kind: 'aborted' },
      );
      assert.equal(await stores.read(other.storage, 'n'), 'old');
    });

  test(`a ${writes.length}-key commit rechecks its locked range separately if the Raft leader has moved`, async () => {
    const { stores, own, other, holder, settle, prepare } = await open({ moves: true });
    await prepare(writes);
    await stores.moveLeader('c', 2);
    await settle(() => holder.commit());
    assert.ok(own.wire.calls.has('checkRanges'));
    assert.equal(await stores.read(other.storage, 'n'), 'new');
  });

  test(`a ${writes.length}-key commit whose reply is lost succeeds even if its locked range changes before the retry`, async () => {
    const { stores, own, other, holder, settle, prepare, loseLock, intrude } = await open();
    await prepare(writes);
    own.wire.trouble.replyLoss = 1;
    const committed = holder.commit();
    await stores.world.run(200);
    own.wire.trouble.replyLoss = 0;
    await loseLock();
    await intrude();
    const { commitTs } = await settle(() => committed);
    assert.equal(await settle(() => other.storage.snapshot(commitTs).get(key('d'))), undefined);
    assert.equal(await stores.read(other.storage, 'n'), 'new');
  });
}

test('another client completes an abandoned commit if every prewrite found its locked range unchanged', async () => {
  const { stores, own, other, holder, settle, prepare } = await open();
  await prepare(['n', 'x']);
  dieAfterPrewrites(own);
  await settle(() => holder.commit());
  await stores.world.run(25_000);
  assert.equal(await stores.read(other.storage, 'x'), 'new');
});

test('another client rolls back an abandoned commit if its locked range changed between its prewrites', async () => {
  const { stores, own, other, holder, settle, prepare, loseLock, intrude } = await open();
  await prepare(['n', 'x']);
  own.wire.beforeCall = (_, storeId) => {
    if (own.wire.calls.get('prewrite') !== 1) throw new StoreUnreachableError(storeId, 'the request is lost', false);
  };
  const failed = assert.rejects(async () => holder.commit());
  await stores.world.run(100);
  await loseLock();
  await intrude();
  dieAfterPrewrites(own);
  await stores.world.run(25_000);
  assert.equal(await stores.read(other.storage, 'n'), 'old');
  own.wire.beforeCall = undefined;
  await settle(() => failed);
});

for (const change of ['split', 'transfer'])
  test(`commit-time validation of a key range blocks writers, and reports a change after a region ${change}`, async () => {
    const { stores, holder, settle, regionAt, intrude } = await open({ moves: change === 'transfer' });
    const watch = regionAt('c').rangeLocks.watch(holder.startTs, [{ range: RANGE, sinceTs: holder.startTs }]);
    await settle(() => watch.searched);
    await assert.rejects(intrude());
    assert.ok(watch.isUnchanged());
    await (change === 'split' ? stores.split('d') : stores.moveLeader('c', 2));
    assert.ok(!watch.isUnchanged());
  });

test('a commit releases its range lock even if a split put the range and its writes in different regions', async () => {
  const { stores, holder, settle, prepare, intrude } = await open();
  await prepare(['a', 'x']);
  await stores.split('b');
  await settle(() => holder.commit());
  await stores.world.run(500);
  await intrude();
});

test('a locking scan does not treat a range as locked if it has changed since the read timestamp', async () => {
  const { holder, settle, intrude } = await open();
  await intrude();
  await settle(() => scanAndLock(holder));
  assert.ok(((await settle(() => lockRange(holder))) ?? 0n) > holder.startTs);
});

test('a combined scan-and-lock request takes no range lock if it stops at its row limit', async () => {
  const { holder, settle, intrude } = await open();
  await settle(() => scanAndLock(holder, 1));
  await intrude();
});

test('a rollback releases the locks of a scan whose reply was lost', async () => {
  const { own, holder, settle, intrude } = await open();
  own.wire.trouble.replyLoss = 1;
  await settle(() => scanAndLock(holder));
  own.wire.trouble.replyLoss = 0;
  await assert.rejects(intrude());
  await settle(() => holder.rollback());
  await intrude();
});

for (const [name, request] of [
  ['locking scan', scanAndLock],
  ['range lock', lockRange],
] as const)
  for (const writes of [['n'], ['n', 'x']])
    test(`a ${writes.length}-key commit ignores the late reply to an abandoned ${name}`, async () => {
      const { stores, own, other, holder, settle, intrude } = await open();
      await settle(() => holder.lockKeys(writes.map(key), { forUpdateTs: holder.startTs, waitTimeoutMs: 0 }));
      for (const written of writes) holder.put(key(written), bytes('new'));
      const call = own.wire.call.bind(own.wire);
      const { promise: isPrewriting, resolve } = withResolvers<void>();
      // The first prewrite is rejected after the reply has arrived, so the commit builds another one.
      let isFirst = true;
      own.wire.call = (...args) => {
        if (args[2] !== 'prewrite' || !isFirst) return call(...args).then((reply) => isPrewriting.then(() => reply));
        isFirst = false;
        resolve();
        return abandoned.then(() => Promise.reject(new StoreUnreachableError(args[0], 'the store is down', false)));
      };
      const abandoned = Promise.allSettled([request(holder)]);
      await stores.world.run(100);
      await settle(() => holder.commit());
      assert.deepEqual(holder.activity?.rangeLocks(), []);
      assert.equal(await stores.read(other.storage, 'n'), 'new');
      await stores.world.run(500);
      await intrude();
    });

for (const writes of [true, false])
  test(`a ${writes ? 'writer' : 'reader'} cannot commit after using the cached value of a key whose lock was lost`, async () => {
    const { stores, other, holder, settle, regionAt } = await open();
    const { startTs } = holder;
    const lock = () => holder.lockKeys([key('n')], { forUpdateTs: startTs, waitTimeoutMs: 0, returnValues: true });
    await settle(lock);
    await settle(() => regionAt('n').pessimisticRollback({ keys: [key('n')], startTs, forUpdateTs: startTs }));
    await stores.write(other.storage, { n: 'changed' });
    await settle(lock);
    if (writes) holder.put(key('n'), bytes('new'));
    await assert.rejects(
      settle(() => holder.commit()),
      { kind: 'aborted' },
    );
  });

/** The holder writes one key, and knows that another store leads its range. */
async function openApart() {
  const opened = await open({ moves: true });
  const { stores, own, holder, prepare } = opened;
  await stores.moveLeader('c', 2);
  for (const name of ['c', 'n']) (await stores.leaderAt(name)).leadership.transfer = () => Promise.resolve();
  await prepare(['n']);
  /** Commits, and runs `meanwhile` after the validation and before the prewrite. */
  const commitAround = async (meanwhile: () => Promise<unknown>) => {
    const call = own.wire.call.bind(own.wire);
    let resume = (): void => undefined;
    const gate = new Promise<void>((resolve) => (resume = resolve));
    own.wire.call = (...args) => (args[2] === 'prewrite' ? gate.then(() => call(...args)) : call(...args));
    const committed = holder.commit();
    await stores.world.run(30);
    assert.deepEqual([...own.wire.calls.keys()], ['reserveCommit', 'checkRanges']);
    await meanwhile();
    resume();
    return opened.settle(() => committed);
  };
  const { startTs } = holder;
  const release = { startTs, commitTs: startTs, range: RANGE, expires: false };
  const loseLock = () =>
    opened.settle(() =>
      stores
        .host(2 as StoreId)
        .regionAtOrBefore(RANGE.start)
        ?.releaseRanges(release),
    );
  return { ...opened, commitAround, loseLock };
}

test('once a commit timestamp is reserved, later reads and the change feed wait for that commit', async () => {
  const { stores, own, other, settle, regionAt, commitAround } = await openApart();
  let read: unknown;
  let resolvedTs = 0n;
  const { commitTs } = await commitAround(async () => {
    const ts = await stores.now(other.storage);
    read = other.storage.snapshot(ts).get(key('n'));
    resolvedTs = regionAt('n').pending.resolvedTs(ts);
    await stores.world.run(30);
  });
  assert.equal(text((await settle(() => read)) as Uint8Array), 'new');
  assert.ok(resolvedTs < commitTs);
  assert.equal(own.wire.calls.get('commit'), undefined);
});

for (const loss of ['expiry', 'reload', 'split'])
  test(`a commit that loses its reserved timestamp (${loss}) is ordered after the reads made in the meantime`, async () => {
    const { stores, other, settle, regionAt, commitAround } = await openApart();
    let readTs = 0n as Ts;
    const { commitTs } = await commitAround(async () => {
      if (loss === 'reload') regionAt('n').lifecycle.reload();
      if (loss === 'split') await stores.split('o');
      readTs = await stores.now(other.storage);
      assert.equal(text(await settle(() => other.storage.snapshot(readTs).get(key('n')))), 'old');
    });
    assert.ok(commitTs > readTs);
  });

test('a commit that loses its range lock after checking the range is ordered before a later write to it', async () => {
  const { other, settle, commitAround, loseLock, intrude } = await openApart();
  const { commitTs } = await commitAround(() => loseLock().then(intrude));
  assert.equal(await settle(() => other.storage.snapshot(commitTs).get(key('d'))), undefined);
});

test('a commit that finds its locked range changed frees its reserved timestamp and its locks at once', async () => {
  const { holder, settle, regionAt, loseLock, intrude } = await openApart();
  await loseLock().then(intrude);
  await assert.rejects(
    settle(() => holder.commit()),
    { kind: 'aborted' },
  );
  assert.equal(regionAt('n').lockCount, 0);
});
