import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc64 } from '../../../sql/session/commands/crc64.ts';

test('the checksum is CRC-64/XZ, also of data in several parts', () => {
  assert.equal(crc64(Buffer.from('123456789')), 0x995dc9bbdf1939fan);
  assert.equal(crc64(Buffer.from('1234'), Buffer.from('56789')), 0x995dc9bbdf1939fan);
});
