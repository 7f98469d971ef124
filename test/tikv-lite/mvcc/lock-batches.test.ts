import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, NO_TS, type TableId } from '../../../base/index.ts';
import { tablePrefix } from '../../../engine/index.ts';
import { lockedChanges } from '../../../tikv-lite/feed/large-transactions.ts';
import type { WriteOperation } from '../../../tikv-lite/kv/kv-engine.ts';
import { toKeyOperations } from '../../../tikv-lite/kv/sorted-batch.ts';
import { type Mutation, prewrite } from '../../../tikv-lite/mvcc/commands/prewrite.ts';
import { familyRange, LOCK_FAMILY } from '../../../tikv-lite/mvcc/keys.ts';
import { decodeLock, LARGE_TRANSACTION_LOCKS, pessimisticLockOf } from '../../../tikv-lite/mvcc/lock.ts';
import { KeySpace, ts } from './key-space.ts';

const keyAt = (n: number): Key => `k${String(n).padStart(4, '0')}` as Key;
const primary = keyAt(100);

/** Those from 100 on are locked, a hundred at a time. */
const mutations = Array.from(
  { length: 300 },
  (_, n): Mutation => ({
    op: (['put', 'delete', 'lock', 'insert'] as const)[n % 4]!,
    key: keyAt(n),
    value: Buffer.from('v'.repeat(n)),
    order: n % 3 === 0 ? undefined : 2 ** 33 + n,
    action: n < 100 ? 'skip-check' : 'pessimistic-check',
  }),
);

function lockedSpace(): KeySpace {
  const space = new KeySpace();
  space.put(keyAt(104), 10, 11);
  for (const from of [100, 200]) {
    const lock = pessimisticLockOf({
      primary,
      startTs: ts(20),
      ttlMs: from,
      forUpdateTs: ts(20),
      minCommitTs: ts(from),
    });
    for (let n = from; n < from + 100; n++) space.locks.set(keyAt(n), lock);
  }
  return space;
}

function attempt(space: KeySpace, given: readonly Mutation[]) {
  const times = { startTs: ts(20), forUpdateTs: ts(20), minCommitTs: ts(21), maxCommitTs: NO_TS };
  const request = {
    mutations: given,
    primary,
    lockTtlMs: 150,
    txnSize: LARGE_TRANSACTION_LOCKS + 1,
    tryOnePc: false,
    ...times,
  };
  return prewrite(space.reader, space.maxTs, request);
}

function written(space: KeySpace, given: readonly Mutation[]): readonly WriteOperation[] {
  const result = attempt(space, given);
  assert.ok(result.kind === 'prewritten');
  return result.changes.operations;
}

async function changesIn(space: KeySpace, withoutIndexes: boolean) {
  const range = { start: '' as Key };
  const [first] = space.engine.scan(familyRange(LOCK_FAMILY, range), 1, false);
  const locked = { startTs: decodeLock(first!.value).startTs, commitTs: ts(200), range };
  const changes = [];
  for await (const page of lockedChanges(space.engine, locked, { range, withoutIndexes })) changes.push(...page);
  return changes;
}

test('a large prewrite writes its locks as one sorted batch, with the same records as individual prewrites', () => {
  const space = lockedSpace();
  const singles = mutations.flatMap((mutation) => written(space, [mutation]));
  const operations = written(space, mutations);
  assert.equal(operations.length, 1);
  assert.deepEqual(toKeyOperations(operations), singles);
  assert.deepEqual(written(space, mutations.toReversed()), singles.toReversed());
});

test('a large prewrite fails if another transaction has locked one of its keys', () => {
  const space = lockedSpace();
  space.prewrite(keyAt(50), 15);
  assert.equal(attempt(space, mutations).kind, 'failed');
});

test('the change feed reads a committed transaction from its locks, with the old values', async () => {
  const space = lockedSpace();
  const operations = written(space, mutations);
  space.locks.clear();
  space.put(keyAt(104), 300, 301);
  await space.engine.write(operations, { sync: false });
  const changes = await changesIn(space, false);
  assert.deepEqual(
    changes.map(({ key, order, oldValue }) => [key, order, oldValue?.toString()]),
    mutations
      .filter(({ op }) => op !== 'lock')
      .map(({ key, order }) => [key, order, key === keyAt(104) ? 'v10' : undefined]),
  );
});

test('a subscriber without indexes gets the locked rows between two indexes', async () => {
  const entries = (table: number, kind: string): Mutation[] =>
    mutations.map(({ key }) => ({ op: 'delete', key: (tablePrefix(table as TableId) + kind + key) as Key }));
  const space = new KeySpace();
  await space.engine.write(written(space, [...entries(1, '_i'), ...entries(1, '_r'), ...entries(2, '_i')]), {
    sync: false,
  });
  assert.deepEqual(
    (await changesIn(space, true)).map(({ key }) => key),
    entries(1, '_r').map(({ key }) => key),
  );
});
