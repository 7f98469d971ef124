/**
 * Parses LevelDB's MANIFEST, a log of version edits. Applying the edits in order gives the live SSTables and the oldest
 * write-ahead log (WAL) whose writes are not in them.
 *
 * https://github.com/google/leveldb/blob/main/db/version_edit.cc
 */

import {
  assert,
  compareStrings,
  type Disk,
  DiskError,
  type Key,
  keyFromBytes,
  viewOf,
  withResource,
} from '../../../base/index.ts';
import { Cursor, KEY_SUFFIX_BYTES } from '../sstable/sstable.ts';
import { BLOCK_BYTES, intactRecords } from './log-records.ts';

export interface ManifestTable {
  readonly number: number;
  readonly name: string;
  readonly level: number;
  readonly sizeBytes: number;
  readonly smallestKey: Key;
  /** The sequence number of the first entry. */
  readonly smallestSequence: number;
  readonly largestKey: Key;
}

/** The total size of the tables that were written since the MANIFEST was begun. */
export interface WrittenBytes {
  flushedBytes: number;
  compactedBytes: number;
}

export interface Manifest {
  readonly written: Readonly<WrittenBytes>;
  readonly tables: readonly ManifestTable[];
  readonly walNumber: number;
  /** The file offset after the last intact edit. */
  readonly intactBytes: number;
}

const VERSION_EDIT_TAGS = {
  comparator: 1,
  walNumber: 2,
  nextFileNumber: 3,
  lastSequence: 4,
  compactPointer: 5,
  deletedTable: 6,
  newTable: 7,
  previousWalNumber: 9,
} as const;

const COMPARATOR = 'leveldb.BytewiseComparator';
const LEVELS = 7;

/** Returns the name of the MANIFEST that the file CURRENT names, if any. */
export function manifestNameIn(current: Uint8Array): string | undefined {
  return /^(MANIFEST-\d+)\n$/.exec(Buffer.from(current).toString('latin1'))?.[1];
}

/**
 * Applies the edits up to the first torn or damaged one. Returns undefined if they do not describe a database. With `known`,
 * `bytes` begin at the file offset `offset`, and only later edits are applied. The result is `known` if there are none.
 */
export function parseManifest(bytes: Uint8Array, known?: Manifest, offset = 0): Manifest | undefined {
  const edits = [...intactRecords(bytes, (known?.intactBytes ?? 0) - offset)];
  if (edits.length === 0) return known;
  const tables = new Map(known?.tables.map((table) => [table.number, table]));
  let walNumber = known?.walNumber;
  const written = { flushedBytes: 0, compactedBytes: 0, ...known?.written };
  for (const edit of edits) {
    const edited = applyEdit(new Cursor(edit.bytes, 0, edit.bytes.length), tables, written) ?? walNumber;
    assert((edited ?? 0) >= (walNumber ?? 0), 'the WAL number of a MANIFEST never decreases');
    walNumber = edited;
  }
  const intactBytes = offset + edits.at(-1)!.end;
  return walNumber === undefined ? undefined : { tables: [...tables.values()], walNumber, intactBytes, written };
}

/** Returns the newest level first, each in key order. The tables of level 0 overlap, so each becomes a level of its own. */
export function levelsOf(tables: readonly ManifestTable[]): readonly (readonly ManifestTable[])[] {
  const levels: ManifestTable[][] = [];
  for (const table of tables.toSorted(compareTables)) {
    const last = levels.at(-1);
    if (table.level > 0 && last?.[0]?.level === table.level) {
      assert(last.at(-1)!.largestKey <= table.smallestKey, () => `${table.name} overlaps no other table of its level`);
      last.push(table);
    } else levels.push([table]);
  }
  return levels;
}

function compareTables(a: ManifestTable, b: ManifestTable): number {
  if (a.level !== b.level) return a.level - b.level;
  if (a.level === 0) return b.number - a.number;
  // Tables that begin with the same key hold versions of it. LevelDB puts the newer one first.
  return compareStrings(a.smallestKey, b.smallestKey) || b.smallestSequence - a.smallestSequence;
}

/** Reads the edits that an open LevelDB appends. */
export class ManifestTailer {
  readonly #disk: Pick<Disk, 'open' | 'readFile'>;
  readonly #directory: string;
  #manifestFileName: string | undefined;
  #lastManifest: Manifest | undefined;

