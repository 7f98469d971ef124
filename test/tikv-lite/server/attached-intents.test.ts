/** Tests attached write intents over the network. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf } from '../../../base/index.ts';
import { openNetworkedCluster } from './network.ts';

test('a store registers attached intents only if the locked key has the expected value', async (context) => {
  const { storage } = await openNetworkedCluster(context, 1);
  const [row, missing, value] = [keyOf('row'), keyOf('missing'), Buffer.from('value')];
  const txn = storage.begin(await storage.currentTs(), { mode: 'optimistic', maxMemoryBytes: 1 << 20 });
  txn.put(row, value);
  await txn.commit();
  const region = await storage.regions.locate(row);
  const startTs = await storage.currentTs();
  const keys = [...'bc'].map(keyOf);
  const common = { primary: row, startTs, forUpdateTs: startTs, lockTtlMs: 3000, returnValues: true };
  for (const [key, expectedValue, count] of [
    [row, Buffer.from('other'), 0],
    [row, undefined, 0],
    [missing, value, 0],
    [row, value, 2],
    [missing, undefined, 2],
  ] as const) {
    const reply = await region.pessimisticLock(
      { key, allowLockWithConflict: true, attached: { keys, expectedValue }, ...common },
      0,
    );
    assert.equal(reply.kind === 'locked' && reply.attachedCount, count);
  }
  const request = { startTs, locks: [], intents: [keyOf('a')], readTs: startTs, isInstant: false, expires: true };
  const reply = await region.lockRanges({ attached: { keys }, ...request }, 0);
  assert.equal(reply.kind === 'locked' && reply.attachedCount, 2);
});
