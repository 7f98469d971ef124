/**
 * SHOW statements for the binlog, its replicas, and this server's replica status. As in MySQL
 * 8.0, the deprecated spellings return the old column names.
 */

import { type Datum, fieldTypes, SqlError, sqlErrors, withNullable } from '../../../../engine/index.ts';
import type { ShowLimit, ShowTarget } from '../../../../parser/index.ts';
import { BINLOG_UNWRITABLE, type BinaryLog, type LogStatus } from '../../../statement/binary-log.ts';
import type { ResultColumn } from '../../../statement/result.ts';
import type { ResultDestination, Session, SessionWith } from '../../state/session.ts';
import type { CommandResult } from '../command.ts';
import { addWarning, batchOf, resultColumn, sendRows, textColumn } from '../rows.ts';

type StatusSession = SessionWith<'binlog'>;

const ROWS_PER_BATCH = 256;

function text(name: string, length: number): ResultColumn {
  return resultColumn(name, withNullable(fieldTypes.varchar(length), false));
}

function number(name: string): ResultColumn {
  return resultColumn(name, withNullable(fieldTypes.bigint({ unsigned: true }), false));
}

function smallNumber(name: string): ResultColumn {
  return resultColumn(name, withNullable(fieldTypes.int({ unsigned: true }), false));
}

const STATUS_COLUMNS = [
  text('File', 512),
  number('Position'),
  text('Binlog_Do_DB', 255),
  text('Binlog_Ignore_DB', 255),
  textColumn('Executed_Gtid_Set', 65_535),
];
const LOG_COLUMNS = [text('Log_name', 255), number('File_size'), text('Encrypted', 3)];
const EVENT_COLUMNS = [
  text('Log_name', 255),
  number('Pos'),
  text('Event_type', 20),
  smallNumber('Server_id'),
  number('End_log_pos'),
  textColumn('Info', 65_535),
];

function replicaColumns(server: string, source: string, uuid: string): readonly ResultColumn[] {
  return [smallNumber(server), text('Host', 255), smallNumber('Port'), smallNumber(source), text(uuid, 36)];
}

const COLUMNS = {
  replicas: replicaColumns('Server_Id', 'Source_Id', 'Replica_UUID'),
  'slave hosts': replicaColumns('Server_id', 'Master_id', 'Slave_UUID'),
} as const;

export async function showReplicas(
  session: SessionWith<'gateways'>,
  kind: 'replicas' | 'slave hosts',
): Promise<CommandResult> {
  if (kind === 'slave hosts') addWarning(session, sqlErrors.warnDeprecatedSyntax('SHOW SLAVE HOSTS', 'SHOW REPLICAS'));
  const sourceId = session.server.globals.number('server_id');
  const replicas = await session.server.gateways.replicas();
  const rows = replicas.map(({ serverId, host, port, uuid }) => [serverId, host, port, sourceId, uuid]);
  return { columns: COLUMNS[kind], rows };
}

/** Returns the binlog's status. If its disk is full, that is the position which it has reached, with a warning. */
async function statusForDiagnosis(session: Session, binlog: BinaryLog): Promise<LogStatus> {
  try {
    return await binlog.status();
  } catch (error) {
    if (!(error instanceof SqlError && error.message.includes(BINLOG_UNWRITABLE)) || binlog.written.file === '')
      throw error;
    addWarning(session, error);
    return binlog.written;
  }
}

/** A client that holds locks or a snapshot pairs the position with the rows that it reads, so it must be exact. */
function needsExactPosition({ transaction, locks, server }: StatusSession): boolean {
  return transaction.inTransaction || locks.hasTables || server.sharedPlanner.catalog.locks.serverLocks.isClosed;
}

export async function showBinlogStatus(session: StatusSession): Promise<CommandResult> {
  const { binlog } = session.server;
  const at = session.transaction.mode.past?.ts;
  const isExact = at !== undefined || needsExactPosition(session);
  const status = binlog && (await (isExact ? binlog.status(at) : statusForDiagnosis(session, binlog)));
  const rows = status?.file ? [[status.file, status.position, '', '', status.executed.toString()]] : [];
  return { columns: STATUS_COLUMNS, rows };
}

export async function showBinlogFiles(session: SessionWith<'binlog'>): Promise<CommandResult> {
  const { binlog } = session.server;
  if (binlog === undefined || (await statusForDiagnosis(session, binlog)).file === '')
    throw sqlErrors.noBinaryLogging();
  const files = await binlog.files('', { mayLag: true });
  const rows = files.map(({ name, bytes }) => [name, bytes, 'No']);
  return { columns: LOG_COLUMNS, rows };
}

/** SHOW BINLOG EVENTS. It streams the events of the named file, or of the first file. */
export async function sendBinlogEvents(
  session: SessionWith<'binlog'>,
  { file, position, limit }: ShowTarget & { readonly kind: 'binlog events' | 'relaylog events' },
  answer: ResultDestination,
): Promise<void> {
  const { binlog } = session.server;
  if (binlog === undefined || (await binlog.status()).file === '')
    return sendRows(session, { columns: EVENT_COLUMNS, rows: [] }, answer);
  const lines = binlog.events({
    ...(file === undefined ? {} : { file }),
    ...(position === undefined ? {} : { position: Number(position) }),
  });
  const { writer, more } = answer;
  let hasColumns = false;
  for await (const rows of eventRowBatches(session, lines, limit)) {
    if (!hasColumns) writer.columns(EVENT_COLUMNS, more);
    hasColumns = true;
    await writer.rows(batchOf(EVENT_COLUMNS, rows));
  }
  if (!hasColumns) writer.columns(EVENT_COLUMNS, more);
  session.state.rowCount = -1;
  writer.end(session.state.warningCount, more);
}

async function* eventRowBatches(
  session: Session,
  lines: ReturnType<BinaryLog['events']>,
  { offset, count }: ShowLimit = { offset: 0, count: Number.POSITIVE_INFINITY },
): AsyncGenerator<Datum[][]> {
  let rows: Datum[][] = [];
  let seen = 0;
  if (count === 0) return;
  for await (const { file, position, type, serverId, end, info } of lines) {
    if (++seen <= offset) continue;
    rows.push([file, position, type, serverId, end, info]);
    if (seen === offset + count) break;
    if (rows.length < ROWS_PER_BATCH) continue;
    session.checkKilled();
    yield rows;
    rows = [];
  }
  if (rows.length > 0) yield rows;
}
