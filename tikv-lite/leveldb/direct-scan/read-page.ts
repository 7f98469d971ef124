/**
 * Reads one batch of results for a scan that bypasses LevelDB's iterator. It merges the pending in-memory writes, the
 * WAL and all SSTable levels. The newest entry of each key wins.
 */

import { type Key, type KeyRange, keyToBytes, viewOf } from '../../../base/index.ts';
import { compareKeys, type KeyPlace } from '../../kv/entries.ts';
import type { PendingPair } from '../../kv/merge-scan.ts';
import { type PackedPage, PackedPairs } from '../../kv/packed-pairs.ts';
import type { LevelView } from './level-files.ts';
import { PendingSource, type Source, type Stretch, TableSource } from './sources.ts';

export interface PageLimits {
  readonly pairs: number;
  /** The page ends once its entries reach this size. */
  readonly bytes: number;
}

/** The pairs of `range` from its start on, as `view` has them under `pending`, which is in key order. */
export async function readPage(
  view: LevelView,
  pending: readonly PendingPair[],
  range: KeyRange,
  limits: PageLimits,
): Promise<PackedPage> {
  const page = new PackedPairs();
  const stretch = stretchOf(range);
  /** The newest first. */
  const sources: Source[] = [new PendingSource(page, pending, stretch)];
  for (const run of view.logs) {
    const source = run.source(page, range, stretch);
    if (source !== undefined) sources.push(source);
  }
  for (const level of view.levels) sources.push(new TableSource(page, level, stretch));
  const merge = new Merge(page, sources, stretch.shared, limits);
  for (let waiting = merge.run(); waiting !== undefined; waiting = merge.run()) await waiting.load();
  return { pairs: page, next: merge.next };
}

function stretchOf({ start, end }: KeyRange): Stretch {
  let shared = 0;
  while (end !== undefined && shared < start.length && start[shared] === end[shared]) shared++;
  return { start: placeOf(start), end: end === undefined ? undefined : placeOf(end), shared };
}

function placeOf(key: Key): KeyPlace {
  const bytes = keyToBytes(key);
  return { bytes, view: viewOf(bytes), keyStart: 0, keyEnd: bytes.length };
}

/**
 * A k-way merge that keeps its sources in a sorted array. Index entries are scattered over tables and WALs, so the
 * leading source usually has to be reinserted, but sources with many entries do not move far.
 */
class Merge {
  next: Key | undefined;
  readonly #page: PackedPairs;
  /** The rank of each source, with 0 for the newest. */
  readonly #ages: ReadonlyMap<Source, number>;
  /** The sources that are positioned at an entry, sorted by key. */
  readonly #order: Source[] = [];
  /** The sources that are not in `#order` yet. */
  readonly #outside: Source[];
  readonly #shared: number;
  readonly #limits: PageLimits;
  /** The size of the entries so far, including deletions. */
  #bytes = 0;

  constructor(page: PackedPairs, sources: readonly Source[], shared: number, limits: PageLimits) {
    this.#page = page;
    this.#ages = new Map(sources.map((source, age) => [source, age]));
    this.#outside = [...sources];
    this.#shared = shared;
    this.#limits = limits;
  }

  /** Fills the page. Returns a source that must be loaded first, or undefined once the page is complete. */
  run(): Source | undefined {
    const page = this.#page;
    const order = this.#order;
    const { pairs, bytes } = this.#limits;
    for (;;) {
      for (let source = this.#outside.at(-1); source !== undefined; source = this.#outside.at(-1)) {
        if (source.state === 'waiting') return source;
        this.#outside.pop();
        order.unshift(source);
        this.#settleFirst();
      }
      const first = order[0];
      if (first === undefined) return undefined;
      // At least one entry has been consumed, so the next page makes progress.
      if (page.count >= pairs || this.#bytes >= bytes) {
        this.next = first.bytes.toString('latin1', first.keyStart, first.keyEnd) as Key;
        return undefined;
      }
      this.#bytes += first.take(order[1], pairs - page.count, bytes - this.#bytes);
      this.#settleFirst();
    }
  }

  /** Reinserts the first source after it has advanced. */
  #settleFirst(): void {
    const order = this.#order;
    let moving = order[0]!;
    let at = 0;
    for (; moving.state === 'entry'; at++) {
      const other = order[at + 1];
      const difference = other === undefined ? -1 : compareKeys(moving, other, this.#shared);
      if (difference < 0) {
        order[at] = moving;
        return;
      }
      order[at] = other!;
      if (difference > 0) continue;
      // Skip the older entry of the same key.
      if (this.#ages.get(moving)! < this.#ages.get(other!)!) {
        order[at] = moving;
        moving = other!;
      }
      moving.next();
    }
    order.splice(at, 1);
    if (moving.state === 'waiting') this.#outside.push(moving);
  }
}
