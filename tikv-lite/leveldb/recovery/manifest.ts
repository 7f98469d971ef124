/**
 * Parses LevelDB's MANIFEST, a log of version edits. Applying the edits in order gives the live SSTables and the oldest
 * write-ahead log (WAL) whose writes are not in them.
 *
 * https://github.com/google/leveldb/blob/main/db/version_edit.cc
 */

import { type Key, keyFromBytes } from '../../../base/index.ts';
import { Cursor, KEY_SUFFIX_BYTES } from '../sstable/sstable.ts';
import { type ListedTable, tableName } from '../sstable/table-list.ts';
import { intactRecords } from './log-records.ts';

export interface ManifestTable extends ListedTable {
  readonly smallestKey: Key;
  readonly largestKey: Key;
}

export interface Manifest {
  readonly tables: readonly ManifestTable[];
  readonly walNumber: number;
  /** The file offset after the last intact edit. */
  readonly intactBytes: number;
}

const TAG = {
  comparator: 1,
  walNumber: 2,
  nextFileNumber: 3,
  lastSequence: 4,
  compactPointer: 5,
  deletedTable: 6,
  newTable: 7,
  previousWalNumber: 9,
} as const;

/** Applies the edits up to the first torn or damaged one. Returns undefined if they do not describe a database. */
export function parseManifest(file: Uint8Array): Manifest | undefined {
  const tables = new Map<number, ManifestTable>();
  let walNumber: number | undefined;
  let intactBytes = 0;
  for (const { bytes, end } of intactRecords(file)) {
    walNumber = applyEdit(new Cursor(bytes, 0, bytes.length), tables) ?? walNumber;
    intactBytes = end;
  }
  return walNumber === undefined ? undefined : { tables: [...tables.values()], walNumber, intactBytes };
}

/** Returns the edit's WAL number, if it has one. An edit lists its deleted tables before its new ones. */
function applyEdit(edit: Cursor, tables: Map<number, ManifestTable>): number | undefined {
  let walNumber: number | undefined;
  while (edit.at < edit.end) {
    const tag = edit.varint();
    // Every field begins with a number: its value, its length or a level.
    const first = edit.varint();
    if (tag === TAG.walNumber) walNumber = first;
    else if (tag === TAG.comparator) edit.skip(first);
    else if (tag === TAG.compactPointer) edit.skip(edit.varint());
    else if (tag === TAG.deletedTable) tables.delete(edit.varint());
    else if (tag === TAG.newTable) {
      const number = edit.varint();
      const sizeBytes = edit.varint();
      const smallestKey = userKey(edit);
      tables.set(number, { number, name: tableName(number), sizeBytes, smallestKey, largestKey: userKey(edit) });
    }
  }
  return walNumber;
}

function userKey(edit: Cursor): Key {
  return keyFromBytes(edit.take(edit.varint()).subarray(0, -KEY_SUFFIX_BYTES));
}
