import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, NO_TS, type Ts } from '../../../base/index.ts';
import { committedVersions, newVersionRecordOf } from '../../../tikv-lite/feed/committed-versions.ts';
import { toKeyOperations } from '../../../tikv-lite/kv/sorted-batch.ts';
import { type Mutation, prewrite } from '../../../tikv-lite/mvcc/commands/prewrite.ts';
import { KeySpace } from './key-space.ts';

const nameOf = (n: number): string => `k${String(n).padStart(4, '0')}`;
const value = Buffer.from('new');
const inserts = Array.from(
  { length: 1100 },
  (_, n): Mutation => ({ op: 'insert', key: keyOf(nameOf(n)), value, order: n >> 1 }),
);

function commit(space: KeySpace, mutations: readonly Mutation[]) {
  const times = { startTs: 20n as Ts, minCommitTs: 30n as Ts, forUpdateTs: NO_TS, maxCommitTs: NO_TS };
  const request = {
    mutations,
    primary: mutations[0]!.key,
    lockTtlMs: 1,
    txnSize: mutations.length,
    tryOnePc: true,
    ...times,
  };
  return prewrite(space.reader, space.maxTs, request);
}

test('a bulk insert is written as sorted batches, which yield the same CDC events as individual puts', () => {
  const result = commit(new KeySpace(), inserts);
  assert.ok(result.kind === 'one-pc');
  const { operations, newestTs } = result.changes;
  assert.deepEqual(
    operations.map(({ kind }) => kind),
    ['run', 'run'],
  );
  assert.equal(newestTs, 30n);
  assert.ok(operations.every(newVersionRecordOf));
  const told = committedVersions(operations);
  assert.deepEqual(told, committedVersions(toKeyOperations(operations)));
  assert.deepEqual(
    told.map((change) => [change.key, change.order, change.commitTs]),
    inserts.map(({ key, order }) => [key, order, 30n]),
  );
});

test('a bulk insert fails if one key exists or is locked, in any key order', () => {
  for (const mutations of [inserts, [...inserts.slice(600), ...inserts.slice(0, 600)]]) {
    for (const n of [0, 599, 600, 1099]) {
      const [taken, locked] = [new KeySpace(), new KeySpace()];
      taken.put(nameOf(n), 10, 11);
      locked.prewrite(nameOf(n), 10);
      assert.equal(commit(taken, mutations).kind, 'failed');
      assert.equal(commit(locked, mutations).kind, 'failed');
    }
  }
});

test('a delete within a bulk insert is committed as a delete', () => {
  const result = commit(new KeySpace(), inserts.with(5, { op: 'delete', key: inserts[5]!.key }));
  assert.ok(result.kind === 'one-pc');
  assert.deepEqual(
    committedVersions(result.changes.operations)
      .filter((change) => change.value === undefined)
      .map(({ key }) => key),
    [nameOf(5)],
  );
});
