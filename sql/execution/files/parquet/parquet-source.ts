/**
 * Reads a Parquet file, or a folder of them, as rows for LOAD DATA. The fields of the files are matched by name, and followed by the
 * partition keys. One file is open at a time.
 */

import { withResource } from '../../../../base/index.ts';
import { type FieldType, type SqlError, sqlErrors, type TimeZone, textToBinary } from '../../../../engine/index.ts';
import type { RowSource, SourceRow } from '../row-source.ts';
import { type ParquetPart, partitionKeys, partitionKeyType } from './folder.ts';
import { ParquetFile, type RequestedField } from './parquet-file.ts';
import { isNumberColumn } from './read-values.ts';
import { commonType, type StoredType } from './sql-types.ts';

/** Far more than a table has columns. */
const MAX_FIELDS = 65_536;

interface SourceField {
  readonly name: string;
  /** The field is an index of pandas, which a table need not have. */
  readonly isIndex: boolean;
  /** What has been dropped or changed. */
  readonly changes: Set<string>;
}

export interface ParquetLoadOptions {
  /** The types of the columns that receive the fields. A type is undefined for a user variable. */
  readonly targets: readonly (FieldType | undefined)[];
  readonly zone: TimeZone;
  /** A value that its column cannot hold, such as infinity, becomes NULL instead of raising 1264. */
  readonly nullOutOfRange: boolean;
}

export class ParquetSource {
  readonly #name: string;
  readonly #parts: readonly ParquetPart[];
  #fields: readonly SourceField[] = [];
  /** The sizes of each part. */
  readonly sizes: { readonly bytes: number; readonly rows: number }[] = [];
  /** The unit of each duration in the first file that has it. */
  readonly #units = new Map<string, string>();

  private constructor(name: string, parts: readonly ParquetPart[]) {
    this.#name = name;
    this.#parts = parts;
  }

  /** Throws 1105 if a file is not valid Parquet. */
  static async open(name: string, parts: readonly ParquetPart[]): Promise<ParquetSource> {
    const source = new ParquetSource(name, parts);
    const fields = new Map<string, SourceField>();
    await source.#eachFile({ needsDurations: false }, async ({ columns, sizeBytes, rowCount }, keys) => {
      source.sizes.push({ bytes: sizeBytes, rows: rowCount });
      for (const { name: field, isIndex } of [
        ...columns,
        ...[...keys.keys()].map((key) => ({ name: key, isIndex: false })),
      ])
        if (!fields.has(field)) fields.set(field, { name: field, isIndex, changes: new Set() });
      if (fields.size > MAX_FIELDS) throw sqlErrors.notParquet(name, `it has more than ${MAX_FIELDS} fields`);
    });
    source.#fields = [...fields.values()].sort((a, b) => Number(a.isIndex) - Number(b.isIndex));
    return source;
  }

  async #eachFile(
    { needsDurations }: { readonly needsDurations: boolean },
    work: (file: ParquetFile, keys: ReadonlyMap<string, string | null>) => Promise<void>,
  ): Promise<void> {
    for (const { path, open } of this.#parts) {
      await withResource(await open(), async (file) =>
        work(
          await ParquetFile.open(path === '' ? this.#name : path, file, { isPart: path !== '', needsDurations }),
          partitionKeys(path),
        ),
      );
    }
  }

  /** Returns the names of the fields to import. An index of pandas comes last, and is left out if an existing table has no column for it. */
  importedFieldNames(existing: readonly { readonly name: string }[] | undefined): readonly string[] {
    const lacksColumn = (name: string): boolean =>
      existing?.some((column) => column.name.toLowerCase() === name.toLowerCase()) === false;
    const end = this.#fields.findIndex(({ name, isIndex }) => isIndex && lacksColumn(name));
    return this.#fields.slice(0, end < 0 ? undefined : end).map(({ name }) => name);
  }

  /** The warnings about the fields and values that have been dropped or changed so far. */
  get warnings(): readonly SqlError[] {
    return this.#fields.flatMap(({ name, changes }) =>
      [...changes].map((change) => sqlErrors.parquetFieldChanged(name, change)),
    );
  }

  /** Returns the column types of a table that can hold the rows. It reads the values of durations and intervals. */
  async sqlTypes(): Promise<readonly StoredType[]> {
    const types = new Map<string, StoredType>();
    const keyValues = new Map<string, string[]>();
    await this.#eachFile({ needsDurations: true }, async (file, keys) => {
      for (const column of file.columns)
        types.set(column.name, commonType(types.get(column.name), await file.storedType(column)));
      for (const [key, value] of keys) {
        const values = keyValues.get(key) ?? [];
        if (value !== null) values.push(value);
        keyValues.set(key, values);
      }
    });
    return this.#fields.map(({ name }) => types.get(name) ?? { type: partitionKeyType(keyValues.get(name) ?? []) });
  }

  /** Call it once. Reading throws 1235 for unsupported field types. */
  rows(options: ParquetLoadOptions): RowSource {
    for (const { changes } of this.#fields.slice(options.targets.length))
      changes.add('it was left out, because no column receives it');
    const needsDurations = this.#parts.length > 1 || options.targets.some((type) => type?.name === 'time');
    return {
      isLongerThan: async (limit) => this.sizes.reduce((sum, { bytes }) => sum + bytes, 0) > limit,
      eachRow: (take) =>
        this.#eachFile({ needsDurations }, (file, keys) =>
          file.eachRow(this.#requests(file, keys, options), options, take),
        ),
    };
  }

  #requests(
    file: ParquetFile,
    keys: ReadonlyMap<string, string | null>,
    { targets }: ParquetLoadOptions,
  ): readonly RequestedField[] {
    const columns = new Map(file.columns.map((column) => [column.name, column]));
    return this.#fields.slice(0, targets.length).map(({ name, changes }, at) => {
      const [column, target] = [columns.get(name), targets[at]];
      if (column === undefined) {
        if (!keys.has(name)) changes.add('some files lack it, and their rows got NULL');
        return { constant: keyField(keys.get(name) ?? null, target) };
      }
      if (column.arrowType?.kind === 'duration' && target?.name !== 'time')
        this.#checkUnit(name, column.arrowType.unit);
      return { column, target, report: (change) => void changes.add(change) };
    });
  }

  /** Counts of different units must not end in one column. */
  #checkUnit(name: string, unit: string): void {
    const first = this.#units.get(name) ?? unit;
    if (first !== unit)
      throw sqlErrors.notParquet(this.#name, `field ${name} counts ${first} in one file and ${unit} in another`);
    this.#units.set(name, unit);
  }
}

function keyField(value: string | null, target: FieldType | undefined): SourceRow['fields'][number] {
  if (value === null) return null;
  if (isNumberColumn(target) && /^(true|false)$/i.test(value)) return /^t/i.test(value) ? '1' : '0';
  return textToBinary(value);
}
