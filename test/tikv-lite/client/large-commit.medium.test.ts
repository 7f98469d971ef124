import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cooperativeSort, type Key, keyOf, yieldNow } from '../../../base/index.ts';
import { familyRange, LOCK_FAMILY, STATUS_FAMILY } from '../../../tikv-lite/mvcc/keys.ts';
import { bytes, type Cluster, openCluster, read, text, write } from './cluster.ts';

const KEYS = 10_000;
/** The number of prewrite batches for the half of the keys in the first region, at up to 512 keys each. */
const PREWRITES = 10;
/** Not in the order of the keys. */
const names = Array.from({ length: KEYS }, (_, i) => `${i % 2 === 0 ? 'a' : 'n'}${(i * 7919) % KEYS}`);

for (const mode of ['pessimistic', 'optimistic'] as const) {
  test(`a large commit over two regions writes all rows and leaves merely locked keys unchanged (${mode})`, async () => {
    const cluster = await openCluster({ splits: ['m'] });
    await write(cluster, { locked: 'old', a0: 'old' });
    const txn = await cluster.begin(mode);
    const locked = [keyOf('locked'), keyOf('a0')];
    await cluster.world.settle(
      Promise.resolve(txn.lockKeys(locked, { forUpdateTs: await cluster.now(), waitTimeoutMs: 0 })),
    );
    for (const name of names) txn.put(keyOf(name), bytes(name));
    txn.insert(keyOf('gone'), bytes('gone'));
    txn.delete(keyOf('gone'));
    await cluster.world.settle(Promise.resolve(txn.commit()));
    await cluster.world.settle(cluster.storage.close());
    assert.equal(cluster.storage.state.locks, 0);
    for (const name of names) assert.equal(await read(cluster, name), name);
    assert.equal(await read(cluster, 'locked'), 'old');
    assert.equal(await read(cluster, 'gone'), undefined);
  });
}

test('in the library, a large commit returns after its locks are gone', async () => {
  const cluster = await openCluster({ splits: ['m'] });
  const txn = await cluster.begin('optimistic');
  for (const name of names) txn.put(keyOf(name), bytes(name));
  const locksAtReturn = Promise.resolve(txn.commit()).then(() => cluster.storage.state.locks);
  assert.equal(await cluster.world.settle(locksAtReturn), 0);
});

test('on a server, a large commit returns before its own locks are gone, and after those of the previous one', async () => {
  const cluster = await openCluster({ cleansUpAfterReply: true });
  const [first, second] = [await cluster.begin('optimistic'), await cluster.begin('optimistic')];
  for (const name of names) first.put(keyOf(`1${name}`), bytes(name));
  for (const name of names) second.put(keyOf(`2${name}`), bytes(name));
  const lockedBy = async (): Promise<string[]> => {
    const locks = await cluster.regions[0]!.read().scan(
      familyRange(LOCK_FAMILY, { start: keyOf('') }),
      2 * KEYS,
      false,
    );
    return [...new Set(locks.map(({ key }) => key[1]!))];
  };
  const commitBoth = async (): Promise<string[][]> => {
    await first.commit();
    const afterFirst = await lockedBy();
    await second.commit();
    return [afterFirst, await lockedBy()];
  };
  assert.deepEqual(await cluster.world.settle(commitBoth()), [['1'], ['2']]);
  assert.equal(await read(cluster, `2${names[1]}`), names[1]);
});

test('beside the short statements of other clients, a large commit returns after its locks are gone', async () => {
  const cluster = await openCluster({ cleansUpAfterReply: true });
  const txn = await cluster.begin('optimistic');
  for (const name of names) txn.put(keyOf(name), bytes(name));
  const { clock, timers } = cluster.machine;
  timers.scheduler.noteAnswer(clock.monotonicMs() + 1);
  const locksAtReturn = Promise.resolve(txn.commit()).then(() => cluster.storage.state.locks);
  assert.equal(await cluster.world.settle(locksAtReturn), 0);
});

test('a large commit that fails on its last key leaves no data, no locks and one rollback record', async () => {
  const cluster = await openCluster({ splits: ['m'] });
  await write(cluster, { z: 'taken' });
  const txn = await cluster.begin('optimistic');
  for (const name of names) txn.put(keyOf(name), bytes(name));
  txn.insert(keyOf('z'), bytes('mine'));
  await assert.rejects(cluster.world.settle(Promise.resolve(txn.commit())), { kind: 'key-exists' });
  assert.equal(cluster.storage.state.locks, 0);
  assert.equal(await read(cluster, names[0]!), undefined);
  const statuses = await cluster.regions[0]!.read().scan(familyRange(STATUS_FAMILY, { start: keyOf('') }), KEYS, false);
  assert.equal(statuses.length, 1, 'only the primary has a rollback record');
});

