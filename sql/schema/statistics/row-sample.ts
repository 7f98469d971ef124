/**
 * Samples a table's rows for statistics. A small table is read completely. From a large one, runs of adjacent rows
 * ("pages") are chosen so that each row has the same probability.
 *
 * The storage cannot seek to the n-th row. For integer keys, short reads therefore first estimate how the rows are
 * distributed over the key range, each read probing the part whose row count is least certain. The pages are then
 * spread evenly over the estimated rows. With other keys, the table is scanned once.
 */

import {
  bytesOfPairs,
  commonPrefixLength,
  compareStrings,
  type Key,
  type KeyRange,
  type KvPair,
  nextKey,
  type Random,
  type YieldPoint,
} from '../../../base/index.ts';
import { PACKED_PAIRS, type Reader } from '../../../tikv-lite/index.ts';
import { firstPage } from '../../metadata/range-scans.ts';
import { distance, interpolateKey } from './key-space.ts';
import { EvenPageSampler, SAMPLE_BYTES, withoutLargeRows } from './spread-pages.ts';

/** If the expected row count exceeds the sample size by this factor, no attempt is made to read the whole table. */
const FULL_READ_MAX_RATIO = 1.5;
const PAGE_ROWS = 100;
/** The size limit of a page, which is fetched in one read. */
const PAGE_BYTES = 128 << 10;
/** The page size for rows that may be many megabytes each. */
const LARGE_ROWS_PER_PAGE = 8;
const MAX_PROBES = 200;
const PROBE_ROWS = 64;

export interface RowSample {
  /** Pages of adjacent rows, in key order. */
  readonly pages: readonly (readonly KvPair[])[];
  readonly sampledRows: number;
  /** The table's row count, which is exact if `isWhole`. */
  readonly rows: number;
  readonly isWhole: boolean;
  /** The average size of a key and its value. */
  readonly rowBytes: number;
}

export interface SamplingOptions {
  readonly reader: Reader;
  readonly range: KeyRange;
  readonly random: Random;
  /**
   * True if the record keys are integers, so that the distance between two keys bounds the number of rows between them.
   */
  readonly hasNumbers: boolean;
  /** Some of the rows may be many megabytes long. */
  readonly mayBeLarge: boolean;
  /** The sample size in rows. A smaller table is read completely. */
  readonly wantedRows: number;
  /** The current estimate of the table's row count. */
  readonly expectedRows?: number | undefined;
  /** Called between reads to yield to other work. An exception from it aborts the sampling. */
  readonly yieldPoint: YieldPoint;
  /** Receives the number of rows of each read. */
  readonly countRows?: ((rows: number) => void) | undefined;
}

export async function sampleRows(sampling: SamplingOptions): Promise<RowSample> {
  const { wantedRows, expectedRows = 0, hasNumbers } = sampling;
  const hasMore = hasNumbers && expectedRows > wantedRows * FULL_READ_MAX_RATIO;
  const pages: (readonly KvPair[])[] = [];
  let rows = 0;
  let bytes = 0;
  let start: Key = sampling.range.start;
  while (rows < wantedRows && bytes < SAMPLE_BYTES) {
    const page = await readPage(sampling, start, nextPageRowCount(rows, bytes));
    const last = page.at(-1);
    if (last === undefined)
      return { pages, sampledRows: rows, rows, isWhole: true, rowBytes: averageRowBytes(bytes, rows) };
    pages.push(withoutLargeRows(page));
    rows += page.length;
    bytes += bytesOfPairs(page);
    start = nextKey(last.key);
    if (hasMore) break;
  }
  if (hasNumbers) return sampleByProbing(sampling, averageRowBytes(bytes, rows));
  const perPage = nextPageRowCount(rows, bytes);
  return sampleByFullScan(sampling, start, new EvenPageSampler(pages, { rows, bytes }, { rows: wantedRows, perPage }));
}

function averageRowBytes(bytes: number, rows: number): number {
  return rows === 0 ? 0 : bytes / rows;
}

/** Returns the size of the next page. The first is short because the row size is still unknown. */
function nextPageRowCount(rows: number, bytes: number): number {
  return rows === 0 ? 8 : Math.max(1, Math.min(PAGE_ROWS, Math.floor(PAGE_BYTES / averageRowBytes(bytes, rows))));
}

