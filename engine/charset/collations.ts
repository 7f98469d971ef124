/**
 * The registry of all MySQL collations, by name and by id.
 *
 * These orders are exact, with weights taken from a real server: all `_bin` collations, `binary`, the single-byte
 * character sets, `_general_ci` of the Unicode character sets, utf8mb4_unicode_ci (UCA 4.0.0), and utf8mb4_0900_ai_ci,
 * _as_ci and _as_cs (UCA 9.0.0). Language-specific Unicode collations are tailored (`tailored-order.ts`).
 * gbk and gb18030 sort by pinyin. The `_ci` collations of other East Asian multi-byte sets
 * fold case and compare encoded bytes.
 */

import { defined } from '../../base/index.ts';
import { byteOrder, codePointOrder, encodedOrder } from './binary-order.ts';
import { CharacterClasses } from './character-classes.ts';
import { findCharset } from './charset.ts';
import type { Charset, Collation } from './collation.ts';
import { collationRows } from './data/collations.ts';
import { generalCiWeights } from './data/general-ci.ts';
import { singleByteWeights } from './data/single-byte-weights.ts';
import { uca0900Primary, uca0900Secondary, uca0900Tertiary } from './data/uca-0900.ts';
import { unicodeCiWeights } from './data/unicode-ci.ts';
import { hasPinyinOrder, pinyinOrder } from './pinyin-order.ts';
import { findTailoring, tailoredOrder } from './tailored-order.ts';
import { implicitWeights, type Weights, WeightTable } from './weight-table.ts';
import { type WeightedOrder, type WeightedOrderOptions, weightedOrder } from './weighted-order.ts';

const REPLACEMENT_CHARACTER_WEIGHTS: Weights = [0xfffd];
const NO_WEIGHTS: Weights = [];
const DEFAULT_SECONDARY_WEIGHTS: Weights = [0x20];
const DEFAULT_TERTIARY_WEIGHTS: Weights = [0x02];

const generalCi = new WeightTable(generalCiWeights, {
  computed: (codePoint) => (codePoint > 0xffff ? REPLACEMENT_CHARACTER_WEIGHTS : [codePoint]),
  decomposeHangul: false,
});
const unicodeCi = new WeightTable(unicodeCiWeights, {
  computed: (codePoint) => (codePoint > 0xffff ? REPLACEMENT_CHARACTER_WEIGHTS : implicitWeights(codePoint)),
  decomposeHangul: false,
});
const uca0900 = [
  new WeightTable(uca0900Primary, { computed: implicitWeights, decomposeHangul: true }),
  new WeightTable(uca0900Secondary, { computed: () => DEFAULT_SECONDARY_WEIGHTS, decomposeHangul: true }),
  new WeightTable(uca0900Tertiary, { computed: () => DEFAULT_TERTIARY_WEIGHTS, decomposeHangul: true }),
].map((table) => (codePoint: number) => table.of(codePoint));
/** The fourth level tells hiragana from katakana. Only the Japanese tailoring has weights in it. */
uca0900.push(() => NO_WEIGHTS);

const uca0900Root = (levels: number): WeightedOrderOptions => {
  return { levels: uca0900.slice(0, levels), padSpace: false, weightBytes: 2 };
};
const unicodeRoot: WeightedOrderOptions = {
  levels: [(codePoint) => unicodeCi.of(codePoint)],
  padSpace: true,
  weightBytes: 2,
  hasOtherSpaces: true,
  matchesSupplementaryByCode: true,
};
/** UCA 5.2.0 is stored as its differences from 4.0.0, which has no characters outside the Basic Multilingual Plane. */
const unicode520Root: WeightedOrderOptions = {
  levels: [(codePoint) => (codePoint > 0xffff ? implicitWeights(codePoint) : unicodeCi.of(codePoint))],
  padSpace: true,
  weightBytes: 2,
  hasOtherSpaces: true,
};

const generalRoot: WeightedOrderOptions = {
  levels: [(codePoint) => generalCi.of(codePoint)],
  padSpace: true,
  weightBytes: 2,
};

