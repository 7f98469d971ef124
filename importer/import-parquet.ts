/** Imports a Parquet file or a folder of them. Their schema gives the column types, and the server reads the files itself. */

import { type FieldType, fieldTypes, SqlError, UTC } from '../engine/index.ts';
import {
  type ParquetPart,
  ParquetSource,
  parquetParts,
  type StoredType,
  streamParts,
} from '../sql/execution/files/parquet/index.ts';
import { clientFiles } from './client-files.ts';
import { columnNames } from './columns/names.ts';
import { declaredColumns } from './columns/plan.ts';
import { fileChunks } from './formats/text.ts';
import type { RowImportResult } from './import-rows.ts';
import {
  type ColumnNameAndType,
  ImportError,
  type ImportInputFile,
  quoteForMessage,
  type Settings,
} from './reading.ts';
import type { LoadResult, TargetTable } from './target.ts';

/** The errors of the server for a value that its column cannot hold. */
const OUT_OF_RANGE = /^Out of range value '(.*?)' for Parquet field '(.*)' at row (\d+) of file '(.*)'; use /s;
const WRONG_VALUE = /^(.* for column '(.*)') at row (\d+)$/s;
/** The types that the conversion of a value depends on. */
const TARGET_TYPES: readonly (readonly [RegExp, FieldType])[] = [
  [/^json/i, fieldTypes.json()],
  [/^time\b/i, fieldTypes.time(6)],
  [/^(date|timestamp)/i, fieldTypes.datetime(6)],
  [/^((tiny|small|medium|big)?int|bool|dec|numeric|float|double|real)/i, fieldTypes.double()],
];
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

/** Restates an error about a value with the file that has it, and with the options of the import instead of those of SQL. */
function explained(error: unknown, source: ParquetSource, parts: readonly ParquetPart[], settings: Settings): unknown {
  const message =
    error instanceof SqlError ? error.message : ((error as { readonly sqlMessage?: string }).sqlMessage ?? '');
  const place = (row: number, path: string | undefined): string =>
    `row ${row}${parts[0]?.path === '' ? '' : ` of ${path}`}`;
  const asText = (name: string): string =>
    settings.append === true
      ? "change the column's type"
      : `keep it with ${settings.option('types', { [name]: 'LONGTEXT' })}`;
  const [, value, field = '', rowInFile, file] = OUT_OF_RANGE.exec(message) ?? [];
  if (value !== undefined) {
    const remedy = `store NULL instead with ${settings.option('nullOutOfRange', true)}, or ${asText(field)}`;
    return new ImportError(
      `${place(Number(rowInFile), file)}: column ${quoteForMessage(field)} cannot hold ${quoteForMessage(value)}; ${remedy}`,
    );
  }
  const [, problem, column = '', rowInAll] = WRONG_VALUE.exec(message) ?? [];
  if (problem === undefined) return error instanceof SqlError ? new ImportError(message) : error;
  let row = Number(rowInAll);
  let at = 0;
  for (; row > (source.sizes[at]?.rows ?? row); at++) row -= source.sizes[at]!.rows;
  return new ImportError(`${place(row, parts[at]?.path)}: ${problem}; ${asText(column)}`);
}

/** Reads the rows as the server would, in order to find damaged pages and values that would be changed. */
async function dryRun(
  source: ParquetSource,
  columns: readonly ColumnNameAndType[],
  settings: Settings,
): Promise<LoadResult> {
  const targets = columns.map(({ type }) => TARGET_TYPES.find(([pattern]) => pattern.test(type))?.[1]);
  let rowCount = 0;
  await source.rows({ targets, zone: UTC, nullOutOfRange: settings.nullOutOfRange === true }).eachRow(() => {
    settings.signal?.throwIfAborted();
    rowCount++;
    return undefined;
  });
  return { rowCount, warnings: source.warnings.map(({ message }) => `${message}.`) };
}

