/** Verifies the optional CRC-32 of Parquet pages, which hyparquet reads but does not check. */

import { crc32 } from 'node:zlib';
import type { ColumnMetaData, RowGroup } from 'hyparquet';
import { deserializeTCompactProtocol } from 'hyparquet/src/thrift.js';
import { type RandomAccessFile, viewOf } from '../../../base/index.ts';

/**
 * The initial read size for a page header. A longer header, with statistics of long values, is read again with a larger
 * size.
 */
const HEADER_BYTES = 1024;

interface PageHeader {
  readonly headerBytes: number;
  readonly pageBytes: number;
  readonly checksum: number | undefined;
}

/** Verifies all pages of a row group, and rejects at the first wrong checksum. */
export async function verifyPages(file: RandomAccessFile, { columns }: RowGroup): Promise<void> {
  for (const { meta_data: chunk } of columns) if (chunk !== undefined) await verifyChunk(file, chunk);
}

async function verifyChunk(file: RandomAccessFile, chunk: ColumnMetaData): Promise<void> {
  const start = Number(chunk.dictionary_page_offset || chunk.data_page_offset);
  const end = Math.min(file.sizeBytes, start + Number(chunk.total_compressed_size));
  for (let at = start; at < end && chunk.num_values > 0n; ) {
    const { headerBytes, pageBytes, checksum } = await readHeader(file, at, end);
    const page = `the page at ${at} of column ${chunk.path_in_schema.join('.')}`;
    if (!(pageBytes >= 0 && at + headerBytes + pageBytes <= file.sizeBytes)) throw new Error(`${page} is truncated`);
    if (checksum !== undefined && crc32(await file.read(at + headerBytes, pageBytes)) !== checksum >>> 0)
      throw new Error(`the checksum of ${page} is wrong`);
    at += headerBytes + pageBytes;
  }
}

async function readHeader(file: RandomAccessFile, at: number, end: number): Promise<PageHeader> {
  for (let length = HEADER_BYTES; ; length *= 16) {
    const isAll = at + length >= end;
    // The copy keeps the parser from reading past these bytes in a shared buffer.
    const reader = { view: viewOf(new Uint8Array(await file.read(at, Math.min(length, end - at)))), offset: 0 };
    try {
      const { field_3: pageBytes, field_4: checksum } = deserializeTCompactProtocol(reader);
      if (isAll || reader.offset < length)
        return { headerBytes: reader.offset, pageBytes: Number(pageBytes), checksum: checksum as number | undefined };
    } catch (error) {
      if (isAll || !(error instanceof RangeError)) throw error;
    }
  }
}
