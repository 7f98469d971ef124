/** Parts of a session that are made with it and ask it for what they need. */

import { sqlErrors } from '../../engine/index.ts';
import type { ComputedVariable } from '../variables/variable-store.ts';
import { HeldLocks } from './held-locks.ts';
import type { Session } from './session.ts';

export function heldLocksOf(session: Session, checkInterrupted: () => void): HeldLocks {
  const { server, state } = session;
  return new HeldLocks({
    locks: server.planner.locks,
    schema: () => session.server.planner.schema(),
    needsOf: (statement) => session.server.planner.needsOf(statement, state.database),
    isTemporary: (database, table) => session.temporary?.has(database, table) === true,
    currentDatabase: () => state.database,
    lockWaitTimeoutMs: () => state.number('lock_wait_timeout') * 1000,
    checkInterrupted,
    warn: (message) => state.warn({ level: 'Warning', errno: sqlErrors.unknownError().errno, message }),
    cut: () => session.kill('connection'),
  });
}

export function computedVariables(session: Session): ReadonlyMap<string, ComputedVariable> {
  return new Map<string, ComputedVariable>([
    ['pseudo_thread_id', () => session.connectionId],
    ['warning_count', () => session.state.previousWarningCount],
    ['error_count', () => session.state.previousErrorCount],
    ['last_insert_id', () => session.state.lastInsertId],
    [
      'max_user_connections',
      () => session.restraints?.maxConnections ?? session.server.globals.number('max_user_connections'),
    ],
    ['identity', () => session.state.lastInsertId],
  ]);
}
