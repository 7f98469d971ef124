/**
 * Texts into and out of buffers, and views, for code that does it for every row. `write`, `toString` and `subarray` look at their
 * arguments first, which takes a third of their time or more; here these are known to be right.
 */

interface Coders {
  utf8Slice(this: Uint8Array, start: number, end: number): string;
  latin1Slice(this: Uint8Array, start: number, end: number): string;
  utf8Write(this: Uint8Array, text: string, at: number, room: number): number;
  latin1Write(this: Uint8Array, text: string, at: number, room: number): number;
}

/** What `toString` and `write` call. */
const { utf8Slice, latin1Slice, utf8Write, latin1Write } = Buffer.prototype as Coders;

type BufferView = new (memory: ArrayBufferLike, start: number, length: number) => Buffer;

/** What `subarray` calls. */
const View = Reflect.get(Buffer, Symbol.species) as BufferView;

export function bufferOver(memory: ArrayBufferLike, start: number, length: number): Buffer {
  return new View(memory, start, length);
}

/** The same bytes, no copy of them; `start ≤ end ≤ bytes.length`. */
export function partOf(bytes: Uint8Array, start: number, end: number): Buffer {
  return new View(bytes.buffer, bytes.byteOffset + start, end - start);
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Fewer bytes are copied before a native call has begun. */
const LOOPED_BYTES = 384;

export function copyBytes(source: DataView, from: number, target: DataView, to: number, length: number): void {
  if (length > LOOPED_BYTES) {
    new View(target.buffer, target.byteOffset + to, length).set(
      new View(source.buffer, source.byteOffset + from, length),
    );
    return;
  }
  let at = 0;
  for (; at + 4 <= length; at += 4) target.setInt32(to + at, source.getInt32(from + at, true), true);
  for (; at < length; at++) target.setUint8(to + at, source.getUint8(from + at));
}

export function readUtf8(bytes: Uint8Array, start: number, end: number): string {
  return utf8Slice.call(bytes, start, end);
}

/** One character per byte. */
export function readBinary(bytes: Uint8Array, start: number, end: number): string {
  return latin1Slice.call(bytes, start, end);
}

/** Answers the number of bytes; there is room for three per character. */
export function writeUtf8(bytes: Uint8Array, at: number, text: string): number {
  return utf8Write.call(bytes, text, at, bytes.length - at);
}

/** One byte per character, for which there is room. */
export function writeBinary(bytes: Uint8Array, at: number, text: string): number {
  return latin1Write.call(bytes, text, at, bytes.length - at);
}
