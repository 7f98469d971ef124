/**
 * Unicode case folding, derived from JavaScript's case mappings. As in ICU, strings use full folding (ß becomes ss, ﬁ
 * becomes fi), and character sets use simple one-to-one folding.
 */

/** U+0131, the dotless i, is a lowercase form of I only in Turkish. */
const DOTLESS_I = 'ı';

/** Returns the full folding of one character, which has one to three characters. */
export function foldCharacter(character: string): string {
  const code = character.charCodeAt(0);
  if (code < 128) return code >= 65 && code <= 90 ? String.fromCharCode(code + 32) : character;
  if (character === DOTLESS_I) return character;
  const folded = character.toUpperCase().toLowerCase();
  return folded.includes('ß') ? 'ss' : folded;
}

export function foldText(text: string): string {
  let folded = '';
  for (const character of text) folded += foldCharacter(character);
  return folded;
}

function simpleFold(codePoint: number): number {
  const character = String.fromCodePoint(codePoint);
  if (character === DOTLESS_I) return codePoint;
  const upper = character.toUpperCase();
  const base = [...upper].length === 1 ? upper : character;
  const lower = base.toLowerCase();
  return [...lower].length === 1 ? (lower.codePointAt(0) as number) : (base.codePointAt(0) as number);
}

/** The highest code point that has a case. */
const LAST_CASED_CODE_POINT = 0x1e943;

/** The non-ASCII letters that fold to ASCII: the Kelvin sign and the long s. */
const NON_ASCII_CASE_VARIANTS: ReadonlyMap<number, number> = new Map([
  [0x6b, 0x212a],
  [0x73, 0x17f],
]);

let variants: ReadonlyMap<number, readonly number[]> | undefined;

/** Returns all characters that differ from this one only by case, including itself, or undefined if it has no case. */
export function caseVariants(codePoint: number): readonly number[] | undefined {
  // Most patterns need only ASCII, and scanning all of Unicode takes tens of milliseconds.
  if (codePoint < 128) return asciiVariants(codePoint);
  variants ??= buildCaseVariantTable();
  return variants.get(codePoint);
}

function asciiVariants(code: number): readonly number[] | undefined {
  const lower = code >= 65 && code <= 90 ? code + 32 : code;
  if (lower < 97 || lower > 122) return undefined;
  const beyond = NON_ASCII_CASE_VARIANTS.get(lower);
  return beyond === undefined ? [lower, lower - 32] : [lower, lower - 32, beyond];
}

function buildCaseVariantTable(): ReadonlyMap<number, readonly number[]> {
  const groups = new Map<number, number[]>();
  for (let codePoint = 65; codePoint <= LAST_CASED_CODE_POINT; codePoint++) {
    if (codePoint === 0xd800) codePoint = 0xe000;
    const folded = simpleFold(codePoint);
    if (folded === codePoint) continue;
    const group = groups.get(folded);
    if (group === undefined) groups.set(folded, [folded, codePoint]);
    else group.push(codePoint);
  }
  const found = new Map<number, readonly number[]>();
  for (const group of groups.values()) for (const codePoint of group) found.set(codePoint, group);
  return found;
}
