/**
 * Handles the replication commands COM_REGISTER_SLAVE, COM_BINLOG_DUMP and COM_BINLOG_DUMP_GTID. As in MySQL, a replica
 * passes further options in user variables, such as @source_heartbeat_period.
 */

import { reportIfBug } from '../../../base/index.ts';
import { type Datum, SqlError, sqlErrors } from '../../../engine/index.ts';
import type { DumpCommand, ReplicaRegistration } from '../../protocol/mysql/session-port.ts';
import type { BinaryLog, DumpClient, DumpRequest, LogPosition } from '../../statement/binary-log.ts';
import type { PrivilegeRequirement } from '../../statement/required-privileges.ts';
import { BinlogDumpReader } from '../replication/binlog-reader.ts';
import type { Session, SessionWith } from '../state/session.ts';
import { snapshotTimestamp } from '../state/stale-reads.ts';
import { statementFilterOf } from './replica-selection.ts';

type DumpSession = SessionWith<'binlog' | 'clockHistory' | 'gateways' | 'logSettings' | 'replicas'>;

const REGISTER_PRIVILEGES: readonly PrivilegeRequirement[] = [
  { kind: 'everywhere', privileges: ['REPLICATION SLAVE'] },
];
const DUMP_PRIVILEGES: readonly PrivilegeRequirement[] = [{ kind: 'global', anyOf: ['REPLICATION SLAVE'] }];

const NANOSECONDS_PER_MS = 1e6;

/** Reads a user variable that has both a new and an old name. Clients may set either or both. */
function replicaVariable(session: Session, suffix: string, prefixes: readonly string[] = ['source', 'master']): Datum {
  const values = prefixes.map((prefix) => session.state.userVariables.get(`${prefix}_${suffix}`).value);
  return values.find((value) => value !== null) ?? null;
}

function text(value: Datum): string {
  return value instanceof Uint8Array ? Buffer.from(value).toString() : String(value ?? '');
}

function uuidOf(session: Session): string {
  return text(replicaVariable(session, 'uuid', ['replica', 'slave'])).toLowerCase();
}

function checksumOf(session: Session): DumpRequest['checksum'] {
  const value = replicaVariable(session, 'binlog_checksum');
  if (value === null) return undefined;
  return text(value).toUpperCase() === 'CRC32' ? 'CRC32' : 'NONE';
}

function heartbeatMs(session: Session): number {
  const nanoseconds = Number(text(replicaVariable(session, 'heartbeat_period')));
  return nanoseconds > 0 ? Math.max(1, Math.round(nanoseconds / NANOSECONDS_PER_MS)) : 0;
}

/**
 * Resolves the start position. A file name of `@` plus a time or TSO means the position after all commits up to then,
 * and `@` alone means the end of the binlog. Throws error 1236 for an invalid time or one before the oldest file.
 */
async function startPositionOf(
  session: SessionWith<'clockHistory'>,
  binlog: BinaryLog,
  { file, position }: DumpCommand,
): Promise<LogPosition> {
  if (!file.startsWith('@')) return { file, position };
  try {
    const place = await binlog.status(await snapshotTimestamp(session, file.slice(1)));
    const { written } = binlog;
    const isEnd = place.file === written.file && place.position === written.position;
    if (isEnd || place.purged.isEmpty || !place.purged.contains(place.executed)) {
      return { file: place.file, position: place.position };
    }
  } catch (error) {
    throw error instanceof SqlError ? sqlErrors.sourceFatalErrorReadingBinlog(error.message) : error;
  }
  throw sqlErrors.sourceFatalErrorReadingBinlog(`The binary log does not reach back to ${file.slice(1)}`);
}

export function registerReplica(session: SessionWith<'replicas'>, replica: ReplicaRegistration): void {
  session.access.check(REGISTER_PRIVILEGES);
  session.server.replicas.register(session.process.connectionId, { ...replica, uuid: uuidOf(session) });
}

export async function dumpLog(session: DumpSession, command: DumpCommand, open: () => DumpClient): Promise<void> {
  session.access.check(DUMP_PRIVILEGES);
  const { binlog, replicas, gateways, globals, logSettings } = session.server;
  const client = open();
  if (binlog === undefined) throw sqlErrors.sourceFatalErrorReadingBinlog('Binary log is not open');
  const { serverId, gtids, waits } = command;
  const identity = { uuid: uuidOf(session), serverId };
  // Another gateway may have set the replica's selection a moment ago.
  await logSettings?.refresh();
  const isMariaDb = session.state.userVariables.get('mariadb_slave_capability').value !== null;
  const request: DumpRequest = {
    ...(await startPositionOf(session, binlog, command)),
    ...{ gtids, waits },
    checksum: checksumOf(session),
    isMariaDb,
    // Replicas reconnect by themselves, whereas other consumers may stop at an error.
    onLag: identity.uuid !== '' || isMariaDb ? 'fail' : undefined,
    heartbeatMs: heartbeatMs(session),
    filterStatement: statementFilterOf(globals, identity),
  };
  const startedTs = await gateways.replicaStartTs();
  const reader = new BinlogDumpReader(client, request, session.transfers);
  session.process.reader = reader;
  replicas.startDump(session.process.connectionId, { ...identity, reader, startedTs });
  // Errors are ignored, because an unreachable gateway cannot keep a dump connection alive.
  gateways.announceReplica(identity, startedTs).catch(reportIfBug);
  try {
    await reader.read(binlog);
  } finally {
    session.process.reader = undefined;
    replicas.remove(session.process.connectionId);
  }
}
