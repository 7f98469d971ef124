/** The part of `node:zlib` that Shoal uses, on pako, which compresses to the same bytes as Node. */

import * as pako from 'pako';
import { Buffer } from './node-buffer.ts';

type Callback = (error: unknown, result?: Uint8Array) => void;

const CRC_POLYNOMIAL = 0xedb88320;
const CRC_TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? CRC_POLYNOMIAL ^ (crc >>> 1) : crc >>> 1;
  return crc;
});

export function crc32(data: Uint8Array | string, previous = 0): number {
  let crc = ~previous;
  for (const byte of typeof data === 'string' ? Buffer.from(data) : data)
    crc = (CRC_TABLE[(crc ^ byte) & 0xff] as number) ^ (crc >>> 8);
  return ~crc >>> 0;
}

function inflate(bytes: Uint8Array, options: pako.InflateOptions, maxLength: number): Uint8Array {
  const inflator = new pako.Inflate(options);
  const chunks: Uint8Array[] = [];
  let length = 0;
  inflator.onData = (chunk) => {
    length += chunk.length;
    if (length > maxLength) throw new RangeError(`the data inflates to more than ${maxLength} bytes`);
    chunks.push(chunk);
  };
  inflator.push(bytes, true);
  if (inflator.err !== pako.Z_OK || !inflator.ended) throw new Error(inflator.msg || 'unexpected end of file');
  return Buffer.concat(chunks);
}

export function deflateSync(bytes: Uint8Array): Uint8Array {
  return Buffer.from(pako.deflate(bytes));
}

export function inflateSync(bytes: Uint8Array, { maxOutputLength = Number.POSITIVE_INFINITY } = {}): Uint8Array {
  // An explicit window size keeps pako from also accepting the gzip format.
  return inflate(bytes, { windowBits: 15 }, maxOutputLength);
}

function callBack(done: Callback, work: () => Uint8Array): void {
  Promise.resolve()
    .then(work)
    .then((result) => done(null, result), done);
}

export function deflateRaw(bytes: Uint8Array, options: pako.DeflateOptions, done: Callback): void {
  callBack(done, () => Buffer.from(pako.deflateRaw(bytes, options)));
}

export function inflateRaw(bytes: Uint8Array, done: Callback): void {
  callBack(done, () => inflate(bytes, { raw: true }, Number.POSITIVE_INFINITY));
}
