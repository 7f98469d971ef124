/** Turns a file into a table. `shoal import` and `db.import()` both call `importFile`. */

import { basename, resolve } from 'node:path';
import { withResource } from '../base/index.ts';
import type { ImportFormat, ImportOptions, ImportResult } from './api.ts';
import { clientFiles } from './client-files.ts';
import { tableNameOf } from './columns/names.ts';
import { EXTENSION, formatOf } from './formats/detect.ts';
import { RowImport, type RowImportResult } from './import-rows.ts';
import { checkOptionsApply, settingsOf } from './options.ts';
import { ImportError, type ImportInputFile, newReadContext, type Settings } from './reading.ts';
import { type ImportConnection, TargetTable } from './target.ts';

export { isTotalsLabel } from './formats/layout.ts';
export { OPTION_NAMES } from './options.ts';
export { type OptionValue, quoteForMessage } from './reading.ts';

/** The path of a regular file or of a folder, or the contents of a file. `name` replaces the file's own name in determining the format and the table. */
export type ImportSource = { readonly path: string; readonly name?: string } | Uint8Array;

async function open(source: ImportSource): Promise<ImportInputFile> {
  if (!ArrayBuffer.isView(source))
    return { name: source.name ?? basename(source.path), file: await clientFiles.openRandomAccess(source.path) };
  const read = async (offset: number, length: number): Promise<Uint8Array> => source.subarray(offset, offset + length);
  return { name: '', file: { sizeBytes: source.length, read, close: async () => {} } };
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
  const importInto = async (
    name: string,
    format: ImportFormat,
    load: (target: TargetTable) => Promise<RowImportResult>,
  ): Promise<ImportResult> => {
    checkOptionsApply(settings, format);
    const table = settings.table ?? tableNameOf(name.replace(EXTENSION, ''), { settings });
    const target = await TargetTable.open(connection, table, settings);
    return { database: target.database, table: target.table, format, ...(await load(target)) };
  };
  const parquet = (): Promise<typeof import('./import-parquet.ts')> => import('./import-parquet.ts');
  if (!ArrayBuffer.isView(source) && (await clientFiles.list(source.path)) !== undefined) {
    if ((settings.format ?? 'parquet') !== 'parquet')
      throw new ImportError('only Parquet files can be imported as a folder');
    const { importParquetFolder } = await parquet();
    return importInto(basename(resolve(source.path)), 'parquet', (target) =>
      importParquetFolder(source.path, target, settings),
    );
  }
  const input = await open(source);
  return withResource(input.file, async () => {
    const format = await formatOf(newReadContext(input, settings));
    return importInto(input.name, format, async (target) =>
      format === 'parquet'
        ? (await parquet()).importParquetFile(input, target, settings)
        : new RowImport(newReadContext({ ...input, existing: target.existing }, settings), format, target).run(),
    );
  });
}
