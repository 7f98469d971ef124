/** Checks that a source can be followed, registers as its replica, and requests its binlog. */

import { ByteWriter } from '../../../../base/index.ts';
import { GtidSet, SqlError, sqlErrors } from '../../../../engine/index.ts';
import { Command } from '../../../protocol/mysql/wire/constants.ts';
import type { LogPosition } from '../../../statement/binary-log.ts';
import type { SourceConnection } from './source-connection.ts';

export interface ReplicaIdentity {
  readonly serverId: number;
  readonly uuid: string;
  readonly port: number;
}

export interface SourceIdentity {
  readonly serverId: number;
  /** Empty for MariaDB. */
  readonly uuid: string;
  /** The source's clock when it was asked, in Unix seconds. */
  readonly seconds: number;
}

export interface BinlogRequest {
  readonly replica: ReplicaIdentity;
  readonly sourceVersion: string;
  readonly heartbeatSeconds: number;
  /** The position to start at, or the GTIDs to leave out. */
  readonly from: LogPosition | GtidSet;
}

const BINLOG_THROUGH_GTID_FLAG = 4;
const MARIADB_CAPABILITY_GTID = 4;
const FIRST_POSITION = 4;
const MAX_POSITION = 2 ** 32 - 1;
const ACCESS_DENIED: ReadonlySet<number> = new Set([1045, 1227]);

/** The events follow on the connection. Throws error 13117 or 13120 if retrying cannot help. */
export async function requestBinlog(connection: SourceConnection, request: BinlogRequest): Promise<SourceIdentity> {
  const { replica, from } = request;
  const isMariaDb = request.sourceVersion.includes('MariaDB');
  const source = await checkSource(connection, request, isMariaDb);
  const period = Math.round(request.heartbeatSeconds * 1e9);
  await connection.query(
    `SET @master_binlog_checksum = 'CRC32', @source_binlog_checksum = 'CRC32',
      @master_heartbeat_period = ${period}, @source_heartbeat_period = ${period},
      @slave_uuid = '${replica.uuid}', @replica_uuid = '${replica.uuid}'
      ${isMariaDb ? `, @mariadb_slave_capability = ${MARIADB_CAPABILITY_GTID}` : ''}`,
  );
  await register(connection, replica);
  const out = new ByteWriter();
  if ('file' in from) {
    if (from.position > MAX_POSITION) throw sqlErrors.replicaFatal('A binlog position above 4 GB cannot be requested');
    out.u32le(from.position).u16le(0).u32le(replica.serverId).bytes(Buffer.from(from.file));
    connection.command(Command.BINLOG_DUMP, out.toBytes());
  } else {
    const gtids = (await gtidsDecodableBySource(connection, from)).toBytes();
    out.u16le(BINLOG_THROUGH_GTID_FLAG).u32le(replica.serverId).u32le(0).u64le(BigInt(FIRST_POSITION));
    connection.command(Command.BINLOG_DUMP_GTID, out.u32le(gtids.length).bytes(gtids).toBytes());
  }
  return source;
}

/** A source before MySQL 8.4 cannot decode a set with tags. A source that has no tagged GTIDs does not need them. */
async function gtidsDecodableBySource(connection: SourceConnection, gtids: GtidSet): Promise<GtidSet> {
  if (!gtids.hasTags) return gtids;
  const [executed] = await connection.query('SELECT @@GLOBAL.gtid_executed');
  return GtidSet.parse(executed ?? '')?.hasTags === true ? gtids : gtids.withoutTags();
}

async function checkSource(
  connection: SourceConnection,
  { replica, from }: BinlogRequest,
  isMariaDb: boolean,
): Promise<SourceIdentity> {
  const [seconds, serverId, format, uuid, gtidMode] = await connection.query(
    `SELECT UNIX_TIMESTAMP(NOW(6)), @@GLOBAL.server_id, @@GLOBAL.binlog_format${isMariaDb ? '' : ', @@GLOBAL.server_uuid, @@GLOBAL.gtid_mode'}`,
  );
  if (format !== 'ROW') {
    throw sqlErrors.replicaFatal(
      `The source has binlog_format = ${format}, and Shoal applies only row format. Run SET GLOBAL binlog_format = 'ROW' on the source and reconnect its clients.`,
    );
  }
  if (Number(serverId) === replica.serverId) {
    throw sqlErrors.replicaFatal(
      'The replica I/O thread stops because source and replica have equal MySQL server ids; these ids must be different for replication to work. Run SET GLOBAL server_id on one of them.',
    );
  }
  if (uuid === replica.uuid) {
    throw sqlErrors.replicaFatal(
      'The replica I/O thread stops because source and replica have equal MySQL server UUIDs; these UUIDs must be different for replication to work.',
    );
  }
  if (!('file' in from) && gtidMode !== 'ON') {
    const reason = isMariaDb
      ? 'is MariaDB, whose GTIDs are not supported'
      : `has GTID_MODE = ${gtidMode} instead of ON`;
    throw sqlErrors.replicaFatal(
      `The replication receiver thread cannot start in AUTO_POSITION mode: the source ${reason}. Use SOURCE_LOG_FILE and SOURCE_LOG_POS.`,
    );
  }
  return { serverId: Number(serverId), uuid: uuid ?? '', seconds: Number(seconds) };
}

async function register(connection: SourceConnection, { serverId, port }: ReplicaIdentity): Promise<void> {
  // The host, user and password that a replica may report are empty.
  const body = new ByteWriter().u32le(serverId).u8(0).u8(0).u8(0).u16le(port).u32le(0).u32le(0);
  connection.command(Command.REGISTER_REPLICA, body.toBytes());
  try {
    await connection.read();
  } catch (error) {
    if (!(error instanceof SqlError) || !ACCESS_DENIED.has(error.errno)) throw error;
    throw sqlErrors.sourceCommandFailed('COM_REGISTER_REPLICA, which needs the REPLICATION SLAVE privilege,', error);
  }
}
