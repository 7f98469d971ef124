/** The writes of a log whose keys begin alike, in key order, the newest of each key. Sorted when they are first asked for. */

import { viewOf } from '../../../base/index.ts';
import { compareBytes, type Entries, PLACES } from './entries.ts';

const FIRST_WRITES = 64;
/** A key's head and its number share a double. */
const HEAD_BYTES = 4;
const NUMBER_RANGE = 2 ** 21;

export class LogKeys {
  readonly #bytes: Buffer;
  readonly #prefixStart: number;
  readonly #prefixLength: number;
  #places = new Int32Array(PLACES * FIRST_WRITES);
  #count = 0;
  /** The keys ascend, none comes twice. */
  #isSorted = true;
  /** Bytes that all keys begin with. */
  #sharedLength = Number.POSITIVE_INFINITY;

  constructor(bytes: Buffer, prefixStart: number, prefixEnd: number) {
    this.#bytes = bytes;
    this.#prefixStart = prefixStart;
    this.#prefixLength = prefixEnd - prefixStart;
  }

  hasPrefix(start: number, end: number): boolean {
    if (end - start !== this.#prefixLength) return false;
    for (let i = this.#prefixLength - 1; i >= 0; i--) {
      if (this.#bytes[start + i] !== this.#bytes[this.#prefixStart + i]) return false;
    }
    return true;
  }

  add(keyStart: number, keyEnd: number, valueStart: number, valueEnd: number): void {
    const at = PLACES * this.#count++;
    if (at === this.#places.length) {
      const more = new Int32Array(2 * at);
      more.set(this.#places);
      this.#places = more;
    }
    const places = this.#places;
    places[at] = keyStart;
    places[at + 1] = keyEnd;
    places[at + 2] = valueStart;
    places[at + 3] = valueEnd;
    if (at === 0) return;
    const shared = this.#sharedWith(places[at - PLACES]!, places[at - PLACES + 1]!, keyStart, keyEnd);
    if (shared < this.#sharedLength) this.#sharedLength = shared;
    if (!this.#isSorted) return;
    const isBehind = keyStart + shared < keyEnd;
    const wasOver = places[at - PLACES]! + shared === places[at - PLACES + 1];
    this.#isSorted =
      isBehind && (wasOver || this.#bytes[places[at - PLACES]! + shared]! < this.#bytes[keyStart + shared]!);
  }

  #sharedWith(start: number, end: number, otherStart: number, otherEnd: number): number {
    const length = Math.min(end - start, otherEnd - otherStart);
    let i = Math.min(this.#prefixLength, length);
    while (i < length && this.#bytes[start + i] === this.#bytes[otherStart + i]) i++;
    return i;
  }

  /** What is added later is not among them. */
  sorted(): Entries {
    if (!this.#isSorted) this.#sort();
    return { bytes: this.#bytes, view: viewOf(this.#bytes), places: this.#places, count: this.#count };
  }

  /**
   * By the four bytes behind what all keys share, as numbers with the place of the write behind the point; only keys that are
   * alike there are compared.
   */
  #sort(): void {
    const count = this.#count;
    const heads = new Float64Array(count);
    for (let i = 0; i < count; i++) heads[i] = this.#head(i) * NUMBER_RANGE + (i % NUMBER_RANGE);
    const order = count <= NUMBER_RANGE ? this.#orderOf(heads) : Array.from({ length: count }, (_, i) => i);
    if (count > NUMBER_RANGE) order.sort((a, b) => this.#compare(a, b));
    const places = new Int32Array(PLACES * count);
    let kept = 0;
    for (let i = 0; i < count; i++) {
      const write = order[i]!;
      // Of one key the newest write comes last.
      if (i + 1 < count && this.#isSameKey(write, order[i + 1]!)) continue;
      for (let place = 0; place < PLACES; place++)
        places[PLACES * kept + place] = this.#places[PLACES * write + place]!;
      kept++;
    }
    this.#places = places;
    this.#count = kept;
    this.#isSorted = true;
  }

  #orderOf(heads: Float64Array): number[] {
    heads.sort();
    const order: number[] = new Array(heads.length);
    for (let i = 0; i < heads.length; i++)
      order[i] = (heads[i]! - Math.floor(heads[i]! / NUMBER_RANGE) * NUMBER_RANGE) | 0;
    for (let from = 0; from < order.length; ) {
      const head = Math.floor(heads[from]! / NUMBER_RANGE);
      let to = from + 1;
      while (to < order.length && Math.floor(heads[to]! / NUMBER_RANGE) === head) to++;
      if (to - from > 1) {
        const alike = order.slice(from, to).sort((a, b) => this.#compare(a, b));
        for (let i = from; i < to; i++) order[i] = alike[i - from]!;
      }
      from = to;
    }
    return order;
  }

  #head(write: number): number {
    const start = this.#places[PLACES * write]! + this.#sharedLength;
    const end = this.#places[PLACES * write + 1]!;
    let head = 0;
    for (let i = 0; i < HEAD_BYTES; i++) head = head * 256 + (start + i < end ? this.#bytes[start + i]! : 0);
    return head;
  }

  /** Of one key, the earlier write first. */
  #compare(a: number, b: number): number {
    const places = this.#places;
    const bytes = this.#bytes;
    const byKey = compareBytes(
      bytes,
      places[PLACES * a]!,
      places[PLACES * a + 1]!,
      bytes,
      places[PLACES * b]!,
      places[PLACES * b + 1]!,
    );
    return byKey === 0 ? a - b : byKey;
  }

  #isSameKey(a: number, b: number): boolean {
    const places = this.#places;
    const start = places[PLACES * a]!;
    const length = places[PLACES * a + 1]! - start;
    const other = places[PLACES * b]!;
    if (places[PLACES * b + 1]! - other !== length) return false;
    for (let i = length - 1; i >= 0; i--) if (this.#bytes[start + i] !== this.#bytes[other + i]) return false;
    return true;
  }
}
