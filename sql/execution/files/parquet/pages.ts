/**
 * Reads and decodes the pages of a Parquet column chunk, each of them once. One page of every column is in memory at the same time, so
 * a decoded page is kept in typed arrays rather than as one object for each value.
 */

import { crc32 } from 'node:zlib';
import type { ColumnMetaData, DecodedArray, SchemaTree } from 'hyparquet';
import { parquetHeader, readPage } from 'hyparquet/src/column.js';
import { convert, DEFAULT_PARSERS } from 'hyparquet/src/convert.js';
import { decompressPage, readDataPage, readDataPageV2 } from 'hyparquet/src/datapage.js';
import { type RandomAccessFile, viewOf } from '../../../../base/index.ts';
import { MAX_PAGE_BYTES, MAX_PAGE_HEADER_BYTES, MAX_PAGE_VALUES } from '../limits.ts';
import { compressors } from './compression.ts';

/** The initial read size for a page header. A header with statistics of long values is read again with a larger size. */
const HEADER_BYTES = 1024;

type Header = ReturnType<typeof parquetHeader>;
type Decoder = Parameters<typeof convert>[1];
/** Returns undefined for a position past the last value. */
type ValueAccessor = (position: number) => unknown;

export interface Page {
  /** The number of entries, including nulls. */
  readonly length: number;
  /** The array is empty if every entry has a value. */
  readonly definitionLevels: Uint8Array;
  /** The array is empty if every entry starts a row. */
  readonly repetitionLevels: Uint8Array;
  /** The positions count only the entries that have a value. */
  readonly valueAt: ValueAccessor;
}

/** `schemaPath` leads from the root of the schema to the chunk's column. */
export async function* dataPages(
  file: RandomAccessFile,
  chunk: ColumnMetaData,
  schemaPath: SchemaTree[],
): AsyncGenerator<Page, void> {
  const { element } = schemaPath.at(-1) as SchemaTree;
  const { type, codec, path_in_schema: pathInSchema } = chunk;
  const parsers = { ...DEFAULT_PARSERS, timestampFromNanoseconds: (nanos: bigint) => nanos };
  const decoder: Decoder = { pathInSchema, type, element, schemaPath, codec, parsers, compressors, utf8: false };
  const start = Number(chunk.dictionary_page_offset || chunk.data_page_offset);
  const end = Math.min(file.sizeBytes, start + Number(chunk.total_compressed_size));
  let dictionary: ValueAccessor | undefined;
  for (let at = start, remaining = Number(chunk.num_values); at < end && remaining > 0;) {
    const [header, headerBytes] = await readHeader(file, at, end);
    const page = `the page at ${at} of column ${pathInSchema.join('.')}`;
    const bytes = await readBody(file, header, at + headerBytes, page);
    at += headerBytes + bytes.length;
    if (header.type === 'DICTIONARY_PAGE') dictionary = decodeDictionary(bytes, header, decoder);
    else if (header.type !== 'INDEX_PAGE') {
      remaining -= valueCount(header);
      yield decodePage(bytes, header, decoder, dictionary);
    }
  }
}

async function readHeader(file: RandomAccessFile, at: number, end: number): Promise<readonly [Header, number]> {
  const limit = Math.min(end - at, MAX_PAGE_HEADER_BYTES);
  for (let length = HEADER_BYTES; ; length *= 16) {
    const reader = { view: viewOf(await file.read(at, Math.min(length, limit))), offset: 0 };
    try {
      return [parquetHeader(reader), reader.offset];
    } catch (error) {
      // The library has no error type for input that ends early. Any other error recurs until the last attempt.
      if (length >= limit) throw error;
    }
  }
}

function valueCount(header: Header): number {
  const { type, dictionary_page_header: dictionary, data_page_header: first, data_page_header_v2: second } = header;
  return (type === 'DICTIONARY_PAGE' ? dictionary : (first ?? second))?.num_values ?? 0;
}

/** Verifies the optional CRC-32, which the library does not check. */
async function readBody(file: RandomAccessFile, header: Header, at: number, page: string): Promise<Uint8Array> {
  const { compressed_page_size: size, crc } = header;
  if (!(size >= 0 && at + size <= file.sizeBytes)) throw new Error(`${page} is truncated`);
  if (size > MAX_PAGE_BYTES || valueCount(header) > MAX_PAGE_VALUES) throw new Error(`${page} exceeds the size limit`);
  // The copy keeps the decoder from reading past these bytes in a shared buffer.
  const bytes = new Uint8Array(await file.read(at, size));
  if (crc !== undefined && crc32(bytes) !== crc >>> 0) throw new Error(`the checksum of ${page} is wrong`);
  return bytes;
}

function decodeDictionary(bytes: Uint8Array, header: Header, decoder: Decoder): ValueAccessor {
  const { data = [] } = readPage({ view: viewOf(bytes), offset: 0 }, header, decoder, undefined, 0);
  return plainValues(convert(data, decoder));
}

function decodePage(bytes: Uint8Array, header: Header, decoder: Decoder, dictionary: ValueAccessor | undefined): Page {
  const { data_page_header: first, data_page_header_v2: second, uncompressed_page_size: size } = header;
  const {
    definitionLevels = [],
    repetitionLevels,
    dataPage,
  } = first === undefined
    ? readDataPageV2(bytes, header, decoder)
    : readDataPage(decompressPage(bytes, size, decoder.codec, compressors), first, decoder);
  const usesDictionary = (first ?? second)?.encoding.endsWith('_DICTIONARY') === true;
  return {
    length: valueCount(header),
    definitionLevels: new Uint8Array(definitionLevels),
    repetitionLevels: new Uint8Array(repetitionLevels),
    valueAt: usesDictionary
      ? dictionaryValues(new Uint32Array(dataPage as number[]), dictionary)
      : plainValues(convert(dataPage, decoder)),
  };
}

function dictionaryValues(indexes: Uint32Array, dictionary: ValueAccessor | undefined): ValueAccessor {
  return (position) => dictionary?.(indexes[position] as number);
}

function plainValues(values: DecodedArray): ValueAccessor {
  return values[0] instanceof Uint8Array ? packedValues(values as Uint8Array[]) : (position) => values[position];
}

function packedValues(values: readonly Uint8Array[]): ValueAccessor {
  const count = values.length;
  const bytes = Buffer.concat(values);
  const offsets = new Uint32Array(count + 1);
  for (let at = 0; at < count; at++) offsets[at + 1] = offsets[at]! + values[at]!.length;
  return (position) => (position < count ? bytes.subarray(offsets[position], offsets[position + 1]) : undefined);
}
