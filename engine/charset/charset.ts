/** MySQL's character sets: conversion between JS strings and their bytes. */

import iconv from 'iconv-lite';
import { TextBuilder } from '../../base/index.ts';
import type { Charset } from './collation.ts';
import { charsetRows, singleByteCharacters } from './data/charsets.ts';
import { type Codec, privateUseCharacter, withUnmappedCodes } from './unmapped-codes.ts';

const QUESTION_MARK = 0x3f;
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const SURROGATE_PAIRS = /[\ud800-\udbff][\udc00-\udfff]/g;

function decodeUtf8(bytes: Uint8Array): string | undefined {
  try {
    return decoder.decode(bytes);
  } catch (error) {
    // TextDecoder reports invalid bytes in this way.
    if (error instanceof TypeError) return undefined;
    throw error;
  }
}

const utf8mb4: Codec = { encode: (text) => Buffer.from(text, 'utf8'), decode: decodeUtf8, canEncode: () => true };

/** utf8mb3 has at most three bytes per character, so it lacks the characters outside the Basic Multilingual Plane. */
const utf8mb3: Codec = {
  encode: (text) => Buffer.from(text.replace(SURROGATE_PAIRS, '?'), 'utf8'),
  decode: (bytes) => {
    const text = decodeUtf8(bytes);
    return text === undefined || text.search(SURROGATE_PAIRS) >= 0 ? undefined : text;
  },
  canEncode: (text) => text.search(SURROGATE_PAIRS) < 0,
};

/** Bytes are kept as binary strings. */
const binary: Codec = {
  encode: (text) => Buffer.from(text, 'latin1'),
  decode: (bytes) => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1'),
  canEncode: () => true,
};

/** With the flag u, a pair of surrogates is one character, which does not match. */
const UNPAIRED_SURROGATE = /\p{Surrogate}/u;

function utf16(bigEndian: boolean, basicPlaneOnly: boolean): Codec {
  const swap = (bytes: Buffer): Buffer => (bigEndian ? bytes.swap16() : bytes);
  return {
    encode: (text) => swap(Buffer.from(basicPlaneOnly ? text.replace(SURROGATE_PAIRS, '?') : text, 'utf16le')),
    decode: (bytes) => {
      if (bytes.byteLength % 2 !== 0) return undefined;
      const text = swap(Buffer.from(bytes)).toString('utf16le');
      return !basicPlaneOnly && UNPAIRED_SURROGATE.test(text) ? undefined : text;
    },
    canEncode: (text) => !basicPlaneOnly || text.search(SURROGATE_PAIRS) < 0,
  };
}

const utf32: Codec = {
  encode: (text) => {
    const bytes = Buffer.alloc(4 * text.length);
    let at = 0;
    for (const character of text) at = bytes.writeUInt32BE(character.codePointAt(0) ?? 0, at);
    return bytes.subarray(0, at);
  },
  decode: (bytes) => {
    if (bytes.byteLength % 4 !== 0) return undefined;
    const view = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const text = new TextBuilder();
    for (let at = 0; at < view.length; at += 4) {
      const codePoint = view.readUInt32BE(at);
      if (codePoint > 0x10ffff) return undefined;
      text.add(String.fromCodePoint(codePoint));
    }
    return text.toString();
  },
  canEncode: () => true,
};

const NO_CHARACTER = 0xffff;

function characterCodes(base64: string): readonly number[] {
  const table = Buffer.from(base64, 'base64');
  return Array.from({ length: 256 }, (_, byte) => table.readUInt16LE(2 * byte));
}

/** Returns the codec of a single-byte character set. Only in `ascii` are unassigned bytes invalid. */
function singleByte(name: string, base64: string): Codec {
  const characters = characterCodes(base64).map((code, byte) =>
    code === NO_CHARACTER && name !== 'ascii' ? privateUseCharacter(byte) : String.fromCharCode(code),
  );
  const bytes = new Map(characters.map((character, byte) => [character, byte]));
  const known = (character: string): boolean => character !== '\uffff' && bytes.has(character);
  return {
    encode: (text) => {
      const encoded = Buffer.alloc(text.length);
      let at = 0;
      for (const character of text)
        encoded[at++] = known(character) ? (bytes.get(character) ?? QUESTION_MARK) : QUESTION_MARK;
      return at === text.length ? encoded : encoded.subarray(0, at);
    },
    decode: (encoded) => {
      const built = new TextBuilder();
      for (const byte of encoded) built.add(characters[byte]!);
      const text = built.toString();
      return text.includes('\uffff') ? undefined : text;
    },
    canEncode: (text) => {
      for (const character of text) if (!known(character)) return false;
      return true;
    },
  };
}

