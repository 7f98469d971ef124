import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasHeapHeadroom, realEnv, relieveHeap, SoftMap } from '../../../base/index.ts';

const MB = 1024 * 1024;

/** Returns the real host with a heap limit that leaves `roomMb` of headroom. */
function hostWithRoom(roomMb: number): typeof realEnv.host {
  realEnv.host.collectGarbage?.();
  return { ...realEnv.host, heapLimitBytes: 48 * MB + (realEnv.host.heapUsedBytes() + roomMb * MB) / 0.7 };
}

function filled(megabytes: number): number[][] {
  return Array.from({ length: megabytes }, () => new Array<number>(MB / 8).fill(0.5));
}

test('live objects reduce the reported free heap space, and garbage does not', () => {
  const host = hostWithRoom(100);
  const held = filled(80);
  assert.equal(hasHeapHeadroom(host, 10 * MB), true);
  assert.equal(hasHeapHeadroom(host, 60 * MB), false);
  held.fill([]);
  assert.equal(hasHeapHeadroom(host, 60 * MB), true);
});

test('memory-sensitive caches (SoftMap) are cleared only when the heap is nearly full', () => {
  const host = hostWithRoom(100);
  const [map, key] = [new SoftMap<object, unknown>(), {}];
  map.set(key, filled(80));
  relieveHeap(host);
  assert.notEqual(map.get(key), undefined);
  assert.equal(hasHeapHeadroom(host, 60 * MB), true);
  assert.equal(map.get(key), undefined);
});