async function readPage(
  { reader, range, yieldPoint, mayBeLarge, countRows }: SamplingOptions,
  start: Key,
  wantedRows: number,
): Promise<readonly KvPair[]> {
  await yieldPoint();
  const maxRows = mayBeLarge ? Math.min(LARGE_ROWS_PER_PAGE, wantedRows) : wantedRows;
  const scanner = reader.scan({ start, end: range.end }, { limit: maxRows });
  const page = await firstPage(scanner, maxRows);
  countRows?.(page.length);
  return page;
}

/* ------------------------------------------------------------------ large tables with non-integer keys */

/** Scans to the end. It keeps every second, then every fourth page and so on, to bound the sample size. */
async function sampleByFullScan(sampling: SamplingOptions, start: Key, spread: EvenPageSampler): Promise<RowSample> {
  const { reader, range, yieldPoint, mayBeLarge, countRows } = sampling;
  const perPage = spread.rowsPerPage;
  const scanner = reader.scan({ start, end: range.end }, {});
  try {
    for (let counted = spread.rows; ;) {
      countRows?.(spread.rows - counted);
      counted = spread.rows;
      await yieldPoint();
      const packed = mayBeLarge ? undefined : await scanner.nextPacked?.(PACKED_PAIRS);
      if (packed !== undefined) {
        spread.addPacked(packed);
        packed.release?.();
        continue;
      }
      const page = await scanner.next(mayBeLarge ? Math.min(LARGE_ROWS_PER_PAGE, perPage) : perPage);
      if (page.length === 0) break;
      spread.add(page);
    }
  } finally {
    scanner.close();
  }
  const sampledRows = spread.pages.reduce((sum, page) => sum + page.length, 0);
  const rowBytes = averageRowBytes(spread.bytes, spread.rows);
  return { pages: spread.pages, sampledRows, rows: spread.rows, isWhole: false, rowBytes };
}

/* ------------------------------------------------------------------ large tables with integer keys */

/** A key range that has not been probed, with the row density at each end. */
interface UnsampledGap {
  readonly from: Key;
  readonly to: Key;
  readonly densities: readonly [low: number, high: number];
}

/** A key range that was read, and its number of rows. */
interface KeyRangeProbe {
  readonly from: Key;
  readonly to: Key;
  readonly rows: number;
}

async function sampleByProbing(sampling: SamplingOptions, rowBytes: number): Promise<RowSample> {
  const keySpace = new KeySpace(sampling);
  await keySpace.probeRange();
  const { rows } = keySpace;
  const most = sampling.mayBeLarge ? LARGE_ROWS_PER_PAGE : PAGE_ROWS;
  const perPage = Math.max(1, Math.min(most, Math.floor(PAGE_BYTES / Math.max(1, rowBytes))));
  const budget = Math.min(sampling.wantedRows, SAMPLE_BYTES / Math.max(1, rowBytes));
  const count = Math.max(1, Math.floor(budget / perPage));
  const pages: (readonly KvPair[])[] = [];
  let sampledRows = 0;
  let bytes = 0;
  let end: Key | undefined;
  const take = (page: readonly KvPair[]): void => {
    if (page.length === 0) return;
    pages.push(withoutLargeRows(page));
    sampledRows += page.length;
    bytes += bytesOfPairs(page);
    end = page.at(-1)?.key;
  };
  // Stratified sampling: one random position in each equal slice of the rows. The first and last rows are always
  // included.
  for (let i = 0; i < count; i++) {
    const place = i === 0 ? sampling.range.start : keySpace.keyOfRow(((i + sampling.random.float()) / count) * rows);
    take(await readPage(sampling, end !== undefined && place <= end ? nextKey(end) : place, perPage));
  }
  // A whole page from the end would make the newest values look like a hundredth of the table.
  take(keySpace.tail.slice(-1).filter(({ key }) => end === undefined || key > end));
  return {
    pages,
    sampledRows,
    rows: Math.max(rows, sampledRows),
    isWhole: false,
    rowBytes: averageRowBytes(bytes, sampledRows),
  };
}

/** Estimates the density of keys in a range by probing it. */
class KeySpace {
  readonly #sampling: SamplingOptions;
  #commonPrefixLength = 0;
  /** The distance between the keys of two consecutive integers. */
  #adjacentKeyDistance = 1;
  readonly #probes: KeyRangeProbe[] = [];
  readonly #gaps: UnsampledGap[] = [];
  /** The last rows. */
  tail: readonly KvPair[] = [];
  /** In key order. */
  #orderedRanges: readonly KeyRangeProbe[] | undefined;

  constructor(sampling: SamplingOptions) {
    this.#sampling = sampling;
  }

