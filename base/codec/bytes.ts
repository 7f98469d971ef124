/**
 * Fast string conversions and buffer views, for code that runs once per row. Buffer's `write`, `toString` and
 * `subarray` spend a third or more of their time on validating arguments. These functions skip that, so the caller must
 * pass valid ones.
 */

interface BufferStringMethods {
  utf8Slice(this: Uint8Array, start: number, end: number): string;
  latin1Slice(this: Uint8Array, start: number, end: number): string;
  utf8Write(this: Uint8Array, text: string, at: number, room: number): number;
  latin1Write(this: Uint8Array, text: string, at: number, room: number): number;
}

/** The native methods that `toString` and `write` call. */
const { utf8Slice, latin1Slice, utf8Write, latin1Write } = Buffer.prototype as BufferStringMethods;

type BufferView = new (memory: ArrayBufferLike, start: number, length: number) => Buffer;

/** The constructor that `subarray` calls. */
const BufferViewConstructor = Reflect.get(Buffer, Symbol.species) as BufferView;

export function bufferOver(memory: ArrayBufferLike, start: number, length: number): Buffer {
  return new BufferViewConstructor(memory, start, length);
}

/** Returns a view of the bytes, not a copy. Requires `start ≤ end ≤ bytes.length`. */
export function partOf(bytes: Uint8Array, start: number, end: number): Buffer {
  return new BufferViewConstructor(bytes.buffer, bytes.byteOffset + start, end - start);
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Up to this length, a JavaScript loop copies faster than a native call. */
const MAX_LOOP_COPY_BYTES = 384;

export function copyBytes(source: DataView, from: number, target: DataView, to: number, length: number): void {
  if (length > MAX_LOOP_COPY_BYTES) {
    new BufferViewConstructor(target.buffer, target.byteOffset + to, length).set(
      new BufferViewConstructor(source.buffer, source.byteOffset + from, length),
    );
    return;
  }
  let at = 0;
  for (; at + 4 <= length; at += 4) target.setInt32(to + at, source.getInt32(from + at, true), true);
  for (; at < length; at++) target.setUint8(to + at, source.getUint8(from + at));
}

/** Up to this length, a loop over bytes is faster than creating a view for a native call. */
const MAX_BYTE_LOOP_BYTES = 48;

/** Copies the bytes from `start` to `end` to the offset `to`. */
export function copyRange(source: Uint8Array, start: number, end: number, target: Uint8Array, to: number): void {
  if (end - start > MAX_BYTE_LOOP_BYTES)
    target.set(new Uint8Array(source.buffer, source.byteOffset + start, end - start), to);
  else for (let from = start, at = to; from < end; from++, at++) target[at] = source[from]!;
}

export function readUtf8(bytes: Uint8Array, start: number, end: number): string {
  return utf8Slice.call(bytes, start, end);
}

/** Reads a binary string, one character per byte. */
export function readBinary(bytes: Uint8Array, start: number, end: number): string {
  return latin1Slice.call(bytes, start, end);
}

/** From this length on, text is measured before it is written. */
const LONG_STRING_LENGTH = 4096;

/**
 * Returns the space to reserve for text in UTF-8. It is exact for long text, because V8 runs a full garbage collection
 * whenever buffers have grown by some tens of megabytes, even if they are never filled.
 */
export function maxUtf8Bytes(text: string): number {
  return text.length < LONG_STRING_LENGTH ? 3 * text.length : Buffer.byteLength(text);
}

/** Returns the number of bytes written. The caller must reserve `maxUtf8Bytes` bytes. */
export function writeUtf8(bytes: Uint8Array, at: number, text: string): number {
  return utf8Write.call(bytes, text, at, bytes.length - at);
}

/** Writes one byte per character. The caller must reserve the space. */
export function writeBinary(bytes: Uint8Array, at: number, text: string): number {
  return latin1Write.call(bytes, text, at, bytes.length - at);
}
