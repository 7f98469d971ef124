/** The value order of index entries or records whose keys have PAD SPACE strings. See `engine/encoding/padded-order.ts`. */

import { decodeBytes, invertBytes, type Key, type KeyRange, prefixRange } from '../../../base/index.ts';
import {
  encodeWeights,
  paddedRunStart,
  paddedUpperBound,
  skipKeyPart,
  spaceWeightOf,
  stemLength,
  weightsInValueOrder,
} from '../../../engine/index.ts';
import { type KeyPart, storedKeyParts } from '../../planning/optimizer/access-path.ts';
import type { PhysicalScan } from '../../planning/plan/physical-plan.ts';
import { prefixEnd } from './key-limits.ts';
import { withHandleInValueOrder } from './unsigned-handle-scanner.ts';

/** Keys that are adjacent both in key order and in value order, although the two orders may differ among them. */
export interface KeyRun {
  readonly whole: KeyRange;
  /** The keys with the shortest string, such as 'a'. */
  readonly shortest: KeyRange;
  /** The other keys, such as those with 'a\t', and the least length of their weights. A NULL has none. */
  readonly extensions?: { readonly range: KeyRange; readonly minLength: number };
}

interface PaddedPart {
  readonly preceding: readonly KeyPart[];
  readonly descending: boolean;
  readonly space: string;
}

interface LocatedPart {
  readonly start: number;
  readonly end: number;
  /** Undefined for NULL, and for a part of the handle that the entry of a unique index omits. */
  readonly weights: string | undefined;
}

export class PaddedKeyOrder {
  readonly #parts: readonly PaddedPart[];
  readonly #prefixLength: number;
  readonly #hasUnsignedHandles: boolean;

  /** `prefixLength` is the offset of the first part in a key. */
  constructor({ table, index, paddedOrder, ordersUnsignedHandles }: PhysicalScan, prefixLength: number) {
    const parts = storedKeyParts(table, index);
    this.#parts = (paddedOrder?.parts ?? []).map((position) => {
      const { descending, type } = parts[position] as KeyPart;
      return { preceding: parts.slice(0, position), descending, space: spaceWeightOf(type) };
    });
    this.#prefixLength = prefixLength;
    this.#hasUnsignedHandles = ordersUnsignedHandles === true;
  }

  get partCount(): number {
    return this.#parts.length;
  }

  isSamePartition(one: Key, other: Key): boolean {
    return one.startsWith(other.slice(0, this.#prefixLength));
  }

  /** Returns bytes that compare as the values in the key do. */
  sortKey(key: Key): string {
    let ordered = this.#hasUnsignedHandles ? withHandleInValueOrder(key) : key;
    for (const part of this.#parts.toReversed()) {
      const { start, end, weights } = this.#locate(key, part);
      if (weights !== undefined)
        ordered =
          ordered.slice(0, start) + encodePart(weightsInValueOrder(weights, part.space), part) + ordered.slice(end);
    }
    return ordered;
  }

  /** Takes items of one partition in key order, and returns them in value order. */
  sort<T>(items: readonly T[], keyOf: (item: T) => Key, reverse: boolean): readonly T[] {
    if (items.length < 2 || !items.some((item) => this.#mayBeMisplaced(keyOf(item)))) return items;
    const direction = reverse ? -1 : 1;
    return items
      .map((item) => ({ item, key: this.sortKey(keyOf(item)) }))
      .sort((left, right) => (left.key < right.key ? -direction : left.key > right.key ? direction : 0))
      .map(({ item }) => item);
  }

  /** Returns the run of a key for the padded part `partIndex`, among the keys with at least `minLength` bytes of weights. */
  runOf(key: Key, partIndex: number, minLength: number): KeyRun {
    const part = this.#parts[partIndex] as PaddedPart;
    const { start, end, weights } = this.#locate(key, part);
    if (weights === undefined) {
      const whole = prefixRange(key.slice(0, end) as Key);
      return { whole, shortest: whole };
    }
    const between = (low: string, high: string): KeyRange => {
      const [from, to] = [low, high].map((bound) => key.slice(0, start) + encodePart(bound, part)) as [Key, Key];
      return part.descending ? { start: prefixEnd(to) as Key, end: prefixEnd(from) as Key } : { start: from, end: to };
    };
    const first = paddedRunStart(weights, part.space, minLength);
    const limit = paddedUpperBound(first, part.space);
    return {
      whole: between(first, limit),
      shortest: between(first, `${first}\0`),
      extensions: { range: between(`${first}\0`, limit), minLength: first.length + part.space.length },
    };
  }

  #mayBeMisplaced(key: Key): boolean {
    for (const part of this.#parts) {
      const { weights } = this.#locate(key, part);
      if (weights !== undefined && stemLength(weights, part.space) < weights.length) return true;
    }
    return false;
  }

  #locate(key: Key, { preceding, descending }: PaddedPart): LocatedPart {
    let start = this.#prefixLength;
    for (const part of preceding) if (start < key.length) start = skipKeyPart(key, start, part.descending);
    const end = start < key.length ? skipKeyPart(key, start, descending) : start;
    if (end <= start + 1) return { start, end, weights: undefined };
    const { value } = descending ? decodeBytes(invertBytes(key.slice(start + 1, end))) : decodeBytes(key, start + 1);
    return { start, end, weights: value };
  }
}

function encodePart(weights: string, { descending }: PaddedPart): string {
  return descending ? invertBytes(encodeWeights(weights)) : encodeWeights(weights);
}
