/** Copies word-aligned bytes four at a time, which for a single row is faster than a native call. */

import { bufferOver } from '../../base/index.ts';

/** The size of the buffer that copies share. */
const SHARED_BUFFER_WORDS = 2048;

export function wordsFor(bytes: number): number {
  return (bytes + 3) >> 2;
}

/** Returns uninitialized memory. */
export function allocateWords(words: number): ArrayBuffer {
  return Buffer.allocUnsafeSlow(4 * words).buffer;
}

export function copyWords(source: Int32Array, from: number, target: Int32Array, to: number, count: number): void {
  for (let i = 0; i < count; i++) target[to + i] = source[from + i]!;
}

/** Also copies up to three bytes after `end`. Returns the index of the next word. */
export function copyAsWords(source: DataView, start: number, end: number, target: Int32Array, to: number): number {
  let word = to;
  for (let at = start; at < end; at += 4) target[word++] = source.getInt32(at, true);
  return word;
}

let shared = new ArrayBuffer(0);
let sharedWords = new Int32Array(shared);
let used = 0;

/** Returns a copy of `length` bytes (at most 8 KB) starting at word `from`. The caller may keep it. */
export function copyWordsToBuffer(source: Int32Array, from: number, length: number): Buffer {
  const count = wordsFor(length);
  if (used + count > sharedWords.length) {
    shared = allocateWords(SHARED_BUFFER_WORDS);
    sharedWords = new Int32Array(shared);
    used = 0;
  }
  copyWords(source, from, sharedWords, used, count);
  used += count;
  return bufferOver(shared, 4 * (used - count), length);
}
