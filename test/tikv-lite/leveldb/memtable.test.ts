import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, viewOf } from '../../../base/index.ts';
import { Memtable, NO_ENTRY } from '../../../tikv-lite/leveldb/memtable.ts';

/** Returns keys that share long prefixes, are prefixes of each other, and differ only in trailing zero bytes. */
function keyOf(number: number): Key {
  const digits = [...((number * 7919) % 5003).toString(4)];
  return `d${digits.map((digit) => ['\0', '\x7fshared', '\x80', '\xff'][Number(digit)]).join('')}` as Key;
}

test('a memtable finds the newest entry of each key and stays sorted, with 1 to 3,000 writes between reads', () => {
  for (const writesPerRead of [1, 100, 3000]) {
    const memtable = new Memtable();
    const newest = new Map<Key, number>();
    const check = (key: Key): void => {
      const place = { view: viewOf(Buffer.from(`${key}pad.`, 'latin1')), keyStart: 0, keyEnd: key.length };
      assert.equal(memtable.find(key, place, memtable.count), newest.get(key) ?? NO_ENTRY);
    };
    for (let entry = 0; entry < 7000; entry++) {
      memtable.add([{ kind: 'delete', key: keyOf(entry) }]);
      newest.set(keyOf(entry), entry);
      if (entry % writesPerRead === 0) [keyOf(entry), keyOf(entry + 1)].forEach(check);
    }
    const keys = memtable.leaves.flatMap(({ entries, count }) =>
      [...entries.subarray(0, count)].map((entry) => memtable.keyOf(entry)),
    );
    assert.deepEqual(keys, [...newest.keys()].sort());
    keys.forEach(check);
  }
});

test('ascending keys fill their leaves, at the end of a memtable and before other keys', () => {
  for (const laterKeys of [0, 1, 20, 500]) {
    const memtable = new Memtable();
    const keyAt = (family: string, n: number) => `${family}${String(n).padStart(5, '0')}` as Key;
    const keys = [
      ...Array.from({ length: laterKeys }, (_, n) => keyAt('h', n)),
      ...Array.from({ length: 10_000 }, (_, n) => keyAt('d', n)),
    ];
    for (const key of keys) memtable.add([{ kind: 'delete', key }]);
    for (const [entry, key] of keys.entries()) {
      const place = { view: viewOf(Buffer.from(`${key}pad.`)), keyStart: 0, keyEnd: key.length };
      assert.equal(memtable.find(key, place, memtable.count), entry);
    }
    // Keys that share the leaf are carried along, unless they fill half of it.
    if (laterKeys < 64) assert.ok(memtable.leaves.length < 100, `${memtable.leaves.length} leaves`);
  }
});
