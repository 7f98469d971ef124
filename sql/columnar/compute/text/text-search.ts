/**
 * LIKE on UTF-8 bytes, under any collation. LIKE compares character by character, so the collation matters only in which
 * characters it takes for equal. The strings of a dictionary are contiguous, so one substring search over all of them
 * finds the few that can match.
 */

import { type Collation, type LikeSegment, likeSegments } from '../../../../engine/index.ts';
import type { TextEntries } from '../../storage/dictionary.ts';
import { type DictionaryEntryCondition, FALSE, TRUE, UNDECIDED } from './entry-test.ts';
import { codePointAt, utf8SequenceLength } from './text-order.ts';
import type { StringChunk } from './text-pool.ts';

/** Instead of a character class, this stands for `_`. */
const ANY_CHARACTER = -1;
const [MISMATCH, NOT_KNOWN] = [-1, -2];
/** Above this product of the lengths of string and pattern, the engine's matcher is used, whose time is bounded. */
const MAX_MATCH_STEPS = 1_000_000;
/** Each byte of the searched literal has one bit in a mask. */
const MAX_LITERAL_BYTES = 30;
const ASCII = Array.from({ length: 128 }, (_, code) => code);

/** Returns undefined if the pattern has a character outside the Basic Multilingual Plane. */
export function likeCondition(pattern: string, collation: Collation): DictionaryEntryCondition | undefined {
  return /[\ud800-\udfff]/.test(pattern) ? undefined : new LikeCondition(likeSegments(pattern, '\\'), collation);
}

class LikeCondition implements DictionaryEntryCondition {
  readonly #classes: Collation['characterClasses'];
  /** The parts of the pattern between its `%` wildcards, as character classes. */
  readonly #patternSegments: readonly Int32Array[];
  readonly #patternLength: number;
  /** The longest literal that may be anywhere in a string. */
  readonly #longestLiteral: string;
  /** True if every string that contains the literal matches. */
  readonly #isOnlyLiteral: boolean;

