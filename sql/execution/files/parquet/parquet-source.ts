/** Reads a Parquet file as rows for LOAD DATA. Memory holds a few thousand rows, and one page and one dictionary for each column. */

import {
  type AsyncBuffer,
  type ColumnMetaData,
  type FileMetaData,
  parquetMetadataAsync,
  parquetSchema,
  type RowGroup,
  type SchemaTree,
} from 'hyparquet';
import { messageOf, type RandomAccessFile } from '../../../../base/index.ts';
import { type FieldType, SqlError, sqlErrors, type TimeZone } from '../../../../engine/index.ts';
import type { RowSource, SourceRow } from '../row-source.ts';
import { durationUnits } from './arrow-durations.ts';
import { type ColumnReader, columnReader } from './column-reader.ts';
import { columnConverter } from './column-values.ts';
import { isNested, jsonConverter } from './nested-values.ts';
import { isUnnamedIndex, type RangeIndex, rangeIndex } from './pandas-index.ts';
import type { FieldConverter } from './read-values.ts';
import { sqlTypeOf } from './sql-types.ts';

/** The amounts, across all columns, that are read at a time. */
const VALUES_PER_BATCH = 65_536;
const BYTES_PER_BATCH = 8 * 1024 * 1024;
const MAX_ROWS_PER_BATCH = 8192;

interface FileColumn {
  readonly name: string;
  readonly schema: SchemaTree;
  /** The column is an index of pandas, which a table need not have. */
  readonly isIndex: boolean;
  /** It is set if the values are computed instead of stored. */
  readonly range?: RangeIndex;
}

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

export class ParquetSource implements RowSource {
  readonly #name: string;
  readonly #file: RandomAccessFile;
  readonly #metadata: FileMetaData;
  readonly #root: SchemaTree;
  readonly #columns: readonly FileColumn[];
  /** For each column, what has been dropped or changed. */
  readonly #lossyConversionsByColumn: readonly Set<string>[];
  #converters: readonly FieldConverter[] = [];

  private constructor(name: string, file: RandomAccessFile, metadata: FileMetaData) {
    this.#name = name;
    this.#file = file;
    this.#metadata = metadata;
    this.#root = parquetSchema(metadata);
    this.#columns = fileColumns(this.#root, rangeIndex(metadata));
    this.#lossyConversionsByColumn = this.#columns.map(() => new Set());
  }

  /** Throws 1105 if the file is not valid Parquet. */
  static open(name: string, file: RandomAccessFile): Promise<ParquetSource> {
    return withSqlErrors(
      name,
      async () => new ParquetSource(name, file, await parquetMetadataAsync(bufferOf(file), { geoparquet: false })),
    );
  }

