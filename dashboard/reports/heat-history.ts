/**
 * Records which tables, indexes and key ranges a store reads and writes, for the last hour. The totals of each table and
 * index are counted. Their distribution over keys is estimated from the keys that are sampled for load-based splits.
 *
 * Within a table or index, a key has a numeric position. Positions are counted in bins whose width is a power of two, so
 * the bins of different rounds and stores nest exactly.
 */

import { appendTo, type Clock, decodeInt64, groupBy, type Key, sum } from '../../base/index.ts';
import { HANDLE_START, INDEX_VALUES_START, indexIdOfKey, isIndexKey, tableIdOfKey } from '../../engine/index.ts';
import {
  type FlowListener,
  METADATA_TABLE_ID,
  OTHER_TABLE_ID,
  type TableCounter,
  TableTraffic,
} from '../../tikv-lite/index.ts';
import { HISTORY_RETENTION_MS, SAMPLE_INTERVAL_MS } from './samples.ts';

const MAX_BINS = 32;
/** The busiest tables and indexes of a round. The others are counted together. */
export const MAX_TABLES_AND_INDEXES = 256;
/** The busiest of those also have their key ranges recorded. */
const MAX_WITH_KEY_RANGES = 32;
/** Beyond this number of sampled keys in a round, only every nth is used. */
const MAX_SAMPLES = 4096;
/** Heartbeats are more frequent during a recovery. */
const MAX_HEAT_SNAPSHOTS = (2 * HISTORY_RETENTION_MS) / SAMPLE_INTERVAL_MS;
const INTEGER_BYTES = 8;
/** A column of a key begins with a type flag, which is inverted if it is descending. An integer handle has none. */
const [SIGNED_FLAG, UNSIGNED_FLAG, LAST_FLAG] = [3, 4, 10];
/** The number of leading bytes that give the position of a key that does not begin with an integer. */
export const KEY_POSITION_PREFIX_BYTES = 6;

/** The rows of a table or partition, or one of its indexes. */
export interface TableOrIndex {
  readonly tableId: number;
  /** 0 for the rows. */
  readonly indexId: number;
  /**
   * A position is the row's handle as a signed integer, the integer in the key's first column, or else the key's leading
   * bytes. A scan from the start has the lowest possible key, which would stretch the range, so it gets no position.
   */
  readonly keys: 'handle' | 'integer' | 'bytes' | 'start';
}

export interface TableOrIndexHeat extends TableOrIndex {
  /** Bin `n` has the positions from `n * width` up to `(n + 1) * width`. */
  readonly width: number;
  readonly bins: readonly (readonly [bin: number, keysRead: number, keysWritten: number])[];
}

export type TrafficTotal = readonly [tableId: number, indexId: number, keysRead: number, keysWritten: number];

export interface HeatSnapshot {
  readonly atMs: number;
  readonly intervalMs: number;
  readonly totals: readonly TrafficTotal[];
  /** The bins of a table or index add up to its total, unless no key of that kind of load was sampled. */
  readonly parts: readonly TableOrIndexHeat[];
}

interface TrafficSample {
  readonly position: number;
  readonly reads: number;
  readonly writes: number;
}

type KeyLocation = TableOrIndex & Pick<TrafficSample, 'position'>;

const METADATA_LOCATION: KeyLocation = { tableId: METADATA_TABLE_ID, indexId: 0, keys: 'start', position: 0 };

export function tableOrIndexKey(tableId: number, indexId: number): string {
  return `${tableId} ${indexId}`;
}

/** Returns the smallest power of two, from `width` up, that covers the positions with at most `maxBins` bins. */
export function binWidth(first: number, last: number, maxBins: number, width = 1): number {
  let wide = width;
  while (Math.floor(last / wide) - Math.floor(first / wide) >= Math.max(2, maxBins)) wide *= 2;
  return wide;
}

function bytesAsNumber(key: Key, start: number, length: number): number {
  let value = 0;
  for (let at = start; at < start + length; at++) value = value * 256 + key.charCodeAt(at);
  return value;
}

function locate(key: Key): KeyLocation {
  const tableId = tableIdOfKey(key);
  if (tableId === undefined) return METADATA_LOCATION;
  const indexId = isIndexKey(key) ? indexIdOfKey(key) : 0;
  const start = indexId === 0 ? HANDLE_START : INDEX_VALUES_START;
  const at = (keys: TableOrIndex['keys'], position: number | bigint): KeyLocation => ({
    tableId,
    indexId,
    keys,
    position: Number(position),
  });
  // The bound of a scan can be shorter or longer than a stored key.
  const [flag, padded] = [key.charCodeAt(start), key.padEnd(start + 1 + INTEGER_BYTES, '\0') as Key];
  const isLowest = (from: number): boolean => bytesAsNumber(padded, from, INTEGER_BYTES) === 0;
  if (key.length <= start + 1 || isLowest(flag === SIGNED_FLAG ? start + 1 : start)) return at('start', 0);
  const hasNoFlag = key.length === start + INTEGER_BYTES || (flag > LAST_FLAG && flag < 0xff - LAST_FLAG);
  if (indexId === 0 && hasNoFlag) return at('handle', decodeInt64(padded, start));
  if (flag === SIGNED_FLAG) return at('integer', decodeInt64(padded, start + 1));
  if (flag === UNSIGNED_FLAG) return at('integer', bytesAsNumber(padded, start + 1, INTEGER_BYTES));
  return at('bytes', bytesAsNumber(padded, start, KEY_POSITION_PREFIX_BYTES));
}