test('a commit that is killed while sorting its keys stops early and releases its locks', async () => {
  const cluster = await openCluster({ splits: ['m'] });
  const { machine, world, storage } = cluster;
  let isKilled = false;
  const checkInterrupted = (): void => assert.ok(!isKilled, 'killed');
  const forUpdateTs = await cluster.now();
  const txn = storage.begin(forUpdateTs, { mode: 'pessimistic', maxMemoryBytes: 1 << 26, checkInterrupted });
  await world.settle(Promise.resolve(txn.lockKeys([keyOf('a0'), keyOf('n1')], { forUpdateTs, waitTimeoutMs: 0 })));
  for (const name of names) txn.put(keyOf(name), bytes(name));
  isKilled = true;
  const ended = assert.rejects(Promise.resolve(txn.commit()), /killed/).then(() => 'ended');
  const later = yieldNow(machine.timers).then(() => yieldNow(machine.timers));
  assert.equal(await world.settle(Promise.race([ended, later])), 'ended');
  await world.settle(storage.close());
  assert.equal(storage.state.locks, 0);
  assert.equal(await read(cluster, 'a0'), undefined);
});

/** The log of the first region fails when the primary is to be committed, which may or may not be applied. */
async function dieBeforeTheEnd(isCommitted: boolean): Promise<Cluster> {
  const cluster = await openCluster({ splits: ['m'] });
  await write(cluster, { a0: 'old', n1: 'old', n9999: 'old' });
  const txn = await cluster.begin('optimistic');
  for (const name of names) txn.put(keyOf(name), bytes('new'));
  const [first] = cluster.regions;
  first!.failures.push(...Array.from({ length: PREWRITES }, () => undefined), 'store-failed');
  first!.appliesFailed = isCommitted;
  await assert.rejects(cluster.world.settle(Promise.resolve(txn.commit())), { kind: 'undetermined' });
  await cluster.restart();
  return cluster;
}

async function scan(cluster: Cluster, start: string, reverse: boolean): Promise<readonly (string | undefined)[]> {
  const snapshot = cluster.storage.snapshot(await cluster.now());
  const scanner = snapshot.scan({ start: keyOf(start) }, { reverse });
  const pairs = await cluster.world.settle(Promise.resolve(scanner.next(3)));
  scanner.close();
  return pairs.map(({ key, value }) => `${key}=${text(value)}`);
}

for (const isCommitted of [true, false]) {
  test(`the locks of a large transaction that died ${isCommitted ? 'after' : 'before'} its commit stay on disk and are resolved`, async () => {
    const cluster = await dieBeforeTheEnd(isCommitted);
    assert.equal(cluster.storage.state.locks, 2, 'one stretch in each region');
    if (!isCommitted) await cluster.world.run(30_000);
    const value = isCommitted ? 'new' : 'old';
    assert.equal(await read(cluster, 'n9999'), value);
    assert.equal((await scan(cluster, 'n', false))[0], `n1=${value}`);
    assert.equal((await scan(cluster, 'n', true))[0], `n9999=${value}`);
    const txn = await cluster.begin();
    const forUpdateTs = await cluster.now();
    const options = { forUpdateTs, waitTimeoutMs: 1000, returnValues: true };
    const { values } = await cluster.world.settle(Promise.resolve(txn.lockKeys([keyOf('a0')], options)));
    assert.equal(text(values.get(keyOf('a0'))), value);
    await txn.rollback();
    await cluster.world.settle(cluster.storage.collectGarbage(await cluster.now()));
    assert.equal(cluster.storage.state.locks, 0);
    assert.equal(await read(cluster, 'a5000'), isCommitted ? 'new' : undefined);
  });
}

test('cooperativeSort sorts ascending, descending, shuffled and empty key lists', async () => {
  const { machine, world } = await openCluster();
  const yieldPoint = () => yieldNow(machine.timers);
  for (const step of [1, 7919, 9999]) {
    const keys = Array.from({ length: KEYS }, (_, i) => String((i * step) % KEYS).padStart(5, '0') as Key);
    const sorted = await world.settle(cooperativeSort(keys, yieldPoint));
    assert.deepEqual(sorted, keys.toSorted());
  }
  assert.deepEqual(await world.settle(cooperativeSort([], yieldPoint)), []);
});

test('a rollback of 10,000 locks yields in between and completes within ten event-loop iterations', async () => {
  const cluster = await openCluster({ splits: ['m'] });
  const { machine, world, storage } = cluster;
  const txn = await cluster.begin('pessimistic');
  const options = { forUpdateTs: await cluster.now(), waitTimeoutMs: 0 };
  await world.settle(Promise.resolve(txn.lockKeys(names.map(keyOf).sort(), options)));
  assert.equal(storage.state.locks, KEYS);
  const locksAfter = async (turns: number): Promise<number> => {
    for (let turn = 0; turn < turns; turn++) await yieldNow(machine.timers);
    return storage.state.locks;
  };
  const [, early, late] = await world.settle(Promise.all([txn.rollback(), locksAfter(1), locksAfter(10)]));
  assert.ok(early > 0, 'others have their turn in between');
  assert.equal(late, 0);
});
