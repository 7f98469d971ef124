import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MEGABYTE } from '../../base/index.ts';
import { BufferCollector } from '../../base/memory/buffer-collection.ts';

/** Returns the collections in 100 rounds that each leave 10 MiB of dead buffers, and in 200 idle ones after those. */
function collections(otherMb: number): readonly number[] {
  let [deadMb, count] = [0, 0];
  const host = {
    bufferBytes: () => deadMb * MEGABYTE,
    privateBytes: () => (otherMb + Math.min(deadMb, 100)) * MEGABYTE,
    collectGarbage: () => {
      deadMb = 0;
      count++;
    },
  };
  const collector = new BufferCollector(host, 512 * MEGABYTE);
  collector.round();
  for (let round = 0; round < 100; round++) {
    deadMb += 10;
    collector.round();
  }
  const busy = count;
  for (let round = 0; round < 200; round++) collector.round();
  return [busy, count - busy];
}

test('dead buffers are collected only while the process is nearly full, and once more when it is idle', () => {
  assert.deepEqual(collections(100), [0, 0]);
  assert.deepEqual(collections(450), [33, 1]);
});
