/** Tests that the binlog's metadata is read completely when a scan returns short pages, as at a region boundary. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf } from '../../../base/index.ts';
import { readInternedSettings } from '../../../sql/schema/catalog/interned-settings.ts';
import type { Reader } from '../../../tikv-lite/index.ts';

test('all session settings saved for binlog events are loaded even if storage returns one per request', async () => {
  const pairs = ['001', '002'].map((number) => ({
    key: keyOf(`mshoal:binlog:session:${number}`),
    value: Buffer.from('{}'),
  }));
  const reader: Reader = {
    get: () => undefined,
    batchGet: () => new Map(),
    scan: () => ({ next: () => pairs.splice(0, 1), close: () => undefined }),
  };
  assert.deepEqual([...(await readInternedSettings(reader)).keys()], [1, 2]);
});
