/** Reads the address of the source from its URL, and its password from the URL, a file or the environment. */

import { readFileSync } from 'node:fs';
import type { LoginFlags } from '../shell/login-flags.ts';
import { parseLoginUrl } from '../shell/login-url.ts';
import { MigrationError } from './errors.ts';

export interface SourceUrl {
  readonly login: LoginFlags;
  /** The database in the URL's path, if any. */
  readonly database: string | undefined;
}

export function parseSourceUrl(text: string): SourceUrl {
  try {
    const { login, database } = parseLoginUrl(text, 'the source');
    return { login: { port: 3306, user: 'root', ...login }, database };
  } catch (error) {
    throw new MigrationError((error as Error).message);
  }
}

/** The result always has a password, so that the target's password in MYSQL_PWD is never sent to the source. */
export function withPassword(login: LoginFlags, file: string | undefined): LoginFlags {
  if (file === undefined) return { ...login, password: login.password ?? process.env['MYSQL_SOURCE_PWD'] ?? '' };
  try {
    return { ...login, password: readFileSync(file, 'utf8').replace(/\r?\n$/, '') };
  } catch (error) {
    throw new MigrationError(`cannot read the source's password: ${(error as Error).message}`);
  }
}
