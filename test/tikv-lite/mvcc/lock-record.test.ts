import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, NO_TS, type Ts } from '../../../base/index.ts';
import { decodeLock, encodeLock, pessimisticLockOf } from '../../../tikv-lite/mvcc/lock.ts';

test('decoding a lock allocates no buffer for its value', () => {
  const value = Buffer.alloc(200, 'value');
  const lock = pessimisticLockOf({ primary: keyOf('a'), startTs: 7n as Ts, ttlMs: 1, forUpdateTs: NO_TS });
  const record = encodeLock({ ...lock, kind: 'put', value });
  const decoded = decodeLock(record);
  assert.deepEqual(decoded.value, value);
  assert.equal(decoded.value.buffer, record.buffer);
});
