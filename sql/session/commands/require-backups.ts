/** The check that precedes every statement of `backup.ts`, which the browser's bundle leaves out. */

import { sqlErrors } from '../../../engine/index.ts';
import type { Backups } from '../../statement/backups.ts';
import type { SessionWith } from '../state/session.ts';

/** Throws 1235 if the server has no backup service. `what` names the statement. */
export function requireBackups({ server }: SessionWith<'backups'>, what: string): Backups {
  if (server.backups === undefined) throw sqlErrors.notSupportedYet(`${what} on this server`);
  return server.backups;
}
