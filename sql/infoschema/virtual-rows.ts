/** Row providers for virtual tables. A provider returns records keyed by column name, in scan order. */

import type { ValueOrPromise } from '../../base/index.ts';
import { type ColumnInfo, DateTime, type Datum, sqlErrors, type TableInfo, type TimeZone } from '../../engine/index.ts';
import type { CatalogSnapshot } from '../schema/catalog/catalog-snapshot.ts';
import type { PushedFilters } from '../schema/catalog/virtual-schema.ts';
import type { StatisticsManager } from '../schema/statistics/statistics-manager.ts';
import type { ClusterList } from '../session/cluster/gateway-group.ts';
import type { CommonServices, ServerContext } from '../session/state/server-context.ts';
import type { StatementContext } from '../statement/statement-context.ts';

/** The services whose state the system tables show. */
export type ShownServices = CommonServices &
  Pick<
    ServerContext,
    | 'accounts'
    | 'activities'
    | 'address'
    | 'binlog'
    | 'branches'
    | 'channels'
    | 'clockHistory'
    | 'cluster'
    | 'columnar'
    | 'deadlocks'
    | 'gateways'
    | 'logSettings'
    | 'logs'
    | 'members'
    | 'memoryBudget'
    | 'persisted'
    | 'processes'
    | 'replicas'
    | 'resources'
    | 'settings'
    | 'status'
    | 'summaries'
    | 'systemTimeZone'
    | 'threads'
    | 'userLocks'
  >;

/** The state that a provider can read. */
export interface VirtualContext {
  readonly server: ShownServices;
  readonly catalog: CatalogSnapshot;
  readonly statement: StatementContext;
  /** A provider may leave out the rows that these filters reject. */
  readonly filters: PushedFilters;
  /** The names of the columns that the statement reads. A provider may leave out the others. */
  readonly selected: ReadonlySet<string>;
  /** The next AUTO_INCREMENT value of a stored table. */
  nextId(table: TableInfo): ValueOrPromise<bigint>;
  /** Table statistics. */
  readonly statistics: Pick<StatisticsManager, 'summary' | 'histograms' | 'freshness'>;
}

/** Returns a filter for the connections that the user may see. Those of other users require PROCESS. */
export function visibleProcessFilter({
  statement: { access },
}: VirtualContext): (process: { readonly user: string }) => boolean {
  if (access.hasGlobalPrivilege('PROCESS')) return () => true;
  const own = access.account?.slice(0, access.account.lastIndexOf('@'));
  return ({ user }) => user === own;
}

/** Returns the entries of the gateways that have reported, and warns of the others. */
export function entriesOrWarning<Entry>(
  { entries, unreported }: ClusterList<Entry>,
  { statement }: VirtualContext,
): ClusterList<Entry>['entries'] {
  for (const address of unreported) {
    const { errno, message } = sqlErrors.unknownError(
      `the rows of gateway ${address} are missing, because it did not respond or the upgrade is not finished`,
    );
    statement.warn({ level: 'Warning', errno, message });
  }
  return entries;
}

export type VirtualRow = Readonly<Record<string, Datum>>;

export type RowProvider = (context: VirtualContext) => ValueOrPromise<Iterable<VirtualRow>>;

/** Providers by lower-case table name; tables without one are empty. */
export type RowProviders = Readonly<Record<string, RowProvider>>;

/** The function that computes each column from the object that a row describes. It returns undefined to omit the value. */
export type ColumnGetters<T> = Readonly<Record<string, (item: T, context: VirtualContext) => Datum | undefined>>;

/** Returns a function that builds the record of an object, and computes only the columns that the statement reads. */
export function rowBuilder<T>(context: VirtualContext, columns: ColumnGetters<T>): (item: T) => VirtualRow {
  const selected = [...context.selected].flatMap((name) => {
    const compute = columns[name];
    return compute === undefined ? [] : [{ name, compute }];
  });
  return (item) => {
    const row: Record<string, Datum> = {};
    for (const { name, compute } of selected) {
      const value = compute(item, context);
      if (value !== undefined) row[name] = value;
    }
    return row;
  };
}

/** Returns the value for a NOT NULL column that a provider omits. */
function emptyValue(typeClass: TableInfo['columns'][number]['type']['class']): Datum {
  switch (typeClass) {
    case 'string':
      return '';
    case 'bytes':
      return new Uint8Array(0);
    case 'int':
    case 'real':
    case 'enum':
    case 'set':
    case 'time':
      return 0;
    default:
      return null;
  }
}

/**
 * Converts records to rows with the values of `columns`. ENUM and SET values are given as text. Other properties are not
 * read, so an expensive one can be a getter.
 */
export function* rowsInColumnOrder(
  columns: readonly ColumnInfo[],
  records: Iterable<VirtualRow>,
): Generator<readonly Datum[]> {
  const fields = columns.map(({ name, type }) => ({
    name,
    type,
    empty: type.nullable ? null : emptyValue(type.class),
  }));
  for (const record of records) {
    yield fields.map(({ name, type, empty }) => {
      const value = record[name];
      if (value === undefined) return empty;
      return typeof value === 'string' ? valueOfText(value, type) : value;
    });
  }
}

function valueOfText(text: string, type: ColumnInfo['type']): Datum {
  if (type.class === 'enum') return type.elements.indexOf(text) + 1;
  if (type.class === 'set') return setValueToBitmask(text, type.elements);
  return type.class === 'bytes' ? Buffer.from(text, 'utf8') : text;
}

function setValueToBitmask(text: string, elements: readonly string[]): number {
  let mask = 0;
  for (const word of text.split(',')) {
    const at = elements.indexOf(word);
    if (at >= 0) mask += 2 ** at;
  }
  return mask;
}

/** Converts an instant to the wall clock time of a zone. */
export function zonedTime(micros: number, zone: TimeZone): DateTime | null {
  return DateTime.fromEpochMicros(micros + zone.offsetSecondsAt(micros) * 1_000_000) ?? null;
}

/** Returns the time in the session's zone, in whole seconds. */
export function timeOf(epochMs: number, { statement }: VirtualContext): DateTime | null {
  return zonedTime(Math.floor(epochMs / 1000) * 1_000_000, statement.evaluation.timeZone);
}

/** Like `timeOf`, where 0 stands for an unknown time. */
export function localTime(epochMs: number, zone: TimeZone): DateTime | null {
  return epochMs === 0 ? null : zonedTime(Math.floor(epochMs / 1000) * 1_000_000, zone);
}
