/** `shoal migrate`: reads the source's URL and password, and prints the progress. The work is in `migrate/`. */

import { readFileSync } from 'node:fs';
import { realEnv } from '../../base/index.ts';
import { MigrationError, migrate } from '../../migrate/index.ts';
import type { MigrateFlags, MigrationHost, SourceUrl } from '../../migrate/options.ts';
import { Progress } from '../progress.ts';
import { logIn } from '../shell/log-in.ts';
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

/** The result is never undefined, so that the target's password in MYSQL_PWD is never sent to the source. */
function sourcePassword(given: string | undefined, file: string | undefined): string {
  if (file === undefined) return given ?? process.env['MYSQL_SOURCE_PWD'] ?? '';
  try {
    return readFileSync(file, 'utf8').replace(/\r?\n$/, '');
  } catch (error) {
    throw new MigrationError(`cannot read the source's password: ${(error as Error).message}`);
  }
}

/** Returns the exit code. */
export async function runMigrate(source: string | undefined, flags: MigrateCommandFlags): Promise<number> {
  const { sourcePasswordFile } = flags;
  try {
    const url = source === undefined ? undefined : parseSourceUrl(source);
    // An earlier run may have given the target's root the password of the source's root.
    const likelyRootPassword = sourcePassword(url?.login.password, sourcePasswordFile);
    const host: MigrationHost = {
      env: realEnv,
      progress: new Progress(),
      connect: (login) => logIn(login, undefined, { likelyRootPassword }),
      withPassword: (login) => ({ ...login, password: sourcePassword(login.password, sourcePasswordFile) }),
    };
    await migrate(host, url, flags);
    return 0;
  } catch (error) {
    if (!(error instanceof MigrationError)) throw error;
    process.stderr.write(`shoal: ${error.message}\n`);
    return 1;
  }
}
