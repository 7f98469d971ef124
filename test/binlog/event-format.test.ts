/** The binlog relies on recorded cascades only when every running gateway records them. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, NEWEST_EVENT_FORMAT, NEWEST_FEATURE_VERSION } from '../../base/index.ts';
import {
  binlogSettingsKey,
  decodeBinlogSettings,
  encodeBinlogRecord,
  inTransaction,
  migrateRecords,
} from '../../sql/index.ts';
import { openMemoryStore } from '../sql/support/memory-store.ts';

test('a cluster that must stay compatible with Shoal 0.8.0 keeps writing version 7 of the binlog event format', async (t) => {
  const store = await openMemoryStore();
  t.after(() => store.close());
  const { storage } = store;
  const put = (key: Key, value: Uint8Array) =>
    inTransaction(storage, (transaction) => void transaction.put(key, value));
  const formatWith = async (featureVersion: number): Promise<unknown> => {
    await migrateRecords({ storage, featureVersion });
    return decodeBinlogSettings((await storage.getLatest(binlogSettingsKey)) as Uint8Array).eventFormat;
  };
  await put(
    binlogSettingsKey,
    encodeBinlogRecord({ serverId: 1, serverVersion: '8.0.44', maxFileBytes: 1 << 30, rowMetadata: 'full' }),
  );
  assert.deepEqual(await formatWith(17), 7);
  assert.deepEqual(await formatWith(NEWEST_FEATURE_VERSION), NEWEST_EVENT_FORMAT);
});
