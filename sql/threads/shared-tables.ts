/** The system tables whose rows each SQL thread keeps for its own sessions. A query collects and merges those of all threads. */

import { defined, memoized, type ValueOrPromise } from '../../base/index.ts';
import { type DateTime, type Datum, findTimeZone, UTC } from '../../engine/index.ts';
import type { RowProvider, ShownServices, VirtualContext, VirtualRow } from '../infoschema/virtual-rows.ts';
import type { ProviderDecorator } from '../infoschema/virtual-schemas.ts';
import { pack, unpack } from '../offload/packing.ts';
import { TableUsages } from '../session/monitoring/table-usage.ts';
import type { LinkedPeers } from './linked-peers.ts';

const [ROWS_TOPIC, USAGE_TOPIC] = ['system table', 'table usage'];

/** By table, the columns that identify a row. Rows that have equal ones are added up. */
const SUMMED_TABLES: Readonly<Record<string, readonly string[]>> = {
  accounts: ['USER', 'HOST'],
  users: ['USER'],
  hosts: ['HOST'],
  events_statements_summary_by_account_by_event_name: ['USER', 'HOST', 'EVENT_NAME'],
  events_statements_summary_by_user_by_event_name: ['USER', 'EVENT_NAME'],
  events_statements_summary_by_host_by_event_name: ['HOST', 'EVENT_NAME'],
  events_statements_summary_global_by_event_name: ['EVENT_NAME'],
  events_errors_summary_global_by_error: ['ERROR_NUMBER'],
  resource_use: ['RESOURCE_GROUP_NAME'],
};

/** Each row of these belongs to one thread. */
const LISTED_TABLES: ReadonlySet<string> = new Set([
  'performance_schema.processlist',
  'performance_schema.events_statements_current',
  'performance_schema.events_statements_history',
  'performance_schema.events_transactions_current',
  'performance_schema.session_connect_attrs',
  'performance_schema.session_account_connect_attrs',
  'performance_schema.status_by_thread',
  'information_schema.binlog_readers',
  'mysql.tidb_runaway_queries',
]);

/** The first thread has the caches, and measures the process. */
const TABLE_OF_FIRST_THREAD = 'memory_summary_global_by_event_name';

/** All that these tables need to know of the statement. */
interface RowsRequest {
  readonly table: string;
  readonly selected: readonly string[];
  readonly account: string | undefined;
  readonly seesAllProcesses: boolean;
  readonly timeZone: string;
}

type SentUsage = readonly [
  tableId: number,
  writes: Readonly<Record<'insert' | 'update' | 'delete', number>>,
  indexes: readonly (readonly [name: string | null, rows: number, scans: number])[],
];

function requestOf(table: string, { selected, statement: { access, evaluation } }: VirtualContext): RowsRequest {
  const seesAllProcesses = access.hasGlobalPrivilege('PROCESS');
  return {
    table,
    selected: [...selected],
    account: access.account,
    seesAllProcesses,
    timeZone: evaluation.timeZone.name,
  };
}

function contextOf(
  server: ShownServices,
  { selected, account, seesAllProcesses, timeZone }: RowsRequest,
): VirtualContext {
  const access = { account, hasGlobalPrivilege: (name: string) => name === 'PROCESS' && seesAllProcesses };
  const zone = timeZone === 'SYSTEM' ? server.systemTimeZone : findTimeZone(timeZone);
  const statement = { access, evaluation: { timeZone: zone ?? UTC } };
  return { server, selected: new Set(selected), statement } as unknown as VirtualContext;
}

function combined(column: string, one: Datum, other: Datum): Datum {
  if (one === null || other === null || typeof one === 'string') return one ?? other;
  if (column.endsWith('_SEEN'))
    return (one as DateTime).compare(other as DateTime) < 0 === (column === 'FIRST_SEEN') ? one : other;
  const [left, right] = [one, other] as [number | bigint, number | bigint];
  if (/^(MIN|MAX)_/.test(column)) return left < right === column.startsWith('MIN') ? left : right;
  return typeof left === 'number' && typeof right === 'number'
    ? left + right
    : BigInt.asUintN(64, BigInt(left) + BigInt(right));
}

function summed(rows: readonly VirtualRow[], keys: readonly string[]): Iterable<VirtualRow> {
  const sums = new Map<string, Record<string, Datum>>();
  for (const row of rows) {
    const sum = memoized(sums, JSON.stringify(keys.map((key) => row[key])), (): Record<string, Datum> => ({}));
    for (const [column, value] of Object.entries(row))
      sum[column] = keys.includes(column) ? value : combined(column, sum[column] ?? null, value);
    const { SUM_TIMER_WAIT: total, COUNT_STAR: count } = sum;
    if (total !== undefined && count !== row['COUNT_STAR'])
      sum['AVG_TIMER_WAIT'] = BigInt(total as bigint) / BigInt(count as number);
  }
  return sums.values();
}

function sentUsages({ status }: ShownServices): readonly SentUsage[] {
  return Array.from(status.tables.entries, ([tableId, { indexes, ...writes }]) => [
    tableId,
    writes,
    Array.from(indexes, ([name, { rows, scans }]) => [name, rows, scans] as const),
  ]);
}

function withUsages(context: VirtualContext, sent: readonly SentUsage[]): VirtualContext {
  const tables = new TableUsages();
  for (const [tableId, writes, indexes] of sent) {
    const usage = tables.of(tableId);
    for (const kind of ['insert', 'update', 'delete'] as const) usage[kind] += writes[kind];
    for (const [name, rows, scans] of indexes) {
      usage.index(name).rows += rows;
      usage.index(name).scans += scans;
    }
  }
  const status: ShownServices['status'] = Object.create(context.server.status, { tables: { value: tables } });
  return { ...context, server: { ...context.server, status } };
}

export function sharedSystemTables(server: ShownServices, peers: LinkedPeers): ProviderDecorator {
  const providers = new Map<string, RowProvider>();
  peers.answer(USAGE_TOPIC, () => sentUsages(server));
  peers.answer(ROWS_TOPIC, async (request: RowsRequest) => {
    const provider = defined(providers.get(request.table), 'all threads have the same tables');
    return pack([...(await provider(contextOf(server, request)))]);
  });
  const collecting = (schema: string, name: string, provider: RowProvider): RowProvider | undefined => {
    const table = `${schema}.${name}`;
    if (name.startsWith('table_io_waits_summary_'))
      return async (context) =>
        provider(
          withUsages(context, [sentUsages(server), ...(await peers.askAll<readonly SentUsage[]>(USAGE_TOPIC))].flat()),
        );
    const keys = SUMMED_TABLES[name];
    if (keys === undefined && !LISTED_TABLES.has(table) && name !== TABLE_OF_FIRST_THREAD) return undefined;
    providers.set(table, provider);
    if (name === TABLE_OF_FIRST_THREAD)
      return async (context) => unpack<VirtualRow[]>(await peers.askFirst(ROWS_TOPIC, requestOf(table, context)));
    return async (context) => {
      const others = await peers.askAll<Uint8Array>(ROWS_TOPIC, requestOf(table, context));
      const rows = [...(await provider(context)), ...others.flatMap((bytes) => unpack<VirtualRow[]>(bytes))];
      return keys === undefined ? rows : summed(rows, keys);
    };
  };
  return (schema, name, provider) => {
    const shared = collecting(schema, name, provider);
    if (shared === undefined) return provider;
    return (context): ValueOrPromise<Iterable<VirtualRow>> => (peers.hasOthers ? shared(context) : provider(context));
  };
}
