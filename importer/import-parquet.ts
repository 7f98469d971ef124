/** Imports a Parquet file. Its schema gives the column types, and the server reads the file itself. */

import { type FieldType, fieldTypes, SqlError, UTC } from '../engine/index.ts';
import { ParquetSource } from '../sql/execution/files/parquet/index.ts';
import { columnNames } from './columns/names.ts';
import { type ColumnNameAndType, declaredColumns } from './columns/plan.ts';
import { fileChunks } from './formats/text.ts';
import type { RowImportResult } from './import-rows.ts';
import { ImportError, quoteForMessage, type ReadContext } from './reading.ts';
import type { LoadResult, TargetTable } from './target.ts';

/** A key needs a type of limited length. */
const KEY_TYPES: Readonly<Record<string, string>> = { LONGTEXT: 'VARCHAR(255)', LONGBLOB: 'VARBINARY(255)' };

/** The server converts the values as in an INSERT, which rounds numbers and times without an error. */
function mayRound(stored: string, type: string): boolean {
  const given = type.toUpperCase().replaceAll(' ', '');
  if (given === stored) return false;
  if (/^(BIG)?INT/.test(stored)) return (stored.startsWith('BIG') ? /^(FLOAT|DOUBLE|REAL)/ : /^FLOAT/).test(given);
  return (
    /^(FLOAT|DOUBLE|DECIMAL|DATETIME|TIME|(LONG)?TEXT)/.test(stored) && !/CHAR|TEXT|BLOB|BINARY|^ENUM|^SET/.test(given)
  );
}

function throwAsImportError(error: unknown): never {
  throw error instanceof SqlError ? new ImportError(error.message) : error;
}

/** Reads the rows as the server would, in order to find damaged pages and values that would be changed. */
async function dryRun(
  source: ParquetSource,
  columns: readonly ColumnNameAndType[],
  { settings }: ReadContext,
): Promise<LoadResult> {
  const targetOf = ({ type }: ColumnNameAndType): FieldType | undefined =>
    /^json/i.test(type) ? fieldTypes.json() : /^time\b/i.test(type) ? fieldTypes.time(6) : undefined;
  await source.setTargetTypes(columns.map(targetOf), UTC);
  let rowCount = 0;
  await source.eachRow(() => {
    settings.signal?.throwIfAborted();
    rowCount++;
    return undefined;
  });
  return { rowCount, warnings: source.warnings.map(({ message }) => `${message}.`) };
}

export async function importParquet(reading: ReadContext, target: TargetTable): Promise<RowImportResult> {
  const { settings } = reading;
  const source = await ParquetSource.open(reading.name, reading.file).catch(throwAsImportError);
  const types = await source.sqlTypes().catch(throwAsImportError);
  const notes: string[] = [];
  const key = (settings.primaryKey ?? []).map((name) => name.toLowerCase());
  const columns = declaredColumns(
    columnNames(source.importedFieldNames(target.existing), notes),
    target.existing,
    settings,
  ).map(({ name, type }, at) => {
    const stored = types[at] as string;
    if (type !== undefined && mayRound(stored, type))
      notes.push(
        `Column ${quoteForMessage(name)} is ${stored} in the file and ${type} in the table, so its values may have been rounded.`,
      );
    return { name, type: type ?? (key.includes(name.toLowerCase()) ? KEY_TYPES[stored] : undefined) ?? stored };
  });
  if (columns.length === 0) throw new ImportError('the file has no columns');
  async function* chunks(): AsyncGenerator<Buffer> {
    for await (const chunk of fileChunks(reading)) {
      settings.onProgress?.({ phase: 'loading', share: reading.share });
      yield chunk;
    }
  }
  const { rowCount, warnings } = await (settings.dryRun === true
    ? dryRun(source, columns, reading).catch(throwAsImportError)
    : target.load(columns, 'parquet', chunks()));
  return { rowCount, columns, notes: [...notes, ...warnings] };
}