/**
 * Returns the codec of a multi-byte East Asian character set. It uses iconv-lite, which loads its tables on first use.
 * Stored keys depend on the mappings of its version 0.7. Version 1 changes thousands of them, so it needs a migration.
 */
function multiByte(encoding: string): Codec {
  const decode = (bytes: Uint8Array): string | undefined => {
    const text = iconv.decode(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength), encoding);
    return text.includes('\ufffd') ? undefined : text;
  };
  return {
    encode: (text) => iconv.encode(text, encoding),
    decode,
    canEncode: (text) => decode(iconv.encode(text, encoding)) === text,
  };
}

const iconvNames: Readonly<Record<string, string>> = {
  big5: 'big5',
  cp932: 'cp932',
  eucjpms: 'eucjp',
  euckr: 'euckr',
  gb18030: 'gb18030',
  gb2312: 'gb2312',
  gbk: 'gbk',
  sjis: 'shiftjis',
  ujis: 'eucjp',
};

/** The codecs that need no table. */
const COMPUTED_CODECS: Readonly<Record<string, Codec>> = {
  utf8mb4,
  utf8mb3,
  binary,
  ucs2: utf16(true, true),
  utf16: utf16(true, false),
  utf16le: utf16(false, false),
  utf32,
};

function codecOf(name: string): Codec {
  const characters = singleByteCharacters[name];
  return (
    COMPUTED_CODECS[name] ??
    (characters === undefined
      ? withUnmappedCodes(name, multiByte(iconvNames[name] ?? name))
      : singleByte(name, characters))
  );
}

/** Returns whether the character set has codes without a Unicode mapping; see `unmapped-codes.ts`. */
function hasUnmappedCodes(name: string): boolean {
  const characters = singleByteCharacters[name];
  if (characters !== undefined) return name !== 'ascii' && characterCodes(characters).includes(NO_CHARACTER);
  return name in iconvNames && name !== 'gb18030';
}

/** Creates a character set whose codec is built on first use. */
function makeCharset([name, defaultCollation, description, maxBytes]: (typeof charsetRows)[number]): Charset {
  let codec: Codec | undefined;
  const get = (): Codec => {
    codec ??= codecOf(name);
    return codec;
  };
  return {
    name,
    defaultCollation,
    description,
    maxBytes,
    hasOwnCodes: hasUnmappedCodes(name),
    encode: (text) => get().encode(text),
    decode: (bytes) => get().decode(bytes),
    decodeExactly: (bytes) => (get().decodeExactly ?? get().decode)(bytes),
    canEncode: (text) => get().canEncode(text),
  };
}

const charsets: readonly Charset[] = charsetRows.map(makeCharset);
const byName = new Map(charsets.map((charset) => [charset.name, charset]));
const utf8 = byName.get('utf8mb3');
if (utf8 !== undefined) byName.set('utf8', utf8);

/** Returns all character sets in the order of SHOW CHARACTER SET. */
export function allCharsets(): readonly Charset[] {
  return charsets;
}

/**
 * Looks up a character set by name, ignoring case; `utf8` means utf8mb3. Returns undefined for an unknown name, for
 * which the caller raises error 1115.
 */
export function findCharset(name: string): Charset | undefined {
  return byName.get(name.toLowerCase());
}

/** Returns the byte length of the shortest character. */
export function codeUnitBytes({ name }: Charset): number {
  return name === 'utf32' ? 4 : name === 'ucs2' || name === 'utf16' || name === 'utf16le' ? 2 : 1;
}

/** Pads with leading zero bytes to a whole number of code units, as MySQL does for ucs2, utf16 and utf32. */
export function padToCodeUnits(bytes: Uint8Array, charset: Charset): Uint8Array {
  const unit = codeUnitBytes(charset);
  const missing = (unit - (bytes.length % unit)) % unit;
  return missing === 0 ? bytes : Buffer.concat([new Uint8Array(missing), bytes]);
}