function singleByteOrder(
  charset: Charset,
  base64: string,
  padSpace: boolean,
  exceptions: Readonly<Record<string, Weights>> = {},
): WeightedOrder {
  const table = Buffer.from(base64, 'base64');
  const weights = new Map<number, Weights>();
  for (let byte = 0; byte < 256; byte++) {
    const character = charset.decode(Uint8Array.of(byte));
    if (character !== undefined) weights.set(character.codePointAt(0) ?? 0, [table[byte] ?? 0]);
  }
  for (const [letters, own] of Object.entries(exceptions)) {
    for (const letter of letters) weights.set(letter.codePointAt(0) as number, own);
  }
  const missing: Weights = [table[0x3f] ?? 0x3f];
  const hasOtherSpaces = padSpace && table.indexOf(table[0x20]!) !== table.lastIndexOf(table[0x20]!);
  return weightedOrder({
    levels: [(codePoint) => weights.get(codePoint) ?? missing],
    padSpace,
    weightBytes: 1,
    hasOtherSpaces,
  });
}

/** The weights in which latin1_german2_ci (phone book order) differs from latin1_german1_ci. */
const LATIN1_GERMAN2_WEIGHTS = {
  äÄ: [0x41, 0x45],
  öÖ: [0x4f, 0x45],
  üÜ: [0x55, 0x45],
  ß: [0x53, 0x53],
  æÆ: [0x5c],
  ðÐ: [0x44],
  øØ: [0xd8],
  ÿ: [0x59],
};

export const UNICODE_CHARSETS = new Set(['utf8mb4', 'utf8mb3', 'ucs2', 'utf16', 'utf16le', 'utf32']);

/** The character sets that can hold every string. */
export const COMPLETE_CHARSETS: ReadonlySet<string> = new Set([
  'utf8mb4',
  'utf16',
  'utf16le',
  'utf32',
  'gb18030',
  'binary',
]);

/** Returns the number of levels in the root order of a 0900 collation. That of `_ks` has only one. */
function comparisonLevelCount(name: string): number {
  return name.endsWith('_as_cs') ? 3 : name.endsWith('_as_ci') ? 2 : 1;
}

function hasTailoredOrder(name: string, charset: string): boolean {
  return (
    name === 'latin1_german2_ci' ||
    hasPinyinOrder(name) ||
    (UNICODE_CHARSETS.has(charset) && findTailoring(name) !== undefined)
  );
}

/** Returns the order of a language-specific collation. */
function languageOrder(name: string, charset: Charset): WeightedOrder {
  if (hasPinyinOrder(name)) return pinyinOrder(charset);
  const tailoring = UNICODE_CHARSETS.has(charset.name) ? findTailoring(name) : undefined;
  if (tailoring === undefined) {
    return singleByteOrder(
      charset,
      defined(singleByteWeights['latin1_german1_ci'], name),
      true,
      LATIN1_GERMAN2_WEIGHTS,
    );
  }
  if (name.endsWith('_ks')) {
    // As in MySQL, LIKE does not look at the fourth level.
    const compareInLike = tailoredOrder(tailoring, uca0900Root(3)).compare;
    return { ...tailoredOrder(tailoring, uca0900Root(4)), compareInLike };
  }
  if (name.includes('_0900_')) return tailoredOrder(tailoring, uca0900Root(comparisonLevelCount(name)));
  return tailoredOrder(tailoring, name.endsWith('_unicode_520_ci') ? unicode520Root : unicodeRoot);
}

function orderOf(name: string, charset: Charset, padSpace: boolean): WeightedOrder {
  if (charset.name === 'binary') return byteOrder;
  if (UNICODE_CHARSETS.has(charset.name)) {
    if (name.endsWith('_bin')) return codePointOrder(padSpace);
    if (name.includes('_0900_')) return weightedOrder(uca0900Root(comparisonLevelCount(name)));
    return weightedOrder(name.includes('_general_') ? generalRoot : unicodeRoot);
  }
  const weights = singleByteWeights[name];
  if (weights !== undefined) return singleByteOrder(charset, weights, padSpace);
  return encodedOrder((text) => charset.encode(text), padSpace, !name.endsWith('_bin') && !name.endsWith('_cs'));
}

