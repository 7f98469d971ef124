/**
 * Round-trips codes of a character set that have no Unicode mapping, which MySQL stores unchanged.
 *
 * In strings they are represented by characters of the two private use planes: U+F0000 + code, or U+100000 + code for
 * the three-byte EUC-JP codes that begin with 0x8F. Conversion to any other character set turns them into question
 * marks. A code whose Unicode character would be encoded as another code is kept in the same way, and is converted to
 * that character.
 */

import { TextBuilder } from '../../base/index.ts';
import type { Charset } from './collation.ts';

export type Codec = Pick<Charset, 'encode' | 'decode' | 'canEncode'> & Partial<Pick<Charset, 'decodeExactly'>>;

const PRIVATE_USE_PLANE_START = 0xf0000;
const THREE_BYTES_PLANE = 0x100000;
const THREE_BYTE_LEAD = 0x8f;
const PRIVATE_USE_CODES = /([\u{f0000}-\u{10ffff}])/u;
const QUESTION_MARK = Buffer.from('?');

type Ranges = readonly (readonly [number, number])[];

/** The valid lead and trail bytes of two-byte characters. */
const DOUBLE_BYTE_RANGES: Readonly<Record<string, readonly [heads: Ranges, tails: Ranges]>> = {
  big5: [[[0xa1, 0xf9]], [[0x40, 0x7e], [0xa1, 0xfe]]], // biome-ignore format: one line a character set
  cp932: [[[0x81, 0x9f], [0xe0, 0xfc]], [[0x40, 0x7e], [0x80, 0xfc]]], // biome-ignore format: one line a character set
  eucjpms: [[[0xa1, 0xfe]], [[0xa1, 0xfe]]],
  euckr: [[[0x81, 0xfe]], [[0x41, 0x5a], [0x61, 0x7a], [0x81, 0xfe]]], // biome-ignore format: one line a character set
  gb2312: [[[0xa1, 0xf7]], [[0xa1, 0xfe]]],
  gbk: [[[0x81, 0xfe]], [[0x40, 0x7e], [0x80, 0xfe]]], // biome-ignore format: one line a character set
  sjis: [[[0x81, 0x9f], [0xe0, 0xfc]], [[0x40, 0x7e], [0x80, 0xfc]]], // biome-ignore format: one line a character set
  ujis: [[[0xa1, 0xfe]], [[0xa1, 0xfe]]],
};

/**
 * The lead bytes of the NEC and IBM extensions, which ujis does not map. Decoding them would give two codes the same
 * character.
 */
const UNKNOWN_LEAD_BYTES: Readonly<Record<string, readonly number[]>> = { ujis: [0xad, 0xf9, 0xfa, 0xfb, 0xfc] };

function isInRanges(ranges: Ranges, byte: number | undefined): boolean {
  return byte !== undefined && ranges.some(([first, last]) => byte >= first && byte <= last);
}

export function privateUseCharacter(code: number): string {
  return String.fromCodePoint(PRIVATE_USE_PLANE_START + code);
}

/** Replaces the kept codes in a string of `charset`, as conversion to another character set does. */
export function replaceUnmappedCodes(text: string, charset: Charset): string {
  if (!PRIVATE_USE_CODES.test(text)) return text;
  return text.replaceAll(new RegExp(PRIVATE_USE_CODES, 'gu'), (code) => {
    const character = charset.decode(charset.encode(code));
    return character === undefined || character === code ? '?' : character;
  });
}

