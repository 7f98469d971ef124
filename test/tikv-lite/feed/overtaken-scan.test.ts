import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MIN_KEY, NO_TS } from '../../../base/index.ts';
import { ChangesCollectedError } from '../../../tikv-lite/index.ts';
import { openMemoryStore } from '../../sql/support/memory-store.ts';

test('a change feed fails and reports no progress if GC passes its start timestamp during its initial scan', async (t) => {
  const { storage, feed, pd, close } = await openMemoryStore();
  t.after(close);
  const after = await storage.currentTs();
  const later = await storage.currentTs();
  let questions = 0;
  t.mock.method(pd, 'getGcState', async () => {
    const safePoint = questions++ === 0 ? NO_TS : later;
    return { gcSafePoint: safePoint, txnSafePoint: safePoint };
  });
  const listener = { changes: () => undefined, resolved: () => assert.fail('it went on') };
  const subscription = feed.subscribe({ ranges: [{ start: MIN_KEY }], after, listener, failed: () => undefined });
  t.after(() => subscription.close());
  await assert.rejects(subscription.waitForResolvedTs(later), ChangesCollectedError);
});
