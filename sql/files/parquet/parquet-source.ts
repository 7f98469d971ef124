/**
 * Reads a Parquet file as rows for LOAD DATA. It decodes a few thousand rows at a time, column by column, so memory
 * holds little more than one encoded column chunk.
 */

import { brotliDecompressSync, gunzipSync } from 'node:zlib';
import { decompress as unpackZstd } from 'fzstd';
import {
  type AsyncBuffer,
  type Compressors,
  parquetMetadataAsync,
  parquetScan,
  parquetSchema,
  type SchemaTree,
  snappyUncompress,
} from 'hyparquet';
import type { RandomAccessFile } from '../../../base/index.ts';
import { type FieldType, SqlError, sqlErrors, type TimeZone } from '../../../engine/index.ts';
import type { RowSource, SourceRow } from '../row-source.ts';
import { durationUnits } from './arrow-durations.ts';
import { type FileColumn, fieldFor, kindOf } from './column-values.ts';
import { uncompressHadoopLz4, uncompressLz4 } from './lz4.ts';
import { isNested, jsonConverter } from './nested-values.ts';
import { verifyPages } from './page-checksums.ts';
import { fieldOf } from './read-values.ts';
import { sqlTypeOf } from './sql-types.ts';

/** The number of values, across all columns, that are decoded at a time. */
const VALUES_AT_A_TIME = 65_536;
const MAX_ROWS_AT_A_TIME = 8192;
/** Pages are typically 1 MB. One that declares a larger uncompressed size than this is rejected. */
const MAX_PAGE_BYTES = 256 * 1024 * 1024;
/** Matches the unnamed index that pandas stores, which is not treated as a column. */
const INDEX = /^__index_level_\d+__$/;

function bounded(
  unpack: (input: Uint8Array, length: number) => Uint8Array,
): (input: Uint8Array, length: number) => Uint8Array {
  return (input, length) => {
    if (length > MAX_PAGE_BYTES) throw new Error(`a page of ${length} bytes exceeds the size limit`);
    return unpack(input, length);
  };
}

const compressors: Compressors = {
  SNAPPY: bounded((input, length) => {
    const output = new Uint8Array(length);
    snappyUncompress(input, output);
    return output;
  }),
  GZIP: bounded((input, maxOutputLength) => gunzipSync(input, { maxOutputLength: Math.max(1, maxOutputLength) })),
  BROTLI: bounded((input, maxOutputLength) =>
    brotliDecompressSync(input, { maxOutputLength: Math.max(1, maxOutputLength) }),
  ),
  LZ4: bounded(uncompressHadoopLz4),
  LZ4_RAW: bounded(uncompressLz4),
  ZSTD: bounded((input, length) => unpackZstd(input, new Uint8Array(length))),
};

function bufferOf(file: RandomAccessFile): AsyncBuffer {
  return {
    byteLength: file.sizeBytes,
    slice: async (start, end = file.sizeBytes) => {
      const bytes = await file.read(start, end - start);
      const { buffer, byteOffset, byteLength } = bytes;
      const isWhole = byteOffset === 0 && byteLength === buffer.byteLength;
      return (isWhole ? buffer : buffer.slice(byteOffset, byteOffset + byteLength)) as ArrayBuffer;
    },
  };
}

type Fields = SourceRow['fields'];

export class ParquetSource implements RowSource {
  readonly #name: string;
  readonly #file: RandomAccessFile;
  #columns: readonly FileColumn[];
  readonly #scan: Awaited<ReturnType<typeof parquetScan>>;

  private constructor(
    name: string,
    file: RandomAccessFile,
    columns: readonly FileColumn[],
    scan: Awaited<ReturnType<typeof parquetScan>>,
  ) {
    this.#name = name;
    this.#file = file;
    this.#columns = columns;
    this.#scan = scan;
  }

