/** Tests that recently superseded versions are read from the version cache. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf } from '../../../base/index.ts';
import type { KvReader } from '../../../tikv-lite/kv/kv-engine.ts';
import { readPage, readTsOf, readValue } from '../../../tikv-lite/mvcc/read.ts';
import { KeySpace, ts } from './key-space.ts';

class Reads {
  readonly space = new KeySpace();
  /** Pages of older versions that the engine was asked for. */
  older = 0;
  readonly #reader: KvReader = {
    get: (key) => this.space.cached.get(key),
    cache: this.space.cached,
    scan: (range, limit, reverse) => {
      if (range.start.startsWith('h')) this.older++;
      return this.space.cached.scan(range, limit, reverse);
    },
  };

  all(at: number): string {
    const page = readPage(this.#reader, { start: keyOf('') }, readTsOf(ts(at)), 100, false);
    assert.ok(!(page instanceof Promise));
    return page.pairs.map(({ key, value }) => `${key}=${Buffer.from(value).toString()}`).join(' ');
  }

  one(key: string, at: number): string | undefined {
    const value = readValue(this.#reader, keyOf(key), readTsOf(ts(at)));
    assert.ok(!(value instanceof Promise));
    return value && Buffer.from(value).toString();
  }
}

test('a snapshot read older than recent writes is served from the version cache, not from the engine', () => {
  const reads = new Reads();
  const { space } = reads;
  space.put('a', 10, 11);
  space.put('b', 12, 13);
  assert.equal(reads.all(20), 'a=v10 b=v12');
  space.put('a', 21, 22);
  space.put('a', 23, 24);
  space.put('b', 25, 26, { op: 'delete' });
  space.put('c', 27, 28);
  assert.equal(reads.all(20), 'a=v10 b=v12');
  assert.equal(reads.all(22), 'a=v21 b=v12');
  assert.equal(reads.all(26), 'a=v23');
  assert.deepEqual(
    ['a', 'b', 'c'].map((key) => reads.one(key, 20)),
    ['v10', 'v12', undefined],
  );
  assert.equal(reads.older, 0);
});

test('a snapshot read older than thousands of writes gets the old version from the engine', () => {
  const reads = new Reads();
  const { space } = reads;
  space.put('a', 10, 11);
  assert.equal(reads.all(20), 'a=v10');
  space.put('a', 21, 22);
  for (let i = 0; i < 5000; i++) space.put(`b${i % 10}`, 30 + 2 * i, 31 + 2 * i);
  assert.equal(reads.all(20), 'a=v10');
  assert.ok(reads.older > 0);
});

test('a version committed out of timestamp order is visible to snapshots between it and the next newer version', () => {
  const reads = new Reads();
  const { space } = reads;
  space.put('a', 10, 11);
  assert.equal(reads.all(12), 'a=v10');
  space.put('a', 30, 31);
  assert.equal(reads.all(25), 'a=v10');
  space.put('a', 15, 20, { skipConstraintCheck: true });
  assert.equal(reads.all(25), 'a=v15');
  assert.equal(reads.one('a', 25), 'v15');
});
