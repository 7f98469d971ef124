/** Tests that strings in packets get the correct length prefix, for characters of any byte length. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PacketBuffer } from '../../../sql/protocol/mysql/wire/packet-buffer.ts';

test('length-encoding a string gives the same bytes as length-encoding its UTF-8 buffer, at boundary lengths', () => {
  for (const character of ['a', 'é', '漢', '😀']) {
    for (const count of [0, 23, 24, 62, 63, 83, 84, 125, 126, 250, 251, 16384, 21845, 21846, 32768, 65535, 65536]) {
      const text = character.repeat(count);
      const [written, expected] = [new PacketBuffer(), new PacketBuffer()];
      written.lenencText(text);
      expected.lenencBytes(Buffer.from(text));
      assert.ok(written.contents().equals(expected.contents()), `${count} times ${character}`);
    }
  }
});
