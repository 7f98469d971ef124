/** The lease of background jobs, with the records of this and of earlier releases. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { physicalMsOf } from '../../../base/index.ts';
import { isSameLease, type JobLease } from '../../../sql/coordination/membership/job-lease.ts';
import { inTransaction } from '../../../sql/index.ts';
import { openTwoGateways } from './two-gateways.ts';

test('a background job lease lasts while its owner is registered or until it expires, and a new owner fences the old one', async () => {
  const { world, a, b } = await openTwoGateways();
  const acquire = (found: JobLease | undefined): Promise<JobLease | undefined> =>
    world.settle(inTransaction(a.storage, (transaction) => a.layer.catalog.leases.acquire(transaction, found)));
  const ofB = { owner: b.layer.catalog.gatewayId };
  const nowMs = physicalMsOf(await world.settle(Promise.resolve(a.storage.currentTs())));
  assert.equal(await acquire(ofB), undefined);
  assert.equal(await acquire({ owner: 'an uploader of 0.8.0', untilMs: nowMs + 5000 }), undefined);
  assert.notEqual(await acquire({ ...ofB, untilMs: nowMs }), undefined);
  await world.settle(b.layer.close());
  const first = (await acquire(ofB)) ?? assert.fail('the owner has left');
  assert.equal(isSameLease(await acquire(first), first), false);
  assert.equal(isSameLease({ ...first, owner: 'a gateway of 0.8.0' }, first), false);
  await world.settle(a.layer.close());
});

test('the runs of a slow scheduled event do not overlap on two gateways', async () => {
  const { world, a, close } = await openTwoGateways();
  const session = a.session();
  await session.query('CREATE DATABASE d');
  await session.query('CREATE TABLE d.run (at DATETIME(3))');
  await session.query(
    'CREATE EVENT d.slow ON SCHEDULE EVERY 1 SECOND DO BEGIN INSERT INTO d.run VALUES (NOW(3)); DO SLEEP(3); END',
  );
  await world.run(12_000);
  const gaps = await session.query('SELECT TIMESTAMPDIFF(SECOND, LAG(at) OVER (ORDER BY at), at) FROM d.run');
  assert.ok(gaps.length >= 3 && gaps.slice(1).every(([seconds]) => Number(seconds) >= 3), gaps.join());
  await close();
});