  constructor(pieces: readonly LikeSegment[], { characterClasses }: Collation) {
    this.#classes = characterClasses;
    this.#patternSegments = pieces.map((piece) =>
      Int32Array.from(piece, (character) =>
        character === null ? ANY_CHARACTER : characterClasses.of(character.charCodeAt(0)),
      ),
    );
    this.#patternLength = pieces.flat().length;
    this.#longestLiteral = longestLiteral(pieces.slice(1, -1));
    this.#isOnlyLiteral = pieces.length === 3 && this.#longestLiteral.length === this.#patternLength;
  }

  test({ bytes, ends }: StringChunk, entry: number): number {
    const pieces = this.#patternSegments;
    let end = ends[entry + 1]!;
    if ((end - ends[entry]!) * this.#patternLength > MAX_MATCH_STEPS) return UNDECIDED;
    let at = this.#matchAt(pieces[0]!, bytes, ends[entry]!, end);
    if (at < 0) return at === MISMATCH ? FALSE : UNDECIDED;
    if (pieces.length === 1) return at === end ? TRUE : FALSE;
    const last = pieces[pieces.length - 1]!;
    for (let left = last.length; left > 0; left--) {
      if (end === at) return FALSE;
      do end--;
      while ((bytes[end]! & 0xc0) === 0x80);
    }
    const suffix = this.#matchAt(last, bytes, end, ends[entry + 1]!);
    if (suffix < 0) return suffix === MISMATCH ? FALSE : UNDECIDED;
    for (let p = 1; p < pieces.length - 1 && at >= 0; p++) at = this.#findSegment(pieces[p]!, bytes, at, end);
    return at >= 0 ? TRUE : at === MISMATCH ? FALSE : UNDECIDED;
  }

  /** Returns the end of the piece if it is at `from`, and otherwise MISMATCH or NOT_KNOWN. */
  #matchAt(piece: Int32Array, bytes: Buffer, from: number, end: number): number {
    let at = from;
    for (let i = 0; i < piece.length; i++) {
      if (at >= end) return MISMATCH;
      if (piece[i] !== ANY_CHARACTER) {
        const codePoint = codePointAt(bytes, at);
        if (codePoint > 0xffff) return NOT_KNOWN;
        if ((this.#classes.known[codePoint]! || this.#classes.of(codePoint)) !== piece[i]) return MISMATCH;
      }
      at += utf8SequenceLength(bytes[at]!);
    }
    return at;
  }

  /** Like `#matchAt`, for the first occurrence at or after `from`. */
  #findSegment(piece: Int32Array, bytes: Buffer, from: number, end: number): number {
    for (let at = from; at < end; at += utf8SequenceLength(bytes[at]!)) {
      const found = this.#matchAt(piece, bytes, at, end);
      if (found !== MISMATCH) return found;
    }
    return MISMATCH;
  }

  testAll(run: StringChunk, results: Uint8Array): boolean {
    if (Buffer.byteLength(this.#longestLiteral) < 2) return false;
    const { masks, length, isExact, others } = this.#literalByteMasks(alphabetOf(run.stored ?? run));
    const isDecided = isExact && this.#isOnlyLiteral;
    results.fill(FALSE);
    const total = run.ends[run.count]!;
    const search = (find: (from: number) => number, width: number, isMatch: boolean): void => {
      for (let entry = 0, at = find(0); at >= 0 && at < total;) {
        while (run.ends[entry + 1]! <= at) entry++;
        const end = run.ends[entry + 1]!;
        const isInside = at + width <= end;
        if (isInside && results[entry] === FALSE) results[entry] = isMatch ? TRUE : this.test(run, entry);
        at = find(isInside ? end : at + 1);
      }
    };
    search((from) => findByByteMasks(run.bytes, from, total, masks, length), length, isDecided);
    for (const other of others) search((from) => run.bytes.indexOf(other, from), other.length, false);
    return true;
  }

  /** Describes the ways in which the literal can be written with the characters of `alphabet`. */
  #literalByteMasks(alphabet: readonly number[]): LiteralByteMasks {
    const masks = new Int32Array(256);
    const others = new Set(alphabet.filter((codePoint) => codePoint > 0xffff));
    let [length, isExact] = [0, true];
    for (const character of this.#longestLiteral) {
      const wanted = this.#classes.of(character.charCodeAt(0));
      const width = Buffer.byteLength(character);
      const bytesAt = Array.from({ length: width }, () => new Set<number>());
      let count = 0;
      for (const codePoint of alphabet) {
        if (codePoint > 0xffff || this.#classes.of(codePoint) !== wanted) continue;
        const bytes = Buffer.from(String.fromCodePoint(codePoint));
        if (bytes.length !== width) {
          others.add(codePoint);
          continue;
        }
        count++;
        for (const [at, byte] of bytes.entries()) {
          masks[byte]! |= 1 << (length + at);
          bytesAt[at]!.add(byte);
        }
      }
      isExact &&= bytesAt.reduce((product, { size }) => product * size, 1) === count;
      length += width;
    }
    // All characters outside the Basic Multilingual Plane are found by their first byte.
    const searched = [...others].map((codePoint) => Buffer.from(String.fromCodePoint(codePoint)));
    const leads = new Set(searched.filter((bytes) => bytes.length === 4).map((bytes) => bytes[0]!));
    const all = [...searched.filter((bytes) => bytes.length < 4), ...[...leads].map((lead) => Buffer.of(lead))];
    return { masks, length, isExact, others: all };
  }
}

interface LiteralByteMasks {
  /** Bit i of a byte's mask is set if the byte can be at offset i of the literal. */
  readonly masks: Int32Array;
  readonly length: number;
  /** True if all bytes that fit the masks spell the literal. */
  readonly isExact: boolean;
  /** Characters that may equal one of the literal, but have another length. Strings with them are tested one by one. */
  readonly others: readonly Buffer[];
}

function longestLiteral(pieces: readonly LikeSegment[]): string {
  let longest = '';
  for (const piece of pieces) {
    let literal = '';
    for (const character of piece) {
      if (character === null || Buffer.byteLength(literal + character) > MAX_LITERAL_BYTES) literal = character ?? '';
      else literal += character;
      if (literal.length > longest.length) longest = literal;
    }
  }
  return longest;
}

/**
 * Returns the first offset from `from` on at which `length` bytes fit the masks, or −1. Every occurrence contains one of
 * the byte pairs that are `length` − 1 apart, so only those are examined.
 */
function findByByteMasks(bytes: Buffer, from: number, end: number, masks: Int32Array, length: number): number {
  for (let at = from + length - 2; at + 1 < end; at += length - 1) {
    let offsets = masks[bytes[at]!]! & (masks[bytes[at + 1]!]! >>> 1);
    while (offsets !== 0) {
      const offset = 31 - Math.clz32(offsets);
      offsets ^= 1 << offset;
      const start = at - offset;
      if (start + length > end) continue;
      let i = 0;
      while (i < length && ((masks[bytes[start + i]!]! >>> i) & 1) === 1) i++;
      if (i === length) return start;
    }
  }
  return -1;
}

const alphabets = new WeakMap<TextEntries, readonly number[]>();

/** Returns the code points that may occur in the entries. The result is kept as long as they are in memory. */
function alphabetOf(entries: TextEntries): readonly number[] {
  if (entries.encoding === 'ascii') return ASCII;
  const known = alphabets.get(entries);
  if (known !== undefined) return known;
  const { bytes, ends, count } = entries;
  const found = new Set(ASCII);
  const isFound = new Uint8Array(0x10000);
  for (let at = 0, end = ends[count]!; at < end; at += utf8SequenceLength(bytes[at]!)) {
    const codePoint = codePointAt(bytes, at);
    if (codePoint <= 0xffff && isFound[codePoint] === 1) continue;
    if (codePoint <= 0xffff) isFound[codePoint] = 1;
    found.add(codePoint);
  }
  const alphabet = [...found];
  alphabets.set(entries, alphabet);
  return alphabet;
}
