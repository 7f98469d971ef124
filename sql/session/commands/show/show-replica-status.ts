/** SHOW REPLICA STATUS with MySQL 8.0's columns. SHOW SLAVE STATUS returns the old column names. */

import { type Datum, fieldTypes, GtidSet, sqlErrors } from '../../../../engine/index.ts';
import type { ShowTarget } from '../../../../parser/index.ts';
import type { ChannelError } from '../../replication/channels/channel-records.ts';
import { type ChannelStatus, channelStatuses, gtidsOf } from '../../replication/channels/channel-status.ts';
import { ruleText } from '../../replication/channels/replication-filter.ts';
import { readThenCatchUp } from '../../state/replicated-changes.ts';
import type { SessionWith } from '../../state/session.ts';
import type { CommandResult } from '../command.ts';
import { addWarning, resultColumn, textColumn } from '../rows.ts';

type StatusSession = SessionWith<'accounts' | 'binlog' | 'channels'>;

type ColumnValueGetter = (status: ChannelStatus, executed: string) => Datum;
type Column = readonly [name: string, kind: 'text' | 'number', value: ColumnValueGetter];

const RECEIVER_STATES = { Yes: 'Waiting for source to send event', Connecting: 'Connecting to source', No: '' };

function text(name: string, value: ColumnValueGetter = () => ''): Column {
  return [name, 'text', value];
}

function number(name: string, value: ColumnValueGetter): Column {
  return [name, 'number', value];
}

function filterRuleColumn(name: string): Column {
  return text(name, ({ channel }) => ruleText(channel.filter, name.toUpperCase()));
}

function yesOrNo(value: boolean | number): string {
  return Number(value) === 1 ? 'Yes' : 'No';
}

/** Formats the time as YYMMDD hh:mm:ss, in UTC. */
function timeOf(error: ChannelError | undefined): string {
  return error === undefined
    ? ''
    : new Date(error.atMs).toISOString().slice(2, 19).replaceAll('-', '').replace('T', ' ');
}

function applierState({ channel, oldest, queuedBytes, remainingDelaySeconds }: ChannelStatus): string {
  if (!channel.applies) return '';
  if (remainingDelaySeconds !== undefined) return 'Waiting until SOURCE_DELAY seconds after source executed event';
  if (oldest !== undefined) return 'Applying batch of row changes';
  return queuedBytes > 0
    ? 'Reading event from the relay log'
    : 'Replica has read all relay log; waiting for more updates';
}

function receiverState({ receiver, isFull }: ChannelStatus): string {
  return receiver === 'Yes' && isFull
    ? 'Waiting for the replica SQL thread to free relay log space'
    : RECEIVER_STATES[receiver];
}

