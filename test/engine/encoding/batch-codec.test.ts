/** Tests the encoding of batches for spill files, query threads and columnar nodes. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeBatch, encodeBatch, fieldTypes, plainVector } from '../../../engine/index.ts';

test('a string value with invalid bytes round-trips through batch encoding', () => {
  const type = fieldTypes.varchar(10);
  const batch = { length: 3, columns: [plainVector(type, ['é', Buffer.of(0xff, 0xfe), null])] };
  assert.deepEqual(decodeBatch(encodeBatch(batch), [type]), batch);
});

test('a batch is decoded from an unaligned position in a message', () => {
  const type = fieldTypes.double();
  const batch = { length: 2, columns: [plainVector(type, [1.5, null])] };
  const message = Buffer.concat([Buffer.of(0), encodeBatch(batch)]);
  assert.deepEqual(decodeBatch(message.subarray(1), [type]), batch);
});

test('encoding a batch fails an assertion if a column has fewer values than the batch has rows', () => {
  assert.throws(
    () => encodeBatch({ length: 2, columns: [plainVector(fieldTypes.int(), [1])] }),
    /one value for each row/,
  );
});
