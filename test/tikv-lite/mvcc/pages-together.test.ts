/** Tests that a command over many keys fetches its data from disk in one batch. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Key, KvPair, Ts } from '../../../base/index.ts';
import type { KvReader } from '../../../tikv-lite/kv/kv-engine.ts';
import { historyRange } from '../../../tikv-lite/mvcc/keys.ts';
import { runCommand } from '../../../tikv-lite/mvcc/reader.ts';

test('an MVCC operation that must load old versions of 100 keys from disk is retried once, not once per key', async () => {
  const keys = Array.from({ length: 100 }, (_, i) => `key ${i}` as Key);
  const onDisk: KvReader = {
    get: () => undefined,
    scan: (range): Promise<readonly KvPair[]> =>
      Promise.resolve([{ key: range.start, value: Buffer.from(range.start, 'latin1') }]),
  };
  let runs = 0;
  const found = await runCommand(
    () => onDisk,
    { get: () => undefined },
    (reader) => {
      runs++;
      const starts: Key[] = [];
      reader.forEachWithBatchedFetch(keys, (key) => {
        for (const pair of reader.page(historyRange(key, 9n as Ts), 1)) starts.push(pair.key);
      });
      return starts;
    },
  );
  assert.deepEqual(
    found,
    keys.map((key) => historyRange(key, 9n as Ts).start),
  );
  assert.equal(runs, 2);
});
