/**
 * Parses the escapes for a single character in a regular expression, such as `\x41` and `\u0041`, following ICU's
 * u_unescape.
 */

import { sqlErrors } from '../../errors/sql-errors.ts';

const SINGLE_LETTER_ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  e: '\x1b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};

export interface ParsedEscape {
  readonly codePoint: number;
  /** The index after the escape. */
  readonly end: number;
}

const NUMERIC_ESCAPE_PATTERNS: Readonly<Record<string, RegExp>> = {
  u: /([0-9a-fA-F]{4})/y,
  U: /([0-9a-fA-F]{8})/y,
  x: /(?:\{([0-9a-fA-F]{1,8})\}|([0-9a-fA-F]{1,2}))/y,
};

/** `at` is the index after the backslash. */
export function readEscape(pattern: string, at: number): ParsedEscape {
  const codePoint = pattern.codePointAt(at);
  if (codePoint === undefined) throw sqlErrors.regexpBadEscapeSequence();
  const letter = String.fromCodePoint(codePoint);
  const end = at + letter.length;
  if (letter === '0') return octal(pattern, end);
  const form = NUMERIC_ESCAPE_PATTERNS[letter];
  if (form !== undefined) return hexadecimal(pattern, end, form);
  if (letter === 'c' && end < pattern.length) return { codePoint: pattern.charCodeAt(end) & 31, end: end + 1 };
  return { codePoint: (SINGLE_LETTER_ESCAPES[letter] ?? letter).codePointAt(0) as number, end };
}

function octal(pattern: string, at: number): ParsedEscape {
  const digits = /^[0-3]?[0-7]{1,2}/.exec(pattern.slice(at, at + 3))?.[0];
  if (digits === undefined) throw sqlErrors.regexpBadEscapeSequence();
  return { codePoint: Number.parseInt(digits, 8), end: at + digits.length };
}

function hexadecimal(pattern: string, at: number, form: RegExp): ParsedEscape {
  form.lastIndex = at;
  const match = form.exec(pattern);
  const codePoint = Number.parseInt(match?.[1] ?? match?.[2] ?? '', 16);
  if (match === null || !(codePoint <= 0x10ffff)) throw sqlErrors.regexpBadEscapeSequence();
  return { codePoint, end: form.lastIndex };
}
