/** Describes the metadata locks of a session in MySQL's terms. */

import type { TableLockUse } from '../../statement/usage.ts';
import type { MetadataLockReport, Process } from '../monitoring/process-list.ts';
import type { ServerContext } from './server-context.ts';

/** The parts of a session that hold locks or wait for them. */
interface LockingSession {
  readonly server: Pick<ServerContext, 'sharedPlanner' | 'userLocks'>;
  readonly process: Process;
  readonly locks: {
    readonly tableLocks: readonly TableLockUse[];
    readonly keepsOthersFromWriting: boolean;
    readonly backupName: string | undefined;
    readonly isLockingServer: boolean;
  };
}

type SessionLockReport = Omit<MetadataLockReport, 'connectionId' | 'user'>;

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

function tableLocks({ server, locks, process: { transaction, usage } }: LockingSession): SessionLockReport[] {
  const { catalog } = server.sharedPlanner;
  const schema = catalog.snapshot();
  const held = transaction.open === undefined ? [] : catalog.locks.metadataLocks.locksHeldBy(transaction.open);
  const shared = held.map(
    ({ id, mode }): TableLockUse => ({ tableId: id, type: mode === 'read' ? 'SHARED_READ' : 'SHARED_WRITE' }),
  );
  const granted = { locks: [...shared, ...locks.tableLocks], status: 'GRANTED' } as const;
  return [granted, ...usage.trackedLocks].flatMap(({ locks: uses, status }) =>
    uses.flatMap(({ tableId, type }): SessionLockReport[] => {
      const table = schema.tableById(tableId);
      if (table === undefined || status === undefined) return [];
      return [{ objectType: 'TABLE', schema: schema.databaseOf(table)?.info.name, name: table.name, type, status }];
    }),
  );
}

function* serverLocks({ locks, process }: LockingSession): Generator<SessionLockReport> {
  if (locks.keepsOthersFromWriting) {
    yield { objectType: 'GLOBAL', type: 'SHARED', status: 'GRANTED' };
    yield { objectType: 'COMMIT', type: 'SHARED', status: 'GRANTED' };
  }
  if (locks.backupName !== undefined) yield { objectType: 'BACKUP LOCK', type: 'SHARED', status: 'GRANTED' };
  const objectType = SERVER_LOCKS_BY_STAGE.get(process.stage());
  if (objectType !== undefined)
    yield { objectType, type: locks.isLockingServer ? 'SHARED' : 'INTENTION_EXCLUSIVE', status: 'PENDING' };
}

function* userLocks({ server, process: { connectionId } }: LockingSession): Generator<SessionLockReport> {
  const lock = { objectType: 'USER LEVEL LOCK', type: 'EXCLUSIVE' } as const;
  for (const { name, isGranted } of server.userLocks.locksOf(connectionId))
    yield { ...lock, name, status: isGranted ? 'GRANTED' : 'PENDING' };
}
