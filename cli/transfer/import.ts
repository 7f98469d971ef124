/** `shoal import`: the progress bar and the report. The work is in `importer/`. */

import { createReadStream, createWriteStream } from 'node:fs';
import { mkdtemp, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { formatCount, reportIfBug } from '../../base/index.ts';
import type { ImportOptions, ImportProgress, ImportResult } from '../../importer/api.ts';
import { type ImportSource, importFile, OPTION_NAMES, type OptionValue } from '../../importer/index.ts';
import { Progress, progressBar } from '../progress.ts';
import { encodeStatement, logIn } from '../shell/log-in.ts';
import type { LoginFlags } from '../shell/login-flags.ts';
import { withConnection } from './client.ts';

export interface ImportFlags extends LoginFlags, ImportOptions {
  readonly type?: ImportOptions['types'];
  readonly json?: boolean;
}

function flagOf(name: keyof ImportOptions, value?: OptionValue): string {
  const flag = name === 'types' ? 'type' : name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
  if (typeof value === 'object') {
    const word = Object.entries(value).flat().join('=');
    return `--${flag} ${/^[\w=]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`}`;
  }
  if (value === false) return `--no-${flag}`;
  return value === undefined || value === true ? `--${flag}` : `--${flag} ${value}`;
}

/** A file may have to be read twice, so a pipe is first copied to a temporary file. */
async function withRereadableSource<T>(
  path: string,
  signal: AbortSignal,
  work: (source: ImportSource) => Promise<T>,
): Promise<T> {
  const isInput = path === '-' || path === '/dev/stdin';
  if (!isInput && (await stat(path).catch(reportIfBug))?.isFIFO() !== true) return work({ path });
  const directory = await mkdtemp(join(tmpdir(), 'shoal-import-'));
  try {
    const copy = join(directory, 'input');
    await pipeline(isInput ? process.stdin : createReadStream(path), createWriteStream(copy), { signal });
    return await work({ path: copy, name: '' });
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

function formatImportSummary(result: ImportResult, isDry: boolean): string {
  const { database, table, rowCount, columns, format, encoding, separator, header, sheet, notes } = result;
  const details = [
    format,
    sheet && `sheet ${JSON.stringify(sheet)}`,
    encoding,
    separator && `separator ${JSON.stringify(separator)}`,
    header === undefined ? undefined : header ? 'with a header' : 'without a header',
  ];
  const width = Math.max(0, ...columns.map(({ type }) => type.length));
  return [
    `Format: ${details.filter((detail) => detail !== undefined).join(', ')}`,
    ...columns.map(({ name, type }) => `  ${type.padEnd(width)}  ${name}`),
    ...notes.map((note) => `Note: ${note}`),
    `${isDry ? 'Would import' : 'Imported'} ${formatCount(rowCount, 'row')} into ${database}.${table}.`,
  ].join('\n');
}

/** Returns the exit code. */
export function runImport(path: string, flags: ImportFlags): Promise<number> {
  return withConnection(flags, undefined, async (driver, signal) => {
    let current: ImportProgress = { phase: 'loading', share: 0 };
    const onProgress = (progress: ImportProgress): void => {
      current = progress;
    };
    const given: ImportOptions = Object.fromEntries(OPTION_NAMES.map((name) => [name, flags[name]]));
    const options = { ...given, types: flags.type, signal, onProgress };
    const connection = { driver, encode: encodeStatement, connect: () => logIn(flags, undefined) };
    const result = await new Progress(process.stderr).during(
      () => `${current.phase} ${progressBar(current.share, 1)}`,
      () => withRereadableSource(path, signal, (source) => importFile(connection, source, options, flagOf)),
    );
    process.stdout.write(
      `${flags.json === true ? JSON.stringify(result) : formatImportSummary(result, flags.dryRun === true)}\n`,
    );
  });
}
