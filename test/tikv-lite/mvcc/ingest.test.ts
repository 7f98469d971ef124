import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, NO_TS } from '../../../base/index.ts';
import { FixedWidthPairs } from '../../../engine/index.ts';
import { committedVersions, newVersionRecordOf } from '../../../tikv-lite/feed/committed-versions.ts';
import { ingest, ingestFixedWidth } from '../../../tikv-lite/mvcc/commands/ingest.ts';
import { commitTsOf } from '../../../tikv-lite/mvcc/version.ts';
import { KeySpace, ts } from './key-space.ts';

/** Returns the keys that were skipped. */
function put(space: KeySpace, keys: string, areDistinct = false, asOf = 5): string {
  const pairs = [...keys].map((key) => ({ key: keyOf(key), value: Buffer.from('old') }));
  const { changes, left } = ingest(space.reader, { pairs, asOf: ts(asOf), areDistinct });
  assert.ok(!changes.operations.some(newVersionRecordOf), 'followers do not hear of it');
  assert.deepEqual(committedVersions(changes.operations), []);
  space.apply(changes);
  return left.join('');
}

test('bulk-loaded keys have commit timestamp 0 and are visible at every timestamp', () => {
  const space = new KeySpace();
  assert.equal(put(space, 'abc'), '');
  assert.equal(space.scan(1), 'a=old b=old c=old');
  assert.deepEqual(
    space.records('d').map(({ value }) => commitTsOf(value)),
    [NO_TS, NO_TS, NO_TS],
  );
});

test('ingestion does not overwrite an existing version, a delete or a rollback record', () => {
  const space = new KeySpace();
  space.put('a', 10, 11);
  space.put('b', 10, 11, { op: 'delete' });
  space.rollback('c', 10);
  assert.equal(put(space, 'abc'), '');
  assert.equal(space.scan(20), 'a=v10 c=old');
  assert.equal(space.prewrite('c', 10), 'write-conflict self-rolled-back', 'the rollback stands');
});

test('a bulk load rejects a key that was deleted before the snapshot from which the loaded data was read', () => {
  const space = new KeySpace();
  space.put('a', 10, 11, { op: 'delete' });
  space.put('b', 20, 21, { op: 'delete' });
  assert.equal(put(space, 'abc', false, 15), 'a');
});

test('a write that is pending during a bulk load replaces the loaded value on commit, and leaves it on rollback', () => {
  const space = new KeySpace();
  for (const key of ['a', 'b', 'c']) space.prewrite(key, 10, { op: key === 'a' ? 'delete' : 'put' });
  assert.equal(put(space, 'abc'), '');
  space.commit('a', 10, 20);
  space.commit('b', 10, 20);
  space.rollback('c', 10);
  assert.equal(space.scan(19), 'a=old b=old c=old');
  assert.equal(space.scan(20), 'b=v10 c=old');
  assert.equal(space.prewrite('c', 15), 'ok', 'nothing has changed since');
});

test('ingestion of unique keys rejects those that are locked, deleted or have a different value', () => {
  const space = new KeySpace();
  space.put('a', 10, 11);
  space.put('b', 10, 11, { op: 'delete' });
  space.put('c', 10, 11, { value: 'old' });
  space.prewrite('d', 12);
  space.lock('e', 12, 12);
  assert.equal(put(space, 'abcdef', true), 'abde');
  assert.equal(space.scan(11), 'a=v10 c=old f=old');
});

test('the bulk load fast path for equal-length keys stores the same records, and is refused if a key has a version', () => {
  for (const tails of [['aaaa'], ['aaaa', 'aaab'], ['aaaaa', 'aaaab', '\xffaaaa']]) {
    const pairs = new FixedWidthPairs(
      keyOf('k'),
      Buffer.from(tails.join(''), 'latin1'),
      tails[0]!.length,
      Buffer.from('old'),
    );
    const [even, single] = [new KeySpace(), new KeySpace()];
    const changes = ingestFixedWidth(even.reader, pairs)!;
    assert.deepEqual(committedVersions(changes.operations), []);
    even.apply(changes);
    single.apply(ingest(single.reader, { pairs: pairs.toPairs(), asOf: NO_TS, areDistinct: false }).changes);
    assert.equal(even.records('d').length, tails.length);
    assert.deepEqual(even.records('d'), single.records('d'));
    const written = new KeySpace();
    written.put(pairs.last, 10, 11, { op: 'delete' });
    assert.equal(ingestFixedWidth(written.reader, pairs), undefined);
  }
});

test('a bulk load of equal-length keys fails an assertion if they are not in ascending order', () => {
  for (const tails of ['aaaabaaaab', 'aaaabaaaaa', 'baaaaabbbb'])
    assert.throws(() => new FixedWidthPairs(keyOf('k'), Buffer.from(tails), 5, Buffer.from('old')), /ascending keys/);
});
