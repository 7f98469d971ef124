/** Tests searching all strings of a block at once against searching each string separately. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../base/index.ts';
import { searchTexts } from '../../../sql/columnar/compute/text-search.ts';

test('texts are found in their own rows only', () => {
  const random = new SeededRandom(3);
  for (let round = 0; round < 300; round++) {
    const letters = round % 2 === 0 ? 'aAb' : 'aab';
    const texts = Array.from({ length: 1 + random.below(12) }, () =>
      random.below(6) === 0 ? null : Array.from({ length: random.below(7) }, () => letters[random.below(3)]).join(''),
    );
    const ends = new Uint32Array(texts.length + 1);
    for (const [i, text] of texts.entries()) ends[i + 1] = ends[i]! + (text?.length ?? 0);
    const nulls = Uint8Array.from(texts, (text) => (text === null ? 1 : 0));
    // The bytes after the last string must not match.
    const bytes = Buffer.from(`${texts.join('')}abab`);
    const pieces = Array.from({ length: 1 + random.below(3) }, () => ['a', 'b', 'ab', 'ba', 'aa'][random.below(5)]!);
    const [start, end] = [0, 0].map(() => (random.below(2) === 0 ? '' : ['a', 'ab', 'b'][random.below(3)]!));
    if (random.below(4) === 0) pieces.length = 0;
    const literals = [start!, ...pieces, end!];
    const pattern = new RegExp(`^${literals.join('.*')}$`, 'i');
    const expected = texts.map((text) => (text === null ? 3 : pattern.test(text) ? 1 : 2));
    const part = { kind: 'texts', bytes, ends, nulls, isAscii: true } as const;
    const found = searchTexts(part, texts.length, { start: start!, pieces, end: end!, isFolded: true });
    assert.deepEqual([...found!], expected, `${JSON.stringify(texts)} like ${literals.join('%')}`);
  }
  const part = {
    kind: 'texts',
    bytes: Buffer.from('a\0b'),
    ends: Uint32Array.of(0, 3),
    nulls: undefined,
    isAscii: true,
  } as const;
  assert.equal(searchTexts(part, 1, { start: '', pieces: ['ab'], end: '', isFolded: true }), undefined);
});
