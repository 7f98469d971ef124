/** Divides the load of one table or index into the rows of the heat map, one for each key range. */

import { groupBy } from '../../base/index.ts';
import type { TableInfo } from '../../engine/index.ts';
import type { HeatRow } from '../reports/api.ts';
import { binWidth, KEY_POSITION_PREFIX_BYTES, type TableOrIndexHeat } from '../reports/heat-history.ts';
import { Load, type Period, type TimeAxis } from './load-series.ts';

const MAX_ROWS = 16;
const HANDLE_BITS = 64n;
/** A smaller share of the load that no sample explains is an error of rounding. */
const MIN_UNSAMPLED_SHARE = 0.01;

/** The bins of one round. */
export type TimedBins = TableOrIndexHeat & Period;

function hasUnsignedHandle({ pkIsHandle, indexes, columns }: TableInfo): boolean {
  const offset = indexes.find(({ primary }) => primary)?.columns[0]?.columnOffset ?? -1;
  return pkIsHandle && columns[offset]?.type.unsigned === true;
}

function hexLabel(position: bigint, width: number): string {
  // The bytes in which the keys of a row may have any value are left out.
  const digits = 2 * Math.max(1, KEY_POSITION_PREFIX_BYTES - Math.floor(Math.log2(width) / 8));
  return `0x${position
    .toString(16)
    .padStart(2 * KEY_POSITION_PREFIX_BYTES, '0')
    .slice(0, digits)}…`;
}

function positionLabel(keys: TimedBins['keys'], position: bigint, width: number, table: TableInfo | undefined): string {
  if (keys === 'bytes') return hexLabel(position, width);
  // A store takes any primary key of eight bytes for an integer.
  if (keys === 'handle' && table?.isCommonHandle === true) {
    const droppedBits = HANDLE_BITS - BigInt(8 * KEY_POSITION_PREFIX_BYTES);
    return hexLabel(
      (position + 2n ** (HANDLE_BITS - 1n)) >> droppedBits,
      Math.max(1, width / 2 ** Number(droppedBits)),
    );
  }
  const isUnsigned = keys === 'handle' && table !== undefined && hasUnsignedHandle(table);
  return (isUnsigned ? BigInt.asUintN(Number(HANDLE_BITS), position) : position).toLocaleString('en-US');
}

/** The rounds have the same kind of positions. */
function rangesOf(rounds: readonly TimedBins[], axis: TimeAxis, table: TableInfo | undefined): [string, Load][] {
  let [first, last, width] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, 1];
  for (const round of rounds) {
    width = Math.max(width, round.width);
    for (const [bin] of round.bins)
      [first, last] = [Math.min(first, bin * round.width), Math.max(last, bin * round.width)];
  }
  width = binWidth(first, last, MAX_ROWS, width);
  const firstBin = Math.floor(first / width);
  const rows = Array.from({ length: Math.floor(last / width) - firstBin + 1 }, (_, at): [string, Load] => {
    const start = BigInt(firstBin + at) * BigInt(width);
    const [from, to] = [start, start + BigInt(width) - 1n].map((position) =>
      positionLabel(rounds[0]!.keys, position, width, table),
    );
    return [from === to ? `${from}` : `${from} – ${to}`, new Load(axis)];
  });
  for (const round of rounds) {
    for (const [bin, reads, writes] of round.bins)
      rows[Math.floor((bin * round.width) / width) - firstBin]![1].add(round, reads, writes);
  }
  // The unsigned handles from 2^63 up are stored before 0.
  const isUnsigned = rounds[0]?.keys === 'handle' && table !== undefined && hasUnsignedHandle(table);
  return isUnsigned && firstBin < 0 ? [...rows.slice(-firstBin), ...rows.slice(0, -firstBin)] : rows;
}

/** The rows add up to `total`. The last has no range if it is the load of which no key was sampled. */
export function heatRowsOf(total: Load, rounds: readonly TimedBins[], table: TableInfo | undefined): HeatRow[] {
  const byKind = groupBy(rounds, ({ keys }) => keys);
  const ranges = (['handle', 'integer', 'bytes'] as const).flatMap((keys) =>
    byKind.has(keys) ? rangesOf(byKind.get(keys)!, total.axis, table) : [],
  );
  // A scan from the start counts for the first range.
  for (const round of byKind.get('start') ?? [])
    for (const [, reads, writes] of round.bins) ranges[0]?.[1].add(round, reads, writes);
  const rows = ranges.map(([range, load]) => ({ range, reads: load.rates('reads'), writes: load.rates('writes') }));
  const unsampled = (kind: 'reads' | 'writes'): number[] =>
    total.rates(kind).map((rate, column) => {
      const rest = rows.reduce((left, row) => left - row[kind][column]!, rate);
      return rest > MIN_UNSAMPLED_SHARE * rate ? Number(rest.toPrecision(3)) : 0;
    });
  const rest = { range: '', reads: unsampled('reads'), writes: unsampled('writes') };
  return [...rest.reads, ...rest.writes].some((rate) => rate > 0) ? [...rows, rest] : rows;
}
