/** A map from disjoint key ranges to values. Adjacent ranges with equal values are merged. */

import type { Key, KeyRange } from '../../base/index.ts';
import { ABOVE_ALL_KEYS, endOf, type KeyTree, newKeyTree } from './key-tree.ts';

/** A range with its value. `end` is ABOVE_ALL_KEYS if the range has no end. */
export interface Segment<V> {
  readonly start: Key;
  readonly end: Key;
  readonly value: V;
}

/** The tree ends an iteration only if `break` is defined. */
const STOP_ITERATION = { break: true };

export class RangeMap<V> {
  /** The segments by their end, so that the first one at or after a key is found with one lookup. */
  readonly #segments: KeyTree<Segment<V>> = newKeyTree();
  readonly #areValuesEqual: (a: V, b: V) => boolean;

  constructor(isSame: (a: V, b: V) => boolean) {
    this.#areValuesEqual = isSame;
  }

  get size(): number {
    return this.#segments.size;
  }

  /** Returns the value of the range that contains the key. */
  at(key: Key): V | undefined {
    const segment = this.#segments.nextHigherPair(key)?.[1];
    return segment !== undefined && segment.start <= key ? segment.value : undefined;
  }

  /** Returns the first segment that overlaps the range and for which `matches` is true. */
  find(range: KeyRange, matches: (segment: Segment<V>) => boolean): Segment<V> | undefined {
    const end = endOf(range);
    let found: Segment<V> | undefined;
    this.#segments.forRange(range.start, ABOVE_ALL_KEYS, true, (_, segment) => {
      if (segment.start >= end) return STOP_ITERATION;
      if (segment.end === range.start || !matches(segment)) return undefined;
      found = segment;
      return STOP_ITERATION;
    });
    return found;
  }

  /** Returns the range without the segments that contain its first and its last key. The result may be empty. */
  withoutCoveredEnds(range: KeyRange): KeyRange {
    const first = this.#segments.nextHigherPair(range.start)?.[1];
    const last = this.#segments.getPairOrNextHigher(endOf(range))?.[1];
    const start = first !== undefined && first.start <= range.start ? first.end : range.start;
    return { start, end: last !== undefined && last.start < endOf(range) ? last.start : range.end };
  }

  /** Returns all segments in key order. */
  segments(): Segment<V>[] {
    return this.#segments.valuesArray();
  }

  /** Replaces the value of every part of the range. Undefined stands for a part without a value. */
  update(range: KeyRange, change: (value: V | undefined) => V | undefined): void {
    const { start } = range;
    const end = endOf(range);
    if (start >= end) return;
    const next = this.#segments.getPairOrNextHigher(start)?.[1];
    if (next === undefined || next.start > end) {
      const value = change(undefined);
      if (value !== undefined) this.#segments.set(end, { start, end, value });
      return;
    }
    const old = this.#segmentsTouching(start, end);
    const pieces: Segment<V>[] = [];
    let at = start;
    for (const segment of old) {
      const from = segment.start > start ? segment.start : start;
      const to = segment.end < end ? segment.end : end;
      this.#append(pieces, segment.start, from, segment.value);
      if (at < from) this.#append(pieces, at, from, change(undefined));
      if (from < to) this.#append(pieces, from, to, change(segment.value));
      this.#append(pieces, to, segment.end, segment.value);
      at = to;
      this.#segments.delete(segment.end);
    }
    if (at < end) this.#append(pieces, at, end, change(undefined));
    for (const piece of pieces) this.#segments.set(piece.end, piece);
  }

  /** Returns the segments that overlap the range or are adjacent to it. */
  #segmentsTouching(start: Key, end: Key): Segment<V>[] {
    const found: Segment<V>[] = [];
    this.#segments.forRange(start, ABOVE_ALL_KEYS, true, (_, segment) => {
      if (segment.start > end) return STOP_ITERATION;
      found.push(segment);
      return undefined;
    });
    return found;
  }

  #append(pieces: Segment<V>[], start: Key, end: Key, value: V | undefined): void {
    if (value === undefined || start >= end) return;
    const last = pieces.at(-1);
    if (last?.end === start && this.#areValuesEqual(last.value, value)) pieces[pieces.length - 1] = { ...last, end };
    else pieces.push({ start, end, value });
  }
}

export function rangeOfSegment({ start, end }: Segment<unknown>): KeyRange {
  return { start, end: end === ABOVE_ALL_KEYS ? undefined : end };
}
