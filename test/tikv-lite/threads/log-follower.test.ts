import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, SeededRandom } from '../../../base/index.ts';
import { Memtable } from '../../../tikv-lite/leveldb/memtable.ts';
import { LogFollower } from '../../../tikv-lite/threads/log-follower.ts';
import { ALL_QUEUES, queueOfKey, queueOfRange } from '../../../tikv-lite/threads/segment-index.ts';
import { newLogMemory, RecordKind, WriteLogWriter } from '../../../tikv-lite/threads/write-log.ts';

const keyIn = (table: number, rest: string): Key => `dt\x80\0\0\0\0\0\0${String.fromCharCode(table)}_${rest}` as Key;

function followerOf(keys: readonly Key[]): LogFollower {
  const log = new WriteLogWriter(newLogMemory(4 << 20));
  const memtable = new Memtable();
  memtable.add(keys.map((key) => ({ kind: 'put', key, value: Uint8Array.of(1) })));
  log.add(RecordKind.segment, 1);
  for (let entry = 0; entry < memtable.count; entry++) assert.ok(log.addEntry(memtable.chunkOf(entry), entry));
  log.publish();
  const follower = new LogFollower(log);
  follower.moveTo({ number: 1, epoch: 0, firstSegment: 1, startOffset: 0, levels: [] });
  assert.ok(follower.catchUp());
  return follower;
}

const rowsOf = (table: number, count: number): Key[] => Array.from({ length: count }, (_, n) => keyIn(table, `r${n}`));

test('a read indexes only the writes to what it reads', () => {
  for (const loaded of [100, 20_000]) {
    const follower = followerOf([keyIn(6, 'r1'), ...rowsOf(5, loaded), keyIn(6, 'i1'), keyIn(6, 'r2')]);
    assert.ok(follower.index(queueOfRange({ start: keyIn(6, 'r'), end: keyIn(6, 's') })));
    assert.equal(follower.memtables[0]!.count, 2);
  }
});

test('a long backlog is indexed by several reads, which are refused until the last', () => {
  for (const queue of [queueOfKey(keyIn(5, 'r')), ALL_QUEUES]) {
    const follower = followerOf(rowsOf(5, 5000));
    const reads = [1, 2, 3, 4].map(() => [follower.index(queue), follower.memtables[0]!.count]);
    assert.deepEqual(reads, [
      [false, 2048],
      [false, 4096],
      [true, 5000],
      [true, 5000],
    ]);
  }
});

test('the queue of a range has all of its keys', () => {
  const random = new SeededRandom(1);
  const randomKey = (): Key =>
    `${'p'.repeat(10 + Math.min(1, random.below(8)))}${Array.from({ length: random.below(4) }, () => '\0\x01\x02\xff'[random.below(4)]).join('')}` as Key;
  let checked = 0;
  for (let round = 0; round < 50_000; round++) {
    const [start, key, end] = [randomKey(), randomKey(), randomKey()].sort() as [Key, Key, Key];
    const queue = queueOfRange({ start, end });
    if (queue === ALL_QUEUES || key === end) continue;
    assert.equal(queueOfKey(key), queue);
    checked++;
  }
  assert.ok(checked > 100);
});