/** Extends the codec `known` to all well-formed codes of the character set. */
export function withUnmappedCodes(name: string, known: Codec): Codec {
  const pairs = DOUBLE_BYTE_RANGES[name];
  if (pairs === undefined) return known;
  const [heads, tails] = pairs;
  const unknownHeads = UNKNOWN_LEAD_BYTES[name] ?? [];
  const hasThree = name === 'ujis' || name === 'eucjpms';

  /** Returns undefined if the bytes are not a well-formed code. */
  const ownCodeAt = (bytes: Uint8Array, at: number): { readonly text: string; readonly width: number } | undefined => {
    const [head, second, third] = [bytes[at] as number, bytes[at + 1], bytes[at + 2]];
    if (isInRanges(heads, head) && isInRanges(tails, second))
      return { text: privateUseCharacter(head * 256 + (second as number)), width: 2 };
    if (!hasThree || head !== THREE_BYTE_LEAD || !isInRanges(tails, second) || !isInRanges(tails, third))
      return undefined;
    return { text: String.fromCodePoint(THREE_BYTES_PLANE + (second as number) * 256 + (third as number)), width: 3 };
  };

  const knownAt = (bytes: Uint8Array, at: number): { readonly text: string; readonly width: number } | undefined => {
    const first = bytes[at] as number;
    if (unknownHeads.includes(first)) return undefined;
    const width = first < 0x80 ? 1 : (ownCodeAt(bytes, at)?.width ?? (first === 0x8e && hasThree ? 2 : 1));
    const text = known.decode(bytes.subarray(at, at + width));
    return text === undefined ? undefined : { text, width };
  };

  const decode = (bytes: Uint8Array): string | undefined => {
    const whole = unknownHeads.some((head) => bytes.includes(head)) ? undefined : known.decode(bytes);
    return whole ?? decodeByCode(bytes, knownAt);
  };

  const reversibleAt: typeof knownAt = (bytes, at) => {
    const found = knownAt(bytes, at);
    return found && Buffer.compare(known.encode(found.text), bytes.subarray(at, at + found.width)) === 0
      ? found
      : undefined;
  };

  const decodeExactly = (bytes: Uint8Array): string | undefined => {
    const text = decode(bytes);
    return text === undefined || Buffer.compare(encode(text), bytes) === 0 ? text : decodeByCode(bytes, reversibleAt);
  };

  const decodeByCode = (bytes: Uint8Array, characterAt: typeof knownAt): string | undefined => {
    let text = '';
    for (let at = 0; at < bytes.length;) {
      const next = characterAt(bytes, at) ?? ownCodeAt(bytes, at);
      if (next === undefined) return undefined;
      text += next.text;
      at += next.width;
    }
    return text;
  };

  const bytesOf = (character: string): Uint8Array => {
    const code = character.codePointAt(0) as number;
    const bytes = [(code >> 8) & 0xff, code & 0xff];
    if (code >= THREE_BYTES_PLANE) bytes.unshift(THREE_BYTE_LEAD);
    return ownCodeAt(Uint8Array.from(bytes), 0)?.text === character ? Uint8Array.from(bytes) : QUESTION_MARK;
  };

  const encode = (text: string): Uint8Array => {
    if (!PRIVATE_USE_CODES.test(text)) return known.encode(text);
    return Buffer.concat(
      text.split(PRIVATE_USE_CODES).map((part, i) => (i % 2 === 0 ? known.encode(part) : bytesOf(part))),
    );
  };

  return {
    encode,
    decode,
    decodeExactly,
    canEncode: (text) => (PRIVATE_USE_CODES.test(text) ? decodeExactly(encode(text)) === text : known.canEncode(text)),
  };
}

/** The encoders of these character sets also know the codes of later extensions, which MySQL lacks. */
const EXTENDED_ENCODERS: ReadonlySet<string> = new Set(['big5', 'gb2312', 'gbk']);

function hasAllCharacters(charset: Charset, text: string): boolean {
  if (!charset.canEncode(text)) return false;
  if (!EXTENDED_ENCODERS.has(charset.name)) return true;
  const [heads, tails] = DOUBLE_BYTE_RANGES[charset.name]!;
  const bytes = charset.encode(text);
  for (let at = 0; at < bytes.length; at++) {
    if (bytes[at]! < 0x80) continue;
    if (!isInRanges(heads, bytes[at]) || !isInRanges(tails, bytes[at + 1])) return false;
    at++;
  }
  return true;
}

/** Replaces each character that the character set lacks with a question mark. */
export function replaceMissingCharacters(text: string, charset: Charset): string {
  if (hasAllCharacters(charset, text)) return text;
  const replaced = new TextBuilder();
  for (const character of text) replaced.add(hasAllCharacters(charset, character) ? character : '?');
  return replaced.toString();
}
