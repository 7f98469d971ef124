import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MEGABYTE, realEnv } from '../../../base/index.ts';

test('dead buffers are freed when a collection returns', () => {
  const { host } = realEnv;
  const buffers = Array.from({ length: 200 }, () => Buffer.alloc(MEGABYTE, 1));
  host.collectGarbage!();
  const before = process.memoryUsage().arrayBuffers;
  buffers.length = 0;
  host.collectGarbage!();
  assert.ok(before - process.memoryUsage().arrayBuffers > 190 * MEGABYTE);
});
