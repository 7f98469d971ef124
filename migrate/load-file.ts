/** Encodes rows in the default format of LOAD DATA: tab-separated fields with backslash escapes. */

import type { RawRow } from './connection.ts';

const [TAB, NEWLINE, BACKSLASH, LETTER_N] = [0x09, 0x0a, 0x5c, 0x4e];

export function encodeRows(rows: readonly RawRow[]): Buffer {
  let capacity = 0;
  for (const row of rows) for (const value of row) capacity += 2 * (value?.length ?? 1) + 1;
  const file = Buffer.allocUnsafe(capacity);
  let end = 0;
  for (const row of rows) {
    for (const value of row) {
      if (value === null) {
        file[end++] = BACKSLASH;
        file[end++] = LETTER_N;
      } else {
        for (let i = 0; i < value.length; i++) {
          const byte = value[i] as number;
          if (byte === TAB || byte === NEWLINE || byte === BACKSLASH) file[end++] = BACKSLASH;
          file[end++] = byte;
        }
      }
      file[end++] = TAB;
    }
    file[end - 1] = NEWLINE;
  }
  return file.subarray(0, end);
}
