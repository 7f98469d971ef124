/** Combines the key statistics of all stores into a heat map, with a row for each key range and a column for each period. */

import { appendTo, sum } from '../../base/index.ts';
import { partitionLeaves, type TableInfo } from '../../engine/index.ts';
import type { tablesById } from '../../sql/index.ts';
import type { HeatGroup, HeatMap } from '../reports/api.ts';
import {
  binWidth,
  type HeatSnapshot,
  KEY_POSITION_PREFIX_BYTES,
  METADATA_TABLE_ID,
  OTHER_TABLE_ID,
  type TableOrIndex,
  type TableOrIndexHeat,
  tableOrIndexKey,
} from '../reports/heat-history.ts';
import { SAMPLE_INTERVAL_MS } from '../reports/samples.ts';

const MAX_COLUMNS = 90;
const MAX_ROW_GROUPS = 24;
const MAX_ROWS_IN_GROUP = 16;

type Tables = ReturnType<typeof tablesById>;

/** What a visitor may know. The labels of key ranges are values of the table. */
export interface HeatAccess {
  seesTable(database: string, table: string): boolean;
  readsTable(database: string, table: string): boolean;
  /** This covers the keys of dropped tables. */
  readonly readsEverything: boolean;
}

interface NamedTable {
  readonly name: string;
  readonly isReadable: boolean;
  readonly info: TableInfo;
  readonly partition: string | undefined;
}

/** The statistics of one part in one round. */
interface TimedHeat extends TableOrIndexHeat {
  readonly fromMs: number;
  readonly toMs: number;
}

type TimeAxis = Omit<HeatMap, 'groups'>;

/** Returns the visible tables by the ids under which their keys are stored. */
function tablesByPhysicalId(tables: Tables, access: HeatAccess): ReadonlyMap<number, NamedTable> {
  const named = new Map<number, NamedTable>();
  for (const { database, info } of tables.values()) {
    if (!access.seesTable(database, info.name)) continue;
    const isReadable = access.readsTable(database, info.name);
    const [name, { partitioning }] = [`${database}.${info.name}`, info];
    named.set(info.id, { name, isReadable, info, partition: undefined });
    for (const { id, partition, subpartition } of partitioning === undefined ? [] : partitionLeaves(partitioning)) {
      const part = partitioning?.partitions[partition];
      named.set(id, { name, isReadable, info, partition: (part?.subpartitions[subpartition] ?? part)?.name });
    }
  }
  return named;
}

function titleOf({ tableId, indexId }: TableOrIndex, tables: ReadonlyMap<number, NamedTable>): Omit<HeatGroup, 'rows'> {
  if (tableId === METADATA_TABLE_ID) return { table: 'Metadata', part: '' };
  if (tableId === OTHER_TABLE_ID) return { table: 'Other', part: '' };
  const { name = `Table ${tableId}`, info, partition } = tables.get(tableId) ?? {};
  const index = info?.indexes.find(({ id }) => id === indexId)?.name ?? indexId;
  const parts = [partition === undefined ? [] : `partition ${partition}`, indexId === 0 ? [] : `index ${index}`];
  return { table: name, part: parts.flat().join(', ') };
}

function keyRangeLabel({ keys }: TableOrIndex, bin: number, width: number): string {
  if (keys === 'start') return '';
  const first = BigInt(bin) * BigInt(width);
  // The bytes in which the keys of a row may have any value are left out.
  const digits = 2 * Math.max(1, KEY_POSITION_PREFIX_BYTES - Math.floor(Math.log2(width) / 8));
  const [from, to] = [first, first + BigInt(width) - 1n].map((position) =>
    keys === 'integer'
      ? position.toLocaleString('en-US')
      : `0x${position
          .toString(16)
          .padStart(2 * KEY_POSITION_PREFIX_BYTES, '0')
          .slice(0, digits)}…`,
  );
  return from === to ? `${from}` : `${from} – ${to}`;
}

/** Combines the rows of two kinds of keys in one table or index. Scans from its start are added to its first row. */
function mergeHeatMapRows(upper: HeatGroup['rows'], lower: HeatGroup['rows']): HeatGroup['rows'] {
  const [[first, ...others], [scans]] = [upper, lower];
  if (first === undefined || scans?.range !== '') return [...upper, ...lower];
  const add = (kind: 'reads' | 'writes'): number[] => first[kind].map((value, at) => value + (scans[kind][at] ?? 0));
  return [{ range: first.range, reads: add('reads'), writes: add('writes') }, ...others];
}

