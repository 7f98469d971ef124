/** Tests that every encoding of a segment restores its array exactly, and that it is chosen where it pays. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../../base/index.ts';
import { decodeArray, encodeArray, type StoredArray } from '../../../../sql/columnar/storage/segments/array-codec.ts';
import { ChunkReader } from '../../../../sql/columnar/storage/segments/chunk-reader.ts';
import { WordWriter } from '../../../../sql/columnar/storage/segments/word-writer.ts';

/** Returns the stored bits per element. */
function roundTrip(array: StoredArray): number {
  const writer = new WordWriter();
  encodeArray(writer, array);
  writer.put(12_345);
  const reader = ChunkReader.of(writer.bytesFrom(0));
  assert.deepEqual(decodeArray(reader), array);
  assert.equal(reader.next(), 12_345, 'the decoder consumes what the encoder wrote');
  return (32 * writer.length) / array.length;
}

const random = new SeededRandom(3);
const integers = (length: number, at: (i: number) => number): Int32Array =>
  Int32Array.from({ length }, (_, i) => at(i));
const doubles = (length: number, at: (i: number) => number): Float64Array =>
  Float64Array.from({ length }, (_, i) => at(i));

test('integer arrays of every bit width and various lengths round-trip', () => {
  for (let width = 0; width <= 32; width++) {
    for (const length of [0, 1, 31, 33, 64, 203]) {
      for (const base of [0, -7, -(2 ** 31), 2 ** 31 - 2 ** width]) {
        roundTrip(integers(length, () => base + Math.floor(random.float() * 2 ** width)));
      }
    }
  }
  roundTrip(integers(200, (i) => (i % 2 === 0 ? -(2 ** 31) : 2 ** 31 - 1)));
  roundTrip(integers(200, (i) => i * 2 ** 25));
  roundTrip(Uint32Array.from({ length: 200 }, (_, i) => 2 ** 31 - 100 + i));
});

test('narrow ranges, sequences, runs and multiples of integers compress to the expected size', () => {
  const patterns: readonly (readonly [string, number, (i: number) => number])[] = [
    ['a narrow range', 10.2, () => 2_450_000 + random.below(1000)],
    ['NULLs beside a narrow range', 10.8, () => (random.below(20) === 0 ? 0 : 2_450_000 + random.below(1000))],
    ['a sequence', 0.2, (i) => 1_000_000 + 3 * i],
    ['a sequence with gaps', 0.5, (i) => i + 100_000 * Math.floor(i / 500)],
    ['long runs', 0.7, (i) => Math.imul(Math.floor(i / 100), 0x9e3779b1)],
    ['short runs', 7, (i) => Math.imul(Math.floor(i / 5), 0x9e3779b1) ^ (Math.floor(i / 5) ** 2)],
    ['multiples', 6.2, () => 100_000 * (1 + random.below(50))],
  ];
  for (const [name, bits, at] of patterns) assert.ok(roundTrip(integers(4000, at)) <= bits, name);
});

test('double arrays round-trip bit for bit', () => {
  assert.ok(roundTrip(doubles(4000, () => 174_000_000_000 + random.below(86_400))) < 18);
  assert.ok(roundTrip(doubles(4000, () => (random.below(2000) - 1000) / 100)) < 12);
  roundTrip(doubles(300, () => random.float() * 1e20));
  roundTrip(Float64Array.of(Number.MAX_SAFE_INTEGER, Number.MIN_SAFE_INTEGER, 2 ** 31, -(2 ** 31) - 1, 0));
  for (const odd of [-0, Infinity, -Infinity, Number.MIN_VALUE, 2 ** 53, 0.1 + 0.2]) roundTrip(Float64Array.of(1, odd));
});

test('boolean arrays round-trip in less than 1.2 bits per value', () => {
  for (const every of [1, 2, 7, 50, 5000]) {
    assert.ok(roundTrip(Uint8Array.from({ length: 4000 }, () => +(random.below(every) === 0))) < 1.2);
  }
  roundTrip(Uint8Array.from({ length: 300 }, (_, i) => (i === 5 ? 200 : 0)));
});

test('byte strings round-trip, repetitive ones shrink, and random ones barely grow', () => {
  const words = ['https://example.com/', 'a', 'ab', 'größer', ' ', 'x'.repeat(300), 'abc'.repeat(20)];
  for (const count of [0, 1, 2, 5, 20, 3000]) {
    roundTrip(Buffer.from(Array.from({ length: count }, () => words[random.below(words.length)]).join('')));
  }
  const noise = Buffer.from(random.bytes(70_000));
  assert.ok(roundTrip(noise) < 8.01);
  assert.ok(roundTrip(Buffer.concat([noise.subarray(0, 525), Buffer.alloc(9000), noise.subarray(0, 525)])) < 1);
  roundTrip(Buffer.concat([noise, Buffer.alloc(90_000), noise]));
});

test('an array that is larger than the scratch buffer of the codec round-trips', () => {
  roundTrip(Buffer.alloc(17 << 20, 'a line of text. '));
});

test('LZ4 blocks follow the published format', () => {
  // Three literals, a match of 4 + 15 + 1 bytes at distance 3, and five literals.
  const reader = ChunkReader.of(Uint8Array.of(0x3f, 97, 98, 99, 3, 0, 1, 0x50, 49, 50, 51, 52, 53, 0, 0, 0));
  const to = reader.allocate(28);
  reader.kernels.decompress(0, 13, to);
  assert.equal(Buffer.from(reader.copyOf(to, 28)).toString(), 'abcabcabcabcabcabcabcab12345');
});

test('the checksum function returns the values of the XXH32 algorithm', () => {
  const checksums = ['', 'abcd', 'The quick brown fox jumps over the lazy dog.'].map(
    (text) => ChunkReader.of(Buffer.from(text)).checksum() >>> 0,
  );
  assert.deepEqual(checksums, [0x02cc5d05, 0xa3643705, 0x68d039c8]);
});
