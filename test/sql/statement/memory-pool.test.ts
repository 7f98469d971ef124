import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_STANDSTILL_MS, MemoryPool, Reservation } from '../../../sql/statement/memory-pool.ts';
import { HandTimers } from '../../support/hand-timers.ts';

const POLLS_PER_SECOND = 10;
const PATIENT = { allocatedBytes: 0, checkInterrupted: () => undefined };

function openPool(...held: readonly number[]) {
  const timers = new HandTimers();
  const pool = new MemoryPool(100, timers);
  const holders = held.map((bytes) => {
    const reservation = new Reservation();
    assert.ok(pool.tryReserve(reservation, bytes));
    return reservation;
  }) as [Reservation, Reservation, ...Reservation[]];
  const pass = (seconds: number): void => {
    for (let poll = 0; poll < seconds * POLLS_PER_SECOND; poll++) timers.ring();
  };
  return { pool, holders, pass };
}

test('a request waits until enough is released, and holders are served before newcomers', async () => {
  const { pool, holders } = openPool(30, 30, 40);
  const newcomer = new Reservation();
  const waits = [pool.reserve(newcomer, 30, PATIENT), pool.reserve(holders[0], 60, PATIENT)];
  assert.equal(pool.waitingCount, 2);
  pool.release(holders[1]);
  assert.deepEqual([holders[0].bytes, newcomer.bytes], [60, 0]);
  pool.release(holders[0]);
  for (const wait of waits) await wait;
  assert.equal(pool.usedBytes, 70);
});

test('if all holders wait for more, the largest goes ahead', async () => {
  const { pool, holders } = openPool(60, 40);
  const smaller = pool.reserve(holders[1], 80, PATIENT);
  assert.notEqual(smaller, undefined);
  assert.equal(pool.reserve(holders[0], 90, PATIENT), undefined);
  assert.deepEqual([holders[0].bytes, holders[1].bytes], [90, 40]);
  pool.release(holders[0]);
  await smaller;
});

test('a request above the limit is granted when the pool is nearly empty', () => {
  assert.equal(openPool(20).pool.tryReserve(new Reservation(), 500), true);
  assert.equal(openPool(30).pool.tryReserve(new Reservation(), 500), false);
});

for (const waiters of [10, 100]) {
  test(`behind a holder that never ends, ${waiters} waiters exceed the limit by a half at most, and the rest fail`, async () => {
    const { pool, pass } = openPool(100);
    const waits = Array.from({ length: waiters }, async () =>
      pool.reserve(new Reservation(), 10, PATIENT)?.then(
        () => 0,
        ({ errno }) => errno,
      ),
    );
    pass(2);
    assert.equal(pool.usedBytes, 120);
    pass(3 + MAX_STANDSTILL_MS / 1000);
    assert.equal(pool.usedBytes, 150);
    assert.deepEqual(await Promise.all(waits), [...Array(5).fill(0), ...Array(waiters - 5).fill(1037)]);
  });
}

test('an interruption ends a wait', async () => {
  const { pool, pass } = openPool(100);
  const checkInterrupted = (): never => {
    throw new Error('killed');
  };
  const wait = pool.reserve(new Reservation(), 10, { allocatedBytes: 5, checkInterrupted });
  assert.equal(pool.usedBytes, 105);
  pass(0.1);
  await assert.rejects(async () => wait, /killed/);
  assert.deepEqual([pool.usedBytes, pool.waitingCount], [100, 0]);
});

test('memory that was allocated without a reservation is limited to half the pool', () => {
  const { pool } = openPool(100);
  const release = pool.holdWithoutWaiting(30);
  assert.throws(() => pool.reserve(new Reservation(), 40, { ...PATIENT, allocatedBytes: 30 }), { errno: 1037 });
  assert.throws(() => pool.holdWithoutWaiting(30), { errno: 1037 });
  release();
  assert.equal(pool.usedBytes, 100);
});
