/**
 * The LZ4 block format (github.com/lz4/lz4, doc/lz4_Block_format.md), for the text in segments. It decodes several times
 * as fast as zlib. A block is a series of sequences: a token with two lengths, literal bytes, and the distance back to
 * a match. The decoder is in kernels.wat.
 *
 * The maintained LZ4 compressors for Node are native modules. The one in JavaScript, lz4js, is up to 40 % slower.
 */

const MIN_MATCH = 4;
/** Shorter matches save little, and each sequence costs the decoder about as much as 16 bytes do. */
const MIN_EMITTED_MATCH = 6;
const MAX_DISTANCE = 0xffff;
/** The format ends with at least 5 literals, and no match starts in the last 12 bytes. */
const LAST_LITERALS = 5;
const TAIL_BYTES_WITHOUT_MATCH = 12;
/** A length in the token with this value continues in further bytes. */
const EXTENDED_LENGTH = 15;
const MAX_HASH_BITS = 16;
/** After 2^SKIP_ACCELERATION_BITS positions without a match, the compressor takes larger steps. */
const SKIP_ACCELERATION_BITS = 6;
/** The most that incompressible input grows by, apart from its length bytes. */
const OVERHEAD_BYTES = 16;

export function compress(input: Uint8Array): Uint8Array {
  const { length } = input;
  const words = new DataView(input.buffer, input.byteOffset, length);
  const output = new Uint8Array(length + Math.ceil(length / 255) + OVERHEAD_BYTES);
  const hashShift = Math.max(32 - MAX_HASH_BITS, Math.clz32(length | 1));
  const recent = new Int32Array(2 ** (32 - hashShift));
  let written = 0;
  let anchor = 0;
  for (let at = 1; at < length - TAIL_BYTES_WITHOUT_MATCH;) {
    const word = words.getInt32(at, true);
    const next = words.getUint16(at + MIN_MATCH, true);
    const slot = (Math.imul(word, 0x9e3779b1) + Math.imul(next, 0x85ebca6b)) >>> hashShift;
    let match = recent[slot]!;
    recent[slot] = at;
    const isMatch = words.getInt32(match, true) === word && words.getUint16(match + MIN_MATCH, true) === next;
    if (!isMatch || at - match > MAX_DISTANCE) {
      at += 1 + ((at - anchor) >>> SKIP_ACCELERATION_BITS);
      continue;
    }
    const distance = at - match;
    let end = at + MIN_EMITTED_MATCH;
    while (end < length - LAST_LITERALS && input[end] === input[end - distance]) end++;
    for (; at > anchor && match > 0 && input[at - 1] === input[match - 1]; match--) at--;
    written = writeLiterals(input, anchor, at, end - at - MIN_MATCH, output, written);
    output[written++] = distance;
    output[written++] = distance >>> 8;
    written = writeLength(end - at - MIN_MATCH, output, written);
    at = end;
    anchor = end;
  }
  return output.subarray(0, writeLiterals(input, anchor, length, 0, output, written));
}

/** Writes a sequence's token and literals, and returns where they end. */
function writeLiterals(
  input: Uint8Array,
  from: number,
  to: number,
  matchLength: number,
  output: Uint8Array,
  start: number,
): number {
  output[start] = (Math.min(to - from, EXTENDED_LENGTH) << 4) | Math.min(matchLength, EXTENDED_LENGTH);
  let at = writeLength(to - from, output, start + 1);
  for (let i = from; i < to; i++) output[at++] = input[i]!;
  return at;
}

function writeLength(length: number, output: Uint8Array, start: number): number {
  let at = start;
  for (let rest = length - EXTENDED_LENGTH; rest >= 0; rest -= 255) output[at++] = Math.min(rest, 255);
  return at;
}
