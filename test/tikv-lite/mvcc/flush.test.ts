import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, NO_TS } from '../../../base/index.ts';
import { type FlushRequest, flushToPrewriteRequest, readFlushed } from '../../../tikv-lite/mvcc/commands/flush.ts';
import { txnHeartBeat } from '../../../tikv-lite/mvcc/commands/pessimistic-lock.ts';
import { prewrite } from '../../../tikv-lite/mvcc/commands/prewrite.ts';
import type { MutationOp } from '../../../tikv-lite/mvcc/lock.ts';
import { blocksRead } from '../../../tikv-lite/mvcc/read.ts';
import { KeySpace, show, ts } from './key-space.ts';

const LONG = 'long '.repeat(200);

class Pipelined {
  readonly space = new KeySpace();
  readonly startTs = ts(10);

  /** Flushes keys of the transaction whose primary is 'p'. */
  flush(generation: number, ...mutations: readonly (readonly [MutationOp, string, string?])[]): void {
    const request: FlushRequest = {
      mutations: mutations.map(([op, key, value]) => ({ op, key: keyOf(key), value: Buffer.from(value ?? '') })),
      primary: keyOf('p'),
      startTs: this.startTs,
      lockTtlMs: 100,
      generation,
      assertionLevel: 'off',
    };
    const result = prewrite(this.space.reader, this.space.maxTs, flushToPrewriteRequest(request));
    assert.equal(result.kind, 'prewritten');
    if (result.kind === 'prewritten') this.space.apply(result.changes);
  }

  read(...keys: readonly string[]): string[] {
    const pairs = readFlushed(this.space.engine, keys.map(keyOf), this.startTs);
    return pairs.map(({ key, value }) => `${key}=${Buffer.from(value).toString()}`);
  }
}

test('a transaction reads back the newest value that it flushed before commit, or an empty value for a deleted key', () => {
  const txn = new Pipelined();
  txn.flush(1, ['put', 'p', 'primary'], ['put', 'a', '1'], ['put', 'b', '1'], ['insert', 'c', LONG]);
  txn.flush(2, ['delete', 'a'], ['put', 'b', LONG], ['put', 'c', 'short']);
  txn.flush(1, ['put', 'a', 'late'], ['put', 'b', 'late'], ['put', 'd', 'late']);
  assert.deepEqual(txn.read('c', 'b', 'a', 'x', 'b', 'd'), ['a=', `b=${LONG}`, 'c=short', 'd=late']);
});

test('reading back uncommitted flushed writes omits keys that are only locked, other transactions and committed data', () => {
  const txn = new Pipelined();
  txn.space.put('committed', 5, 6);
  txn.space.prewrite('other', 7);
  txn.space.lock('pessimistic', 8, 8);
  txn.flush(1, ['lock', 'locked']);
  assert.deepEqual(txn.read('committed', 'other', 'pessimistic', 'locked'), []);
});

test('a transaction that flushes a key to the store several times commits the value of the newest flush', () => {
  const txn = new Pipelined();
  txn.flush(1, ['put', 'p', '1'], ['put', 'a', '1']);
  txn.flush(2, ['put', 'a', LONG]);
  assert.equal(txn.space.commit('p', 10, 12), 'ok');
  assert.equal(txn.space.resolve('a', 10, 12), 'ok');
  assert.deepEqual([txn.space.get('p', 12), txn.space.get('a', 12), txn.space.get('a', 11)], ['1', LONG, undefined]);
  assert.deepEqual(txn.read('a'), []);
});

test('the rollback record of a flushed key survives later rollbacks of other transactions', () => {
  const txn = new Pipelined();
  txn.flush(1, ['put', 'a', '1']);
  txn.space.resolve('a', 10, 0);
  for (const startTs of [12, 13]) txn.space.rollback('a', startTs);
  txn.space.gc('a', 5);
  assert.equal(txn.space.reader.transactionRecord(keyOf('a'), ts(10)).kind, 'rolled-back');
});

test('a reader raises the minimum commit timestamp of a transaction with flushed writes; a commit below it fails', () => {
  const txn = new Pipelined();
  txn.flush(1, ['put', 'p', LONG], ['put', 'a', '1']);
  const lock = txn.space.locks.get(keyOf('a'))!;
  assert.equal(show(lock.minCommitTs), '10+1');
  assert.ok(blocksRead(lock, keyOf('a'), ts(20), undefined));
  assert.equal(txn.space.checkTxnStatus('p', 10, 20, { callerStartTs: ts(20) }), 'alive min-commit-ts-pushed');
  txn.flush(2, ['put', 'p', LONG]);
  assert.equal(txn.space.commit('p', 10, 20), 'commit-ts-expired min 20+1');
  assert.equal(txn.space.commit('p', 10, 21), 'ok');
});

test('a transaction heartbeat raises the minimum commit timestamp, and flushing more writes does not lower it', () => {
  const txn = new Pipelined();
  txn.flush(1, ['put', 'p', LONG]);
  const beat = { primary: keyOf('p'), startTs: txn.startTs, adviseTtlMs: 700, minCommitTs: ts(40) };
  const result = txnHeartBeat(txn.space.reader, beat);
  assert.equal(result.kind, 'ok');
  if (result.kind === 'ok') txn.space.apply(result.changes);
  assert.equal(txn.space.lockOn('p'), 'put 10 ttl 700 min 40');
  txn.flush(2, ['delete', 'p']);
  assert.equal(txn.space.lockOn('p'), 'delete 10 ttl 700 min 40');
});

test('flushing an uncommitted insert raises the highest read timestamp (max_ts), but flushing a put does not', () => {
  const txn = new Pipelined();
  txn.flush(1, ['put', 'a', '1']);
  assert.equal(txn.space.maxTs.current, NO_TS);
  txn.flush(2, ['insert', 'b', '1']);
  assert.equal(txn.space.maxTs.current, txn.startTs);
});
