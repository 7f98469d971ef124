/** Imports a Parquet file. Its schema gives the column types, and the server reads the file itself. */

import { defined } from '../base/index.ts';
import { findTimeZone, SqlError } from '../engine/index.ts';
import { ParquetSource } from '../sql/files/parquet/index.ts';
import { columnNames } from './columns/names.ts';
import { declarations } from './columns/plan.ts';
import { fileChunks } from './formats/text.ts';
import type { Imported } from './import-rows.ts';
import { ImportError, type Reading, shown } from './reading.ts';
import type { Target } from './target.ts';

/** A key needs a type of limited length. */
const KEY_TYPES: Readonly<Record<string, string>> = { LONGTEXT: 'VARCHAR(255)', LONGBLOB: 'VARBINARY(255)' };

/** The server converts the values as in an INSERT, which rounds numbers and times without an error. */
function mayRound(stored: string, type: string): boolean {
  const given = type.toUpperCase().replaceAll(' ', '');
  return /^(FLOAT|DOUBLE|DECIMAL|DATETIME|TIME)/.test(stored) && given !== stored && !/CHAR|TEXT/.test(given);
}

async function schemaOf({ name, file }: Reading): Promise<readonly [ParquetSource, readonly string[]]> {
  try {
    const source = await ParquetSource.open(name, file, defined(findTimeZone('+00:00'), 'UTC is a time zone'));
    return [source, await source.sqlTypes()];
  } catch (error) {
    throw error instanceof SqlError ? new ImportError(error.message) : error;
  }
}

export async function importParquet(reading: Reading, target: Target): Promise<Imported> {
  const { settings } = reading;
  const [source, types] = await schemaOf(reading);
  const notes: string[] = [];
  const key = (settings.primaryKey ?? []).map((name) => name.toLowerCase());
  const columns = declarations(columnNames(source.names, notes), target.existing, settings).map(
    ({ name, type }, at) => {
      const stored = types[at] as string;
      if (type !== undefined && mayRound(stored, type))
        notes.push(
          `Column ${shown(name)} is ${stored} in the file and ${type} in the table, so its values may have been rounded.`,
        );
      return { name, type: type ?? (key.includes(name.toLowerCase()) ? KEY_TYPES[stored] : undefined) ?? stored };
    },
  );
  if (columns.length === 0) throw new ImportError('the file has no columns');
  if (settings.dryRun === true) return { rowCount: source.rowCount, columns, notes };
  async function* chunks(): AsyncGenerator<Buffer> {
    for await (const chunk of fileChunks(reading)) {
      settings.onProgress?.({ phase: 'loading', share: reading.share });
      yield chunk;
    }
  }
  const { rowCount, warnings } = await target.load(columns, 'parquet', chunks());
  return { rowCount, columns, notes: [...notes, ...warnings] };
}
