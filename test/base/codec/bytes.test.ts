import assert from 'node:assert/strict';
import { test } from 'node:test';
import { maxUtf8Bytes, partOf, readBinary, readUtf8, writeBinary, writeUtf8 } from '../../../base/index.ts';
import { fc } from '../../support/fast-check.ts';

test('the string read and write helpers match Buffer and stay within the bounds of a view', () => {
  fc.assert(
    fc.property(fc.string({ unit: 'binary' }), fc.nat(9), (text, at) => {
      const utf8 = Buffer.from(text);
      const whole = new Uint8Array(3 + at + utf8.length + 3).fill(7);
      const view = partOf(whole, 3, whole.length - 3);
      assert.ok(Buffer.isBuffer(view));
      for (const write of [() => writeUtf8(view, at, text), () => writeBinary(view, at, utf8.toString('latin1'))]) {
        view.fill(0);
        assert.equal(write(), utf8.length);
        assert.deepEqual([...whole], [7, 7, 7, ...Buffer.alloc(at), ...utf8, 7, 7, 7]);
      }
      assert.equal(readUtf8(view, at, view.length), utf8.toString());
      assert.equal(readBinary(view, at, view.length), utf8.toString('latin1'));
    }),
  );
});

test('the UTF-8 size estimate is never below the encoded size, and is exact for long strings', () => {
  for (const character of ['a', 'é', '€', '😀', '\ud800']) {
    for (const count of [1, 4095, 100_000]) {
      const text = character.repeat(count);
      const bytes = Buffer.alloc(maxUtf8Bytes(text));
      const written = writeUtf8(bytes, 0, text);
      assert.ok(bytes.subarray(0, written).equals(Buffer.from(text)));
      if (count === 100_000) assert.equal(bytes.length, written);
    }
  }
});
