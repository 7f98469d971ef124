/** `shoal migrate`: reads the source's URL and password, and prints the progress. The work is in `migrate/`. */

import { readFileSync } from 'node:fs';
import { realEnv } from '../../base/index.ts';
import { MigrationError, migrate } from '../../migrate/index.ts';
import type { MigrateFlags, MigrationHost, SourceUrl } from '../../migrate/options.ts';
import { Progress } from '../progress.ts';
import { logIn } from '../shell/log-in.ts';
import type { LoginFlags } from '../shell/login-flags.ts';
import { parseLoginUrl } from '../shell/login-url.ts';

export type MigrateCommandFlags = MigrateFlags & { readonly sourcePasswordFile?: string };

export function parseSourceUrl(text: string): SourceUrl {
  try {
    const { login, database } = parseLoginUrl(text, 'the source');
    return { login: { port: 3306, user: 'root', ...login }, database };
  } catch (error) {
    throw new MigrationError((error as Error).message);
  }
}

/** The result always has a password, so that the target's password in MYSQL_PWD is never sent to the source. */
function withPassword(login: LoginFlags, file: string | undefined): LoginFlags {
  if (file === undefined) return { ...login, password: login.password ?? process.env['MYSQL_SOURCE_PWD'] ?? '' };
  try {
    return { ...login, password: readFileSync(file, 'utf8').replace(/\r?\n$/, '') };
  } catch (error) {
    throw new MigrationError(`cannot read the source's password: ${(error as Error).message}`);
  }
}

/** Returns the exit code. */
export async function runMigrate(source: string | undefined, flags: MigrateCommandFlags): Promise<number> {
  const host: MigrationHost = {
    env: realEnv,
    progress: new Progress(),
    connect: (login) => logIn(login, undefined),
    withPassword: (login) => withPassword(login, flags.sourcePasswordFile),
  };
  try {
    await migrate(host, source === undefined ? undefined : parseSourceUrl(source), flags);
    return 0;
  } catch (error) {
    if (!(error instanceof MigrationError)) throw error;
    process.stderr.write(`shoal: ${error.message}\n`);
    return 1;
  }
}
