/** Tests LIKE, comparison, hashing and ranks on the bytes of dictionary entries against the engine's own functions. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../base/index.ts';
import { comparatorOf, type FieldType, findCollation, groupKeyOf, likeMatcher } from '../../../engine/index.ts';
import { FALSE, TRUE, UNDECIDED } from '../../../sql/columnar/compute/text/entry-test.ts';
import { sortRanksOf } from '../../../sql/columnar/compute/text/ranks.ts';
import { textOrderOf } from '../../../sql/columnar/compute/text/text-order.ts';
import { StringChunk, TextList } from '../../../sql/columnar/compute/text/text-pool.ts';
import { likeCondition } from '../../../sql/columnar/compute/text/text-search.ts';

const COLLATIONS = [
  ...['0900_ai_ci', '0900_as_cs', '0900_bin', 'bin', 'general_ci', 'unicode_ci', 'czech_ci'].map(
    (end) => `utf8mb4_${end}`,
  ),
  'latin1_swedish_ci',
  'gbk_chinese_ci',
];
const ALPHABETS = ['aAb ', 'aAáÁｂb', 'рРмМеё', 'sßchC \t\0\u00a0', 'a😀😁\ufffd\u0301'].map((letters) => [...letters]);
const UNLIMITED = { consume: () => {}, release: () => {} };

function* cases(): Generator<{ type: FieldType; texts: string[]; list: TextList; pick(most: number): string }> {
  const random = new SeededRandom(3);
  for (const name of COLLATIONS) {
    for (const letters of ALPHABETS) {
      const pick = (most: number): string =>
        Array.from({ length: random.below(most + 1) }, () => letters[random.below(letters.length)]).join('');
      const texts = Array.from({ length: 30 }, () => pick(5));
      const list = new TextList(false, UNLIMITED);
      for (const text of texts) list.append(StringChunk.of(text), 0);
      yield { type: { class: 'string', collation: findCollation(name)! } as FieldType, texts, list, pick };
    }
  }
}

test('LIKE on encoded strings matches the row engine, for one dictionary entry and for a whole dictionary', () => {
  let decided = 0;
  for (const { type, texts, list, pick } of cases()) {
    for (const template of ['%x%', '%x%', '%x%', '%x%x%', 'x%', '%x', 'x', '_x%x', '%x_x%']) {
      const pattern = template.replaceAll('x', () => pick(3));
      const condition = likeCondition(pattern, type.collation);
      if (condition === undefined) continue;
      const matches = likeMatcher(pattern, '\\', type.collation);
      const all = new Uint8Array(texts.length);
      condition.testAll?.(list.chunkOf(0), all);
      for (const [entry, text] of texts.entries()) {
        for (const answer of [condition.test(list.chunkOf(0), entry), all[entry]]) {
          if (answer === UNDECIDED) continue;
          decided++;
          assert.equal(answer, matches(text) ? TRUE : FALSE, `'${text}' LIKE '${pattern}' in ${type.collation.name}`);
        }
      }
    }
  }
  assert.ok(decided > 10_000);
});

test('comparisons, hashes and sort ranks computed on encoded strings agree with the collation', () => {
  for (const { type, texts, list } of cases()) {
    const [order, compare, keyOf, run] = [textOrderOf(type), comparatorOf(type), groupKeyOf(type), list.chunkOf(0)];
    const ranks = sortRanksOf(Int32Array.from(texts.keys()), texts.length, list, type, UNLIMITED);
    for (const [a, one] of texts.entries()) {
      for (const [b, other] of texts.entries()) {
        const about = `'${one}' and '${other}' in ${type.collation.name}`;
        const expected = Math.sign(compare(one, other));
        assert.equal(Math.sign(order.compare(run, a, run, b)), expected, about);
        assert.equal(Math.sign(ranks[a]! - ranks[b]!), expected, about);
        if (keyOf(one) === keyOf(other)) assert.equal(order.hash(run, a), order.hash(run, b), about);
      }
    }
  }
});
