/** Reads the rows of one Parquet file. Memory holds a few thousand rows, and one page and one dictionary for each column. */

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
import { SqlError, sqlErrors } from '../../../../engine/index.ts';
import type { RowSource, SourceRow } from '../row-source.ts';
import { type ArrowType, arrowTypes, type DurationUnit } from './arrow-types.ts';
import { type ColumnReader, columnReader } from './column-reader.ts';
import { columnConverter } from './column-values.ts';
import { fitsTime, intervalMillis } from './durations.ts';
import { isNested, nestedConverter } from './nested-values.ts';
import { isUnnamedIndex, type RangeIndex, rangeIndex } from './pandas-index.ts';
import { periodSqlType } from './periods.ts';
import type { ConversionContext, FieldConverter } from './read-values.ts';
import { type StoredType, sqlTypeOf } from './sql-types.ts';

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
  readonly arrowType?: ArrowType | undefined;
}

/** A column of the file, or a field that is the same in all of its rows. */
export type RequestedField =
  | ({ readonly column: FileColumn } & Pick<ConversionContext, 'target' | 'report'>)
  | { readonly constant: SourceRow['fields'][number] };

type Batch = { readonly columns: readonly ArrayLike<unknown>[]; readonly count: number };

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

export class ParquetFile {
  readonly columns: readonly FileColumn[];
  readonly #name: string;
  readonly #file: RandomAccessFile;
  readonly #metadata: FileMetaData;
  readonly #root: SchemaTree;

  private constructor(name: string, file: RandomAccessFile, metadata: FileMetaData, columns: readonly FileColumn[]) {
    this.#name = name;
    this.#file = file;
    this.#metadata = metadata;
    this.#root = parquetSchema(metadata);
    this.columns = columns;
  }

  /** Throws 1105 if the file is not valid Parquet. */
  static open(
    name: string,
    file: RandomAccessFile,
    { isPart, needsDurations }: { readonly isPart: boolean; readonly needsDurations: boolean },
  ): Promise<ParquetFile> {
    return withSqlErrors(name, async () => {
      const metadata = await parquetMetadataAsync(bufferOf(file), { geoparquet: false });
      const range = rangeIndex(metadata);
      // The slices of a data frame continue its default row numbers.
      const isRowNumber = isPart && range !== undefined && isUnnamedIndex(range.name);
      const columns = fileColumns(
        parquetSchema(metadata),
        isRowNumber ? undefined : range,
        await arrowTypes(metadata, needsDurations),
      );
      return new ParquetFile(name, file, metadata, columns);
    });
  }

  get sizeBytes(): number {
    return this.#file.sizeBytes;
  }

  get rowCount(): number {
    return Number(this.#metadata.num_rows);
  }

  async storedType(column: FileColumn): Promise<StoredType> {
    const { schema, arrowType } = column;
    if (isNested(schema)) return { type: 'JSON' };
    if (arrowType?.kind === 'period') return { type: periodSqlType(arrowType.frequency) };
    if (arrowType?.kind === 'duration') return this.#durationType(column, arrowType.unit, (value) => value as bigint);
    if (schema.element.converted_type === 'INTERVAL') return this.#durationType(column, 'milliseconds', intervalMillis);
    return { type: sqlTypeOf(schema.element), isAlwaysNull: schema.element.logical_type?.type === 'NULL' };
  }

  async #durationType(
    column: FileColumn,
    unit: DurationUnit,
    countOf: (value: unknown) => bigint | undefined,
  ): Promise<StoredType> {
    let type = 'TIME(6)';
    for await (const { columns, count } of this.#batches([column])) {
      for (let row = 0; row < count; row++) {
        const value = columns[0]![row];
        if (value === null || value === undefined) continue;
        const length = countOf(value);
        if (length === undefined) return { type: 'VARCHAR(64)', unit };
        if (!fitsTime(length, unit)) type = 'BIGINT';
      }
    }
    return { type, unit };
  }

  /** Throws 1235 for unsupported field types, and 1264 for a value that its column cannot hold. */
  async eachRow(
    fields: readonly RequestedField[],
    { zone, nullOutOfRange }: Pick<ConversionContext, 'zone'> & { readonly nullOutOfRange: boolean },
    take: Parameters<RowSource['eachRow']>[0],
  ): Promise<void> {
    const hasInfiniteNanos = this.#metadata.created_by?.startsWith('DuckDB') === true;
    let rowNumber = 0;
    const converterOf = (field: RequestedField): FieldConverter => {
      if ('constant' in field) return () => field.constant;
      const { column, target, report } = field;
      const outOfRange = (value: string): null => {
        if (!nullOutOfRange) throw sqlErrors.parquetValueOutOfRange(value, column.name, rowNumber, this.#name);
        report('values that the column cannot hold became NULL');
        return null;
      };
      const conversion = { zone, target, report, outOfRange, hasInfiniteNanos };
      return isNested(column.schema)
        ? nestedConverter(column.schema, conversion)
        : columnConverter(column.schema.element, conversion, column.arrowType);
    };
    const converters = await withSqlErrors(this.#name, async () => fields.map(converterOf));
    const requested = fields.map((field) => ('column' in field ? field.column : undefined));
    for await (const { columns, count } of this.#batches(requested)) {
      for (let row = 0; row < count; row++) {
        rowNumber++;
        const wait = take({ fields: this.#convertRowFields(converters, columns, row), isTooLong: false });
        if (wait !== undefined) await wait;
      }
    }
  }

  async *#batches(requested: readonly (FileColumn | undefined)[]): AsyncGenerator<Batch> {
    let firstRow = 0;
    for (const group of this.#metadata.row_groups) {
      const rowCount = Number(group.num_rows);
      const readers = await withSqlErrors(this.#name, async () =>
        this.#createColumnReaders(requested, group, firstRow),
      );
      const step = rowsPerBatch(group);
      for (let done = 0; done < rowCount; done += step) {
        const count = Math.min(step, rowCount - done);
        const columns: ArrayLike<unknown>[] = [];
        for (const read of readers) columns.push(await withSqlErrors(this.#name, () => read(count)));
        yield { columns, count };
      }
      firstRow += rowCount;
    }
  }

  #createColumnReaders(
    requested: readonly (FileColumn | undefined)[],
    group: RowGroup,
    firstRow: number,
  ): readonly ColumnReader[] {
    const chunks = new Map<string | undefined, ColumnMetaData[]>(this.columns.map(({ name }) => [name, []]));
    for (const { meta_data: chunk, file_path: path } of group.columns) {
      if (path) throw new Error('its columns are stored in other files');
      if (chunk !== undefined) chunks.get(chunk.path_in_schema[0])?.push(chunk);
    }
    return requested.map((column): ColumnReader => {
      // The converter of a constant ignores these values.
      if (column === undefined) return async (length) => new Uint8Array(length);
      const { name, schema, range } = column;
      return range === undefined
        ? columnReader(this.#file, this.#root, schema, chunks.get(name) ?? [])
        : pandasRangeIndexReader(range, firstRow);
    });
  }

  #convertRowFields(
    converters: readonly FieldConverter[],
    columns: Batch['columns'],
    row: number,
  ): SourceRow['fields'] {
    try {
      return converters.map((convert, at) => {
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

function fileColumns(
  root: SchemaTree,
  range: RangeIndex | undefined,
  types: ReadonlyMap<string, ArrowType>,
): readonly FileColumn[] {
  const stored = root.children.map((schema) => {
    const { name } = schema.element;
    return { name, schema, isIndex: isUnnamedIndex(name), arrowType: types.get(name) };
  });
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
