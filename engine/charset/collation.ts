/** The interfaces for character sets and collations. */

import type { KeyAbbreviator } from './abbreviated-keys.ts';
import type { CharacterClasses } from './character-classes.ts';
import type { SubstringSearch } from './weight-search.ts';

export interface Charset {
  /** e.g. 'utf8mb4', 'binary', 'latin1'. */
  readonly name: string;
  readonly defaultCollation: string;
  /** The byte length of the longest character. */
  readonly maxBytes: number;
  readonly description: string;
  /** Whether some codes have no Unicode mapping. Conversion to another character set must apply `replaceUnmappedCodes`. */
  readonly hasOwnCodes: boolean;
  /** Encodes `text`. Characters that the set lacks become '?'. */
  encode(text: string): Uint8Array;
  /** True when the set has every character of `text`. */
  canEncode(text: string): boolean;
  /** Decodes `bytes`, or returns undefined if they are not valid in this character set. */
  decode(bytes: Uint8Array): string | undefined;
  /** Like `decode`, for a value that stays in this character set. It keeps apart two codes for the same character. */
  decodeExactly(bytes: Uint8Array): string | undefined;
}

export interface Collation {
  /** MySQL's number, e.g. 255 for utf8mb4_0900_ai_ci; the one sent in column definitions. */
  readonly id: number;
  readonly name: string;
  readonly charset: string;
  readonly isDefault: boolean;
  readonly sortLength: number;
  readonly padSpace: boolean;
  /**
   * The variant of a language-specific collation that sorts in the root order of its family, as the words of FULLTEXT
   * indexes do. Absent in other collations.
   */
  readonly root?: Collation;
  /** True when equal strings are equal bytes, so that keys can skip the sort key. */
  readonly isBinary: boolean;
  /**
   * Returns a negative number, zero or a positive number. For the binary collation, the arguments are latin1 binary
   * strings.
   */
  compare(left: string, right: string): number;
  /**
   * Returns the weights as a binary string, which is the same exactly for equal strings. Its byte order is the
   * collation's order, except that PAD SPACE removes the trailing weights of a space here instead of padding.
   * `engine/encoding/padded-order.ts` corrects for that.
   */
  sortKey(text: string): string;
  /** Like `sortKey`, but it keeps trailing characters that only equal a space. Undefined if the collation has none. */
  readonly untrimmedSortKey: ((text: string) => string) | undefined;
  /**
   * Computes an abbreviated sort key: a number that is smaller only if `compare` also says smaller. It skips the first
   * `from` characters, which all strings must share. Undefined if the collation has none, for example because of
   * contractions.
   */
  readonly head: KeyAbbreviator | undefined;
  /**
   * Returns the weights of a character at the first level of comparison. Strings that differ in them compare as the
   * weights do. Undefined if weights depend on neighboring characters, or if the collation compares encoded bytes.
   */
  readonly primaryWeights: ((codePoint: number) => readonly number[]) | undefined;
  /**
   * Returns a hash key that is the same exactly for equal strings. It handles only ASCII; on undefined, use `groupKey`.
   */
  asciiGroupKey(text: string): string | undefined;
  /** Returns such a hash key for any string. These keys have no meaningful order. */
  groupKey(text: string): string;
  /** Like `compare`, but trailing spaces count under PAD SPACE too. */
  compareUnpadded(left: string, right: string): number;
  /** Finds a substring by its weights. Undefined if the collation is searched character by character. */
  readonly search: SubstringSearch | undefined;
  /** Returns whether LIKE takes two single characters for equal. It may tell apart some that `compare` does not. */
  equalCharacters(left: string, right: string): boolean;
  /** The same equality as a table, which is filled as characters occur. */
  readonly characterClasses: CharacterClasses;
}
