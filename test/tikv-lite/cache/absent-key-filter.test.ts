import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, keyOf } from '../../../base/index.ts';
import { AbsentKeyFilter } from '../../../tikv-lite/cache/absent-key-filter.ts';
import { CachedEngine, MemoryEngine } from '../../../tikv-lite/index.ts';
import { put, remove } from '../kv/engine-conformance.ts';

const numbered = (n: number): Key => `t\x80\0\0${String.fromCharCode(n >> 16, (n >> 8) & 255, n & 255)}` as Key;
const UNSYNCED = { sync: false };

test('no key that was put is taken for absent, and few others for present, while the filters grow', () => {
  const keys = new AbsentKeyFilter(1 << 20);
  keys.beginBehind('a' as Key);
  for (let n = 0; n < 100_000; n++) keys.note(numbered(2 * n));
  let mistaken = 0;
  for (let n = 0; n < 100_000; n++) {
    assert.equal(keys.isAbsent(numbered(2 * n)), false);
    if (!keys.isAbsent(numbered(2 * n + 1))) mistaken++;
  }
  assert.ok(mistaken < 2000, `${mistaken} of 100,000`);
});

test('beyond its quota a filter says less, and nothing wrong', () => {
  const keys = new AbsentKeyFilter(0);
  keys.beginBehind('a' as Key);
  for (let n = 0; n < 200_000; n++) keys.note(numbered(n));
  for (let n = 0; n < 200_000; n++) assert.equal(keys.isAbsent(numbered(n)), false);
});

class CountingEngine extends MemoryEngine {
  gets = 0;

  override get(key: Key): Uint8Array | undefined {
    this.gets++;
    return super.get(key);
  }
}

test('a writer does not enter the engine for a new key, but for old ones and those written since', async () => {
  const inner = new CountingEngine();
  await inner.write([put(keyOf('b'), 'old'), put(keyOf('m'), 'greatest')], UNSYNCED);
  const engine = new CachedEngine(inner, { cachedRange: { start: 'a' as Key }, quotaBytes: 1 << 20 });
  const peek = (key: string): string | undefined => {
    const value = engine.peek(key as Key, true);
    return value && Buffer.from(value).toString();
  };
  const watching = engine.watchNewKeys();
  await Promise.all([engine.write([put(keyOf('p'), 'meanwhile'), remove(keyOf('m'))], UNSYNCED), watching]);
  await engine.write([put(keyOf('m'), 'again'), put(keyOf('q'), 'later')], UNSYNCED);
  assert.deepEqual(['b', 'c', 'm', 'p', 'q'].map(peek), ['old', undefined, 'again', 'meanwhile', 'later']);
  inner.gets = 0;
  assert.deepEqual(['n', 'r', 'z'].map(peek), [undefined, undefined, undefined]);
  assert.equal(inner.gets, 0);
});
