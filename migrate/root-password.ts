/** Gives the target's root the password of the source's root, if it has none. Its privileges stay as they are. */

import { selectsAccount } from '../sql/index.ts';
import { listAccounts, readAccount } from './accounts.ts';
import type { Connection } from './connection.ts';
import { ServerError } from './errors.ts';
import type { Migration } from './migration.ts';

const ROOT = 'root@localhost';
/** The accounts that a local root may have on the source, the most specific one first. */
const SOURCE_ROOTS = [ROOT, 'root@127.0.0.1', 'root@::1', 'root@%'];
const PASSWORD_CLAUSE = / IDENTIFIED WITH '?\w+_password'? AS ('(?:[^'\\]|\\.|'')+'|0x[\dA-F]+)/is;

/** Returns the clause of CREATE USER that has the password hash, with one character for each byte. */
async function passwordClauseOf(server: Connection, name: string, isMariaDb: boolean): Promise<string | undefined> {
  const { definition } = await readAccount(server, name, { isMariaDb });
  return PASSWORD_CLAUSE.exec(definition.toString('latin1'))?.[0];
}

/** It must be the last step of a command, whose new connections to the target would need the password. */
export async function copyRootPassword({ source, target, state, progress, isMariaDb }: Migration): Promise<void> {
  if (!selectsAccount(state.selection, ROOT) || !(await listAccounts(target)).includes(ROOT)) return;
  if ((await passwordClauseOf(target, ROOT, false)) !== undefined) return;
  const theirs = await listAccounts(source);
  const name = SOURCE_ROOTS.find((root) => theirs.includes(root) && selectsAccount(state.selection, root));
  const clause = name && (await passwordClauseOf(source, name, isMariaDb));
  if (clause === undefined) return;
  try {
    await target.run(Buffer.from(`ALTER USER root@localhost${clause}`, 'latin1'));
    progress.line(`${ROOT} had no password, and now has that of the source's ${name}. Give it with -p or MYSQL_PWD.`);
  } catch (error) {
    if (!(error instanceof ServerError)) throw error;
    // The error's text may quote the hash.
    progress.warn(`the password of ${name} is not copied (error ${error.errno}); give ${ROOT} one`);
  }
}
