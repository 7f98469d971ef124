/** Combines the counts of all stores into the load of each table and index, and a heat map of the busiest. */

import { memoized } from '../../base/index.ts';
import { partitionLeaves } from '../../engine/index.ts';
import { METADATA_TABLE_ID, OTHER_TABLE_ID } from '../../tikv-lite/index.ts';
import { type HeatGroup, type HeatMap, LIST_ROWS, type TableLoad } from '../reports/api.ts';
import { type HeatSnapshot, tableOrIndexKey } from '../reports/heat-history.ts';
import { matchesFilter, topByEach } from '../reports/lists.ts';
import { SAMPLE_INTERVAL_MS } from '../reports/samples.ts';
import { heatRowsOf, type TimedBins } from './key-ranges.ts';
import { Load, type TimeAxis } from './load-series.ts';
import type { FoundTable, TableNames } from './table-names.ts';

const MAX_COLUMNS = 90;
/** The heat map has this many tables and indexes for each of the measures. */
const MAX_GROUPS = 12;
/** The map does not wait longer for a store whose heartbeats have stopped, or whose clock is behind. */
const MAX_DELAY_MS = 60_000;

type Summaries = Pick<TableLoad, 'reads' | 'writes'>;

const MEASURES = (['reads', 'writes'] as const).flatMap((kind) =>
  (['total', 'peak', 'latest'] as const).map((rate) => (tally: Tally) => summariesOf(tally)[kind][rate]),
);

/** What a visitor may know. The labels of key ranges are values of the table. */
export interface HeatAccess {
  seesTable(database: string, table: string): boolean;
  readsTable(database: string, table: string): boolean;
  /** This covers the keys of dropped tables. */
  readonly readsEverything: boolean;
}

export interface StoreHistory {
  readonly address: string;
  /** A silent store has not responded to the latest request. */
  readonly state: 'current' | 'silent' | 'removed';
  /** Oldest first. */
  readonly rounds: readonly HeatSnapshot[];
}

export interface HeatRequest {
  readonly nowMs: number;
  readonly spanMs: number;
  readonly filter: string;
  readonly access: HeatAccess;
}

/** The load that belongs to no single table has an empty name. */
interface Title extends Pick<TableLoad, 'table' | 'index'> {
  readonly partition?: string | undefined;
  readonly found?: FoundTable;
}

/** The load of one title. A table that was truncated or rebuilt has had several ids. */
interface Tally {
  readonly title: Title;
  readonly load: Load;
  readonly bins: TimedBins[];
  summaries?: Summaries;
}

function titleOf(tableId: number, indexId: number, names: Pick<TableNames, 'find'>, access: HeatAccess): Title {
  if (tableId === METADATA_TABLE_ID || tableId === OTHER_TABLE_ID) return { table: '', index: String(tableId) };
  const found = names.find(tableId, indexId);
  const unnamedIndex = indexId === 0 ? '' : String(indexId);
  if (found === undefined || !access.seesTable(found.database, found.name))
    return { table: `Table ${tableId}`, index: unnamedIndex };
  const { indexes, partitioning } = found.info;
  const leaf = partitioning && partitionLeaves(partitioning).find(({ id }) => id === tableId);
  const part = leaf && partitioning?.partitions[leaf.partition];
  return {
    table: `${found.database}.${found.name}${found.isDropped ? ' (dropped)' : ''}`,
    index: indexId === 0 ? '' : (indexes.find(({ id }) => id === indexId)?.name ?? unnamedIndex),
    partition: leaf && (part?.subpartitions[leaf.subpartition] ?? part)?.name,
    found,
  };
}

