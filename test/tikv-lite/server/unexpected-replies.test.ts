/** Tests that errors which other TiKV implementations may return in place of data are never mistaken for data. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, type RegionId, type Ts } from '../../../base/index.ts';
import { kvrpcpb } from '../../../base/rpc/index.ts';
import { readTsOf } from '../../../tikv-lite/mvcc/read.ts';
import { fromWireResponse, type WireResponse } from '../../../tikv-lite/server/convert/calls.ts';
import type { RegionArguments, RegionMethod } from '../../../tikv-lite/txn/kv-service.ts';

const REGION = 7 as RegionId;
const AT = readTsOf(9n as Ts);
const KEY = keyOf('k');
const RANGE = { start: KEY, end: undefined };
const error = kvrpcpb.KeyError.create({ abort: 'it cannot be read' });
const pair = kvrpcpb.KvPair.create({ key: Buffer.from('k'), error });

function refuses<M extends RegionMethod>(
  method: M,
  args: RegionArguments<M>,
  response: WireResponse,
  kind = 'rejected',
): void {
  test(`an error in a ${method} response is thrown with the matching kind`, () => {
    assert.throws(() => fromWireResponse(method, response, args, REGION), { kind });
  });
}

refuses('get', [KEY, AT, undefined], { $case: 'get', value: kvrpcpb.GetResponse.create({ error }) });
refuses('batchGet', [[KEY], AT, undefined], {
  $case: 'batchGet',
  value: kvrpcpb.BatchGetResponse.create({ pairs: [pair] }),
});
refuses('scan', [RANGE, AT, 10, false, undefined], {
  $case: 'scan',
  value: kvrpcpb.ScanResponse.create({ pairs: [pair] }),
});
refuses('checkSecondaryLocks', [{ keys: [KEY], startTs: 5n as Ts }], {
  $case: 'checkSecondaryLocks',
  value: kvrpcpb.CheckSecondaryLocksResponse.create({ error }),
});
refuses('scanLocks', [RANGE, 10, 9n as Ts], {
  $case: 'scanLock',
  value: kvrpcpb.ScanLockResponse.create({ error }),
});
refuses(
  'destroyRange',
  [RANGE],
  {
    $case: 'deleteRange',
    value: kvrpcpb.DeleteRangeResponse.create({ error: 'not now' }),
  },
  'server-is-busy',
);

test('a lock request with shouldNotExist fails if a successful response says that the key exists', () => {
  const request = { key: KEY, primary: KEY, startTs: 5n as Ts, forUpdateTs: 6n as Ts, lockTtlMs: 3000 };
  const result = kvrpcpb.PessimisticLockKeyResult.create({ existence: true });
  const response: WireResponse = {
    $case: 'pessimisticLock',
    value: kvrpcpb.PessimisticLockResponse.create({ results: [result] }),
  };
  const replyTo = (shouldNotExist: boolean) =>
    fromWireResponse('pessimisticLock', response, [{ ...request, shouldNotExist }, 0], REGION).kind;
  assert.equal(replyTo(false), 'locked');
  assert.equal(replyTo(true), 'failed');
});

test('an empty value in a get response is treated as a missing key', () => {
  const value = kvrpcpb.GetResponse.create({ value: new Uint8Array(0) });
  assert.equal(fromWireResponse('get', { $case: 'get', value }, [KEY, AT, undefined], REGION), undefined);
});
