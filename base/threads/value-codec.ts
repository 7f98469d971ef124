/**
 * Encodes the messages of one direction of a link between two threads. V8's serializer needs tens of microseconds for a
 * small message, so it gets only what is rare: objects other than plain ones, arrays and bytes.
 *
 * A property name is sent once, and by its number from then on. The decoder must therefore get every message, in order.
 * An object that a message has twice arrives as two objects.
 */

import { deserialize, serialize } from 'node:v8';
import { partOf, readBinary, viewOf, writeBinary } from '../codec/bytes.ts';

const [UNDEFINED, NULL, FALSE, TRUE, INT32, DOUBLE, UINT64, LATIN1, BYTES, ARRAY, OBJECT, OTHER] = [
  0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11,
] as const;
/** What precedes a property in place of the number of its name, and what follows the last one. */
const [NEW_NAME, END] = [0xfffe, 0xffff];
/** Objects may have arbitrary text as their keys. Further names are sent each time. */
const MAX_NAMES = 4096;
const MAX_NAME_LENGTH = 64;
/** Deeper values go to V8, which also handles cycles. */
const MAX_DEPTH = 16;
const BUFFER_BYTES = 64 * 1024;
/** The most that a tag and a number or a length need. */
const MAX_HEADER_BYTES = 9;
const BEYOND_LATIN1 = /[\u0100-\uffff]/;

function isRemembered(name: string, rememberedCount: number): boolean {
  return rememberedCount < MAX_NAMES && name.length <= MAX_NAME_LENGTH;
}

export class ValueEncoder {
  readonly #names = new Map<string, number>();
  readonly #reused: Buffer = Buffer.allocUnsafeSlow(BUFFER_BYTES);
  #bytes = this.#reused;
  #view = viewOf(this.#reused);
  #at = 0;

  /** The result is valid until the next call. */
  encode(value: unknown): Buffer {
    this.#at = 0;
    this.#write(value, 0);
    const encoded = partOf(this.#bytes, 0, this.#at);
    if (this.#bytes !== this.#reused) this.#use(this.#reused);
    return encoded;
  }

  #write(value: unknown, depth: number): void {
    this.#reserve(MAX_HEADER_BYTES);
    if (typeof value === 'number') this.#writeNumber(value);
    else if (typeof value === 'string' && !BEYOND_LATIN1.test(value)) {
      this.#writeHeader(LATIN1, value.length);
      this.#reserve(value.length);
      this.#at += writeBinary(this.#bytes, this.#at, value);
    } else if (typeof value === 'boolean') this.#bytes[this.#at++] = value ? TRUE : FALSE;
    else if (value === undefined || value === null) this.#bytes[this.#at++] = value === null ? NULL : UNDEFINED;
    else if (typeof value === 'bigint' && BigInt.asUintN(64, value) === value) {
      this.#bytes[this.#at] = UINT64;
      this.#view.setBigUint64(this.#at + 1, value);
      this.#at += 9;
    } else if (value instanceof Uint8Array) this.#writeBytes(BYTES, value);
    else if (depth < MAX_DEPTH && Array.isArray(value)) {
      this.#writeHeader(ARRAY, value.length);
      for (const element of value) this.#write(element, depth + 1);
    } else if (depth < MAX_DEPTH && Object.getPrototypeOf(value) === Object.prototype)
      this.#writeObject(value as Readonly<Record<string, unknown>>, depth + 1);
    else this.#writeBytes(OTHER, serialize(value));
  }

  #writeNumber(value: number): void {
    if (Object.is(value | 0, value)) {
      this.#writeHeader(INT32, value);
      return;
    }
    this.#bytes[this.#at] = DOUBLE;
    this.#view.setFloat64(this.#at + 1, value);
    this.#at += 9;
  }

  #writeObject(object: Readonly<Record<string, unknown>>, depth: number): void {
    this.#bytes[this.#at++] = OBJECT;
    for (const name in object) {
      const number = this.#names.get(name);
      this.#writeMark(number ?? NEW_NAME);
      if (number === undefined) {
        if (isRemembered(name, this.#names.size)) this.#names.set(name, this.#names.size);
        this.#write(name, depth);
      }
      this.#write(object[name], depth);
    }
    this.#writeMark(END);
  }

  #writeMark(mark: number): void {
    this.#reserve(2);
    this.#view.setUint16(this.#at, mark);
    this.#at += 2;
  }

  #writeHeader(tag: number, number: number): void {
    this.#bytes[this.#at] = tag;
    this.#view.setInt32(this.#at + 1, number);
    this.#at += 5;
  }

  #writeBytes(tag: number, bytes: Uint8Array): void {
    this.#writeHeader(tag, bytes.length);
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#at);
    this.#at += bytes.length;
  }

  #reserve(length: number): void {
    if (this.#at + length <= this.#bytes.length) return;
    const larger = Buffer.allocUnsafeSlow(2 * this.#at + length + BUFFER_BYTES);
    this.#bytes.copy(larger, 0, 0, this.#at);
    this.#use(larger);
  }

  #use(bytes: Buffer): void {
    this.#bytes = bytes;
    this.#view = viewOf(bytes);
  }
}

const NO_BYTES = new Uint8Array(0);
const NO_VIEW = viewOf(NO_BYTES);

export class ValueDecoder {
  readonly #names: string[] = [];
  #bytes: Uint8Array = NO_BYTES;
  #view = NO_VIEW;
  #at = 0;

  /** The bytes in the result are views of `bytes`. */
  decode(bytes: Uint8Array): unknown {
    this.#bytes = bytes;
    this.#view = viewOf(bytes);
    this.#at = 0;
    const value = this.#read();
    this.#bytes = NO_BYTES;
    this.#view = NO_VIEW;
    return value;
  }

  #read(): unknown {
    const tag = this.#bytes[this.#at++];
    switch (tag) {
      case UNDEFINED:
        return undefined;
      case NULL:
        return null;
      case FALSE:
      case TRUE:
        return tag === TRUE;
      case INT32:
        return this.#readInt32();
      case DOUBLE:
        return this.#view.getFloat64(this.#skip(8));
      case UINT64:
        return this.#view.getBigUint64(this.#skip(8));
      case LATIN1:
        return readBinary(this.#bytes, this.#skip(this.#readInt32()), this.#at);
      case ARRAY: {
        const elements: unknown[] = [];
        for (let left = this.#readInt32(); left > 0; left--) elements.push(this.#read());
        return elements;
      }
      case OBJECT:
        return this.#readObject();
      default: {
        const bytes = partOf(this.#bytes, this.#skip(this.#readInt32()), this.#at);
        return tag === BYTES ? bytes : deserialize(bytes);
      }
    }
  }

  #readObject(): object {
    const object: Record<string, unknown> = {};
    for (;;) {
      const mark = this.#view.getUint16(this.#skip(2));
      if (mark === END) return object;
      const name = mark === NEW_NAME ? (this.#read() as string) : this.#names[mark]!;
      if (mark === NEW_NAME && isRemembered(name, this.#names.length)) this.#names.push(name);
      const value = this.#read();
      if (name !== '__proto__') object[name] = value;
      else Object.defineProperty(object, name, { value, enumerable: true, writable: true, configurable: true });
    }
  }

  #readInt32(): number {
    return this.#view.getInt32(this.#skip(4));
  }

  /** Returns the position before the skipped bytes. */
  #skip(length: number): number {
    this.#at += length;
    return this.#at - length;
  }
}