/** The axis ends at the last time that every responding store has reported. */
function timeAxisOf(stores: readonly StoreHistory[], { nowMs, spanMs }: HeatRequest): TimeAxis {
  const columnMs = Math.ceil(spanMs / MAX_COLUMNS / SAMPLE_INTERVAL_MS) * SAMPLE_INTERVAL_MS;
  const columns = Math.ceil(spanMs / columnMs);
  const reportedMs = stores.flatMap(({ state, rounds }) => (state === 'current' && rounds.at(-1)?.atMs) || []);
  const lastMs = Math.max(nowMs - MAX_DELAY_MS, Math.min(nowMs, ...reportedMs));
  const endMs = Math.floor(lastMs / SAMPLE_INTERVAL_MS) * SAMPLE_INTERVAL_MS;
  const startMs = endMs - columns * columnMs;
  const firstMs = Math.min(
    endMs,
    ...stores.flatMap(({ rounds: [first] }) => (first ? first.atMs - first.intervalMs : [])),
  );
  return { startMs, columnMs, columns, knownMs: endMs - Math.max(startMs, firstMs) };
}

/** Is called once the load is complete. */
function summariesOf(tally: Tally): Summaries {
  return (tally.summaries ??= { reads: tally.load.summary('reads'), writes: tally.load.summary('writes') });
}

function groupOf({ title, load, bins }: Tally, access: HeatAccess): HeatGroup {
  const { table, index, partition, found } = title;
  const isReadable =
    access.readsEverything || (found?.isDropped === false && access.readsTable(found.database, found.name));
  const part = [partition === undefined ? [] : `partition ${partition}`, index === '' ? [] : `index ${index}`];
  return { table, part: part.flat().join(', '), rows: heatRowsOf(load, isReadable ? bins : [], found?.info) };
}

export function heatMapOf(
  stores: readonly StoreHistory[],
  names: Pick<TableNames, 'find'>,
  request: HeatRequest,
): HeatMap {
  const { filter, access } = request;
  const axis = timeAxisOf(stores, request);
  const endMs = axis.startMs + axis.columns * axis.columnMs;
  const [tables, partitions] = [new Map<string, Tally>(), new Map<string, Tally>()];
  /** For each id, the tally of the whole table or index, and that of the partition, which may be the same. */
  const talliesById = new Map<string, readonly [whole: Tally, part: Tally]>();
  const talliesOf = (tableId: number, indexId: number): readonly [Tally, Tally] =>
    memoized(talliesById, tableOrIndexKey(tableId, indexId), () => {
      const title = titleOf(tableId, indexId, names, access);
      const create = (): Tally => ({ title, load: new Load(axis), bins: [] });
      const key = `${title.table}\0${title.index}`;
      const whole = memoized(tables, key, create);
      return [
        whole,
        memoized(partitions, `${key}\0${title.partition}`, title.partition === undefined ? () => whole : create),
      ];
    });
  for (const { atMs, intervalMs, totals, parts } of stores.flatMap(({ rounds }) => rounds)) {
    const period = { fromMs: atMs - intervalMs, toMs: atMs };
    if (period.toMs <= axis.startMs || period.fromMs >= endMs) continue;
    for (const [tableId, indexId, reads, writes] of totals) {
      const [whole, part] = talliesOf(tableId, indexId);
      whole.load.add(period, reads, writes);
      if (part !== whole) part.load.add(period, reads, writes);
    }
    for (const heat of parts) talliesOf(heat.tableId, heat.indexId)[1].bins.push({ ...heat, ...period });
  }
  const matching = (tallies: ReadonlyMap<string, Tally>): Tally[] =>
    [...tallies.values()].filter(({ title }) => title.table !== '' && matchesFilter(filter, title.table, title.index));
  const loads = matching(tables);
  const isLate = ({ state, rounds }: StoreHistory): boolean =>
    state === 'current' ? rounds.slice(-1).some(({ atMs }) => atMs < endMs) : state === 'silent';
  return {
    ...axis,
    unreported: stores.filter(isLate).map(({ address }) => address),
    metadata: summariesOf(talliesOf(METADATA_TABLE_ID, 0)[0]),
    other: summariesOf(talliesOf(OTHER_TABLE_ID, 0)[0]),
    tables: topByEach(loads, LIST_ROWS, MEASURES).map((tally) => ({
      table: tally.title.table,
      index: tally.title.index,
      ...summariesOf(tally),
    })),
    matchingTables: loads.length,
    groups: topByEach(matching(partitions), MAX_GROUPS, MEASURES)
      .map((tally) => groupOf(tally, access))
      .sort((a, b) => a.table.localeCompare(b.table) || a.part.localeCompare(b.part)),
  };
}