  /** Returns the names of the fields to import. An index of pandas comes last, and is left out if an existing table has no column for it. */
  importedFieldNames(existing: readonly { readonly name: string }[] | undefined): readonly string[] {
    const end = this.#columns.findIndex(
      ({ name, isIndex }) => isIndex && existing !== undefined && !hasColumn(existing, name),
    );
    return this.#columns.slice(0, end < 0 ? undefined : end).map(({ name }) => name);
  }

  /** The warnings about the fields and values that have been dropped or changed so far. */
  get warnings(): readonly SqlError[] {
    return this.#columns.flatMap(({ name }, at) =>
      [...this.#lossyConversionsByColumn[at]!].map((change) => sqlErrors.parquetFieldChanged(name, change)),
    );
  }

  /** Returns the column types of a table that can hold the file. */
  async sqlTypes(): Promise<readonly string[]> {
    const units = await withSqlErrors(this.#name, () => durationUnits(this.#metadata));
    return this.#columns.map(({ name, schema }) =>
      isNested(schema) ? 'JSON' : units.has(name) ? 'TIME(6)' : sqlTypeOf(schema.element),
    );
  }

  /** Sets the types of the columns that receive the fields. Call it once, before `eachRow`. Throws 1235 for unsupported field types. */
  setTargetTypes(targets: readonly (FieldType | undefined)[], zone: TimeZone): Promise<void> {
    return withSqlErrors(this.#name, async () => {
      const units = targets.some((type) => type?.name === 'time') ? await durationUnits(this.#metadata) : undefined;
      for (const changes of this.#lossyConversionsByColumn.slice(targets.length))
        changes.add('it was left out, because no column receives it');
      this.#converters = this.#columns.slice(0, targets.length).map(({ name, schema }, at) => {
        const conversion = {
          zone,
          target: targets[at],
          report: (change: string) => void this.#lossyConversionsByColumn[at]!.add(change),
        };
        return isNested(schema)
          ? jsonConverter(schema, conversion)
          : columnConverter(schema.element, conversion, units?.get(name));
      });
    });
  }

  async isLongerThan(bytes: number): Promise<boolean> {
    return this.#file.sizeBytes > bytes;
  }

  async eachRow(take: (row: SourceRow) => Promise<void> | undefined): Promise<void> {
    let firstRow = 0;
    for (const group of this.#metadata.row_groups) {
      const rowCount = Number(group.num_rows);
      const readers = await withSqlErrors(this.#name, async () => this.#createColumnReaders(group, firstRow));
      const step = rowsPerBatch(group);
      for (let done = 0; done < rowCount; done += step) {
        const count = Math.min(step, rowCount - done);
        const columns: ArrayLike<unknown>[] = [];
        for (const read of readers) columns.push(await withSqlErrors(this.#name, () => read(count)));
        for (let row = 0; row < count; row++) {
          const wait = take({ fields: this.#convertRowFields(columns, row), isTooLong: false });
          if (wait !== undefined) await wait;
        }
      }
      firstRow += rowCount;
    }
  }

  #createColumnReaders(group: RowGroup, firstRow: number): readonly ColumnReader[] {
    const chunks = new Map<string | undefined, ColumnMetaData[]>(this.#columns.map(({ name }) => [name, []]));
    for (const { meta_data: chunk, file_path: path } of group.columns) {
      if (path) throw new Error('its columns are stored in other files');
      if (chunk !== undefined) chunks.get(chunk.path_in_schema[0])?.push(chunk);
    }
    return this.#columns
      .slice(0, this.#converters.length)
      .map(({ name, schema, range }) =>
        range === undefined
          ? columnReader(this.#file, this.#root, schema, chunks.get(name) ?? [])
          : pandasRangeIndexReader(range, firstRow),
      );
  }

  #convertRowFields(columns: readonly ArrayLike<unknown>[], row: number): SourceRow['fields'] {
    try {
      return this.#converters.map((convert, at) => {
        const value = columns[at]![row];
        return value === null || value === undefined ? null : convert(value);
      });
    } catch (error) {
      throw toSqlError(this.#name, error);
    }
  }
}

function hasColumn(columns: readonly { readonly name: string }[], name: string): boolean {
  return columns.some((column) => column.name.toLowerCase() === name.toLowerCase());
}

function fileColumns(root: SchemaTree, range: RangeIndex | undefined): readonly FileColumn[] {
  const stored = root.children
    .map((schema) => ({ name: schema.element.name, schema, isIndex: isUnnamedIndex(schema.element.name) }))
    .sort((a, b) => Number(a.isIndex) - Number(b.isIndex));
  if (new Set(stored.map(({ name }) => name)).size < stored.length) throw new Error('two columns have the same name');
  if (range === undefined || hasColumn(stored, range.name)) return stored;
  const { name } = range;
  const schema: SchemaTree = { element: { name, type: 'INT64' }, children: [], count: 1, path: [name] };
  return [...stored, { name, schema, isIndex: true, range }];
}

function pandasRangeIndexReader({ start, step }: RangeIndex, firstRow: number): ColumnReader {
  let row = firstRow;
  return async (length) => Array.from({ length }, () => start + step * row++);
}

function rowsPerBatch({ num_rows: rows, columns }: RowGroup): number {
  const total = (key: 'num_values' | 'total_uncompressed_size'): number =>
    columns.reduce((sum, { meta_data: chunk }) => sum + Number(chunk?.[key] ?? 0), 0);
  const share = Math.min(VALUES_PER_BATCH / total('num_values'), BYTES_PER_BATCH / total('total_uncompressed_size'));
  return Math.max(1, Math.min(MAX_ROWS_PER_BATCH, Math.floor(share * Number(rows))));
}

/** The library throws errors of any class for a damaged file. */
function toSqlError(name: string, error: unknown): SqlError {
  return error instanceof SqlError ? error : sqlErrors.notParquet(name, messageOf(error));
}

async function withSqlErrors<T>(name: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw toSqlError(name, error);
  }
}
