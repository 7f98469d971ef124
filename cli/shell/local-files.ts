/** Opens the client's files that the shell reads: scripts, and the data of LOAD DATA LOCAL. */

import type { ReadStream } from 'node:fs';
import { open } from 'node:fs/promises';
import { homedir } from 'node:os';
import { ExpectedError } from '../../base/index.ts';
import { SqlError } from '../../engine/index.ts';
import { DEFAULT_PARSER_MODE, parse } from '../../parser/index.ts';

export interface LocalFile {
  readonly stream: ReadStream;
  /** 0 if the size is unknown, as for a pipe. */
  readonly sizeBytes: number;
}

export function expandHomeDirectory(path: string): string {
  return path.replace(/^~(?=[/\\]|$)/, () => homedir());
}

/** Rejects with ExpectedError. The caller destroys the stream. */
export async function openLocalFile(path: string): Promise<LocalFile> {
  const handle = await open(expandHomeDirectory(path)).catch((error: NodeJS.ErrnoException) => {
    throw new ExpectedError(
      `cannot read '${path}': ${error.code === 'ENOENT' ? 'there is no such file' : error.message}`,
    );
  });
  const stats = await handle.stat();
  if (!stats.isDirectory()) return { stream: handle.createReadStream(), sizeBytes: stats.size };
  await handle.close();
  throw new ExpectedError(`cannot read '${path}': it is a directory`);
}

/**
 * Returns the file that a LOAD DATA LOCAL statement names. The name comes from the user's statement and never from the
 * server's request, so that a server cannot read other files.
 */
export function localFileOf(sql: Uint8Array, noBackslashEscapes: boolean): string | undefined {
  for (const ansiQuotes of [false, true]) {
    try {
      const statement = parse(sql, { sqlMode: { ...DEFAULT_PARSER_MODE, ansiQuotes, noBackslashEscapes } });
      return statement.kind === 'load-data' && statement.local ? statement.file : undefined;
    } catch (error) {
      // The server reports the syntax error.
      if (!(error instanceof SqlError)) throw error;
    }
  }
  return undefined;
}
