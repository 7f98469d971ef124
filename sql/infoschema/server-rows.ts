/** The information_schema tables about the server: character sets, engines, plugins, sessions and keywords. */

import { allCharsets, allCollations } from '../../engine/index.ts';
import { NONRESERVED_WORDS, RESERVED_WORDS } from '../../parser/index.ts';
import { capabilitiesOf } from '../metadata/storage-capabilities.ts';
import { binlogBytesAfter, fileNumber, readSlots } from '../schema/catalog/binlog-slots.ts';
import { runningJobsOf } from '../schema/catalog/job-list.ts';
import { locksOf } from '../schema/catalog/xa-records.ts';
import type { ProcessEntry } from '../session/cluster/gateway-group.ts';
import { ageSecondsOf, xidText } from '../session/state/xa-transactions.ts';
import { type RowProviders, type VirtualContext, type VirtualRow, visibleProcessFilter } from './virtual-rows.ts';

function* characterSets(): Generator<VirtualRow> {
  for (const { name, defaultCollation, description, maxBytes } of allCharsets()) {
    yield {
      CHARACTER_SET_NAME: name,
      DEFAULT_COLLATE_NAME: defaultCollation,
      DESCRIPTION: description,
      MAXLEN: maxBytes,
    };
  }
}

function* collations(): Generator<VirtualRow> {
  for (const collation of allCollations()) {
    yield {
      COLLATION_NAME: collation.name,
      CHARACTER_SET_NAME: collation.charset,
      ID: collation.id,
      IS_DEFAULT: collation.isDefault ? 'Yes' : '',
      IS_COMPILED: 'Yes',
      SORTLEN: collation.sortLength,
      PAD_ATTRIBUTE: collation.padSpace ? 'PAD SPACE' : 'NO PAD',
    };
  }
}

/** Tables may be declared with any engine, but all use the same transactional store, which is reported as InnoDB. */
const ENGINES: readonly VirtualRow[] = [
  {
    ENGINE: 'InnoDB',
    SUPPORT: 'DEFAULT',
    COMMENT: 'Supports transactions, row-level locking, and foreign keys',
    TRANSACTIONS: 'YES',
    XA: 'YES',
    SAVEPOINTS: 'YES',
  },
  {
    ENGINE: 'PERFORMANCE_SCHEMA',
    SUPPORT: 'YES',
    COMMENT: 'Performance Schema',
    TRANSACTIONS: 'NO',
    XA: 'NO',
    SAVEPOINTS: 'NO',
  },
];

function plugin(name: string, type: string, description: string): VirtualRow {
  return {
    PLUGIN_NAME: name,
    PLUGIN_VERSION: '1.0',
    PLUGIN_STATUS: 'ACTIVE',
    PLUGIN_TYPE: type,
    PLUGIN_TYPE_VERSION: '1.0',
    PLUGIN_LIBRARY: null,
    PLUGIN_LIBRARY_VERSION: null,
    PLUGIN_AUTHOR: 'Shoal',
    PLUGIN_DESCRIPTION: description,
    PLUGIN_LICENSE: 'Apache-2.0',
    LOAD_OPTION: 'FORCE',
  };
}

const PLUGINS: readonly VirtualRow[] = [
  plugin('binlog', 'STORAGE ENGINE', 'The global binary log'),
  plugin('mysql_native_password', 'AUTHENTICATION', 'Native MySQL authentication'),
  plugin('sha256_password', 'AUTHENTICATION', 'SHA256 password authentication'),
  plugin('caching_sha2_password', 'AUTHENTICATION', 'Caching sha2 authentication'),
  plugin('InnoDB', 'STORAGE ENGINE', 'Supports transactions, row-level locking, and foreign keys'),
];

async function processlist(context: VirtualContext): Promise<VirtualRow[]> {
  const entries = await context.server.gateways.processesOnPort();
  const states = await ddlProcessStates(context, entries);
  return entries.filter(visibleProcessFilter(context)).map((entry) => processRow(entry, states));
}

/** Returns the progress of running DDL statements by connection. Jobs are read only if such a statement is running. */
async function ddlProcessStates(
  { server }: VirtualContext,
  entries: readonly ProcessEntry[],
): Promise<ReadonlyMap<number, string>> {
  if (!entries.some(({ info }) => info !== null && /^\s*(alter|create|drop)\b/i.test(info))) return new Map();
  const jobs = await runningJobsOf(server.storage);
  return new Map(
    jobs.map(({ connectionId, rowCount }) => [
      connectionId,
      rowCount === 0 ? 'altering table' : `altering table (${rowCount} rows done)`,
    ]),
  );
}

/** A DDL statement that is waiting for a lock shows that wait instead of its progress. */
function ddlProcessState(altering: string | undefined, state = 'executing'): string {
  return altering === undefined || state.startsWith('Waiting') ? state : altering;
}

export function processRow(
  { id, user, host, database, command, seconds, state, info }: ProcessEntry,
  states?: ReadonlyMap<number, string>,
): VirtualRow {
  const STATE = command === 'Sleep' ? '' : ddlProcessState(states?.get(id), state);
  return { ID: id, USER: user, HOST: host, DB: database, COMMAND: command, TIME: seconds, STATE, INFO: info };
}

