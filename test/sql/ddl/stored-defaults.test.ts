/** Tests that column defaults survive the text form in which the catalog stores them. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fieldTypes } from '../../../engine/index.ts';
import { datumFromText, datumToText } from '../../../sql/schema/catalog/datum-text.ts';

test('the default of a FLOAT column is read back exactly', () => {
  const type = fieldTypes.float();
  for (const value of [0.1, 1.2345678, -3.4e38, 16_777_216].map(Math.fround))
    assert.equal(datumFromText(datumToText(value, type), type), value);
});
