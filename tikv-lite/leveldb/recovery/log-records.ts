/**
 * Reads LevelDB's log format, which both the MANIFEST and the write-ahead log (WAL) use. A record is split into fragments
 * that each have a checksum and do not cross a 32 KB boundary.
 *
 * https://github.com/google/leveldb/blob/main/doc/log_format.md
 */

import { crc32c, storedCrc32c } from '../../kv/crc32c.ts';

export const BLOCK_BYTES = 32 << 10;
const HEADER_BYTES = 7;
const FRAGMENT = { full: 1, first: 2, middle: 3, last: 4 } as const;

export interface LogRecord {
  readonly bytes: Uint8Array;
  /** The file offset after the record. */
  readonly end: number;
}

/**
 * Yields the records from offset `from` up to the first one that is incomplete or has a wrong checksum. `file` may also be
 * the rest of a file from a multiple of BLOCK_BYTES on.
 */
export function* intactRecords(file: Uint8Array, from = 0): Generator<LogRecord> {
  let fragments: Uint8Array[] = [];
  for (let at = from; at + HEADER_BYTES <= file.length;) {
    const left = BLOCK_BYTES - (at % BLOCK_BYTES);
    if (left < HEADER_BYTES) {
      at += left;
      continue;
    }
    const start = at + HEADER_BYTES;
    const end = start + (file[at + 4]! | (file[at + 5]! << 8));
    // The checksum also covers the fragment's type, which is the last byte of the header.
    if (end > file.length || crc32c(file, start - 1, end) !== storedCrc32c(file, at)) return;
    const type = file[start - 1];
    const isFirst = type === FRAGMENT.full || type === FRAGMENT.first;
    if (isFirst !== (fragments.length === 0)) return;
    fragments.push(file.subarray(start, end));
    at = end;
    if (type === FRAGMENT.first || type === FRAGMENT.middle) continue;
    yield { bytes: isFirst ? fragments[0]! : Buffer.concat(fragments), end };
    fragments = [];
  }
}
