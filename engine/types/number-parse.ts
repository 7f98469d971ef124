/**
 * Parses the numeric prefix of a string as MySQL does in a numeric context: it skips leading spaces and takes the
 * longest prefix.
 */

export const DOUBLE_PREFIX = /^[ \t\n\v\f\r]*[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?/;
const ONLY_SPACES = /^[ \t\n\v\f\r]*$/;

export interface NumberPrefix<T> {
  readonly value: T;
  /** Whether there was no number, or something other than spaces followed it. This gives warning 1292. */
  readonly truncated: boolean;
}

/** The value is 0 if there is no number. One beyond the range of DOUBLE is clamped and marked as truncated. */
export function parseDoublePrefix(text: string): NumberPrefix<number> {
  const match = DOUBLE_PREFIX.exec(text);
  if (match === null) return { value: 0, truncated: true };
  const value = Number(match[0]);
  if (!Number.isFinite(value)) return { value: value < 0 ? -Number.MAX_VALUE : Number.MAX_VALUE, truncated: true };
  return { value: value + 0, truncated: !restIsSpace(text, match[0].length) };
}

export function restIsSpace(text: string, from: number): boolean {
  return from >= text.length || ONLY_SPACES.test(text.slice(from));
}