/** `declared` is the type that an option or the table gives. */
function columnType(
  name: string,
  declared: string | undefined,
  stored: StoredType,
  settings: Settings,
  notes: string[],
): string {
  const column = quoteForMessage(name);
  if (declared === undefined && stored.conflict !== undefined)
    throw new ImportError(
      `column ${column} is ${stored.type} in one file and ${stored.conflict} in another; choose its type with ${settings.option('types')}`,
    );
  const isKey = settings.primaryKey?.some((key) => key.toLowerCase() === name.toLowerCase()) === true;
  const type = declared ?? (isKey ? KEY_TYPES[stored.type] : undefined) ?? stored.type;
  if (stored.unit !== undefined && /^((tiny|small|medium|big)?int|dec|numeric|float|double|real)/i.test(type)) {
    const reason = declared === undefined ? ', because some exceed the 838 hours of TIME' : '';
    notes.push(`Column ${column} has its durations as numbers of ${stored.unit}${reason}.`);
  } else if (stored.unit !== undefined && declared === undefined && type.startsWith('VARCHAR'))
    notes.push(
      `Column ${column} is text in the notation of ISO 8601, such as P1Y2M3D, because some of its intervals have months.`,
    );
  else if (declared !== undefined && [stored.type, stored.conflict ?? ''].some((each) => mayRound(each, declared)))
    notes.push(
      `Column ${column} is ${stored.type} in the file and ${declared} in the table, so its values may have been rounded.`,
    );
  return type;
}

async function* partChunks(
  source: ParquetSource,
  parts: readonly ParquetPart[],
  settings: Settings,
): AsyncGenerator<Buffer> {
  const totalBytes = source.sizes.reduce((sum, { bytes }) => sum + bytes, 0);
  let sentBytes = 0;
  for (const [at, part] of parts.entries()) {
    const file = await part.open();
    try {
      if (file.sizeBytes !== source.sizes[at]?.bytes)
        throw new ImportError(`${part.path} changed while it was being read`);
      for await (const chunk of fileChunks({ file, settings, share: 0 })) {
        sentBytes += chunk.length;
        settings.onProgress?.({ phase: 'loading', share: sentBytes / totalBytes });
        yield chunk;
      }
    } finally {
      await file.close();
    }
  }
}

async function importParts(
  name: string,
  parts: readonly ParquetPart[],
  target: TargetTable,
  settings: Settings,
): Promise<RowImportResult> {
  const source = await ParquetSource.open(name, parts).catch(throwAsImportError);
  const types = await source.sqlTypes().catch(throwAsImportError);
  const notes: string[] = [];
  const names = columnNames(source.importedFieldNames(target.existing), notes, target.existing);
  const columns = declaredColumns(names, target.existing, settings).map((column, at) => ({
    name: column.name,
    type: columnType(column.name, column.type, types[at] as StoredType, settings, notes),
  }));
  if (columns.length === 0) throw new ImportError('the file has no columns');
  const files =
    parts[0]?.path === '' ? undefined : parts.map(({ path }, at) => [path, source.sizes[at]!.bytes] as const);
  try {
    const { rowCount, warnings } = await (settings.dryRun === true
      ? dryRun(source, columns, settings)
      : target.load(columns, { kind: 'parquet', files }, partChunks(source, parts, settings)));
    return { rowCount, columns, notes: [...notes, ...warnings] };
  } catch (error) {
    throw explained(error, source, parts, settings);
  }
}

export function importParquetFile(
  { name, file }: ImportInputFile,
  target: TargetTable,
  settings: Settings,
): Promise<RowImportResult> {
  return importParts(name, streamParts(file), target, settings);
}

export async function importParquetFolder(
  path: string,
  target: TargetTable,
  settings: Settings,
): Promise<RowImportResult> {
  return importParts(path, await parquetParts(clientFiles, path).catch(throwAsImportError), target, settings);
}
