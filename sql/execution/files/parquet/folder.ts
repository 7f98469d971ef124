/** Finds the files of a Parquet data set, and reads Hive's partition keys from their paths, as in `year=2024/data.parquet`. */

import { unescape as percentDecoded } from 'node:querystring';
import type { OutsideFiles, RandomAccessFile } from '../../../../base/index.ts';
import { DateTime, sqlErrors } from '../../../../engine/index.ts';
import { MAX_FOLDER_DEPTH, MAX_FOLDER_ENTRIES } from '../limits.ts';

export interface ParquetPart {
  /** The path within the folder, with slashes. It is empty for a single file. */
  readonly path: string;
  /** The caller closes the file. */
  open(): Promise<RandomAccessFile>;
}

export type Folders = Pick<OutsideFiles, 'list' | 'openRandomAccess'>;

const NULL_KEY = '__HIVE_DEFAULT_PARTITION__';
/** Writers keep markers, checksums and unfinished files under such names. */
const IGNORED_NAME = /^\.|^_[^=]*$/;
/** In such a table, a log tells which of the files hold the current rows. */
const TABLE_LOG = /^(_delta_log|\.hoodie)$/;

/** Returns the files of a folder and its subfolders, or else the file itself. Throws 1105. */
export async function parquetParts(folders: Folders, name: string): Promise<readonly ParquetPart[]> {
  const parts: ParquetPart[] = [];
  let entryCount = 0;
  const visit = async (path: readonly string[]): Promise<void> => {
    const whole = [name, ...path].join('/');
    const entries = await folders.list(whole);
    if (entries === undefined) {
      parts.push({ path: path.join('/'), open: () => folders.openRandomAccess(whole) });
      return;
    }
    entryCount += entries.length;
    if (entryCount > MAX_FOLDER_ENTRIES || path.length > MAX_FOLDER_DEPTH)
      throw sqlErrors.notParquet(name, `it has more than ${MAX_FOLDER_ENTRIES} entries or ${MAX_FOLDER_DEPTH} levels`);
    if (entries.some((entry) => TABLE_LOG.test(entry)))
      throw sqlErrors.notParquet(name, 'it is a Delta Lake or Hudi table, whose files also hold deleted rows');
    for (const entry of entries.toSorted(byNumberedName)) if (!IGNORED_NAME.test(entry)) await visit([...path, entry]);
  };
  await visit([]);
  if (parts.length === 0) throw sqlErrors.notParquet(name, 'the folder has no files');
  return parts;
}

/** Returns the files that follow each other in a client's data. Closing one leaves the data open. Throws 8164. */
export function streamParts(
  data: RandomAccessFile,
  files: readonly (readonly [path: string, sizeBytes: number])[] = [['', data.sizeBytes]],
): readonly ParquetPart[] {
  let end = 0;
  const parts = files.map(([path, sizeBytes]): ParquetPart => {
    const start = end;
    end += sizeBytes;
    const read: RandomAccessFile['read'] = async (offset, length) => {
      if (offset < 0 || offset > sizeBytes) throw new Error('it refers to data outside itself');
      return data.read(start + offset, Math.min(length, sizeBytes - offset));
    };
    return { path, open: async () => ({ sizeBytes, read, close: async () => {} }) };
  });
  if (end !== data.sizeBytes) throw sqlErrors.invalidImportOption('stream_files');
  return parts;
}

/** Puts part-2 before part-10. */
function byNumberedName(a: string, b: string): number {
  return a.length - b.length || (a < b ? -1 : 1);
}

/** Returns the values by key, from the outermost folder inwards. */
export function partitionKeys(path: string): ReadonlyMap<string, string | null> {
  const keys = new Map<string, string | null>();
  for (const folder of path.split('/').slice(0, -1)) {
    const [, key, value = ''] = /^([^=]+)=(.*)$/s.exec(folder) ?? [];
    if (key !== undefined) keys.set(percentDecoded(key), value === NULL_KEY ? null : percentDecoded(value));
  }
  return keys;
}

function isDate(text: string): boolean {
  const [year = 0, month = 0, day = 0] = text.slice(0, 10).split('-').map(Number);
  return month <= 12 && day <= 31 && DateTime.of(year, month, day, 0, 0, 0, 0).epochDay !== undefined;
}

/** A type is chosen only if it keeps the values as they are written, so 01 is text. */
const KEY_TYPES: Readonly<Record<string, (text: string) => boolean>> = {
  BIGINT: (text) => /^(0|-?[1-9]\d*)$/.test(text) && BigInt.asIntN(64, BigInt(text)) === BigInt(text),
  DOUBLE: (text) => /^-?\d/.test(text) && String(Number(text)) === text.replace(/\.0$/, ''),
  BOOLEAN: (text) => /^(true|false)$/i.test(text),
  DATE: (text) => /^\d{4}-\d\d-\d\d$/.test(text) && isDate(text),
  'DATETIME(6)': (text) => /^\d{4}-\d\d-\d\d ([01]\d|2[0-3])(:[0-5]\d){2}(\.\d{1,6}0*)?$/.test(text) && isDate(text),
};

export function partitionKeyType(values: readonly string[]): string {
  const [type] = Object.entries(KEY_TYPES).find(([, fits]) => values.length > 0 && values.every(fits)) ?? [];
  return type ?? 'VARCHAR(255)';
}
