/** `db.import()`. It logs in to the embedded database like any other client, over a stream within the process. */

import { fileURLToPath } from 'node:url';
import { type ConnectionOptions, createConnection } from 'mysql2/promise';
import { recoverWith, withCleanup } from '../base/index.ts';
import type { ImportOptions, ImportResult } from './api.ts';
import { type ImportSource, importFile } from './index.ts';
import type { OptionValue } from './reading.ts';
import type { ImportConnection } from './target.ts';

function describeOption(name: string, value?: OptionValue): string {
  if (value === undefined) return `the option ${name}`;
  return `{ ${name}: ${typeof value === 'string' ? `'${value}'` : JSON.stringify(value)} }`;
}

function sourceOf(file: string | URL | Uint8Array): ImportSource {
  if (typeof file === 'string') return { path: file };
  if (ArrayBuffer.isView(file)) return file;
  if (typeof file?.href === 'string') return { path: fileURLToPath(file.href) };
  throw new TypeError('import takes a path, a file URL or a Uint8Array');
}

export async function importForLibrary(
  login: Pick<ConnectionOptions, 'stream' | 'user' | 'database'>,
  file: string | URL | Uint8Array,
  options: ImportOptions,
): Promise<ImportResult> {
  const source = sourceOf(file);
  const driver = await createConnection({
    ...login,
    charset: 'utf8mb4',
    rowsAsArray: true,
    typeCast: (field) => field.buffer(),
  });
  // A connection that breaks while it is idle fails at its next statement.
  driver.on('error', () => {});
  const connection: ImportConnection = { driver, encode: (sql) => sql, connect: () => createConnection(login) };
  const disconnect = (): Promise<void> => driver.end().catch(recoverWith(() => driver.destroy()));
  return withCleanup(importFile(connection, source, options, describeOption), disconnect);
}
