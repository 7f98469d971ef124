/** `shoal export`: streams a table or the result of a query into a file. */

import { createWriteStream } from 'node:fs';
import { rm, stat } from 'node:fs/promises';
import { extname } from 'node:path';
import { pipeline } from 'node:stream/promises';
import type { Connection as CoreConnection, FieldPacket } from 'mysql2';
import type { Connection } from 'mysql2/promise';
import { formatCount, renameFile, reportIfBug } from '../../base/index.ts';
import { Progress } from '../progress.ts';
import { encodeStatement } from '../shell/log-in.ts';
import type { LoginFlags } from '../shell/login-flags.ts';
import { queryEvents, type RawRow } from '../shell/query-events.ts';
import { withConnection } from './client.ts';
import type { CsvOptions } from './export-csv.ts';
import { type Encoder, textEncoder } from './export-formats.ts';
import { selectionOf, withShortestFloatText } from './export-selection.ts';

const FORMATS = ['csv', 'json', 'jsonl', 'parquet'] as const;
type Format = (typeof FORMATS)[number];

export interface ExportFlags extends LoginFlags, CsvOptions {
  readonly database?: string;
  readonly format?: string;
  readonly overwrite?: boolean;
}

const DEFAULT_DATABASE = 'test';
const MAX_WARNINGS = 5;

function formatOf(file: string, flags: ExportFlags): Format {
  const name = flags.format ?? (extname(file).slice(1).toLowerCase().replace('ndjson', 'jsonl') || 'csv');
  const format = FORMATS.find((each) => each === name);
  if (format === undefined)
    throw new Error(`cannot write the format ${name}; use --format with one of ${FORMATS.join(', ')}`);
  if (
    format !== 'csv' &&
    (flags.spreadsheet === true || flags.allowFormulas === true || flags.null !== undefined || !flags.header)
  )
    throw new Error('--spreadsheet, --allow-formulas, --null and --no-header apply only to CSV');
  if (flags.spreadsheet === true && flags.allowFormulas === true)
    throw new Error('--spreadsheet escapes formulas and --allow-formulas keeps them; give only one of them');
  if (format === 'parquet' && file === '-' && process.stdout.isTTY)
    throw new Error('Parquet is binary; name a file for it');
  return format;
}

/** A regular file gets its name only once it is complete. */
async function write(
  file: string,
  chunks: AsyncIterable<string | Uint8Array>,
  { overwrite }: ExportFlags,
): Promise<void> {
  if (file === '-') return pipeline(chunks, process.stdout, { end: false });
  const existing = await stat(file).catch(reportIfBug);
  if (existing?.isFile() === false) return pipeline(chunks, createWriteStream(file));
  if (existing !== undefined && overwrite !== true)
    throw new Error(`${file} already exists; replace it with --overwrite`);
  const partial = `${file}.${process.pid}.partial`;
  try {
    await pipeline(chunks, createWriteStream(partial, { flags: 'wx', flush: true, mode: existing?.mode ?? 0o666 }));
    await renameFile(partial, file);
  } finally {
    await rm(partial, { force: true });
  }
}

export interface ExportObserver {
  readonly signal: AbortSignal;
  warn(message: string): void;
  onRows(count: number): void;
}

/** Yields the contents of the file. `driver` must come from `logIn`. */
export async function* exportedChunks(
  driver: Connection,
  source: string,
  format: Format,
  options: CsvOptions & Pick<ExportFlags, 'database'>,
  { signal, warn, onRows }: ExportObserver,
): AsyncGenerator<string | Uint8Array> {
  const { connection } = driver as unknown as { readonly connection: CoreConnection };
  const { sql, fields } = await selectionOf(driver, source, {
    database: options.database ?? DEFAULT_DATABASE,
    isParquet: format === 'parquet',
  });
  const encoderOf = async (columns: readonly FieldPacket[]): Promise<Encoder> =>
    format === 'parquet'
      ? (await import('./export-parquet.ts')).parquetEncoder(columns)
      : textEncoder(format, columns, options, warn);
  let encoder: Encoder | undefined;
  let warningCount = 0;
  for await (const event of queryEvents(connection, { sql: encodeStatement(sql), closed: signal })) {
    if (event.kind === 'columns') encoder = await encoderOf(fields ?? event.fields);
    if (event.kind === 'end') warningCount = event.warnings;
    if (event.kind !== 'rows' || encoder === undefined) continue;
    onRows(event.rows.length);
    yield* encoder.rows(withShortestFloatText(event.rows, fields));
  }
  if (encoder === undefined) throw new Error('the statement returned no result');
  yield* encoder.end();
  if (warningCount === 0) return;
  const [warnings] = await driver.query(`SHOW WARNINGS LIMIT ${MAX_WARNINGS}`);
  for (const [, , message] of warnings as unknown as RawRow[]) warn(String(message));
}

/** Returns the exit code. */
export function runExport(source: string, file: string, flags: ExportFlags): Promise<number> {
  return withConnection(flags, flags.database, async (driver, interruption) => {
    const format = formatOf(file, flags);
    const progress = new Progress(process.stderr);
    const lost = new AbortController();
    driver.on('error', (error) => lost.abort(error));
    await driver.query('SET sql_select_limit = 18446744073709551615, net_write_timeout = 3600');
    // A query runs in the default database too, if that exists.
    if (flags.database === undefined) await driver.query(`USE ${DEFAULT_DATABASE}`).catch(reportIfBug);
    let rowCount = 0;
    const chunks = exportedChunks(driver, source, format, flags, {
      signal: AbortSignal.any([interruption, lost.signal]),
      warn: (message) => progress.warn(message),
      onRows: (count) => {
        rowCount += count;
      },
    });
    if (file === '-') return write(file, chunks, flags);
    await progress.during(
      () => `exporting: ${formatCount(rowCount, 'row')}`,
      () => write(file, chunks, flags),
    );
    progress.line(`Exported ${formatCount(rowCount, 'row')} to ${file}.`);
  });
}
