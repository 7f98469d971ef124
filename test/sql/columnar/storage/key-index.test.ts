/** Tests the key index of a segment against a Map. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../../base/index.ts';
import { hashOfKey, KeyList, NO_ROW } from '../../../../sql/columnar/storage/row-keys.ts';
import { KeyIndex, writeKeys } from '../../../../sql/columnar/storage/segments/key-index.ts';
import { ChunkWriter } from '../../../../sql/columnar/storage/segments/segment-file.ts';
import { memoryStorage } from './small-tables.ts';

const ROWS = 5000;
const KEYS = 3000;

const KINDS: Readonly<Record<string, (key: number) => string>> = {
  'of one length': (key) => `\xff${String(key).padStart(10, '\0')}`,
  'of many lengths': (key) => `${'\xe4'.repeat(key % 40)}${key}`,
};

function indexOf(texts: readonly string[], isLive: (place: number) => boolean): readonly [KeyIndex, string] {
  const keys = new KeyList();
  for (const text of texts) keys.addFrom(new KeyList(1, Int32Array.of(0, text.length), Buffer.from(text, 'latin1')), 0);
  const chunks = new ChunkWriter();
  const stored = writeKeys(chunks, keys, isLive);
  return [new KeyIndex(chunks.finish(), stored, memoryStorage({ cacheBytes: 40_000 })), stored.greatest];
}

for (const [name, keyOf] of Object.entries(KINDS)) {
  test(`the live version of each key is found: keys ${name}`, () => {
    const random = new SeededRandom(11);
    // One key has more versions than a page holds.
    const versions = Array.from({ length: ROWS }, (_, i) => keyOf(i % 2 === 0 ? 777 : random.below(KEYS)));
    for (const texts of [versions, [...new Set(versions)].sort()]) {
      const live = new Map<string, number>();
      for (const [place, text] of texts.entries()) if (!live.has(text) || random.below(2) === 0) live.set(text, place);
      const [index, greatest] = indexOf(texts, (place) => live.get(texts[place]!) === place);
      const find = index.createRowLookup();
      for (const key of Array.from({ length: KEYS }, (_, i) => keyOf(i)).sort()) {
        if (key <= greatest) assert.equal(find(key, hashOfKey(key)), live.get(key) ?? NO_ROW);
      }
      const all = index.readAll(texts.length);
      assert.ok(texts.every((text, place) => all.keyAt(place) === text));
    }
  });
}
