/** Bytes that begin at multiples of four are copied four at a time: for a row that is faster than a native call. */

import { bufferOver } from '../../base/index.ts';

/** Copies share a buffer. */
const SHARED_WORDS = 2048;

export function wordsFor(bytes: number): number {
  return (bytes + 3) >> 2;
}

/** Whatever was there is in it. */
export function newMemory(words: number): ArrayBuffer {
  return Buffer.allocUnsafeSlow(4 * words).buffer;
}

export function copyWords(source: Int32Array, from: number, target: Int32Array, to: number, count: number): void {
  for (let i = 0; i < count; i++) target[to + i] = source[from + i]!;
}

/** Up to three bytes behind `end` are copied, too. Answers the word behind them. */
export function copyAsWords(source: DataView, start: number, end: number, target: Int32Array, to: number): number {
  let word = to;
  for (let at = start; at < end; at += 4) target[word++] = source.getInt32(at, true);
  return word;
}

let shared = new ArrayBuffer(0);
let sharedWords = new Int32Array(shared);
let used = 0;

/** `length` bytes, 8 KB at most, from the word `from` on; the caller's to keep. */
export function copyOut(source: Int32Array, from: number, length: number): Buffer {
  const count = wordsFor(length);
  if (used + count > sharedWords.length) {
    shared = newMemory(SHARED_WORDS);
    sharedWords = new Int32Array(shared);
    used = 0;
  }
  copyWords(source, from, sharedWords, used, count);
  used += count;
  return bufferOver(shared, 4 * (used - count), length);
}
