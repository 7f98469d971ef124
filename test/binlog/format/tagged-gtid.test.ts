/** Tests tagged GTIDs against text and bytes that MySQL 8.4.2 produced. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readTaggedGtid, taggedGtidBody } from '../../../binlog/format/tagged-gtid.ts';
import { gtidText } from '../../../binlog/index.ts';
import { GtidSet } from '../../../engine/index.ts';

const UUID = 'aaaaaaaa-0102-0304-ff80-aaaaaaaaaaaa';
const UUID_FIELD = '02a902a902a902a90202040608fd030102a902a902a902a902a902a902';

test('a tagged GTID event is read and written as MySQL does it', () => {
  const body = Buffer.from(`027c000000${UUID_FIELD}046109060674616708000a040c7fe2b4bf49e56306103d041293d009`, 'hex');
  const event = readTaggedGtid(body);
  assert.deepEqual([gtidText(event), event.transactionBytes, event.serverVersion], [`${UUID}:tag:300`, 271, 80402]);
  assert.deepEqual(Buffer.from(taggedGtidBody({ ...event, followingBytes: 186 })), body);
  assert.throws(() => readTaggedGtid(body.subarray(0, 40)));
});

test('a tagged GTID event with the maximum number and original-server fields is decoded', () => {
  const rest = '04fffcffffffffffffff060274080c0a100c7f0133c049e563060e3bb49610c5031293d0091463cd09';
  const event = readTaggedGtid(Buffer.from(`0296000002${UUID_FIELD}${rest}`, 'hex'));
  assert.deepEqual([gtidText(event), event.transactionBytes], [`${UUID}:t:9223372036854775806`, 241]);
  assert.equal(readTaggedGtid(taggedGtidBody({ ...event, followingBytes: 0 })).number, event.number);
});

test('a GTID set prints the untagged intervals of a UUID first, then its tags in sorted order', () => {
  const set = GtidSet.parse(`${UUID}:Zed:3:1:_a:5-6,${UUID}:7, ${UUID} : b1 : 2:zed:2`) ?? assert.fail();
  assert.equal(set.toString(), `${UUID}:7:_a:5-6:b1:2:zed:1-3`);
  assert.equal(set.toBytes().toString('hex', 0, 8), '0104000000000001');
  assert.equal(GtidSet.fromBytes(set.toBytes()).toString(), set.toString());
  assert.equal(set.withoutTags().toBytes().toString('hex', 0, 8), '0100000000000000');
  for (const tag of ['1a', 'a b', 'a'.repeat(33), '']) assert.equal(GtidSet.parse(`${UUID}:${tag}:1`), undefined);
});
