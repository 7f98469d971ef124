/** Tests that a change's statement order number keeps all of its bits when it is buffered, sent or stored. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, NO_TS, type Ts } from '../../../base/index.ts';
import { kvrpcpb } from '../../../base/rpc/index.ts';
import { PackedWrites } from '../../../tikv-lite/client/packed-writes.ts';
import { decodeLock, encodeLock } from '../../../tikv-lite/mvcc/lock.ts';
import { MAX_STATEMENT_ORDER, nextStatement, statementNumberOf } from '../../../tikv-lite/mvcc/statement-order.ts';
import { encodeVersion, statementOrderOf } from '../../../tikv-lite/mvcc/version.ts';
import { bytes, key, openCluster } from './cluster.ts';

const order = MAX_STATEMENT_ORDER;
const startTs = 7n as Ts;
const value = bytes('x');

test('the 48-bit sequence number of a write is preserved in the write buffer, RPCs, locks and MVCC versions', async () => {
  const packed = new PackedWrites(undefined, 1024);
  packed.write(key('a'), value, order, false);
  assert.equal(packed.get(key('a'))?.order, order);
  await packed.close();
  const sent = kvrpcpb.Mutation.encode(kvrpcpb.Mutation.fromPartial({ statementOrder: BigInt(order) })).finish();
  assert.equal(Number(kvrpcpb.Mutation.decode(sent).statementOrder), order);
  const lock = { primary: keyOf('a'), startTs, ttlMs: 1, forUpdateTs: NO_TS, minCommitTs: NO_TS, txnSize: 1 };
  assert.equal(decodeLock(encodeLock({ ...lock, kind: 'put', value, order })).order, order);
  assert.equal(statementOrderOf(encodeVersion({ kind: 'put', startTs, commitTs: startTs, value, order })), order);
});

test('the statement counter of a transaction advances only after a write, and does not overflow at its maximum', async () => {
  const last = nextStatement(order - 2 ** 28);
  assert.equal(statementNumberOf(last), 2 ** 20 - 1);
  assert.equal(nextStatement(last + 5), last + 5);
  const transaction = await (await openCluster()).begin();
  const first = transaction.beginStatement();
  assert.equal(transaction.beginStatement(), first, 'without a change there was no statement');
  assert.equal(statementNumberOf(first), 1);
  assert.equal(statementNumberOf(transaction.nextWriteSequence()), 1);
  assert.equal(statementNumberOf(transaction.beginStatement()), 2);
});