export function rounded(value: number): number {
  return value === 0 ? 0 : Number(value.toPrecision(3));
}

function heatOf({ tableId, indexId, keys }: TableOrIndex, points: readonly TrafficSample[]): TableOrIndexHeat {
  const first = points.reduce((least, { position }) => Math.min(least, position), Number.POSITIVE_INFINITY);
  const last = points.reduce((most, { position }) => Math.max(most, position), first);
  const width = binWidth(first, last, MAX_BINS);
  const bins = new Map<number, [reads: number, writes: number]>();
  for (const { position, reads, writes } of points) {
    const bin = Math.floor(position / width);
    const [readsBefore, writesBefore] = bins.get(bin) ?? [0, 0];
    bins.set(bin, [readsBefore + reads, writesBefore + writes]);
  }
  const counts = Array.from(bins, ([bin, [reads, writes]]) => [bin, rounded(reads), rounded(writes)] as const);
  return { tableId, indexId, keys, width, bins: counts };
}

/** Returns the sampled keys by table or index. Each stands for an equal share of its region's load. */
function samplesByTableOrIndex(
  regions: Parameters<FlowListener>[0],
): ReadonlyMap<string, (KeyLocation & TrafficSample)[]> {
  const found = new Map<string, (KeyLocation & TrafficSample)[]>();
  const step = Math.ceil(sum(regions.map(({ samples }) => samples.length)) / MAX_SAMPLES);
  for (const { flow, samples } of regions) {
    for (const isWrite of [false, true]) {
      const used = samples.filter((sample) => sample.isWrite === isWrite).filter((_, at) => at % step === 0);
      const [reads, writes] = isWrite ? [0, flow.keysWritten / used.length] : [flow.keysRead / used.length, 0];
      for (const { key } of used) {
        const located = locate(key);
        appendTo(found, tableOrIndexKey(located.tableId, located.indexId), { ...located, reads, writes });
      }
    }
  }
  return found;
}

/** Divides the counts of a table or index among its sampled keys. */
function keyRangesOf(
  counter: TableCounter,
  samples: readonly (KeyLocation & TrafficSample)[],
): readonly TableOrIndexHeat[] {
  const scaleOf = (kind: 'reads' | 'writes'): number =>
    counter[kind] / (sum(samples.map((sample) => sample[kind])) || 1);
  const [readScale, writeScale] = [scaleOf('reads'), scaleOf('writes')];
  const scaled = samples
    .map((sample) => ({ ...sample, reads: sample.reads * readScale, writes: sample.writes * writeScale }))
    .filter(({ reads, writes }) => reads + writes > 0);
  return Array.from(groupBy(scaled, ({ keys }) => keys).values(), (points) => heatOf(points[0]!, points));
}

function totalsOf(busiestFirst: readonly TableCounter[]): readonly TrafficTotal[] {
  const [kept, rest] = [busiestFirst.slice(0, MAX_TABLES_AND_INDEXES), busiestFirst.slice(MAX_TABLES_AND_INDEXES)];
  const totals = kept.map(({ tableId, indexId, reads, writes }): TrafficTotal => [tableId, indexId, reads, writes]);
  if (rest.length === 0) return totals;
  return [...totals, [OTHER_TABLE_ID, 0, sum(rest.map(({ reads }) => reads)), sum(rest.map(({ writes }) => writes))]];
}

export class HeatHistory {
  /** The store counts in it. */
  readonly traffic = new TableTraffic();
  readonly #clock: Pick<Clock, 'nowMs'>;
  #snapshots: HeatSnapshot[] = [];

  constructor(clock: Pick<Clock, 'nowMs'>) {
    this.#clock = clock;
  }

  readonly record: FlowListener = (regions, intervalMs) => {
    const atMs = this.#clock.nowMs();
    const counters = this.traffic.take().toSorted((a, b) => b.reads + b.writes - a.reads - a.writes);
    const samples = samplesByTableOrIndex(regions);
    const parts = counters
      .slice(0, MAX_WITH_KEY_RANGES)
      .flatMap((counter) => keyRangesOf(counter, samples.get(tableOrIndexKey(counter.tableId, counter.indexId)) ?? []));
    this.#snapshots.push({ atMs, intervalMs: Math.round(intervalMs), totals: totalsOf(counters), parts });
    this.#snapshots = this.since(atMs - HISTORY_RETENTION_MS).slice(-MAX_HEAT_SNAPSHOTS);
  };

  /** Returns the rounds after a Unix time, oldest first. */
  since(sinceMs: number): readonly HeatSnapshot[] {
    return this.#snapshots.filter(({ atMs }) => atMs > sinceMs);
  }
}
