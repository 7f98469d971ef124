/** LOCK TABLES, UNLOCK TABLES, LOCK INSTANCE FOR BACKUP, and the forms of FLUSH TABLES that take locks. */

import { sqlErrors } from '../../../engine/index.ts';
import type { FlushStatement, LockControl, LockTables } from '../../../parser/index.ts';
import type { ResultDestination, Session } from '../state/session.ts';
import type { Commands } from './command.ts';

export const LOCK_COMMANDS = {
  'lock-tables': runLockTables,
  'unlock-tables': (session, _, answer) => (session.locks.isEmpty ? session.ok(answer) : unlockTables(session, answer)),
  'lock-instance': runLockInstance,
  'unlock-instance': runLockInstance,
} satisfies Commands;

async function runLockTables(session: Session, { tables }: LockTables, answer: ResultDestination): Promise<void> {
  await session.locks.lockTables(tables);
  session.ok(answer);
}

/**
 * UNLOCK TABLES commits only if LOCK TABLES is in effect, because dump tools send it inside their snapshot transaction.
 */
async function unlockTables(session: Session, answer: ResultDestination): Promise<void> {
  const { locks, transaction } = session;
  if (locks.hasTables) {
    await transaction.commit();
    await locks.unlockTables();
  }
  await locks.unlockServer('read');
  session.ok(answer);
}

async function runLockInstance(session: Session, { kind }: LockControl, answer: ResultDestination): Promise<void> {
  if (kind === 'lock-instance') await session.locks.lockServer('backup');
  else await session.locks.unlockServer('backup');
  session.ok(answer);
}

/**
 * FLUSH TABLES only has to take locks, because there are no open table files to close. The open transaction has already
 * been committed.
 */
export async function flushTables(session: Session, { tables, lock }: FlushStatement): Promise<void> {
  const { locks } = session;
  if (lock === undefined) return locks.checkFlushed();
  if (locks.hasTables) throw sqlErrors.lockOrActiveTransaction();
  if (tables.length === 0) return locks.lockServer('read');
  await locks.lockTables(tables.map((table) => ({ table, alias: undefined, mode: 'read' })));
}
