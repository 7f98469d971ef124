import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fieldTypes, findCollation } from '../../../engine/index.ts';
import { KeyDictionary } from '../../../engine/operator/key-dictionary.ts';
import { fc } from '../../support/fast-check.ts';

const anyText = fc.option(
  fc.string({ unit: fc.constantFrom('a', 'A', 'á', 's', 'ß', ' ', '\0', '😀'), maxLength: 8 }),
  {
    freq: 20,
  },
);

for (const name of ['utf8mb4_0900_ai_ci', 'utf8mb4_0900_as_cs', 'utf8mb4_general_ci', 'utf8mb4_bin']) {
  test(`strings get the same dictionary id exactly when they are equal under ${name}, also with common prefixes`, () => {
    const collation = findCollation(name);
    assert.ok(collation !== undefined);
    const isEqual = (a: string | null, b: string | null) =>
      a === null || b === null ? a === b : collation.compare(a, b) === 0;
    fc.assert(
      fc.property(fc.array(fc.array(anyText), { maxLength: 4 }), fc.nat(4), (batches, growing) => {
        const dictionary = new KeyDictionary(fieldTypes.varchar(8, collation));
        const known: (string | null)[] = [];
        for (const [at, texts] of batches.entries()) {
          const expected = texts.map((text) => {
            const number = known.findIndex((other) => isEqual(text, other));
            return number >= 0 || at >= growing ? number : known.push(text) - 1;
          });
          assert.deepEqual([...dictionary.assignIds(texts, texts.length, at < growing)], expected);
        }
      }),
    );
  });
}
