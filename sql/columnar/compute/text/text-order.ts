/**
 * Compares and hashes UTF-8 strings under a collation without decoding them. It uses the primary weights of single
 * characters, and leaves to the collation's own functions whatever those do not decide.
 */

import { memoized } from '../../../../base/index.ts';
import { type Collation, comparatorOf, type FieldType, groupKeyOf } from '../../../../engine/index.ts';
import { entryAt, type TextEntries } from '../../storage/dictionary.ts';
import { commonPrefix, haveSameBytes, StringChunk } from './text-pool.ts';

const SPACE = 0x20;
/** In the table of weights, this marks a character that has none or several. */
const NO_SINGLE_WEIGHT = -1;
const FNV_PRIME = 0x01000193;

/** Returns the length of the UTF-8 sequence that begins with this byte. */
export function utf8SequenceLength(lead: number): number {
  return lead < 0x80 ? 1 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
}

export function codePointAt(bytes: Uint8Array, at: number): number {
  const lead = bytes[at]!;
  if (lead < 0x80) return lead;
  const second = bytes[at + 1]! & 0x3f;
  if (lead < 0xe0) return ((lead & 0x1f) << 6) | second;
  const rest = (second << 6) | (bytes[at + 2]! & 0x3f);
  return lead < 0xf0 ? ((lead & 0x0f) << 12) | rest : ((lead & 0x07) << 18) | (rest << 6) | (bytes[at + 3]! & 0x3f);
}

const orders = new Map<Collation | undefined, TextOrder>();

/** Returns the order of a type of class `string` or `bytes`. There is one for each collation. */
export function textOrderOf(type: FieldType): TextOrder {
  const collation = type.class === 'string' ? type.collation : undefined;
  return memoized(orders, collation, () => new TextOrder(type));
}

export class TextOrder {
  readonly isBinary: boolean;
  readonly #padSpace: boolean;
  readonly #weightsOf: Collation['primaryWeights'];
  /** For each character of the Basic Multilingual Plane, its only weight plus 1, or 0 if it was not looked up yet. */
  readonly #weights = new Int32Array(0x10000);
  readonly #compare: ReturnType<typeof comparatorOf>;
  readonly #keyOf: ReturnType<typeof groupKeyOf>;
  /**
   * The hashes of the entries of stored dictionaries, or 0 if not computed yet. They live as long as the dictionary is
   * in memory. Nothing that depends on a collation is stored with a column, so changing its collation is always safe.
   */
  readonly #hashes = new WeakMap<TextEntries, Int32Array>();

  readonly #emptyStringEntries = new WeakMap<TextEntries, readonly number[]>();

  constructor(type: FieldType) {
    this.isBinary = type.class !== 'string';
    this.#padSpace = !this.isBinary && type.collation.padSpace;
    this.#weightsOf = this.isBinary ? undefined : type.collation.primaryWeights;
    this.#compare = comparatorOf(type);
    this.#keyOf = groupKeyOf(type);
  }

