/**
 * The writes in LevelDB's WAL that share a key prefix. They are sorted lazily, keeping only the newest write of each
 * key.
 */

import { cooperativeSort, viewOf, type YieldPoint } from '../../../base/index.ts';
import { compareBytes, type Entries, PLACES } from '../../kv/entries.ts';

const FIRST_WRITES = 64;
const HEAD_BYTES = 4;
const WRITES_PER_SLICE = 8192;

export class WalKeys {
  readonly #bytes: Buffer;
  readonly #prefixStart: number;
  readonly #prefixLength: number;
  readonly #yieldPoint: YieldPoint;
  #places = new Int32Array(PLACES * FIRST_WRITES);
  #count = 0;
  /** Whether the keys are strictly ascending. */
  #isSorted = true;
  #sorting: Promise<void> | undefined;
  /** The length of the common prefix of all keys. */
  #sharedLength = Number.POSITIVE_INFINITY;

  constructor(bytes: Buffer, prefixStart: number, prefixEnd: number, yieldPoint: YieldPoint) {
    this.#bytes = bytes;
    this.#yieldPoint = yieldPoint;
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

  /** The entries, or undefined until they are sorted. No write may be added afterwards. */
  get entries(): Entries | undefined {
    if (!this.#isSorted) return undefined;
    return { bytes: this.#bytes, view: viewOf(this.#bytes), places: this.#places, count: this.#count };
  }

  /** Sorts the writes. Concurrent callers share one sort. */
  sort(): Promise<void> {
    this.#sorting ??= this.#sort(this.#yieldPoint);
    return this.#sorting;
  }

  /** Sorts by an abbreviated key, the four bytes after the common prefix. Full keys are compared only on ties. */
  async #sort(yieldPoint: YieldPoint): Promise<void> {
    const count = this.#count;
    const heads = new Uint32Array(count);
    for (let write = 0; write < count; write++) {
      if (write % WRITES_PER_SLICE === WRITES_PER_SLICE - 1) await yieldPoint();
      heads[write] = this.#head(write);
    }
    const compare = (a: number, b: number): number => {
      if (heads[a] === heads[b]) return this.#compare(a, b);
      return heads[a]! < heads[b]! ? -1 : 1;
    };
    const order = await cooperativeSort(heads.keys(), yieldPoint, compare);
    const places = new Int32Array(PLACES * count);
    let kept = 0;
    for (let i = 0; i < count; i++) {
      if (i % WRITES_PER_SLICE === WRITES_PER_SLICE - 1) await yieldPoint();
      const write = order[i]!;
      // Among equal keys, the newest write comes last.
      if (i + 1 < count && compare(write, order[i + 1]!) === 0) continue;
      for (let place = 0; place < PLACES; place++)
        places[PLACES * kept + place] = this.#places[PLACES * write + place]!;
      kept++;
    }
    this.#places = places;
    this.#count = kept;
    this.#isSorted = true;
  }

  #head(write: number): number {
    const start = this.#places[PLACES * write]! + this.#sharedLength;
    const end = this.#places[PLACES * write + 1]!;
    let head = 0;
    for (let i = 0; i < HEAD_BYTES; i++) head = head * 256 + (start + i < end ? this.#bytes[start + i]! : 0);
    return head;
  }

  #compare(a: number, b: number): number {
    const places = this.#places;
    const shared = this.#sharedLength;
    return compareBytes(
      this.#bytes,
      places[PLACES * a]! + shared,
      places[PLACES * a + 1]!,
      this.#bytes,
      places[PLACES * b]! + shared,
      places[PLACES * b + 1]!,
    );
  }
}