const COLUMNS: readonly Column[] = [
  text('Replica_IO_State', receiverState),
  text('Source_Host', ({ channel }) => channel.source.SOURCE_HOST),
  text('Source_User', ({ channel }) => channel.source.SOURCE_USER),
  number('Source_Port', ({ channel }) => channel.source.SOURCE_PORT),
  number('Connect_Retry', ({ channel }) => channel.source.SOURCE_CONNECT_RETRY),
  text('Source_Log_File', ({ received }) => received.file),
  number('Read_Source_Log_Pos', ({ received }) => received.position),
  text('Relay_Log_File'),
  number('Relay_Log_Pos', () => 0),
  text('Relay_Source_Log_File', ({ progress }) => progress.file),
  text('Replica_IO_Running', ({ receiver }) => receiver),
  text('Replica_SQL_Running', ({ channel }) => yesOrNo(channel.applies)),
  filterRuleColumn('Replicate_Do_DB'),
  filterRuleColumn('Replicate_Ignore_DB'),
  filterRuleColumn('Replicate_Do_Table'),
  filterRuleColumn('Replicate_Ignore_Table'),
  filterRuleColumn('Replicate_Wild_Do_Table'),
  filterRuleColumn('Replicate_Wild_Ignore_Table'),
  number('Last_Errno', ({ applierError }) => applierError?.errno ?? 0),
  text('Last_Error', ({ applierError }) => applierError?.message ?? ''),
  number('Skip_Counter', ({ progress }) => progress.skipEvents ?? 0),
  number('Exec_Source_Log_Pos', ({ progress }) => (progress.file === '' ? 0 : progress.position)),
  number('Relay_Log_Space', ({ queuedBytes }) => queuedBytes),
  text('Until_Condition', ({ channel }) => channel.until?.kind ?? 'None'),
  text('Until_Log_File', ({ channel: { until } }) => (until?.kind === 'Source' ? until.file : '')),
  number('Until_Log_Pos', ({ channel: { until } }) => (until?.kind === 'Source' ? until.position : 0)),
  text('Source_SSL_Allowed', ({ channel }) => yesOrNo(channel.source.SOURCE_SSL)),
  text('Source_SSL_CA_File', ({ channel }) => channel.source.SOURCE_SSL_CA),
  text('Source_SSL_CA_Path'),
  text('Source_SSL_Cert', ({ channel }) => channel.source.SOURCE_SSL_CERT),
  text('Source_SSL_Cipher', ({ channel }) => channel.source.SOURCE_SSL_CIPHER),
  text('Source_SSL_Key', ({ channel }) => channel.source.SOURCE_SSL_KEY),
  number('Seconds_Behind_Source', ({ lagSeconds }) => lagSeconds ?? null),
  text('Source_SSL_Verify_Server_Cert', ({ channel }) => yesOrNo(channel.source.SOURCE_SSL_VERIFY_SERVER_CERT)),
  number('Last_IO_Errno', ({ receiverError }) => receiverError?.errno ?? 0),
  text('Last_IO_Error', ({ receiverError }) => receiverError?.message ?? ''),
  number('Last_SQL_Errno', ({ applierError }) => applierError?.errno ?? 0),
  text('Last_SQL_Error', ({ applierError }) => applierError?.message ?? ''),
  text('Replicate_Ignore_Server_Ids', ({ channel }) => channel.source.IGNORE_SERVER_IDS.join(', ')),
  number('Source_Server_Id', ({ sourceId }) => sourceId),
  text('Source_UUID', ({ sourceUuid }) => sourceUuid),
  text('Source_Info_File'),
  number('SQL_Delay', ({ channel }) => channel.source.SOURCE_DELAY),
  number('SQL_Remaining_Delay', ({ remainingDelaySeconds }) => remainingDelaySeconds ?? null),
  text('Replica_SQL_Running_State', applierState),
  number('Source_Retry_Count', ({ channel }) => channel.source.SOURCE_RETRY_COUNT),
  text('Source_Bind'),
  text('Last_IO_Error_Timestamp', ({ receiverError }) => timeOf(receiverError)),
  text('Last_SQL_Error_Timestamp', ({ applierError }) => timeOf(applierError)),
  text('Source_SSL_Crl', ({ channel }) => channel.source.SOURCE_SSL_CRL),
  text('Source_SSL_Crlpath'),
  text('Retrieved_Gtid_Set', ({ receivedGtids }) => receivedGtids),
  text('Executed_Gtid_Set', (_, executed) => executed),
  number('Auto_Position', ({ channel }) => channel.source.SOURCE_AUTO_POSITION),
  filterRuleColumn('Replicate_Rewrite_DB'),
  text('Channel_Name', ({ channel }) => channel.name),
  text('Source_TLS_Version', ({ channel }) => channel.source.SOURCE_TLS_VERSION),
  text('Source_public_key_path', ({ channel }) => channel.source.SOURCE_PUBLIC_KEY_PATH),
  number('Get_Source_public_key', ({ channel }) => channel.source.GET_SOURCE_PUBLIC_KEY),
  text('Network_Namespace'),
];

function legacyColumnName(name: string): string {
  return name.replace('Get_Source', 'Get_master').replace('Source', 'Master').replace('Replica_', 'Slave_');
}

/** Throws error 3074 for an unknown channel. */
export async function showReplicaStatus(
  session: StatusSession,
  what: ShowTarget & { readonly kind: 'replica status' | 'slave status' },
): Promise<CommandResult> {
  if (what.kind === 'slave status')
    addWarning(session, sqlErrors.warnDeprecatedSyntax('SHOW SLAVE STATUS', 'SHOW REPLICA STATUS'));
  const name = what.channel?.toLowerCase();
  const all = await readThenCatchUp(session.server, channelStatuses(session.server));
  const shown = all.filter(({ channel }) => name === undefined || channel.name === name);
  if (shown.length === 0 && name !== undefined && name !== '') throw sqlErrors.slaveChannelDoesNotExist(name);
  // The channels' own sets cover what the binlog does not have yet, so the statement need not wait for it.
  const logged = session.server.binlog?.written.executed ?? GtidSet.empty;
  const executed = all.reduce((set, { progress }) => set.union(gtidsOf(progress.gtids)), logged).toString();
  const columns = COLUMNS.map(([title, kind]) => {
    const shownTitle = what.kind === 'slave status' ? legacyColumnName(title) : title;
    return kind === 'text'
      ? textColumn(shownTitle, 1024)
      : resultColumn(shownTitle, fieldTypes.bigint({ unsigned: true }));
  });
  const rows = shown.map((status) => COLUMNS.map(([, , value]) => value(status, executed)));
  return { columns, rows };
}
