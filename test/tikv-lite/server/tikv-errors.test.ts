/** Tests how the client reads the errors of TiKV 8.5. The texts are in the form in which TiKV sends them. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, MIN_KEY, type PeerId, type RegionId, type StoreId, type Ts } from '../../../base/index.ts';
import { errorpb, kvrpcpb } from '../../../base/rpc/index.ts';
import { readTsOf } from '../../../tikv-lite/mvcc/read.ts';
import { fromWireResponse, toWireRequest } from '../../../tikv-lite/server/convert/calls.ts';
import { keyErrorFromProto } from '../../../tikv-lite/server/convert/key-error.ts';
import { regionErrorFromProto } from '../../../tikv-lite/server/convert/region-error.ts';
import { abortToText } from '../../tikv/imitation/commands.ts';

const REGION = 1 as RegionId;
const KEY = keyOf('ab');
const mvcc = (error: string): string => `Error(Txn(Error(Mvcc(Error(${error})))))`;
const aborted = (abort: string): kvrpcpb.KeyError => kvrpcpb.KeyError.create({ abort });

test('known TiKV abort messages are recognized, including those from a store that emulates TiKV', () => {
  const cases = [
    ['Error(KeyTooLarge { size: 11439, limit: 8192 })', { kind: 'key-too-large', sizeBytes: 11439, maxBytes: 8192 }],
    [
      mvcc('Committed { start_ts: TimeStamp(5), commit_ts: TimeStamp(471234567890123457), key: [97, 98] }'),
      { kind: 'committed', key: KEY, commitTs: 471234567890123457n },
    ],
    [
      mvcc('PessimisticLockNotFound { start_ts: TimeStamp(5), key: [97, 98], reason: LockTsMismatch }'),
      { kind: 'pessimistic-lock-not-found', key: KEY, reason: 'lock-missing' },
    ],
    [
      mvcc('PessimisticLockRolledBack { start_ts: TimeStamp(5), key: [97, 98] }'),
      { kind: 'pessimistic-lock-rolled-back', key: KEY },
    ],
  ] as const;
  for (const [text, expected] of cases) {
    const error = keyErrorFromProto(aborted(text));
    assert.deepEqual(error, expected);
    assert.deepEqual(keyErrorFromProto(aborted(abortToText(error) ?? '')), expected);
  }
});

test('a read that TiKV aborts fails with the abort message and is not retried', () => {
  const error = aborted(mvcc(`DefaultNotFound { key: [${Array(5000).fill(97).join(', ')}] }`));
  const failure = { name: 'TransactionError', kind: 'rejected', message: /^.{0,60}DefaultNotFound.{0,400}$/ };
  const at = readTsOf(5n as Ts);
  const get = { $case: 'get', value: kvrpcpb.GetResponse.create({ error }) } as const;
  assert.throws(() => fromWireResponse('get', get, [KEY, at, undefined], REGION), failure);
  const scan = { $case: 'scan', value: kvrpcpb.ScanResponse.create({ error }) } as const;
  assert.throws(() => fromWireResponse('scan', scan, [{ start: MIN_KEY }, at, 1, false, undefined], REGION), failure);
  const locks = { $case: 'scanLock', value: kvrpcpb.ScanLockResponse.create({ error }) } as const;
  assert.throws(() => fromWireResponse('scanLocks', locks, [{ start: MIN_KEY }, 1, at.ts], REGION), failure);
});

test('a decoded ServerIsBusy error has a reason and a backoff time, and an unknown error has no backoff time', () => {
  const busy = regionErrorFromProto(errorpb.Error.create({ serverIsBusy: { reason: 'scheduler is busy' } }), REGION);
  assert.deepEqual([busy.message, busy.details.backOffMs], ['scheduler is busy', 0]);
  const closing = regionErrorFromProto(errorpb.Error.create({ message: 'TiKV is Closing' }), REGION);
  assert.equal(closing.details.backOffMs, undefined);
});

test('a request carries the cluster id and the timeout of the client', () => {
  const peer = { peerId: 1 as PeerId, storeId: 1 as StoreId, role: 'voter' } as const;
  const context = { regionId: REGION, epoch: { confVer: 1, version: 1 }, peer };
  const request = toWireRequest('getLatest', context, [KEY], { timeoutMs: 5000.5, clusterId: 9n });
  const sent = request.$case === 'get' ? request.value.context : undefined;
  assert.deepEqual([sent?.maxExecutionDurationMs, sent?.clusterId], [5001n, 9n]);
});
