/**
 * Reads text files as editors and Windows tools save them: with a byte-order mark, or in UTF-16. Any other content is
 * passed on unchanged, because a SQL script may contain binary data and text in any character set.
 */

import { partOf } from './codec/bytes.ts';
import { ExpectedError } from './expected-error.ts';

/** The message names the cause and the remedy, but not the file. */
export class TextFileError extends ExpectedError {
  override readonly name = 'TextFileError';
}

/** What a reader says about a U+FFFD in the result of `decodeTextFile`. */
export const NOT_UTF8 = 'the text is not valid UTF-8; save the file as UTF-8';

export interface UnicodeForm {
  readonly encoding: 'utf-8' | 'utf-16le' | 'utf-16be';
  /** The length of the byte-order mark, or 0. */
  readonly markBytes: number;
}

const SIGNATURE_BYTES = 4;
const LONE_SURROGATE = /\p{Surrogate}/u;
/** The first bytes of files that are often mistaken for text, in hexadecimal. */
const OTHER_FORMAT_SIGNATURES: readonly (readonly [RegExp, string])[] = [
  [/^(fffe0000|0000feff)/, 'the file is in UTF-32; save it as UTF-8'],
  [/^1f8b08/, 'the file is compressed with gzip; decompress it first'],
  [/^504b0304/, 'the file is a ZIP archive; extract it first'],
];

/**
 * Recognizes the encoding by the first four bytes. UTF-16 needs no mark if it begins with two Latin characters. Throws
 * TextFileError for UTF-32 and compressed files.
 */
export function unicodeFormOf(start: Uint8Array): UnicodeForm {
  const hex = Buffer.from(start.subarray(0, SIGNATURE_BYTES)).toString('hex');
  for (const [signature, problem] of OTHER_FORMAT_SIGNATURES) if (signature.test(hex)) throw new TextFileError(problem);
  if (hex.startsWith('efbbbf')) return { encoding: 'utf-8', markBytes: 3 };
  if (hex.startsWith('fffe')) return { encoding: 'utf-16le', markBytes: 2 };
  if (hex.startsWith('feff')) return { encoding: 'utf-16be', markBytes: 2 };
  if (/^((?!00)..00){2}/.test(hex)) return { encoding: 'utf-16le', markBytes: 0 };
  return { encoding: /^(00(?!00)..){2}/.test(hex) ? 'utf-16be' : 'utf-8', markBytes: 0 };
}

/** Removes the byte-order mark of a file that arrives in chunks, and converts UTF-16 to UTF-8. */
export class TextFileDecoder {
  #encoding: UnicodeForm['encoding'] | undefined;
  /** The start of the file while it is too short to recognize, or an incomplete character. */
  #undecodedBytes: Buffer = Buffer.alloc(0);
  #line = 1;

  /** Returns the converted bytes that are complete. Throws TextFileError. */
  write(chunk: Uint8Array, { isLast = false } = {}): Buffer {
    let bytes =
      this.#undecodedBytes.length === 0 ? partOf(chunk, 0, chunk.length) : Buffer.concat([this.#undecodedBytes, chunk]);
    this.#undecodedBytes = Buffer.alloc(0);
    if (this.#encoding === undefined) {
      if (bytes.length < SIGNATURE_BYTES && !isLast) {
        this.#undecodedBytes = Buffer.from(bytes);
        return Buffer.alloc(0);
      }
      const { encoding, markBytes } = unicodeFormOf(bytes);
      this.#encoding = encoding;
      bytes = bytes.subarray(markBytes);
    }
    return this.#encoding === 'utf-8' ? bytes : this.#fromUtf16(bytes, isLast);
  }

  #fromUtf16(bytes: Buffer, isLast: boolean): Buffer {
    const units = Buffer.from(bytes.subarray(0, bytes.length - (bytes.length % 2)));
    const all = (this.#encoding === 'utf-16be' ? units.swap16() : units).toString('utf16le');
    const text = /[\ud800-\udbff]/.test(all.slice(-1)) ? all.slice(0, -1) : all;
    this.#undecodedBytes = Buffer.from(bytes.subarray(2 * text.length));
    const invalidAt = text.search(LONE_SURROGATE);
    this.#line += lineAt(text, invalidAt < 0 ? text.length : invalidAt) - 1;
    if (invalidAt >= 0 || (isLast && this.#undecodedBytes.length > 0))
      throw new TextFileError(`line ${this.#line}: the text is not valid UTF-16`);
    return Buffer.from(text);
  }
}

/** Converts a whole file as `TextFileDecoder` does. */
export function textFileBytes(file: Uint8Array): Buffer {
  return new TextFileDecoder().write(file, { isLast: true });
}

/** Bytes that are not valid UTF-8 become U+FFFD. The caller refuses that character where it matters, with `NOT_UTF8`. */
export function decodeTextFile(file: Uint8Array): string {
  return textFileBytes(file).toString();
}

/** Returns the number of the line that contains the offset, counted from 1. */
export function lineAt(text: string, offset: number): number {
  let line = 1;
  for (let at = text.indexOf('\n'); at >= 0 && at < offset; at = text.indexOf('\n', at + 1)) line++;
  return line;
}