  async probeRange(): Promise<void> {
    const { range, reader, mayBeLarge } = this.#sampling;
    const head = await readPage(this.#sampling, range.start, PROBE_ROWS);
    const probeRows = mayBeLarge ? LARGE_ROWS_PER_PAGE : PROBE_ROWS;
    const scanner = reader.scan(range, { reverse: true, limit: probeRows });
    const tail = [...(await firstPage(scanner, probeRows))].reverse();
    this.tail = tail;
    const [first, last] = [head[0], tail.at(-1)];
    if (first === undefined || last === undefined) return;
    this.#commonPrefixLength = commonPrefixLength(first.key, last.key);
    this.#adjacentKeyDistance = 256 ** (this.#commonPrefixLength - first.key.length);
    const start: KeyRangeProbe = { from: first.key, to: (head.at(-1) as KvPair).key, rows: head.length };
    const end: KeyRangeProbe = { from: (tail[0] as KvPair).key, to: last.key, rows: tail.length };
    this.#probes.push(start, end);
    this.#gaps.push({ from: start.to, to: end.from, densities: [this.#rowDensity(start), this.#rowDensity(end)] });
    for (let i = 0; i < MAX_PROBES; i++) {
      const widest = this.#mostUncertainGap();
      if (widest === undefined) return;
      await this.#probeGap(widest);
    }
  }

  /**
   * Returns the rows per unit of distance. The last of n rows is n − 1 steps from the first, plus half a step if the
   * probe started before the first. A probe may cover no distance, so the result is capped at one row per integer.
   */
  #rowDensity({ from, to, rows }: KeyRangeProbe, before = 0): number {
    const covered = Math.max(this.#adjacentKeyDistance, distance(from, to, this.#commonPrefixLength));
    return Math.min(Math.max(rows - 1 + before, rows / 2) / covered, 1 / this.#adjacentKeyDistance);
  }

  #rowsIn({ from, to, densities: [low, high] }: UnsampledGap): number {
    return (distance(from, to, this.#commonPrefixLength) * (low + high)) / 2;
  }

  /** Returns the most uncertain gap: a wide one whose ends differ most in density. */
  #mostUncertainGap(): number | undefined {
    const doubts = this.#gaps.map(
      ({ from, to, densities: [low, high] }) =>
        distance(from, to, this.#commonPrefixLength) * (Math.abs(low - high) + (low + high) / 8),
    );
    const most = Math.max(0, ...doubts);
    return most > 0 ? doubts.indexOf(most) : undefined;
  }

  async #probeGap(at: number): Promise<void> {
    const gap = this.#gaps[at] as UnsampledGap;
    const [low, high] = gap.densities;
    const middle = interpolateKey(gap.from, gap.to, 0.25 + this.#sampling.random.float() / 2);
    if (middle <= gap.from) {
      this.#gaps.splice(at, 1);
      return;
    }
    const page = await readPage(this.#sampling, middle, PROBE_ROWS);
    const inside = page.filter(({ key }) => key < gap.to);
    // If the page extends beyond the gap, it covers the gap's whole upper part.
    const isEnd = inside.length < page.length || page.length === 0;
    const to = isEnd ? gap.to : (inside.at(-1) as KvPair).key;
    const probe: KeyRangeProbe = { from: middle, to, rows: inside.length };
    const density = this.#rowDensity(probe, 0.5);
    this.#probes.push(probe);
    const before: UnsampledGap = { from: gap.from, to: middle, densities: [low, density] };
    const behind: UnsampledGap = { from: to, to: gap.to, densities: [density, high] };
    this.#gaps.splice(at, 1, before, ...(isEnd ? [] : [behind]));
  }

  get rows(): number {
    const seen = this.#probes.reduce((sum, { rows }) => sum + rows, 0);
    return Math.round(this.#gaps.reduce((sum, gap) => sum + this.#rowsIn(gap), seen));
  }

  /** Returns the approximate key of the n-th row. */
  keyOfRow(n: number): Key {
    this.#orderedRanges ??= [
      ...this.#probes,
      ...this.#gaps.map((gap): KeyRangeProbe => ({ from: gap.from, to: gap.to, rows: this.#rowsIn(gap) })),
    ].sort((left, right) => compareStrings(left.from, right.from));
    let passed = 0;
    for (const { from, to, rows } of this.#orderedRanges) {
      if (passed + rows >= n) return interpolateKey(from, to, rows === 0 ? 0 : (n - passed) / rows);
      passed += rows;
    }
    return this.#sampling.range.start;
  }
}
