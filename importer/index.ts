/** Turns a file into a table. `shoal import` and `db.import()` both call `importFile`. */

import { basename, resolve } from 'node:path';
import { OutsideFileError, realOutsideFiles, withResource } from '../base/index.ts';
import type { ImportOptions, ImportResult } from './api.ts';
import { tableNameOf } from './columns/names.ts';
import { EXTENSION, formatOf } from './formats/detect.ts';
import { RowImport } from './import-rows.ts';
import { checkOptionsApply, settingsOf } from './options.ts';
import { ImportError, type ImportInputFile, newReadContext, type Settings } from './reading.ts';
import { type ImportConnection, TargetTable } from './target.ts';

export { OPTION_NAMES } from './options.ts';

/** The path of a regular file, or the contents of one. `name` replaces the file's own name in determining the format and the table. */
export type ImportSource = { readonly path: string; readonly name?: string } | Uint8Array;

async function open(source: ImportSource): Promise<ImportInputFile> {
  if (ArrayBuffer.isView(source)) {
    const read = async (offset: number, length: number): Promise<Uint8Array> =>
      source.subarray(offset, offset + length);
    return { name: '', file: { sizeBytes: source.length, read, close: async () => {} } };
  }
  try {
    const path = await realOutsideFiles.realPath(resolve(source.path));
    if ((await realOutsideFiles.describe(path)).kind !== 'regular')
      throw new ImportError(`${source.path} is not a regular file`);
    return { name: source.name ?? basename(source.path), file: await realOutsideFiles.openRandomAccess(path) };
  } catch (error) {
    throw error instanceof OutsideFileError ? new ImportError(`cannot open ${source.path}: ${error.reason}`) : error;
  }
}

/**
 * Either all rows are imported, or the database is left as it was. Rejects with an ImportError, or with the driver's error for a failure
 * of the server. `spell` names an option in messages.
 */
export async function importFile(
  connection: ImportConnection,
  source: ImportSource,
  options: ImportOptions,
  spell: Settings['option'],
): Promise<ImportResult> {
  const settings = settingsOf(options, spell);
  const input = await open(source);
  return withResource(input.file, async () => {
    const format = await formatOf(newReadContext(input, settings));
    checkOptionsApply(settings, format);
    const reading = newReadContext(input, settings);
    const target = await TargetTable.open(
      connection,
      settings.table ?? tableNameOf(input.name.replace(EXTENSION, ''), reading),
      settings,
    );
    const imported = await (format === 'parquet'
      ? (await import('./import-parquet.ts')).importParquet(reading, target)
      : new RowImport(reading, format, target).run());
    return { database: target.database, table: target.table, format, ...imported };
  });
}
