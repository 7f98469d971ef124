/**
 * Evaluates LIKE over all strings of a block at once. The strings are stored contiguously, so one substring search
 * covers them all, and the offset of a match identifies its row.
 */

import type { PiecesPattern } from '../../../engine/index.ts';
import { type ColumnPart, NO_TEXT } from '../../../tikv-lite/index.ts';

/** The three truth values of a condition. */
const [TRUE, FALSE, UNKNOWN] = [1, 2, 3];

const PRINTABLE_ASCII = /^[ -~]*$/;
const CAPITAL = /[A-Z]/;

/** The concatenated strings of a block, with a search for the literal pieces of the pattern. */
interface Texts {
  readonly length: number;
  /** Entry i + 1 is the end offset of string i. */
  readonly ends: Uint32Array;
  readonly nulls: Uint8Array | undefined;
  /** Returns the offset of the piece at or after `from`, or a negative number if there is none. */
  find(piece: number, from: number): number;
  startsWith(text: string, at: number): boolean;
}

/** The kinds of characters in the strings, which decide how a case-insensitive search must prepare them. */
type Letters = 'small' | 'mixed' | 'others, too';

function lettersOf(text: string): Letters {
  if (!PRINTABLE_ASCII.test(text)) return 'others, too';
  return CAPITAL.test(text) ? 'mixed' : 'small';
}

/** Caches the result for a column part. Parts are append-only, so it stays valid while the length is the same. */
const lettersIn = new WeakMap<ColumnPart, { readonly length: number; readonly letters: Letters }>();

function lettersOfPart(part: ColumnPart, bytes: Buffer): Letters {
  const known = lettersIn.get(part);
  if (known?.length === bytes.length) return known.letters;
  const letters = lettersOf(bytes.toString('latin1'));
  lettersIn.set(part, { length: bytes.length, letters });
  return letters;
}

/** Returns undefined if each string must be matched individually. */
function textsOf(part: ColumnPart, length: number, { pieces, isFolded }: PiecesPattern): Texts | undefined {
  if (part.kind === 'texts') {
    if (!part.isAscii) return undefined;
    const { ends, nulls } = part;
    const bytes = part.bytes.subarray(0, ends[length]);
    const letters = isFolded ? lettersOfPart(part, bytes) : 'small';
    if (letters !== 'small') return textsIn(bytes.toString('latin1'), letters, pieces, { ends, nulls });
    const wanted = pieces.map((piece) => Buffer.from(piece, 'latin1'));
    return {
      ...{ length: bytes.length, ends, nulls },
      find: (piece, from) => bytes.indexOf(wanted[piece]!, from),
      startsWith: (text, at) => {
        for (let i = 0; i < text.length; i++) if (bytes[at + i] !== text.charCodeAt(i)) return false;
        return true;
      },
    };
  }
  if (part.kind !== 'codes') return undefined;
  const ends = new Uint32Array(length + 1);
  const nulls = new Uint8Array(length);
  const texts = new Array<string>(length);
  for (let row = 0; row < length; row++) {
    const code = part.codes[row]!;
    if (code === NO_TEXT) nulls[row] = 1;
    const text = code === NO_TEXT ? '' : part.dictionary.texts[code]!;
    texts[row] = text;
    ends[row + 1] = ends[row]! + text.length;
  }
  const all = texts.join('');
  return textsIn(all, isFolded ? lettersOf(all) : 'small', pieces, { ends, nulls });
}

function textsIn(
  all: string,
  letters: Letters,
  pieces: readonly string[],
  rows: Pick<Texts, 'ends' | 'nulls'>,
): Texts | undefined {
  if (letters === 'others, too') return undefined;
  const text = letters === 'mixed' ? all.toLowerCase() : all;
  return {
    ...{ ...rows, length: text.length },
    find: (piece, from) => text.indexOf(pieces[piece]!, from),
    startsWith: (wanted, at) => text.startsWith(wanted, at),
  };
}

/** Returns 1 (TRUE), 2 (FALSE) or 3 (NULL) for each row, or undefined if each string must be matched individually. */
export function searchTexts(
  part: ColumnPart | undefined,
  length: number,
  pattern: PiecesPattern,
): Uint8Array | undefined {
  const texts = part && textsOf(part, length, pattern);
  if (texts === undefined) return undefined;
  const { nulls } = texts;
  const found = new Uint8Array(length).fill(FALSE);
  if (nulls !== undefined) for (let row = 0; row < length; row++) if (nulls[row] === 1) found[row] = UNKNOWN;
  const isAnywhere = pattern.start === '' && pattern.end === '' && pattern.pieces.length > 0;
  if (isAnywhere) searchAll(texts, pattern.pieces, found);
  else searchEach(texts, pattern, found);
  return found;
}

/** Wraps `find` for increasing offsets. It caches each piece's next occurrence, so no text is searched twice. */
function finder(texts: Texts, pieces: readonly string[]): (piece: number, from: number) => number {
  const next = pieces.map(() => -1);
  return (piece, from) => {
    if (next[piece]! < from) {
      const at = texts.find(piece, from);
      next[piece] = at < 0 ? Number.POSITIVE_INFINITY : at;
    }
    return next[piece]!;
  };
}

/** Examines only the rows that contain the first piece. */
function searchAll(texts: Texts, pieces: readonly string[], found: Uint8Array): void {
  const { ends } = texts;
  const find = finder(texts, pieces);
  for (let row = 0; row < found.length; row++) {
    const first = find(0, ends[row]!);
    if (first >= texts.length) return;
    while (ends[row + 1]! <= first) row++;
    if (holdsAll(pieces, find, Math.max(first, ends[row]!), ends[row + 1]!)) found[row] = TRUE;
  }
}

/** Tests the prefix and suffix first, because they rule out most strings. */
function searchEach(texts: Texts, { start, pieces, end }: PiecesPattern, found: Uint8Array): void {
  const { ends } = texts;
  const find = finder(texts, pieces);
  for (let row = 0; row < found.length; row++) {
    const from = ends[row]! + start.length;
    const to = ends[row + 1]! - end.length;
    if (from > to || found[row] === UNKNOWN) continue;
    if (!texts.startsWith(start, ends[row]!) || !texts.startsWith(end, to)) continue;
    if (holdsAll(pieces, find, from, to)) found[row] = TRUE;
  }
}

function holdsAll(
  pieces: readonly string[],
  find: (piece: number, from: number) => number,
  from: number,
  to: number,
): boolean {
  let at = from;
  for (let piece = 0; piece < pieces.length; piece++) {
    at = find(piece, at) + pieces[piece]!.length;
    if (at > to) return false;
  }
  return true;
}
