/** Checks for every collation that comparisons, stored keys, hash keys and partitions have one definition of equality. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defined } from '../../../base/index.ts';
import {
  allCollations,
  type Collation,
  encodeInValueOrder,
  encodeKeyPart,
  type FieldType,
  fieldTypes,
  findCharset,
  findCollation,
  plainColumn,
  STRING_KEY_FORMAT,
} from '../../../engine/index.ts';
import { compileKeyHash } from '../../../sql/schema/partition/key-hash.ts';
import { fc } from '../../support/fast-check.ts';

const LETTERS = [...'aAäcChHsSßiİıはハばーゝ重庆😀😁\ufffd'];
const BLANKS = [...'   \u00a0\u2003\u3000\u200b\u0301\0\x01\t\n`~\x7fÿ'];

/** These are all collations of strings, each also in its root order. */
const COLLATIONS = allCollations()
  .flatMap((collation) => [collation, collation.root ?? []].flat())
  .filter(({ charset }) => charset !== 'binary');

/** Returns the characters of a single-byte character set that equal a space, or that have no weight. */
function paddingOf(collation: Collation): readonly string[] {
  const charset = defined(findCharset(collation.charset), collation.charset);
  const characters = Array.from({ length: 256 }, (_, byte) => charset.decode(Uint8Array.of(byte)) ?? ' ');
  return characters.filter((character) => collation.compare(`a${character}`, 'a') === 0);
}

function checkPair(type: FieldType, hashOf: (text: string) => number, left: string, right: string): void {
  const { collation } = type;
  const context = `${collation.name} ${JSON.stringify([left, right])}`;
  const order = Math.sign(collation.compare(left, right));
  const groupKey = (text: string): string => collation.asciiGroupKey(text) ?? collation.groupKey(text);
  assert.equal(groupKey(left) === groupKey(right), order === 0, context);
  const [one = '', other = ''] = [left, right].map((text) => encodeInValueOrder(text, type));
  assert.equal(one < other ? -1 : Number(one > other), order, context);
  if (order === 0) assert.equal(hashOf(left), hashOf(right), context);
  for (const descending of [false, true]) {
    const key = encodeKeyPart(left, type, descending);
    assert.equal(key === encodeKeyPart(right, type, descending), order === 0, context);
  }
}

test('in every collation, two strings have equal keys exactly if they compare as equal', () => {
  const picks = fc.array(fc.nat(), { maxLength: 3 });
  const samples = fc.sample(fc.tuple(picks, picks, picks, picks, fc.boolean()), 40);
  for (const collation of COLLATIONS) {
    const type = fieldTypes.varchar(20, collation);
    const encodable = (characters: readonly string[]) => characters.filter((each) => type.charset.canEncode(each));
    const [letters, blanks] = [encodable([...LETTERS, ...BLANKS]), encodable([...BLANKS, ...paddingOf(collation)])];
    const rule = {
      method: 'key',
      linear: false,
      expression: undefined,
      columns: [],
      keyFormat: STRING_KEY_FORMAT,
    } as const;
    const hash = compileKeyHash({ columns: [plainColumn(0, 's', type)] }, [0], rule);
    const hashOf = (text: string): number => hash([text]);
    const textOf = (numbers: readonly number[], from: readonly string[]) =>
      numbers.map((n) => from[n % from.length]).join('');
    for (const blank of blanks) checkPair(type, hashOf, `a ${blank}`, 'a');
    for (const [stem, otherStem, end, otherEnd, isShared] of samples) {
      const left = textOf(stem, letters) + textOf(end, blanks);
      checkPair(type, hashOf, left, textOf(isShared ? stem : otherStem, letters) + textOf(otherEnd, blanks));
    }
  }
});

test('no character is padding for the comparison but not for the key', () => {
  for (const name of ['utf8mb4_general_ci', 'utf8mb4_unicode_ci', 'gb18030_chinese_ci', 'gbk_chinese_ci']) {
    const collation = defined(findCollation(name), name);
    const key = collation.sortKey('a');
    for (let code = 0; code < 0x3100; code++) {
      const text = `a ${String.fromCharCode(code)}`;
      assert.equal(collation.sortKey(text) === key, collation.compare(text, 'a') === 0, `${name} ${code}`);
    }
  }
});