function heatMapRows(rounds: readonly TimedHeat[], { startMs, columnMs, columns }: TimeAxis): HeatGroup['rows'] {
  let [first, last, width] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, 1];
  for (const round of rounds) {
    width = Math.max(width, round.width);
    for (const [bin] of round.bins)
      [first, last] = [Math.min(first, bin * round.width), Math.max(last, bin * round.width)];
  }
  width = binWidth(first, last, MAX_ROWS_IN_GROUP, width);
  const firstBin = Math.floor(first / width);
  const rows = Array.from({ length: Math.floor(last / width) - firstBin + 1 }, (_, at) => ({
    range: keyRangeLabel(rounds[0]!, firstBin + at, width),
    reads: new Array<number>(columns).fill(0),
    writes: new Array<number>(columns).fill(0),
  }));
  for (const { fromMs, toMs, bins, width: ownWidth } of rounds) {
    // The heartbeats of a store are not aligned with the columns, so a round is divided among those that it overlaps.
    for (let column = Math.max(0, Math.floor((fromMs - startMs) / columnMs)); column < columns; column++) {
      const columnStartMs = startMs + column * columnMs;
      const overlapMs = Math.min(toMs, columnStartMs + columnMs) - Math.max(fromMs, columnStartMs);
      if (overlapMs <= 0) break;
      const perSecond = (overlapMs / (toMs - fromMs)) * (1000 / columnMs);
      for (const [bin, reads, writes] of bins) {
        const row = rows[Math.floor((bin * ownWidth) / width) - firstBin]!;
        row.reads[column]! += reads * perSecond;
        row.writes[column]! += writes * perSecond;
      }
    }
  }
  const rounded = (values: readonly number[]): number[] => values.map((value) => Number(value.toPrecision(3)));
  return rows.map(({ range, reads, writes }) => ({ range, reads: rounded(reads), writes: rounded(writes) }));
}

/** Adds up the rows of all key ranges. */
function wholeRow(rows: HeatGroup['rows'], { columns }: TimeAxis): HeatGroup['rows'] {
  const total = (kind: 'reads' | 'writes'): number[] =>
    Array.from({ length: columns }, (_, at) => sum(rows.map((row) => row[kind][at] ?? 0)));
  return [{ range: '', reads: total('reads'), writes: total('writes') }];
}

/** Returns the heat map of the busiest tables and indexes during the last `spanMs`. */
export function heatMapOf(
  rounds: readonly HeatSnapshot[],
  tables: Tables,
  nowMs: number,
  spanMs: number,
  access: HeatAccess,
): HeatMap {
  const columnMs = Math.ceil(spanMs / MAX_COLUMNS / SAMPLE_INTERVAL_MS) * SAMPLE_INTERVAL_MS;
  const columns = Math.ceil(spanMs / columnMs);
  // Every store has reported the time up to one heartbeat interval ago.
  const endMs = Math.floor(nowMs / SAMPLE_INTERVAL_MS - 1) * SAMPLE_INTERVAL_MS;
  const axis = { startMs: endMs - columns * columnMs, columnMs, columns };
  const parts = new Map<string, TimedHeat[]>();
  for (const { atMs, intervalMs, parts: heats } of rounds) {
    if (atMs <= axis.startMs || atMs - intervalMs >= endMs) continue;
    for (const heat of heats) {
      appendTo(parts, tableOrIndexKey(heat), { ...heat, fromMs: atMs - intervalMs, toMs: atMs });
    }
  }
  const named = tablesByPhysicalId(tables, access);
  const rowsOf = (list: readonly TimedHeat[]): HeatGroup['rows'] => {
    const rows = heatMapRows(list, axis);
    return access.readsEverything || named.get(list[0]!.tableId)?.isReadable === true ? rows : wholeRow(rows, axis);
  };
  const busiest = [...parts.values()]
    .map((list) => ({ list, load: sum(list.flatMap(({ bins }) => bins.map(([, reads, writes]) => reads + writes))) }))
    .sort((a, b) => b.load - a.load)
    .slice(0, MAX_ROW_GROUPS)
    .map(({ list }) => ({ ...list[0]!, ...titleOf(list[0]!, named), rows: rowsOf(list) }))
    .sort(
      (a, b) =>
        Number(b.tableId > 0) - Number(a.tableId > 0) ||
        a.table.localeCompare(b.table) ||
        a.part.localeCompare(b.part) ||
        a.keys.localeCompare(b.keys),
    );
  const groups: HeatGroup[] = [];
  for (const { table, part, rows } of busiest) {
    const last = groups.at(-1);
    const upper = last?.table === table && last.part === part ? groups.pop()?.rows : undefined;
    groups.push({ table, part, rows: mergeHeatMapRows(upper ?? [], rows) });
  }
  return { ...axis, groups };
}
