/**
 * The inputs of a scan that reads LevelDB's files directly: SSTables, the WAL and the pending in-memory writes. Each
 * source yields its entries in key order, and adds them to the scan result as offsets into its buffer.
 */

import { bytesOfPairs, viewOf } from '../../../base/index.ts';
import { type Entries, findEntry, findNext, type KeyPlace, NO_VIEW, PLACES } from '../../kv/entries.ts';
import { type PendingPair, TOMBSTONE } from '../../kv/merge-scan.ts';
import type { PackedPairs } from '../../kv/packed-pairs.ts';
import type { Segment } from './segment.ts';
import type { OpenTable, Table } from './table-segments.ts';

/** The range of a page: the keys from `start` up to but excluding `end`, which all share their first `shared` bytes. */
export interface Stretch {
  readonly start: KeyPlace;
  /** Undefined where there is none. */
  readonly end: KeyPlace | undefined;
  readonly shared: number;
}

export abstract class Source implements KeyPlace {
  protected readonly page: PackedPairs;
  protected readonly stretch: Stretch;
  view = NO_VIEW;
  keyStart = 0;
  keyEnd = 0;
  state: 'entry' | 'end' | 'waiting' = 'end';

  constructor(page: PackedPairs, stretch: Stretch) {
    this.page = page;
    this.stretch = stretch;
  }

  /** The buffer that holds the current key. */
  abstract get bytes(): Buffer;

  /** Goes to the entry of the next key. */
  abstract next(): void;

  /**
   * Adds entries below `second` to the page: at least one, at most `pairs`, and no more once they reach `length` bytes.
   * Returns their size, including deletions.
   */
  abstract take(second: KeyPlace | undefined, pairs: number, length: number): number;

  /** Called in state 'waiting'. Loads data and advances to an entry or the end. */
  load(): Promise<void> {
    return Promise.resolve();
  }
}

/** Goes through one list of entries after the other. */
export abstract class EntriesSource extends Source {
  protected entries: Entries | undefined;
  protected entry = 0;
  /** The index of the first entry of the list that is beyond the range, or the list's length. */
  #listEnd = 0;
  #isLastList = false;

  get bytes(): Buffer {
    return this.entries!.bytes;
  }

  next(): void {
    this.goTo(this.entry + 1);
  }

  take(second: KeyPlace | undefined, pairs: number, length: number): number {
    const entries = this.entries!;
    const from = this.entry;
    let most = Math.min(this.#listEnd, from + pairs);
    if (second !== undefined) most = findNext(entries, second, from, most, this.stretch.shared);
    const { places } = entries;
    let to = from;
    let taken = 0;
    for (; to < most && taken < length; to++) taken += places[PLACES * to + 3]! - places[PLACES * to]!;
    this.page.addEntries(entries, from, to);
    this.goTo(to);
    return taken;
  }

  protected goTo(entry: number): void {
    this.entry = entry;
    while (this.entry >= this.#listEnd) if (!this.#goToNextList()) return;
    const { places } = this.entries!;
    this.keyStart = places[PLACES * this.entry]!;
    this.keyEnd = places[PLACES * this.entry + 1]!;
    this.state = 'entry';
  }

  #goToNextList(): boolean {
    if (this.#isLastList) {
      this.state = 'end';
      return false;
    }
    if (!this.openNext()) return false;
    const entries = this.entries!;
    const { end } = this.stretch;
    this.view = entries.view;
    this.#listEnd = end === undefined ? entries.count : findEntry(entries, end);
    this.#isLastList = this.#listEnd < entries.count;
    return true;
  }

  /** Loads the next list into `entries` and sets `entry`. Otherwise it returns false, with the reason in `state`. */
  protected abstract openNext(): boolean;
}

/** Tables whose keys follow each other: one level of LevelDB, or a single table. */
export class TableSource extends EntriesSource {
  readonly #tables: readonly OpenTable[];
  /** −1 until the first one is found. */
  #tableAt = -1;
  #table: Table | undefined;
  /** The one to open next. */
  #segmentAt = 0;
  /** Whether entries before `start` are still being skipped. */
  #isPassing = true;

  constructor(page: PackedPairs, tables: readonly OpenTable[], stretch: Stretch) {
    super(page, stretch);
    this.#tables = tables;
    this.state = 'waiting';
  }

  override async load(): Promise<void> {
    if (this.#tableAt < 0) this.#tableAt = await this.#firstTable();
    const open = this.#tables[this.#tableAt];
    if (open === undefined) {
      this.state = 'end';
      return;
    }
    if (this.#table === undefined) {
      this.#table = await open();
      this.#segmentAt = this.#isPassing ? this.#table.find(this.stretch.start.bytes) : 0;
    }
    const table = this.#table;
    if (this.#segmentAt < table.segments && table.segment(this.#segmentAt) === undefined) {
      await table.load(this.#segmentAt);
    }
    this.goTo(this.entry);
  }

  async #firstTable(): Promise<number> {
    let low = 0;
    let high = this.#tables.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const table = await this.#tables[middle]!();
      if (table.find(this.stretch.start.bytes) === table.segments) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  protected openNext(): boolean {
    const table = this.#table;
    if (table === undefined || this.#segmentAt >= table.segments) {
      if (table !== undefined) this.#tableAt++;
      this.#table = undefined;
      this.#segmentAt = 0;
      this.state = this.#tableAt < this.#tables.length ? 'waiting' : 'end';
      return false;
    }
    const segment: Segment | undefined = table.segment(this.#segmentAt);
    if (segment === undefined) {
      this.state = 'waiting';
      return false;
    }
    this.page.hold(segment);
    const before = this.entries;
    this.#segmentAt++;
    this.entries = segment;
    this.entry = 0;
    if (this.#isPassing) {
      this.entry = findEntry(segment, this.stretch.start);
      this.#isPassing = this.entry === segment.count;
    } else if (before !== undefined && segment.beginsLike(before)) this.entry = 1;
    return true;
  }
}

/** Writes that have not reached LevelDB, or did so after the view was taken. */
export class PendingSource extends EntriesSource {
  #pairs: readonly PendingPair[];

  constructor(page: PackedPairs, pairs: readonly PendingPair[], stretch: Stretch) {
    super(page, stretch);
    this.#pairs = pairs;
    this.goTo(0);
  }

  protected openNext(): boolean {
    const pairs = this.#pairs;
    this.state = 'end';
    if (pairs.length === 0) return false;
    this.#pairs = [];
    this.entries = entriesOf(pairs);
    return true;
  }
}

function entriesOf(pairs: readonly PendingPair[]): Entries {
  const bytes = Buffer.allocUnsafe(bytesOfPairs(pairs));
  const places = new Int32Array(PLACES * pairs.length);
  let filled = 0;
  let at = 0;
  for (const { key, value } of pairs) {
    places[at++] = filled;
    filled += bytes.write(key, filled, 'latin1');
    places[at++] = filled;
    places[at++] = value === TOMBSTONE ? -1 : filled;
    bytes.set(value, filled);
    filled += value.length;
    places[at++] = filled;
  }
  return { bytes, view: viewOf(bytes), places, count: pairs.length };
}
