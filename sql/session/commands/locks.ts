/** LOCK TABLES, UNLOCK TABLES, LOCK INSTANCE FOR BACKUP, and the forms of FLUSH TABLES that take locks. */

import { sqlErrors } from '../../../engine/index.ts';
import type { FlushStatement } from '../../../parser/index.ts';
import type { Session } from '../state/session.ts';
import { type Commands, handlerOf } from './command.ts';

export const LOCK_COMMANDS = {
  'lock-tables': handlerOf(({ locks }, { tables }) => locks.lockTables(tables)),
  'unlock-tables': handlerOf((session) => (session.locks.isEmpty ? undefined : unlockTables(session))),
  'lock-instance': handlerOf(({ locks }) => locks.lockServer('backup')),
  'unlock-instance': handlerOf(({ locks }) => locks.unlockServer('backup')),
} satisfies Commands;

/**
 * UNLOCK TABLES commits only if LOCK TABLES is in effect, because dump tools send it inside their snapshot transaction.
 */
async function unlockTables(session: Session): Promise<void> {
  const { locks, transaction } = session;
  if (locks.hasTables) {
    await transaction.commit();
    await locks.unlockTables();
  }
  await locks.unlockServer('read');
}

/**
 * FLUSH TABLES only has to take locks, because there are no open table files to close. The open transaction has already
 * been committed.
 */
export async function flushTables(session: Session, { tables, lock }: FlushStatement): Promise<void> {
  const { locks } = session;
  if (lock === undefined) return locks.checkFlushAllowed();
  if (locks.hasTables) throw sqlErrors.lockOrActiveTransaction();
  if (tables.length === 0) return locks.lockServer('read');
  await locks.lockTables(tables.map((table) => ({ table, alias: undefined, mode: 'read' })));
}
