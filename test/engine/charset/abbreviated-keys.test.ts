import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../base/index.ts';
import { findCollation } from '../../../engine/index.ts';

const characters = [
  'a',
  'A',
  'b',
  'z',
  'á',
  'Ä',
  'ß',
  'æ',
  '0',
  '9',
  ' ',
  '\t',
  '-',
  '_',
  '~',
  '\u0001',
  'é',
  '語',
  '😀',
  '\uffee',
];
const names = ['utf8mb4_0900_ai_ci', 'utf8mb4_0900_as_cs', 'utf8mb4_general_ci', 'utf8mb4_unicode_ci', 'utf8mb4_bin'];

test('abbreviated sort keys never contradict the collation order, also when a common prefix is skipped', () => {
  const random = new SeededRandom(7);
  const text = (): string => Array.from({ length: random.below(9) }, () => characters[random.below(20)]).join('');
  let decided = 0;
  for (const name of [...names, 'utf8mb4_0900_bin', 'latin1_swedish_ci']) {
    const { head, compare } = findCollation(name)!;
    assert.ok(head !== undefined, name);
    for (let i = 0; i < 3000; i++) {
      const [left, right] = [text(), text()];
      const order = Math.sign(head(left, 0) - head(right, 0));
      if (order !== 0) decided++;
      if (order !== 0) assert.equal(Math.sign(compare(left, right)), order, JSON.stringify([name, left, right]));
      const [longLeft, longRight] = [`ab-1${left}`, `ab-1${right}`];
      const rest = Math.sign(head(longLeft, 4) - head(longRight, 4));
      if (rest !== 0) assert.equal(Math.sign(compare(longLeft, longRight)), rest, JSON.stringify([name, left, right]));
    }
  }
  assert.ok(decided > 15_000, `${decided} pairs were told apart`);
});
