/** The decompressors for Parquet pages. */

import { brotliDecompressSync, gunzipSync } from 'node:zlib';
import { decompress as unpackZstd } from 'fzstd';
import { type Compressors, snappyUncompress } from 'hyparquet';
import { decompressLz4, decompressLz4Raw } from 'hyparquet-compressors';
import { MAX_PAGE_BYTES } from '../limits.ts';

type Decompressor = (input: Uint8Array, length: number) => Uint8Array;

function withLengthCheck(unpack: Decompressor): Decompressor {
  return (input, length) => {
    if (length > MAX_PAGE_BYTES) throw new Error(`a page of ${length} bytes exceeds the size limit`);
    return unpack(input, length);
  };
}

export const compressors: Compressors = {
  SNAPPY: withLengthCheck((input, length) => {
    const output = new Uint8Array(length);
    snappyUncompress(input, output);
    return output;
  }),
  GZIP: withLengthCheck((input, length) => gunzipSync(input, { maxOutputLength: Math.max(1, length) })),
  BROTLI: withLengthCheck((input, length) => brotliDecompressSync(input, { maxOutputLength: Math.max(1, length) })),
  LZ4: withLengthCheck(decompressLz4),
  LZ4_RAW: withLengthCheck(decompressLz4Raw),
  ZSTD: withLengthCheck((input, length) => unpackZstd(input, new Uint8Array(length))),
};
