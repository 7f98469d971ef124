import assert from 'node:assert/strict';
import { test } from 'node:test';
import { canonicalInt } from '../../../engine/index.ts';
import { PayloadReader } from '../../../sql/protocol/mysql/wire/payload-reader.ts';

test('signed and unsigned 64-bit integers are read as numbers if that is exact, and otherwise as bigints', () => {
  for (const edge of [0n, 2n ** 31n, 2n ** 32n, 2n ** 53n, 2n ** 63n, -(2n ** 32n), -(2n ** 53n)]) {
    for (const value of [edge - 1n, edge, edge + 1n]) {
      const bytes = Buffer.alloc(8);
      bytes.writeBigUInt64LE(BigInt.asUintN(64, value));
      assert.equal(new PayloadReader(bytes).int64(true), canonicalInt(BigInt.asUintN(64, value)));
      assert.equal(new PayloadReader(bytes).int64(false), canonicalInt(BigInt.asIntN(64, value)));
    }
  }
});
