/** The SSTables of one moment, by level. Their files stay open for as long as a reader holds a version that has them. */

import { assert, type Key, type KeyRange, partitionPoint } from '../../../base/index.ts';
import { scratchSliceOf } from './key-slice.ts';
import type { SstableReader } from './table.ts';

/** Tables in key order that do not overlap. Each table of LevelDB's level 0 is a level of its own here. */
export type Level = readonly SstableReader[];

export class Version {
  /** The level with the newest writes first. */
  readonly levels: readonly Level[];
  readonly #onUnused: (version: Version) => void;
  #refCount = 1;

  constructor(levels: readonly Level[], onUnused: (version: Version) => void) {
    this.levels = levels;
    this.#onUnused = onUnused;
  }

  hold(): void {
    assert(this.#refCount > 0, 'a version is not held after its last release');
    this.#refCount++;
  }

  release(): void {
    assert(this.#refCount > 0, 'a version is released once for each hold');
    if (--this.#refCount === 0) this.#onUnused(this);
  }

  /** Returns the whole size of the tables that overlap the range. */
  sizeOfTablesIn(range: KeyRange): number {
    let sizeBytes = 0;
    for (const level of this.levels) {
      const { first = 0, last = -1 } = tablesIn(level, range) ?? {};
      for (let at = first; at <= last; at++) sizeBytes += level[at]!.sizeBytes;
    }
    return sizeBytes;
  }

  /** Returns the share of the files that the range takes. */
  sizeOf({ start, end }: KeyRange): number {
    let sizeBytes = 0;
    for (const level of this.levels) {
      const { first = 0, last = -1 } = tablesIn(level, { start, end }) ?? {};
      for (const table of level.slice(first, last + 1)) {
        const share = (end === undefined ? 1 : fractionBeforeKey(table, end)) - fractionBeforeKey(table, start);
        sizeBytes += Math.max(0, Math.round(share * table.sizeBytes));
      }
    }
    return sizeBytes;
  }
}

/** Returns the first table of the level that has `key` or a greater key, or the level's length. */
export function firstTableFrom(level: Level, key: Key): number {
  return partitionPoint(0, level.length, (at) => level[at]!.largestKey < key);
}

/** The tables of a level from `first` to `last`, both included. */
export interface TableSpan {
  readonly level: Level;
  readonly first: number;
  readonly last: number;
}

/** Returns the tables that overlap the range, or undefined if there are none. */
export function tablesIn(level: Level, { start, end }: KeyRange): TableSpan | undefined {
  const first = firstTableFrom(level, start);
  const after = partitionPoint(first, level.length, (at) => end === undefined || level[at]!.smallestKey < end);
  return first < after ? { level, first, last: after - 1 } : undefined;
}

function fractionBeforeKey(table: SstableReader, key: Key): number {
  if (key > table.largestKey) return 1;
  const { index } = table;
  return index.offsetOf(table.blockOf(key, scratchSliceOf(key))) / index.offsetOf(index.blocks);
}