  /** Throws 1105 if the file is not valid Parquet, and 1235 for unsupported column types. */
  static open(name: string, file: RandomAccessFile, zone: TimeZone): Promise<ParquetSource> {
    return orExplain(name, async () => {
      const buffer = bufferOf(file);
      const metadata = await parquetMetadataAsync(buffer, { geoparquet: false });
      const [root, ...elements] = metadata.schema;
      const columns = parquetSchema(metadata).children.filter(({ element }) => !INDEX.test(element.name));
      const known = columns.map((column) => fileColumn(column, zone));
      // Without type annotations, the library returns the raw physical values.
      for (const element of elements) {
        delete element.converted_type;
        delete element.logical_type;
      }
      const scan = await parquetScan({
        file: buffer,
        metadata: { ...metadata, schema: [root!, ...elements] },
        columns: known.map((column) => column.name),
        compressors,
        utf8: false,
        geoparquet: false,
        parsers: { timestampFromNanoseconds: (nanos) => nanos },
      });
      return new ParquetSource(name, file, known, scan);
    });
  }

  /** The column names, in file order. */
  get names(): readonly string[] {
    return this.#columns.map(({ name }) => name);
  }

  get rowCount(): number {
    return Number(this.#scan.metadata.num_rows);
  }

  /** Returns the column types of a table that can hold the file, in file order. */
  async sqlTypes(): Promise<readonly string[]> {
    const units = await orExplain(this.#name, () => durationUnits(this.#scan.metadata));
    return this.#columns.map(({ name, sqlType }) => (units.has(name) ? 'TIME(6)' : sqlType));
  }

  /** Sets the types of the target columns, in file order. Call it once, before `eachRow`. */
  async convertFor(targets: readonly (FieldType | undefined)[]): Promise<void> {
    const hasTimes = this.#columns.some(({ kind }, at) => kind === 'number' && targets[at]?.name === 'time');
    const units = hasTimes ? await orExplain(this.#name, () => durationUnits(this.#scan.metadata)) : undefined;
    this.#columns = this.#columns.map((column, at) => ({
      ...column,
      fieldOf: fieldFor(column, targets[at], units?.get(column.name)),
    }));
  }

  async isLongerThan(bytes: number): Promise<boolean> {
    return this.#file.sizeBytes > bytes;
  }

  async eachRow(take: (row: SourceRow) => Promise<void> | undefined): Promise<void> {
    for (const group of this.#scan.metadata.row_groups)
      await orExplain(this.#name, () => verifyPages(this.#file, group));
    const step = Math.max(1, Math.min(MAX_ROWS_AT_A_TIME, Math.floor(VALUES_AT_A_TIME / this.#columns.length)));
    for (const { rowStart, rowEnd } of this.#scan.ranges) {
      for (let from = rowStart; from < rowEnd; from += step) {
        const to = Math.min(from + step, rowEnd);
        const columns: Fields[] = [];
        for (const column of this.#columns) columns.push(await this.#read(column, from, to));
        for (let row = 0; row < to - from; row++) {
          const wait = take({ fields: columns.map((fields) => fields[row] ?? null), isTooLong: false });
          if (wait !== undefined) await wait;
        }
      }
    }
  }

  #read({ name, fieldOf: textOf }: FileColumn, rowStart: number, rowEnd: number): Promise<Fields> {
    return orExplain(this.#name, async () => {
      const values: ArrayLike<unknown> = await this.#scan.readColumn({ column: name, rowStart, rowEnd });
      return Array.from(values, (value) => (value === null || value === undefined ? null : textOf(value)));
    });
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}

function fileColumn(column: SchemaTree, zone: TimeZone): FileColumn {
  const { element } = column;
  const { name } = element;
  if (isNested(column)) return { name, fieldOf: jsonConverter(column, zone), kind: 'other', sqlType: 'JSON' };
  return { name, fieldOf: fieldOf(element, zone), kind: kindOf(element), sqlType: sqlTypeOf(element) };
}

async function orExplain<T>(name: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof SqlError) throw error;
    throw sqlErrors.notParquet(name, error instanceof Error ? error.message : String(error));
  }
}