function makeCollation(row: (typeof collationRows)[number]): Collation {
  const [name, charsetName, , , , padSpace] = row;
  const charset = (): Charset => defined(findCharset(charsetName), `collation ${name} has a character set`);
  const root = lazyCollation(row, () => orderOf(name, charset(), padSpace));
  if (!hasTailoredOrder(name, charsetName)) return root;
  const own = lazyCollation(row, () => languageOrder(name, charset()));
  return Object.assign(own, { root });
}

/** No collation ignores this character or has it in a contraction, so the spaces before it are not padding. */
const END_MARK = '0';

/** Creates a collation whose order is built on first use. */
function lazyCollation(
  [name, charsetName, id, isDefault, sortLength, padSpace]: (typeof collationRows)[number],
  make: () => WeightedOrder,
): Collation {
  let order: WeightedOrder | undefined;
  const get = (): WeightedOrder => {
    order ??= make();
    return order;
  };
  const compareUnpadded = (left: string, right: string): number =>
    padSpace ? get().compare(left + END_MARK, right + END_MARK) : get().compare(left, right);
  const compareInLike = (left: string, right: string): number => (get().compareInLike ?? compareUnpadded)(left, right);
  let classes: CharacterClasses | undefined;
  return {
    id,
    name,
    charset: charsetName,
    isDefault,
    sortLength,
    padSpace,
    isBinary: charsetName === 'binary' || (name.endsWith('_bin') && !padSpace),
    compare: (left, right) => get().compare(left, right),
    sortKey: (text) => get().sortKey(text),
    get untrimmedSortKey() {
      return padSpace ? get().untrimmedSortKey : undefined;
    },
    get head() {
      return get().head;
    },
    get primaryWeights() {
      return get().primaryWeights;
    },
    asciiGroupKey: (text) => get().groupKeys?.ascii(text),
    groupKey: (text) => {
      const { groupKeys, sortKey } = get();
      return groupKeys === undefined ? sortKey(text) : groupKeys.any(text);
    },
    compareUnpadded,
    get search() {
      return get().search;
    },
    equalCharacters: (left, right) => {
      if (left === right) return true;
      const isByCode = left.length + right.length > 2 && get().matchesSupplementaryByCode === true;
      return !isByCode && compareInLike(left, right) === 0;
    },
    get characterClasses() {
      classes ??= new CharacterClasses(compareInLike);
      return classes;
    },
  };
}

const collations: readonly Collation[] = collationRows.map(makeCollation);
const byName = new Map(collations.map((collation) => [collation.name, collation]));
const byId = new Map(collations.map((collation) => [collation.id, collation]));

/** Returns the collation without the rules of its language. */
export function rootOrderOf(collation: Collation): Collation {
  return collation.root ?? collation;
}

const INEXACT_ORDERS = /_czech_cs$|_da_0900_as_cs$|_tolower_ci$|_mysql500_ci$|^gb18030_unicode_520_ci$/;

/** Returns whether the collation sorts ordinary letters differently than in MySQL. Only existing columns may use it. */
export function hasInexactOrder({ name }: Collation): boolean {
  return INEXACT_ORDERS.test(name);
}

/** utf8mb4_0900_ai_ci, the default of MySQL 8.0. */
export const defaultCollation = defined(byName.get('utf8mb4_0900_ai_ci'), 'the default collation exists');
/** The collation of names and other strings that the server makes up, as in MySQL. */
export const systemCollation = defined(byName.get('utf8mb3_general_ci'), 'the system collation exists');
export const binaryCollation = defined(byName.get('binary'), 'the binary collation exists');

/** Returns all collations, ordered by id. */
export function allCollations(): readonly Collation[] {
  return collations;
}

/**
 * Looks up a collation by id or by name, ignoring case; `utf8_…` means utf8mb3_…. Returns undefined for an unknown one,
 * for which the caller raises error 1273.
 */
export function findCollation(nameOrId: string | number): Collation | undefined {
  if (typeof nameOrId === 'number') return byId.get(nameOrId);
  const name = nameOrId.toLowerCase();
  return byName.get(name) ?? byName.get(name.replace(/^utf8_/, 'utf8mb3_'));
}
