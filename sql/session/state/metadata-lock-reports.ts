/** Describes the metadata locks of a session in MySQL's terms. */

import type { TableLockUse } from '../../statement/usage.ts';
import { type MetadataLockReport, type Process, transactionTag } from '../monitoring/process-list.ts';
import type { ServerContext } from './server-context.ts';

/** The parts of a session that hold locks or wait for them. */
interface LockingSession {
  readonly server: Pick<ServerContext, 'env' | 'sharedPlanner' | 'userLocks'>;
  readonly process: Process;
  readonly locks: {
    readonly tableLocks: readonly TableLockUse[];
    readonly name: string | undefined;
    readonly readLockName: string | undefined;
    readonly backupName: string | undefined;
    readonly isLockingServer: boolean;
  };
}

type SessionLockReport = Omit<MetadataLockReport, 'connectionId' | 'user'>;
type LockState = Pick<MetadataLockReport, 'status' | 'tag' | 'waitedMs' | 'version'>;

const SERVER_LOCKS_BY_STAGE: ReadonlyMap<string, MetadataLockReport['objectType']> = new Map([
  ['Waiting for global read lock', 'GLOBAL'],
  ['Waiting for commit lock', 'COMMIT'],
  ['Waiting for backup lock', 'BACKUP LOCK'],
]);

export function metadataLockReports(session: LockingSession): MetadataLockReport[] {
  const { connectionId, user } = session.process;
  return [...tableLocks(session), ...serverLocks(session), ...userLocks(session)].map((lock) => ({
    ...lock,
    connectionId,
    user,
  }));
}

/** Describes a lock for which the running statement has waited since `sinceMs`. */
function pending({ server, process }: LockingSession, sinceMs = process.sinceMs) {
  return {
    status: 'PENDING',
    tag: process.statementTag(),
    waitedMs: server.env.clock.monotonicMs() - sinceMs,
  } as const;
}

function* tableLocks(session: LockingSession): Generator<SessionLockReport> {
  const { server, locks, process } = session;
  const { catalog } = server.sharedPlanner;
  const schema = catalog.snapshot();
  function* described({ tableId, ...use }: TableLockUse, state: LockState): Generator<SessionLockReport> {
    const table = schema.tableById(tableId);
    if (table !== undefined)
      yield { objectType: 'TABLE', schema: schema.databaseOf(table)?.info.name, name: table.name, ...use, ...state };
  }
  const { open } = process.transaction;
  if (open !== undefined) {
    for (const { id, mode, version } of catalog.locks.metadataLocks.locksHeldBy(open)) {
      const type = mode === 'read' ? 'SHARED_READ' : 'SHARED_WRITE';
      yield* described({ tableId: id, type }, { status: 'GRANTED', tag: transactionTag(open.startTs), version });
    }
  }
  for (const use of locks.tableLocks)
    yield* described(use, { status: 'GRANTED', tag: process.lockTag(locks.name ?? '') });
  for (const { locks: uses, status, sinceMs } of process.usage.trackedLocks) {
    if (status === undefined) continue;
    const state = status === 'PENDING' ? pending(session, sinceMs) : { status, tag: process.statementTag() };
    for (const use of uses) yield* described(use, state);
  }
}

function* serverLocks(session: LockingSession): Generator<SessionLockReport> {
  const { locks, process } = session;
  const granted = (name: string) => ({ type: 'SHARED', status: 'GRANTED', tag: process.lockTag(name) }) as const;
  if (locks.readLockName !== undefined) {
    yield { objectType: 'GLOBAL', ...granted(locks.readLockName) };
    yield { objectType: 'COMMIT', ...granted(locks.readLockName) };
  }
  if (locks.backupName !== undefined) yield { objectType: 'BACKUP LOCK', ...granted(locks.backupName) };
  // The state may begin with the progress of a command that runs many statements.
  const objectType = SERVER_LOCKS_BY_STAGE.get(process.stage().replace(/^.*: /, ''));
  if (objectType !== undefined)
    yield { objectType, type: locks.isLockingServer ? 'SHARED' : 'INTENTION_EXCLUSIVE', ...pending(session) };
}

function* userLocks(session: LockingSession): Generator<SessionLockReport> {
  const { server, process } = session;
  for (const { name, isGranted } of server.userLocks.locksOf(process.connectionId)) {
    const tag = process.lockTag(`user ${server.userLocks.grantOf(name)}`);
    const state: LockState = isGranted ? { status: 'GRANTED', tag } : pending(session);
    yield { objectType: 'USER LEVEL LOCK', type: 'EXCLUSIVE', name, ...state };
  }
}
