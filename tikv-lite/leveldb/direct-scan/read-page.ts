/** One page out of everything that knows something of a range: of each key the newest word counts. */

import { type Key, type KeyRange, keyToBytes, viewOf } from '../../../base/index.ts';
import { compareKeys, type KeyPlace } from '../../kv/entries.ts';
import type { PendingPair } from '../../kv/merge-scan.ts';
import { type PackedPage, PackedPairs } from '../../kv/packed-pairs.ts';
import type { LevelView } from './level-files.ts';
import { PendingSource, type Source, type Stretch, TableSource } from './sources.ts';

export interface PageLimits {
  readonly pairs: number;
  /** The page ends once reading on from its first entry has taken so much. */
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
 * Keeps the sources in the order of their keys. Entries of an index lie scattered over tables and logs, so the source that
 * gave the last entry mostly has to find its place anew; those with many entries do not go far.
 */
class Merge {
  next: Key | undefined;
  readonly #page: PackedPairs;
  /** The newest first. */
  readonly #ages: ReadonlyMap<Source, number>;
  /** Those that stand at an entry, by key. */
  readonly #order: Source[] = [];
  /** Those that have no place yet. */
  readonly #outside: Source[];
  readonly #shared: number;
  readonly #limits: PageLimits;
  /** Of the entries so far, deletions included. */
  #bytes = 0;

  constructor(page: PackedPairs, sources: readonly Source[], shared: number, limits: PageLimits) {
    this.#page = page;
    this.#ages = new Map(sources.map((source, age) => [source, age]));
    this.#outside = [...sources];
    this.#shared = shared;
    this.#limits = limits;
  }

  /** Fills the page. Answers a source that has to be loaded before it can go on, undefined once the page is done. */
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
      // At least one entry is left behind, or whoever asks for the next page would get this one again.
      if (page.count >= pairs || this.#bytes >= bytes) {
        this.next = first.bytes.toString('latin1', first.keyStart, first.keyEnd) as Key;
        return undefined;
      }
      this.#bytes += first.take(order[1], pairs - page.count, bytes - this.#bytes);
      this.#settleFirst();
    }
  }

  /** The first source has gone on: puts it where it belongs now. */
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
      // What an older one says of the same key does not count.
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