  /** Returns the character's only weight plus 1, or NO_SINGLE_WEIGHT. */
  #weightOf(codePoint: number): number {
    if (codePoint > 0xffff) return NO_SINGLE_WEIGHT;
    return this.#weights[codePoint]! || this.#lookUpWeight(codePoint);
  }

  #lookUpWeight(codePoint: number): number {
    const weights = this.#weightsOf!(codePoint);
    this.#weights[codePoint] = weights.length === 1 ? weights[0]! + 1 : NO_SINGLE_WEIGHT;
    return this.#weights[codePoint]!;
  }

  /** Returns a negative number, zero or a positive number, as `comparatorOf` does for the decoded strings. */
  compare(one: StringChunk, oneEntry: number, other: StringChunk, otherEntry: number): number {
    const prefix = commonPrefix(one, oneEntry, other, otherEntry);
    let a = one.ends[oneEntry]! + prefix;
    let b = other.ends[otherEntry]! + prefix;
    const aEnd = one.ends[oneEntry + 1]!;
    const bEnd = other.ends[otherEntry + 1]!;
    if (a === aEnd && b === bEnd) return 0;
    if (this.isBinary) return (a < aEnd ? one.bytes[a]! : -1) - (b < bEnd ? other.bytes[b]! : -1);
    if (this.#weightsOf !== undefined) {
      // The strings may first differ in the middle of a character.
      for (; a < aEnd && (one.bytes[a]! & 0xc0) === 0x80; a--) b--;
      const pad = this.#padSpace ? this.#weightOf(SPACE) : 0;
      while (a < aEnd || b < bEnd) {
        const x = a < aEnd ? this.#weightOf(codePointAt(one.bytes, a)) : pad;
        const y = b < bEnd ? this.#weightOf(codePointAt(other.bytes, b)) : pad;
        if (x === NO_SINGLE_WEIGHT || y === NO_SINGLE_WEIGHT) break;
        if (x !== y) return x - y;
        if (a < aEnd) a += utf8SequenceLength(one.bytes[a]!);
        if (b < bEnd) b += utf8SequenceLength(other.bytes[b]!);
      }
    }
    return this.#compare(entryAt(one, oneEntry), entryAt(other, otherEntry));
  }

  /** Returns whether two strings belong to one group. */
  areEqual(one: StringChunk, oneEntry: number, other: StringChunk, otherEntry: number): boolean {
    if (haveSameBytes(one, oneEntry, other, otherEntry)) return true;
    return this.#keyOf(entryAt(one, oneEntry)) === this.#keyOf(entryAt(other, otherEntry));
  }

  /** Returns the entries that equal the empty string. They are kept, because many queries exclude that string. */
  emptyStringEntries(run: StringChunk): readonly number[] {
    const known = run.stored && this.#emptyStringEntries.get(run.stored);
    if (known !== undefined) return known;
    const none = StringChunk.of(this.isBinary ? new Uint8Array(0) : '');
    const found: number[] = [];
    const { count } = run.stored ?? run;
    for (let entry = 0; entry < count; entry++) if (this.compare(run, entry, none, 0) === 0) found.push(entry);
    if (run.stored !== undefined) this.#emptyStringEntries.set(run.stored, found);
    return found;
  }

  /** Returns the cache for the hashes of a run's entries, in which 0 stands for a hash that is not known yet. */
  hashCacheOf({ stored }: StringChunk): Int32Array | undefined {
    if (stored === undefined) return undefined;
    let hashes = this.#hashes.get(stored);
    if (hashes === undefined) {
      hashes = new Int32Array(stored.count);
      this.#hashes.set(stored, hashes);
    }
    return hashes;
  }

  /** Returns a hash that is the same for equal strings, in every process. It is never 0. */
  hash(run: StringChunk, entry: number): number {
    let hash = 1;
    if (this.isBinary) {
      for (let at = run.ends[entry]!; at < run.ends[entry + 1]!; at++) hash = fnvHashStep(hash, run.bytes[at]!);
    } else if (this.#weightsOf === undefined) {
      const key = this.#keyOf(entryAt(run, entry)) as string;
      for (let at = 0; at < key.length; at++) hash = fnvHashStep(hash, key.charCodeAt(at));
    } else hash = this.#hashWeights(run.bytes, run.ends[entry]!, run.ends[entry + 1]!);
    hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
    return Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35) || 1;
  }

  /** Returns the offset of the trailing characters that have the weight of a space, or no weight. */
  #startOfPadding(bytes: Buffer, start: number, stop: number): number {
    const space = this.#weightOf(SPACE);
    let end = stop;
    while (end > start) {
      let at = end - 1;
      while ((bytes[at]! & 0xc0) === 0x80) at--;
      const codePoint = codePointAt(bytes, at);
      const weight = this.#weightOf(codePoint);
      if (weight === NO_SINGLE_WEIGHT ? this.#weightsOf!(codePoint).length > 0 : weight !== space) break;
      end = at;
    }
    return end;
  }

  #hashWeights(bytes: Buffer, start: number, stop: number): number {
    const weights = this.#weights;
    const end = this.#padSpace ? this.#startOfPadding(bytes, start, stop) : stop;
    let hash = 1;
    for (let at = start; at < end;) {
      const lead = bytes[at]!;
      const known = lead < 0x80 ? weights[lead]! : 0;
      if (known > 0) {
        hash = fnvHashStep(hash, known);
        at++;
        continue;
      }
      const codePoint = codePointAt(bytes, at);
      const weight = this.#weightOf(codePoint);
      if (weight !== NO_SINGLE_WEIGHT) hash = fnvHashStep(hash, weight);
      else for (const each of this.#weightsOf!(codePoint)) hash = fnvHashStep(hash, each + 1);
      at += utf8SequenceLength(lead);
    }
    return hash;
  }
}

/** One round of FNV-1a. The rotation lets the high bits of the state affect the low ones. */
function fnvHashStep(hash: number, unit: number): number {
  return Math.imul(((hash << 5) | (hash >>> 27)) ^ unit, FNV_PRIME);
}

/** Hashes the entries of runs, and reuses the hashes that earlier queries computed. */
export class TextHasher {
  readonly #order: TextOrder;
  #currentChunk: StringChunk | undefined;
  #cachedHashes: Int32Array | undefined;

  constructor(order: TextOrder) {
    this.#order = order;
  }

  hash(run: StringChunk, entry: number): number {
    if (run !== this.#currentChunk) {
      this.#currentChunk = run;
      this.#cachedHashes = this.#order.hashCacheOf(run);
    }
    const known = this.#cachedHashes;
    if (known === undefined) return this.#order.hash(run, entry);
    if (known[entry] === 0) known[entry] = this.#order.hash(run, entry);
    return known[entry]!;
  }
}
