import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeTextFile, TextFileDecoder, textFileBytes } from '../../../base/index.ts';

const TEXT = 'a = "ü 日本 😀"\r\n';

test('every Unicode encoding decodes to the same text, also when it arrives byte by byte', () => {
  const littleEndian = [`\ufeff${TEXT}`, TEXT].map((text) => Buffer.from(text, 'utf16le'));
  const bigEndian = littleEndian.map((bytes) => Buffer.from(bytes).swap16());
  for (const file of [Buffer.from(TEXT), Buffer.from(`\ufeff${TEXT}`), ...littleEndian, ...bigEndian]) {
    assert.equal(decodeTextFile(file), TEXT);
    const decoder = new TextFileDecoder();
    const parts = [...file].map((byte, i) => decoder.write(Uint8Array.of(byte), { isLast: i === file.length - 1 }));
    assert.equal(Buffer.concat(parts).toString(), TEXT);
  }
});

test('input without a byte order mark passes through unchanged', () => {
  for (const hex of ['', '3b', '4be47365ff00'])
    assert.equal(textFileBytes(Buffer.from(hex, 'hex')).toString('hex'), hex);
});

test('broken UTF-16 and other formats are refused with the cause', () => {
  assert.throws(() => textFileBytes(Buffer.from('\ufeffa\nb\ud83dc', 'utf16le')), /line 2: .* not valid UTF-16/);
  assert.throws(() => textFileBytes(Buffer.from('fffe610062', 'hex')), /line 1: .* not valid UTF-16/);
  assert.throws(() => textFileBytes(Buffer.from('fffe000061000000', 'hex')), /UTF-32/);
  assert.throws(() => textFileBytes(Buffer.from('1f8b0800', 'hex')), /gzip/);
});
