/** Determines a file's format, and opens the reader for it. */

import type { ImportFormat } from '../api.ts';
import { type Batches, ImportError, type ReadContext } from '../reading.ts';
import { csvRows } from './csv.ts';
import { jsonRows } from './json.ts';
import { tableRows } from './layout.ts';
import { textChunks } from './text.ts';

export const EXTENSION = /\.([a-z][a-z\d]*)(\.gz)?$/i;
const TEXT_EXTENSIONS: ReadonlyMap<string, ImportFormat> = new Map([
  ['csv', 'csv'],
  ['tsv', 'tsv'],
  ['tab', 'tsv'],
  ['json', 'json'],
  ['jsonl', 'jsonl'],
  ['ndjson', 'jsonl'],
]);

/** The signature of a binary format counts more than the extension, which counts more than the text. */
export async function formatOf(reading: ReadContext): Promise<ImportFormat> {
  const { file, name, settings } = reading;
  const extension = EXTENSION.exec(name)?.[1]?.toLowerCase() ?? '';
  const named = TEXT_EXTENSIONS.get(extension);
  // JSON Lines has no other way to write an empty table.
  if (file.sizeBytes === 0 && !(settings.append === true && (settings.format ?? named) === 'jsonl'))
    throw new ImportError('the file is empty');
  if (settings.format !== undefined) return settings.format;
  const signature = Buffer.from(await file.read(0, Math.min(5, file.sizeBytes))).toString('latin1');
  if (signature.startsWith('PK\x03\x04')) return 'xlsx';
  if (signature === 'PAR1\x15' || extension === 'parquet') return 'parquet';
  if (signature.startsWith('\xd0\xcf\x11\xe0'))
    throw new ImportError(
      'the file is an xls workbook or an encrypted one; save it as xlsx without a password, or as CSV',
    );
  for await (const text of textChunks(reading)) {
    if (/^\s*<(\?xml|!doctype|html|table)/i.test(text))
      throw new ImportError('the file is HTML or XML; save it as CSV or xlsx');
    return named ?? (/^\s*(\[\s*)?\{\s*["}]/.test(text) ? 'json' : 'csv');
  }
  return named ?? 'csv';
}

export async function* rowsOf(reading: ReadContext, format: Exclude<ImportFormat, 'parquet'>): Batches {
  if (format === 'json' || format === 'jsonl') return yield* jsonRows(reading, format);
  const rows =
    format === 'xlsx' ? (await import('./xlsx.ts')).xlsxRows(reading) : csvRows(reading, format === 'tsv' ? '\t' : ',');
  yield* tableRows(rows, reading);
}
