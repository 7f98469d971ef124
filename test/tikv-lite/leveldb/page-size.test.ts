/** Tests scans that end at a size, in the engine and through the range cache. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Key, keyOf, realEnv } from '../../../base/index.ts';
import { CachedEngine } from '../../../tikv-lite/cache/cached-engine.ts';
import { MemoryEngine, openLevelEngine, PAGE_BYTES } from '../../../tikv-lite/index.ts';
import type { PackedPage } from '../../../tikv-lite/kv/packed-pairs.ts';
import { temporaryDirectory } from '../kv/temporary-directory.ts';

const KEYS = 60;
const RANGE = { start: keyOf('d'), end: keyOf('e') };

test('packed pages of cached rows end at their size, and together have every row', async () => {
  const cached = new CachedEngine(new MemoryEngine(), { cachedRange: RANGE, quotaBytes: 64 << 20 });
  const keys = Array.from({ length: 500 }, (_, i) => keyOf(`d${1000 + i}`));
  await cached.write(
    keys.map((key) => ({ kind: 'put', key, value: new Uint8Array(2000) })),
    { sync: false },
  );
  await cached.scan(RANGE, 512, false);
  const found: Key[] = [];
  for (let start: Key | undefined = RANGE.start; start !== undefined;) {
    const page: PackedPage | undefined = await cached.scanPacked({ start, end: RANGE.end }, 1024);
    assert.ok(page !== undefined && page.pairs.size < 1.25 * PAGE_BYTES);
    found.push(...page.pairs.toPairs().map(({ key }) => key));
    start = page.next;
  }
  assert.deepEqual(found, keys);
});

for (const valueBytes of [20_000, 300_000]) {
  test(`a page of values of ${valueBytes} bytes ends at its size, and the cache does not take it for the last`, async (t) => {
    const directory = await temporaryDirectory();
    const { timers, disk } = realEnv;
    const engine = await openLevelEngine({ directory: join(directory.path, 'db'), timers, disk });
    t.after(() => engine.close().then(() => directory.remove()));
    const keys = Array.from({ length: KEYS }, (_, i) => keyOf(`d${100 + i}`));
    await engine.write(
      keys.map((key) => ({ kind: 'put', key, value: new Uint8Array(valueBytes) })),
      { sync: false },
    );
    const perPage = Math.ceil(PAGE_BYTES / valueBytes);
    for (const place of ['memtable', 'files']) {
      if (place === 'files') await engine.flush();
      const packed = await engine.scanPacked?.(RANGE, 1000);
      assert.ok(packed !== undefined && packed.pairs.count <= 2 * perPage, place);
      assert.equal(packed.next, keys[packed.pairs.count]);
      packed.pairs.release();
      for (const reverse of [false, true]) {
        const cached = new CachedEngine(engine, { cachedRange: RANGE, quotaBytes: 64 << 20 });
        assert.equal((await cached.scan(RANGE, 500, reverse, PAGE_BYTES)).length, perPage, place);
        assert.equal((await cached.scan(RANGE, 500, reverse)).length, KEYS, place);
      }
    }
  });
}