  constructor(disk: Pick<Disk, 'open' | 'readFile'>, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
  }

  /** Returns the same object until there is a new edit. Rejects with DiskError. */
  async read(): Promise<Manifest> {
    const name = manifestNameIn((await this.#disk.readFile(`${this.#directory}/CURRENT`)) ?? new Uint8Array(0));
    if (name === undefined) throw new DiskError('EIO', `${this.#directory}/CURRENT does not name a MANIFEST`);
    const known = name === this.#manifestFileName ? this.#lastManifest : undefined;
    const offset = BLOCK_BYTES * Math.floor((known?.intactBytes ?? 0) / BLOCK_BYTES);
    const file = await this.#disk.open(`${this.#directory}/${name}`, { create: false, isReadOnly: true });
    return withResource(file, async () => {
      const sizeBytes = await file.size();
      if (known !== undefined && sizeBytes <= known.intactBytes) return known;
      const manifest = parseManifest(await file.read(offset, sizeBytes - offset), known, offset);
      if (manifest === undefined) throw new DiskError('EIO', `${file.path} cannot be read`);
      this.#manifestFileName = name;
      this.#lastManifest = manifest;
      return manifest;
    });
  }
}

/** Returns the edit's WAL number, if it has one. An edit lists its deleted tables before its new ones. */
function applyEdit(edit: Cursor, tables: Map<number, ManifestTable>, written: WrittenBytes): number | undefined {
  const deleted = new Set<number>();
  let walNumber: number | undefined;
  while (edit.at < edit.end) {
    const tag = edit.varint();
    // Every field begins with a number: its value, its length or a level.
    const first = edit.varint();
    if (tag === VERSION_EDIT_TAGS.walNumber) walNumber = first;
    else if (tag === VERSION_EDIT_TAGS.comparator)
      assert(keyFromBytes(edit.take(first)) === COMPARATOR, 'LevelDB orders keys by their bytes');
    else if (tag === VERSION_EDIT_TAGS.previousWalNumber) assert(first === 0, 'a MANIFEST names only one WAL');
    else if (tag === VERSION_EDIT_TAGS.compactPointer) edit.skip(edit.varint());
    else if (tag === VERSION_EDIT_TAGS.deletedTable) {
      const number = edit.varint();
      assert(tables.get(number)?.level === first, () => `an edit deletes table ${number} from the level that has it`);
      tables.delete(number);
      deleted.add(number);
    } else if (tag === VERSION_EDIT_TAGS.newTable) {
      const table = readNewFileEntry(edit, first);
      assert(!tables.has(table.number), () => `a MANIFEST lists ${table.name} once`);
      tables.set(table.number, table);
      // The first edit, which has no WAL number, lists existing tables. A table that only changes its level keeps its number.
      if (walNumber !== undefined && !deleted.has(table.number))
        written[deleted.size === 0 ? 'flushedBytes' : 'compactedBytes'] += table.sizeBytes;
    } else {
      const isNumber = tag === VERSION_EDIT_TAGS.nextFileNumber || tag === VERSION_EDIT_TAGS.lastSequence;
      assert(isNumber, () => `the tag ${tag} of a version edit is known`);
    }
  }
  return walNumber;
}

function readNewFileEntry(edit: Cursor, level: number): ManifestTable {
  const [number, sizeBytes] = [edit.varint(), edit.varint()];
  const [smallest, largest] = [edit.take(edit.varint()), edit.take(edit.varint())];
  assert(level < LEVELS, () => `table ${number} is in one of LevelDB's levels`);
  assert(Math.min(smallest.length, largest.length) >= KEY_SUFFIX_BYTES, 'the bounds of a table are internal keys');
  return {
    number,
    name: `${String(number).padStart(6, '0')}.ldb`,
    level,
    sizeBytes,
    smallestKey: keyFromBytes(smallest.subarray(0, -KEY_SUFFIX_BYTES)),
    smallestSequence: Number(viewOf(smallest).getBigUint64(smallest.length - KEY_SUFFIX_BYTES, true) >> 8n),
    largestKey: keyFromBytes(largest.subarray(0, -KEY_SUFFIX_BYTES)),
  };
}
