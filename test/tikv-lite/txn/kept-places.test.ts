/** Tests that a lock waiter keeps its place and its wait-for edges between the requests of one wait. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, nextKey } from '../../../base/index.ts';
import { TransactionError } from '../../../tikv-lite/index.ts';
import { Stores } from '../client/stores.ts';

/** The moments, after the start of a wait, around the end of its first request. */
const AROUND_FIRST_SLICE_MS = Array.from({ length: 16 }, (_, at) => 198 + at / 2);

async function open() {
  const stores = await Stores.open({ seed: 3, stores: 1 });
  const { world } = stores;
  const { storage } = stores.client();
  const now = () => world.settle(Promise.resolve(storage.currentTs()));
  const begin = async () => {
    const state = { isKilled: false };
    const checkInterrupted = (): void => {
      if (state.isKilled) throw new TransactionError('aborted', 'killed');
    };
    const forUpdateTs = await now();
    const transaction = storage.begin(forUpdateTs, { mode: 'pessimistic', maxMemoryBytes: 1 << 20, checkInterrupted });
    /** The locks resolve with 'locked' or with the kind of their error. */
    const outcomeOf = (locking: unknown): Promise<string> =>
      Promise.resolve(locking).then(
        () => 'locked',
        (error: TransactionError) => error.kind,
      );
    const lock = (key: string, waitTimeoutMs = 5000) =>
      outcomeOf(transaction.lockKeys([keyOf(key)], { forUpdateTs, waitTimeoutMs }));
    const lockRange = (key: string, mode: 'shared' | 'exclusive') => {
      const range = { start: keyOf(key), end: nextKey(keyOf(key)) };
      return outcomeOf(transaction.ranges?.lock([{ range, mode }], { readTs: forUpdateTs, waitTimeoutMs: 5000 }));
    };
    return { state, lock, lockRange, end: () => world.settle(Promise.resolve(transaction.rollback())) };
  };
  return { world, begin };
}

test('the transaction whose lock request closes a wait-for cycle is the deadlock victim', async () => {
  const { world, begin } = await open();
  for (const delayMs of AROUND_FIRST_SLICE_MS) {
    const [first, second] = [await begin(), await begin()];
    await world.settle(Promise.all([first.lock('a'), second.lock('b')]));
    const waiting = first.lock('b');
    await world.run(delayMs);
    assert.equal(await world.settle(second.lock('a')), 'deadlock', `after ${delayMs} ms`);
    await second.end();
    assert.equal(await world.settle(waiting), 'locked');
    await first.end();
  }
});

test('a younger transaction does not get a lock before an older one that is waiting for it', async () => {
  const { world, begin } = await open();
  for (const delayMs of AROUND_FIRST_SLICE_MS) {
    const [holder, older, younger] = [await begin(), await begin(), await begin()];
    await world.settle(holder.lock('a'));
    const olderLock = older.lock('a').then(() => 'older');
    await world.run(100);
    const youngerLock = younger.lock('a').then(() => 'younger');
    await world.run(delayMs - 100);
    await holder.end();
    assert.equal(await world.settle(Promise.race([olderLock, youngerLock])), 'older', `after ${delayMs} ms`);
    await older.end();
    await world.settle(youngerLock);
    await younger.end();
  }
});

test('a shared lock request does not overtake a waiting writer', async () => {
  const { world, begin } = await open();
  const [holder, writer, reader] = [await begin(), await begin(), await begin()];
  await world.settle(holder.lockRange('a', 'shared'));
  const written = writer.lockRange('a', 'exclusive').then(() => 'writer');
  await world.run(200);
  const read = reader.lockRange('a', 'shared').then(() => 'reader');
  await world.run(3000);
  await holder.end();
  assert.equal(await world.settle(Promise.race([written, read])), 'writer');
  await writer.end();
  assert.equal(await world.settle(read), 'reader');
});

test('KILL and a timeout end a lock wait promptly, and leave no wait-for edge that causes a false deadlock', async () => {
  const { world, begin } = await open();
  for (const isKilled of [true, false]) {
    const [first, second] = [await begin(), await begin()];
    await world.settle(Promise.all([first.lock('a'), second.lock('b')]));
    const beganMs = world.queue.nowMs;
    const waiting = first.lock('b', isKilled ? 5000 : 405);
    await world.run(300);
    first.state.isKilled = isKilled;
    assert.equal(await world.settle(waiting), isKilled ? 'aborted' : 'lock-wait-timeout');
    assert.ok(world.queue.nowMs - beganMs < 450);
    assert.equal(await world.settle(second.lock('a', 100)), 'lock-wait-timeout');
    await first.end();
    await second.end();
  }
});
