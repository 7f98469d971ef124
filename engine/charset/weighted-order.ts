/**
 * Comparison and sort keys for every collation that uses weights.
 *
 * A comparison looks up the weights of only those characters that differ, and allocates nothing while both have the same
 * number of weights. Keys are built in a shared buffer. ASCII characters have tables of their own.
 */

import { TextBuilder } from '../../base/index.ts';
import { type KeyAbbreviator, weightedAbbreviator } from './abbreviated-keys.ts';
import { isSurrogate } from './character-classes.ts';
import { type SubstringSearch, weightSearch } from './weight-search.ts';
import type { Weights } from './weight-table.ts';

export interface WeightedOrderOptions {
  /** One function per level, most significant first. */
  readonly levels: readonly ((codePoint: number) => Weights)[];
  /** Trailing spaces do not count: the shorter text is compared as if padded with spaces. */
  readonly padSpace: boolean;
  /** The size of one weight in a sort key, in bytes. */
  readonly weightBytes: 1 | 2;
  /** Under PAD SPACE, other characters than U+0020 have the weight of a space, or have no weight. */
  readonly hasOtherSpaces?: boolean;
  /** See `WeightedOrder.matchesSupplementaryByCode`. */
  readonly matchesSupplementaryByCode?: boolean;
}

export interface WeightedOrder {
  compare(left: string, right: string): number;
  sortKey(text: string): string;
  /** See `Collation.untrimmedSortKey`. */
  readonly untrimmedSortKey?: ((text: string) => string) | undefined;
  /** See `Collation.groupKey`. Undefined for orders without a table of ASCII weights. */
  readonly groupKeys?: GroupKeys | undefined;
  /** See `Collation.head`. */
  readonly head?: KeyAbbreviator | undefined;
  /** See `Collation.primaryWeights`. */
  readonly primaryWeights?: ((codePoint: number) => Weights) | undefined;
  /** See `Collation.search`. */
  readonly search?: SubstringSearch | undefined;
  /** The order of single characters in LIKE, if it is not `compare`. */
  readonly compareInLike?: ((left: string, right: string) => number) | undefined;
  /** The characters beyond U+FFFF share one weight, but LIKE tells them apart. */
  readonly matchesSupplementaryByCode?: boolean | undefined;
}

export interface GroupKeys {
  ascii(text: string): string | undefined;
  any(text: string): string;
}

const SPACE = 0x20;

/** Removes trailing spaces. */
export function trimEndSpaces(text: string): string {
  let end = text.length;
  while (end > 0 && text.charCodeAt(end - 1) === SPACE) end--;
  return end === text.length ? text : text.slice(0, end);
}

/** Iterates over the weights of a string at one level. */
class WeightCursor {
  readonly #text: string;
  readonly #weightsOf: (codePoint: number) => Weights;
  #textOffset = 0;
  #pendingWeights: Weights = [];
  #pendingWeightIndex = 0;

  constructor(text: string, weightsOf: (codePoint: number) => Weights) {
    this.#text = text;
    this.#weightsOf = weightsOf;
  }

