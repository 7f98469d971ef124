/** Decodes client strings outside SQL text, such as names in commands and parameter values. */

import type { Charset } from '../../../../engine/index.ts';

const WIDE_CHARSETS: ReadonlySet<string> = new Set(['ucs2', 'utf16', 'utf16le', 'utf32']);

/** Returns false for character sets that clients may not use, because they encode ASCII in several bytes. */
export function isClientCharset(charset: string): boolean {
  return !WIDE_CHARSETS.has(charset);
}

/** Bytes that are invalid in the character set are decoded as UTF-8. */
export function textOf(bytes: Buffer, charset: Charset): string {
  return charset.decode(bytes) ?? bytes.toString('utf8');
}
