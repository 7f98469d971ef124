/**
 * `node:buffer` on the npm package `buffer`, of which the bundle has a private copy. This module corrects that copy
 * where it differs from Node: it rejects a plain Uint8Array as an argument, treats invalid and truncated UTF-8
 * differently, converts strings slowly, and lacks the internal methods that `codec/bytes.ts` calls.
 */

import polyfill from 'buffer/index.js';

/** Declared with Node's type, which the rest of the source is checked against. */
export const Buffer = polyfill.Buffer as unknown as BufferConstructor;
export const { kMaxLength } = polyfill as unknown as { readonly kMaxLength: number };

type Bytes = InstanceType<BufferConstructor>;
type Method = (this: unknown, ...args: unknown[]) => unknown;

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
const strictDecoder = new TextDecoder('utf-8', { ignoreBOM: true, fatal: true });
/** The most arguments that one call of String.fromCharCode gets. */
const CHARACTERS_PER_CALL = 4096;

/** Creates views directly, which is much faster than the polyfill's way of changing the prototype of a new array. */
class BufferView extends Uint8Array {}
Object.setPrototypeOf(BufferView.prototype, Buffer.prototype);
Object.defineProperty(BufferView.prototype, 'constructor', { value: Buffer });
Object.defineProperty(Buffer, Symbol.species, { value: BufferView });

function asBuffer(value: unknown): unknown {
  if (!(value instanceof Uint8Array) || Buffer.isBuffer(value)) return value;
  return new BufferView(value.buffer as ArrayBuffer, value.byteOffset, value.length);
}

function isUtf8Name(encoding: unknown): boolean {
  return encoding === undefined || encoding === 'utf8' || encoding === 'utf-8';
}

function utf8Slice(this: Uint8Array, start: number, end: number): string {
  return decoder.decode(this.subarray(start, end));
}

function latin1Slice(this: Uint8Array, start: number, end: number): string {
  let text = '';
  for (let at = start; at < end; at += CHARACTERS_PER_CALL)
    text += Reflect.apply(String.fromCharCode, undefined, this.subarray(at, Math.min(end, at + CHARACTERS_PER_CALL)));
  return text;
}

function utf8Write(this: Uint8Array, text: string, at: number, room: number): number {
  return encoder.encodeInto(text, this.subarray(at, at + room)).written;
}

function latin1Write(this: Uint8Array, text: string, at: number, room: number): number {
  const length = Math.min(text.length, room, this.length - at);
  for (let i = 0; i < length; i++) this[at + i] = text.charCodeAt(i);
  return length;
}

function override(target: object, name: string, replace: (original: Method) => (...args: never[]) => unknown): void {
  Reflect.set(target, name, replace(Reflect.get(target, name) as Method));
}

Object.assign(Buffer.prototype, { utf8Slice, latin1Slice, utf8Write, latin1Write });

/** Node finds an empty value at the position where the search starts. */
for (const name of ['indexOf', 'lastIndexOf']) {
  override(
    Buffer.prototype,
    name,
    (original) =>
      function (this: Bytes, value: { length?: number }, from?: unknown, encoding?: unknown) {
        if (value.length !== 0) return original.call(this, asBuffer(value), from, encoding);
        if (typeof from !== 'number') return name === 'indexOf' ? 0 : this.length;
        return Math.max(0, Math.min(this.length, from < 0 ? this.length + from : from));
      },
  );
}

for (const name of ['copy', 'equals']) {
  override(
    Buffer.prototype,
    name,
    (original) =>
      function (this: Bytes, first: unknown, ...rest: unknown[]) {
        return original.call(this, asBuffer(first), ...rest);
      },
  );
}

override(
  Buffer.prototype,
  'toString',
  (original) =>
    function (this: Bytes, encoding?: string, start = 0, end = this.length) {
      const slice = isUtf8Name(encoding) ? utf8Slice : encoding === 'latin1' ? latin1Slice : undefined;
      if (slice === undefined) return original.call(this, encoding, start, end);
      return slice.call(this, Math.max(0, start), Math.max(0, Math.min(end, this.length)));
    },
);

override(
  Buffer.prototype,
  'write',
  (original) =>
    function (this: Bytes, text: string, ...rest: (number | string | undefined)[]) {
      const [at = 0, room = this.length - at] = rest.filter((argument) => typeof argument === 'number');
      const encoding = rest.find((argument) => typeof argument === 'string');
      if (encoding === 'utf16le') return original.call(this, text, at, Math.min(room, this.length - at) & ~1, encoding);
      const write = isUtf8Name(encoding) ? utf8Write : encoding === 'latin1' ? latin1Write : undefined;
      return write === undefined || at > this.length
        ? original.call(this, text, ...rest)
        : write.call(this, text, at, room);
    },
);

override(Buffer, 'from', (original) => (value: unknown, encoding?: unknown, length?: unknown) => {
  if (typeof value === 'string' && isUtf8Name(encoding)) return asBuffer(encoder.encode(value));
  return original(value, encoding, length);
});

override(Buffer, 'byteLength', (original) => (value: unknown, encoding?: unknown) => {
  return typeof value === 'string' && isUtf8Name(encoding) ? encoder.encode(value).length : original(value, encoding);
});

export function isAscii(bytes: Uint8Array): boolean {
  return bytes.every((byte) => byte < 0x80);
}

export function isUtf8(bytes: Uint8Array): boolean {
  try {
    strictDecoder.decode(bytes);
    return true;
  } catch (error) {
    if (error instanceof TypeError) return false;
    throw error;
  }
}