  /** Returns the next weight, or -1 at the end. */
  next(): number {
    while (this.#pendingWeightIndex >= this.#pendingWeights.length) {
      if (this.#textOffset >= this.#text.length) return -1;
      const codePoint = this.#text.codePointAt(this.#textOffset) ?? 0;
      this.#textOffset += codePoint > 0xffff ? 2 : 1;
      this.#pendingWeights = this.#weightsOf(codePoint);
      this.#pendingWeightIndex = 0;
    }
    return this.#pendingWeights[this.#pendingWeightIndex++] ?? -1;
  }
}

function compareLevel(left: string, right: string, weightsOf: (codePoint: number) => Weights, pad: number): number {
  const a = new WeightCursor(left, weightsOf);
  const b = new WeightCursor(right, weightsOf);
  for (;;) {
    let x = a.next();
    let y = b.next();
    if (x < 0 && y < 0) return 0;
    if (x < 0) x = pad;
    if (y < 0) y = pad;
    if (x !== y) return x - y;
  }
}

/** Compares the weights of two characters. Returns undefined if that depends on the characters after them. */
function compareWeights(left: Weights, right: Weights): number | undefined {
  for (let i = 0; i < left.length && i < right.length; i++) {
    if (left[i] !== right[i]) return (left[i] as number) - (right[i] as number);
  }
  return left.length === right.length ? 0 : undefined;
}

function isHighSurrogate(code: number): boolean {
  return (code & 0xfc00) === 0xd800;
}

/** The size of the scratch buffer for building keys. It can be shared because key building is synchronous. */
const SCRATCH_BYTES = 4096;
/** The space that is kept free for one more weight and the separators of all levels. */
const SCRATCH_HEADROOM_BYTES = 8;
const scratch = Buffer.alloc(SCRATCH_BYTES);
/** From this length on, writing bytes and converting them once is faster than string concatenation. */
const MIN_LENGTH_FOR_SCRATCH_BUFFER = 8;
/** In a group key, this prefix marks a weight that no ASCII character has. The weight follows as one code unit. */
const OTHER_WEIGHT = '\x80';

function encodeWeight(weight: number, bytes: 1 | 2): string {
  return bytes === 1 ? String.fromCharCode(weight) : String.fromCharCode(weight >> 8, weight & 0xff);
}

export function weightedOrder(options: WeightedOrderOptions): WeightedOrder {
  const { levels, padSpace, weightBytes } = options;
  const [primary = () => []] = levels;
  const isSingleLevel = levels.length === 1;
  const padWeights = levels.map((weightsOf) => (padSpace ? (weightsOf(SPACE)[0] ?? -1) : -1));
  const asciiWeights = Array.from({ length: 128 }, (_, code) => primary(code));
  /** The weight of each ASCII character, or -1 if it does not have exactly one. */
  const singleWeights = Int32Array.from(asciiWeights, (weights) => (weights.length === 1 ? weights[0]! : -1));
  const asciiKeys = asciiWeights.map((weights) => weights.map((weight) => encodeWeight(weight, weightBytes)).join(''));

  const compareSlowly = (left: string, right: string): number => {
    for (let i = 0; i < levels.length; i++) {
      const weightsOf = levels[i] ?? primary;
      const order = compareLevel(left, right, weightsOf, padWeights[i] ?? -1);
      if (order !== 0) return order;
    }
    return 0;
  };

  /** Compares two strings whose first `from` code units have the same primary weights. */
  const compareFrom = (left: string, right: string, from: number): number => {
    if (!isSingleLevel) return compareSlowly(left, right);
    const start = from > 0 && isHighSurrogate(left.charCodeAt(from - 1)) ? from - 1 : from;
    return compareSlowly(left.slice(start), right.slice(start));
  };

  const compare = (left: string, right: string): number => {
    if (left === right) return 0;
    const common = Math.min(left.length, right.length);
    for (let i = 0; i < common; i++) {
      const a = left.charCodeAt(i);
      const b = right.charCodeAt(i);
      if (a === b) continue;
      if ((a | b) < 128) {
        const x = singleWeights[a] ?? -1;
        const y = singleWeights[b] ?? -1;
        if (x < 0 || y < 0) return compareFrom(left, right, i);
        if (x !== y) return x - y;
      } else {
        const order = isSurrogate(a) || isSurrogate(b) ? undefined : compareWeights(primary(a), primary(b));
        if (order !== 0) return order ?? compareFrom(left, right, i);
      }
    }
    return isSingleLevel && left.length === right.length ? 0 : compareFrom(left, right, common);
  };

  const anySortKey = (text: string): string => {
    let key = '';
    let at = 0;
    for (let level = 0; level < levels.length; level++) {
      const weightsOf = levels[level] ?? primary;
      if (level > 0) for (let k = 0; k < weightBytes; k++) scratch[at++] = 0;
      for (let i = 0; i < text.length; i++) {
        const codePoint = text.codePointAt(i) as number;
        if (codePoint > 0xffff) i++;
        for (const weight of weightsOf(codePoint)) {
          if (at > SCRATCH_BYTES - SCRATCH_HEADROOM_BYTES) {
            key += scratch.toString('latin1', 0, at);
            at = 0;
          }
          if (weightBytes === 2) scratch[at++] = weight >> 8;
          scratch[at++] = weight;
        }
      }
    }
    return key + scratch.toString('latin1', 0, at);
  };

  const keyWithoutEndSpaces = (text: string): string => {
    const trimmed = padSpace ? trimEndSpaces(text) : text;
    if (!isSingleLevel || trimmed.length > SCRATCH_BYTES) return anySortKey(trimmed);
    const { length } = trimmed;
    if (length >= MIN_LENGTH_FOR_SCRATCH_BUFFER && length * weightBytes <= SCRATCH_BYTES) return longSortKey(trimmed);
    return shortSortKey(trimmed);
  };

  const spaceKey = asciiKeys[SPACE] as string;
  const keyWithoutPadding = (text: string): string => {
    const key = keyWithoutEndSpaces(text);
    let end = key.length;
    while (end > 0 && key.endsWith(spaceKey, end)) end -= weightBytes;
    return key.slice(0, end);
  };

  const longSortKey = (text: string): string => {
    let at = 0;
    for (let i = 0; i < text.length; i++) {
      const code = text.charCodeAt(i);
      const weight = code > 127 ? -1 : (singleWeights[code] as number);
      if (weight < 0) return anySortKey(text);
      if (weightBytes === 2) scratch[at++] = weight >> 8;
      scratch[at++] = weight;
    }
    return scratch.toString('latin1', 0, at);
  };

  const shortSortKey = (trimmed: string): string => {
    let key = '';
    for (let i = 0; i < trimmed.length; i++) {
      const code = trimmed.charCodeAt(i);
      if (code > 127) return anySortKey(trimmed);
      key += asciiKeys[code];
    }
    return key;
  };

  const groupKeys = isSingleLevel ? groupKeysOf(primary, padSpace) : undefined;
  return {
    compare,
    sortKey: options.hasOtherSpaces === true ? keyWithoutPadding : keyWithoutEndSpaces,
    untrimmedSortKey: options.hasOtherSpaces === true ? keyWithoutEndSpaces : undefined,
    groupKeys,
    head: weightedAbbreviator(primary, padSpace),
    primaryWeights: primary,
    search: isSingleLevel ? weightSearch(primary) : undefined,
    matchesSupplementaryByCode: options.matchesSupplementaryByCode,
  };
}

/**
 * Builds the group keys of a single-level collation. Each weight is represented by the last ASCII character that has
 * it, so lowercase ASCII text is its own key.
 */
function groupKeysOf(weightsOf: (codePoint: number) => Weights, padSpace: boolean): GroupKeys {
  /**
   * For each ASCII character, the character that represents its weight, or -1 if it does not have exactly one weight.
   */
  const standIns = new Int16Array(128).fill(-1);
  const standInOf = new Map<number, number>();
  const weights = Array.from({ length: 128 }, (_, code) => weightsOf(code));
  for (const [code, own] of weights.entries()) if (own.length === 1) standInOf.set(own[0]!, code);
  for (const [code, own] of weights.entries()) if (own.length === 1) standIns[code] = standInOf.get(own[0]!)!;
  const fold = (text: string, from: number): string | undefined => {
    const bytes = text.length > SCRATCH_BYTES ? Buffer.allocUnsafe(text.length) : scratch;
    for (let i = 0; i < text.length; i++) {
      const code = text.charCodeAt(i);
      if (i < from) {
        bytes[i] = code;
        continue;
      }
      const standIn = code > 127 ? -1 : (standIns[code] as number);
      if (standIn < 0) return undefined;
      bytes[i] = standIn;
    }
    return bytes.toString('latin1', 0, text.length);
  };

  /** Removes the trailing ASCII characters that have the weight of a space. */
  const trimPadding = (text: string): string => {
    let end = text.length;
    while (end > 0 && text.charCodeAt(end - 1) < 128 && standIns[text.charCodeAt(end - 1)] === standIns[SPACE]) end--;
    return end === text.length ? text : text.slice(0, end);
  };

  const ascii = (text: string): string | undefined => {
    const trimmed = padSpace ? trimPadding(text) : text;
    for (let i = 0; i < trimmed.length; i++) {
      const code = trimmed.charCodeAt(i);
      if (code > 127) return undefined;
      if (standIns[code] !== code) return fold(trimmed, i);
    }
    return trimmed;
  };

  const any = (text: string): string => {
    const cursor = new WeightCursor(text, weightsOf);
    const key = new TextBuilder();
    // Other characters, such as a no-break space, can have the weight of a space, and are then padding too.
    const padWeight = padSpace ? weights[SPACE]?.[0] : undefined;
    let spaces = 0;
    for (let weight = cursor.next(); weight >= 0; weight = cursor.next()) {
      if (weight === padWeight) {
        spaces++;
        continue;
      }
      for (; spaces > 0; spaces--) key.add(String.fromCharCode(standIns[SPACE] as number));
      const standIn = standInOf.get(weight);
      key.add(standIn === undefined ? OTHER_WEIGHT + String.fromCharCode(weight) : String.fromCharCode(standIn));
    }
    return key.toString();
  };

  return { ascii, any };
}