/** The connections of all gateways. */
async function clusterProcesslist(context: VirtualContext): Promise<VirtualRow[]> {
  const entries = await context.server.gateways.processes();
  const states = await ddlProcessStates(context, entries);
  return entries
    .filter(visibleProcessFilter(context))
    .map((entry) => ({ INSTANCE: entry.instance, ...processRow(entry, states) }));
}

/** Lists the clients that read the binlog through this server, and how far each lags. */
async function binlogReaders(context: VirtualContext): Promise<VirtualRow[]> {
  const { binlog, replicas, processes, env } = context.server;
  if (binlog === undefined || replicas.activeDumps.size === 0) return [];
  const files = await binlog.files();
  const mayRead = visibleProcessFilter(context);
  return [...replicas.activeDumps].flatMap(([id, { serverId, uuid, reader }]) => {
    const process = processes.find(id);
    if (process === undefined || !mayRead(process)) return [];
    const { file, position } = reader.position;
    const current = files.findIndex(({ name }) => name === file);
    const bytes = files.slice(Math.max(0, current)).reduce((sum, each) => sum + each.bytes, -position);
    return {
      ID: id,
      USER: process.user,
      HOST: process.host,
      SERVER_ID: serverId,
      REPLICA_UUID: uuid,
      FILE: file,
      POSITION: position,
      BEHIND_BYTES: Math.max(0, bytes),
      BEHIND_SECONDS: reader.secondsBehind(binlog, env.clock.nowMs()),
    };
  });
}

/** Lists the additional binlog streams, at the position of the transaction's snapshot or else at their end. */
async function binlogStreams({ server, statement }: VirtualContext): Promise<VirtualRow[]> {
  const { binlog, logSettings, processes } = server;
  const viewTs = processes.find(statement.evaluation.session.connectionId())?.transaction.viewTs;
  const rows: VirtualRow[] = [];
  for (const name of logSettings?.sides ?? []) {
    const status = await binlog?.status(viewTs, name);
    if (status === undefined) continue;
    const { file, position, executed } = status;
    rows.push({ NAME: name, FILE: file, POSITION: position, GTID_EXECUTED: executed.toString() });
  }
  return rows;
}

/** Lists the replication slots, which retain binlog files, and their progress. */
async function binlogSlots(context: VirtualContext): Promise<VirtualRow[]> {
  const { binlog, storage, env } = context.server;
  if (binlog === undefined) return [];
  const slots = await readSlots(storage);
  const files = slots.size > 0 ? await binlog.files() : [];
  const oldest = fileNumber(files[0]?.name ?? '');
  const secondsSince = (ms: number): number | null =>
    ms === 0 ? null : Math.max(0, Math.floor((env.clock.nowMs() - ms) / 1000));
  const mayRead = visibleProcessFilter(context);
  return [...slots]
    .filter(([user]) => mayRead({ user }))
    .map(([name, slot]) => {
      const behindBytes = binlogBytesAfter(slot, files);
      return {
        SLOT: name,
        STATE: fileNumber(slot.keptFrom) < oldest ? 'lost' : 'kept',
        FILE: slot.file,
        POSITION: slot.position,
        KEPT_FROM: slot.keptFrom,
        BEHIND_BYTES: behindBytes,
        BEHIND_SECONDS: behindBytes === 0 ? 0 : secondsSince(slot.seconds * 1000),
        IDLE_SECONDS: secondsSince(slot.seenMs),
      };
    });
}

async function preparedXaTransactions({ server, statement }: VirtualContext): Promise<VirtualRow[]> {
  if (!statement.access.hasGlobalPrivilege('XA_RECOVER_ADMIN', 'PROCESS')) return [];
  const records = await server.branches.prepared();
  const now = await server.storage.currentTs();
  const names = new Map<number, string>();
  for (const { info, tables } of records.length === 0 ? [] : server.sharedPlanner.schema().databases.values())
    for (const { id, name } of tables.values()) names.set(id, `${info.name}.${name}`);
  return records.map((record) => ({
    XID: xidText(record.xid),
    PREPARED_SECONDS: ageSecondsOf(record, now),
    STARTED_ON: record.address,
    TRX_ID: locksOf(record)?.startTs ?? null,
    LOCKED_KEYS: record.locks?.keyCount ?? 0,
    TABLE_NAMES: record.tables.flatMap(({ id }) => names.get(id) ?? []).join(','),
    BLOCKS_GC: !capabilitiesOf(server.storage).collectsPastPrepared && record.locks !== undefined ? 'YES' : 'NO',
  }));
}

function keywords(): VirtualRow[] {
  return [
    ...RESERVED_WORDS.map((word) => ({ WORD: word.toUpperCase(), RESERVED: 1 })),
    ...NONRESERVED_WORDS.map((word) => ({ WORD: word.toUpperCase(), RESERVED: 0 })),
  ].sort((left, right) => (left.WORD < right.WORD ? -1 : 1));
}

export const serverRows: RowProviders = {
  character_sets: characterSets,
  collations,
  collation_character_set_applicability: collations,
  engines: () => ENGINES,
  plugins: () => PLUGINS,
  prepared_xa_transactions: preparedXaTransactions,
  processlist,
  cluster_processlist: clusterProcesslist,
  binlog_readers: binlogReaders,
  binlog_slots: binlogSlots,
  binlog_streams: binlogStreams,
  keywords,
};
