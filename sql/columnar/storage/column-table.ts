/**
 * The columnar replica of one table. It starts from a snapshot and applies later changes in commit order: an updated
 * row is marked as removed and appended again. Each row records when it was added and removed, so a reader at any
 * retained timestamp sees the same data as in the row store.
 *
 * New rows go to one open block, and all other blocks are sealed into segments. Changes are buffered until the resolved
 * timestamp (`resolvedTs`) has passed them. After any error, the table must be discarded.
 */

import { assert, type ColumnId, earlierTs, lowerBound, type Ts } from '../../../base/index.ts';
import {
  type ColumnInfo,
  type Datum,
  type FieldType,
  LARGE_ROW,
  type PackedRows,
  type PackedRowsToColumns,
  packedAppender,
  ROW_HEADER_BYTES,
  type TableInfo,
  UTC,
} from '../../../engine/index.ts';
import type { VectorIndexRows } from '../../session/state/columnar-status.ts';
import { OpenBlock } from './block.ts';
import type { ChangeBatch } from './change-batch.ts';
import { Column } from './column.ts';
import { chooseMerge, chooseOldFormatBlock, mergeBlocks, type SealedBlock } from './compaction.ts';
import {
  COMPACTION_MS,
  HISTORY_RETENTION_MS,
  MAX_REMOVAL_LIST_BYTES,
  MIN_ROWS_TO_SEAL_AFTER_LOAD,
  ROWS_PER_APPEND,
} from './limits.ts';
import { type Change, isDeletion, PendingChanges, packedRows } from './pending-changes.ts';
import { DeletedRowTracker, INFINITE_TIME } from './removals.ts';
import { hashOfKey, KeyList, keyOfRow, NO_ROW } from './row-keys.ts';
import type { SavedBlock, SavedTable, TableStorage } from './saved-table.ts';
import { CacheSlot } from './segments/part-cache.ts';
import { type EncodedSegment, encodeOpenBlock, Segment } from './segments/segment.ts';
import { TableDictionaries } from './table-dictionaries.ts';
import { type BlockState, ReplicaView, type VisibleRows } from './table-view.ts';
import { TableIndexes } from './vector-index/table-indexes.ts';

/** The replica cannot apply further changes and has to be rebuilt. */
export class ReplicaOutdated extends Error {
  override readonly name = 'ReplicaOutdated';
}

/** The bytes that a replica holds outside the cache, by what frees them. */
export interface ResidentMemory {
  /** The open block and the pending changes, which `flush` moves to files. */
  readonly buffers: number;
  /** The times of recent removals, which `pruneHistory` frees. */
  readonly history: number;
  readonly dictionaries: number;
  /** The footers of segments, and the bitmaps of their removed rows. */
  readonly footers: number;
}

interface BlockIdentity {
  readonly id: number;
  readonly visible: CacheSlot<VisibleRows>;
}

type IdentifiedSealedBlock = SealedBlock & BlockIdentity;

export class ColumnTable {
  /** The timestamp of the initial snapshot. */
  readonly baseTs: Ts;
  readonly vectorIndexes: TableIndexes;
  readonly #storage: TableStorage;
  #resolvedTs: Ts;
  /** Reads at earlier times may miss rows. */
  #oldestReadableTime = 0;
  #table: TableInfo;
  #columns: readonly ColumnInfo[] = [];
  #decode: PackedRowsToColumns = () => undefined;
  readonly #dictionaries: TableDictionaries;
  readonly #pendingChanges: PendingChanges;
  #sealedBlocks: IdentifiedSealedBlock[] = [];
  #openBlock: ({ readonly block: OpenBlock } & BlockIdentity) | undefined;
  /** A copy of the open block's rows as a segment, for the manifest. */
  #savedOpenBlock: EncodedSegment | undefined;
  #lastBlockId = 0;
  /** When `compact` last found nothing to do. */
  #lastCompactionCheck: { readonly lastBlockId: number; readonly ts: Ts } | undefined;
  /** The last key of the initial snapshot so far. Undefined when no load is in progress. */
  #lastLoadedKey: string | undefined;
  /** The number of live rows. */
  rows = 0;

  constructor(table: TableInfo, baseTs: Ts, storage: TableStorage) {
    this.#table = table;
    this.#storage = storage;
    this.baseTs = baseTs;
    this.#resolvedTs = baseTs;
    this.#dictionaries = new TableDictionaries(storage);
    this.#pendingChanges = new PendingChanges(storage);
    this.vectorIndexes = new TableIndexes(storage);
    this.updateSchema(table);
  }

  /** Restores a saved replica. It reads the dictionaries, but no segment. Throws SegmentDamaged. */
  static restore(saved: SavedTable, storage: TableStorage): ColumnTable {
    const replica = new ColumnTable(saved.table, saved.baseTs, storage);
    for (const dictionary of saved.dictionaries) replica.#dictionaries.restore(dictionary);
    for (const block of saved.blocks) {
      replica.#sealedBlocks.push(replica.#sealedBlock(block, DeletedRowTracker.of(block.removed)));
      replica.rows += block.footer.length - block.removed.count;
    }
    replica.#resolvedTs = saved.resolvedTs;
    replica.#oldestReadableTime = saved.oldest;
    return replica;
  }

  /** Returns the state as of `resolvedTs`. The storage has been given all of its files. */
  save(): SavedTable {
    const blocks = this.#sealedBlocks.map(
      ({ segment, removals }): SavedBlock => ({
        footer: segment.footer,
        file: segment.file,
        removed: removals.snapshot,
        vectorIndexes: this.vectorIndexes.of(segment).map(({ stored }) => stored),
      }),
    );
    const open = this.#openBlock?.block;
    if (open !== undefined) {
      this.#savedOpenBlock = this.#encode(open);
      blocks.push({ ...this.#savedOpenBlock, removed: open.removals.snapshot });
    }
    const { baseTs, resolvedTs } = this;
    const dictionaries = this.#dictionaries.save();
    return { table: this.#table, baseTs, resolvedTs, oldest: this.#oldestReadableTime, blocks, dictionaries };
  }

  get residentMemory(): ResidentMemory {
    let [footers, history] = [0, 0];
    for (const { segment, removals } of this.#sealedBlocks) {
      footers += segment.residentBytes + removals.bytes - removals.recentRemovalBytes;
      for (const index of this.vectorIndexes.of(segment)) footers += index.residentBytes;
      history += removals.recentRemovalBytes;
    }
    const buffers = (this.#openBlock?.block.bytes ?? 0) + this.#pendingChanges.bytes;
    return { buffers, history, dictionaries: this.#dictionaries.bytes, footers };
  }

  get vectorIndexRows(): readonly VectorIndexRows[] {
    return this.vectorIndexes.coverage().map(({ id, covers }) => {
      const rows = { indexed: 0, waiting: 0 };
      for (const { segment, removals } of this.#sealedBlocks)
        rows[covers(segment) ? 'indexed' : 'waiting'] += segment.length - removals.count;
      const open = this.rows - rows.indexed - rows.waiting;
      if (this.vectorIndexes.isWorthSealing(open)) return { id, ...rows, waiting: rows.waiting + open, recent: 0 };
      return { id, ...rows, recent: open };
    });
  }

  get resolvedTs(): Ts {
    return this.#resolvedTs;
  }

  /** Applies a new table definition. Throws ReplicaOutdated if the rows would have to be read again. */
  updateSchema(table: TableInfo): void {
    const before = new Map(this.#columns.map((column) => [column.id, column]));
    for (const column of table.columns) {
      const known = before.get(column.id);
      if (known !== undefined && !isSameStorageType(known.type, column.type))
        throw new ReplicaOutdated(`the type of column ${column.name} has changed`);
    }
    const isSame =
      table.columns.length === before.size && table.columns.every(({ id }, i) => this.#columns[i]?.id === id);
    if (!isSame) this.#sealOpenBlock();
    this.#table = table;
    this.#columns = table.columns;
    this.vectorIndexes.updateSchema(table);
    const offsets = table.columns.map(({ offset }) => offset);
    this.#decode = packedAppender(table, undefined, offsets);
  }

  /** Frees the cached data of a replica that is dropped. Running queries can still read their views. */
  close(): void {
    this.vectorIndexes.close();
    for (const block of this.#sealedBlocks) this.#evict(block);
    if (this.#openBlock !== undefined) this.#storage.cache.drop(this.#openBlock.visible);
  }

  // ---- rows ----

  /** Loads rows of the initial snapshot, in key order, before any change is applied. */
  load(rows: PackedRows): void {
    assert(this.#resolvedTs === this.baseTs, 'the snapshot is loaded before any change is applied');
    if (rows.count === 0) return;
    const keys = new KeyList();
    keys.addRows(rows);
    if (!keys.isAscending() || keys.compare(0, this.#lastLoadedKey ?? '') <= 0) {
      throw new ReplicaOutdated('the snapshot has a key twice or out of order');
    }
    this.#lastLoadedKey = keys.keyAt(rows.count - 1);
    for (let from = 0; from < rows.count;) {
      const count = Math.min(this.#nextAppendRowCount(), rows.count - from);
      this.#append({ bytes: rows.bytes, places: rows.places.subarray(4 * from, 4 * (from + count)), count });
      this.#sealIfFull();
      from += count;
    }
    this.rows += rows.count;
    this.#assertRowCount();
  }

  #assertRowCount(): void {
    const open = this.#openBlock?.block;
    let live = open === undefined ? 0 : open.length - open.removals.count;
    for (const { segment, removals } of this.#sealedBlocks) live += segment.length - removals.count;
    assert(live === this.rows, 'the live rows of the blocks add up to those of the table');
  }

  /** Returns the number of rows to append next. */
  #nextAppendRowCount(): number {
    return Math.min(ROWS_PER_APPEND, this.#storage.blockRows - (this.#openBlock?.block.length ?? 0));
  }

  #append(rows: PackedRows, times?: Float64Array): OpenBlock {
    this.#rejectUnknownColumns(rows);
    this.#dictionaries.updateLimits();
    this.#openBlock ??= {
      ...this.#newBlockIdentity(),
      block: new OpenBlock(
        new Map(this.#columns.map(({ id, type }) => [id, new Column(type, this.#dictionaries.of(id))])),
      ),
    };
    const values = this.#columns.map((): Datum[] => []);
    this.#decode(values, rows, UTC);
    this.#openBlock.block.append(rows, values, times);
    return this.#openBlock.block;
  }

  /** Rejects rows with a column that the table definition lacks, because its values would be lost. */
  #rejectUnknownColumns({ bytes, places, count }: PackedRows): void {
    const { nextColumnId } = this.#table;
    for (let i = 0; i < count; i++) {
      if (lastColumnId(bytes, places[4 * i + 2]!) >= nextColumnId)
        throw new ReplicaOutdated('a row has a column that the replica does not know');
    }
  }

  // ---- sealing ----

  #newBlockIdentity(): BlockIdentity {
    return { id: ++this.#lastBlockId, visible: new CacheSlot() };
  }

  #sealedBlock(encoded: Omit<SavedBlock, 'removed'>, removals: DeletedRowTracker): IdentifiedSealedBlock {
    const segment = new Segment(encoded, this.#storage, this.#dictionaries.of);
    this.vectorIndexes.add(segment, encoded.vectorIndexes);
    return { ...this.#newBlockIdentity(), segment, removals };
  }

  #sealIfFull(): void {
    const { length, largestColumnBytes } = this.#openBlock!.block;
    if (length === this.#storage.blockRows || largestColumnBytes > this.#storage.partBytes) this.#sealOpenBlock();
  }

  #sealOpenBlock(): void {
    if (this.#openBlock === undefined) return;
    const { block, visible } = this.#openBlock;
    const sealed = this.#sealedBlock(this.#encode(block), block.removals);
    for (const [id, { part, bytes }] of block.columns) sealed.segment.preload(id, part, bytes);
    assert(sealed.segment.length === block.length, 'a segment has all rows of the block that was sealed');
    this.#sealedBlocks.push(sealed);
    this.#storage.cache.drop(visible);
    this.#openBlock = undefined;
    this.#savedOpenBlock = undefined;
  }

  /** Returns the open block as a segment whose file the storage has. It replaces an earlier one with fewer rows. */
  #encode({ contents, removals }: OpenBlock): EncodedSegment {
    if (this.#savedOpenBlock?.footer.length === contents.length) return this.#savedOpenBlock;
    const isLive = (row: number): boolean => !removals.has(row);
    const encoded = encodeOpenBlock(contents, contents.columnIds, this.#storage.values, isLive);
    this.#storage.addSegmentFile(encoded.file);
    if (this.#savedOpenBlock !== undefined) this.#storage.releaseSegmentFile(this.#savedOpenBlock.file);
    return encoded;
  }

  /** Frees memory by moving the open block or the pending changes to a file, whichever is larger. */
  flush(): void {
    if (this.#pendingChanges.bytes > (this.#openBlock?.block.bytes ?? 0)) this.#pendingChanges.spill();
    else this.#sealOpenBlock();
  }

  // ---- changes ----

  /** Buffers changes. They become visible once `advanceResolvedTs` has passed them. */
  bufferChanges(batch: ChangeBatch): void {
    const times = new Float64Array(batch.rows.count);
    for (let at = 0; at < times.length; at++) times[at] = this.#offsetFromBaseTs(batch.commitTs(at));
    this.#pendingChanges.add(batch.rows, times);
  }

  #offsetFromBaseTs(ts: Ts): number {
    return Number(ts - this.baseTs);
  }

  /** Applies the buffered changes up to `ts`. All commits at or below it must have been delivered. */
  advanceResolvedTs(ts: Ts): void {
    if (ts <= this.#resolvedTs) return;
    const time = this.#offsetFromBaseTs(ts);
    if (!Number.isSafeInteger(time)) throw new ReplicaOutdated('the base timestamp of the replica is too old');
    // The last rows of the snapshot stay apart from changed ones, so their keys remain in order.
    if (this.#lastLoadedKey !== undefined && (this.#openBlock?.block.length ?? 0) >= MIN_ROWS_TO_SEAL_AFTER_LOAD)
      this.#sealOpenBlock();
    this.#lastLoadedKey = undefined;
    let applied = this.#offsetFromBaseTs(this.#resolvedTs) + 1;
    for (const changes of this.#pendingChanges.take(time)) {
      if (changes.length === 0) continue;
      assert(changes[0]!.time >= applied, 'changes are applied in commit order, after the last resolved timestamp');
      applied = changes.at(-1)!.time;
      assert(applied <= time, 'no change above the resolved timestamp is applied');
      this.#apply(changes);
      this.#assertRowCount();
    }
    if (this.vectorIndexes.isWorthSealing(this.#openBlock?.block.length ?? 0)) this.#sealOpenBlock();
    this.#resolvedTs = ts;
  }

  /** The first change of each key ends its existing row, and each later one ends the version before it. */
  #apply(changes: readonly Change[]): void {
    const firstTimes = new Map<string, number>();
    const versions: (Change & { readonly removed: number })[] = [];
    for (let i = changes.length - 1; i >= 0; i--) {
      const change = changes[i]!;
      const { rows, at, time } = change;
      const key = keyOfRow(rows, at);
      if (!isDeletion(change)) versions.push({ rows, at, time, removed: firstTimes.get(key) ?? INFINITE_TIME });
      firstTimes.set(key, time);
    }
    versions.reverse();
    this.#removeLiveRows(firstTimes);
    for (let from = 0; from < versions.length;) {
      const some = versions.slice(from, from + this.#nextAppendRowCount());
      const block = this.#append(packedRows(some), new Float64Array(some.map(({ time }) => time)));
      for (const [i, { removed }] of some.entries()) {
        if (removed === INFINITE_TIME) this.rows++;
        else block.removals.add(block.length - some.length + i, removed);
      }
      this.#sealIfFull();
      from += some.length;
    }
  }

  /** Removes the live row of each key at the given time. Each segment is searched once, for all keys in its range. */
  #removeLiveRows(times: ReadonlyMap<string, number>): void {
    const open = this.#openBlock?.block;
    const keys: string[] = [];
    for (const [key, time] of times) {
      const row = open?.find(key) ?? NO_ROW;
      if (row === NO_ROW) keys.push(key);
      else this.#remove(open!.removals, row, time);
    }
    keys.sort();
    const hashes = keys.map(hashOfKey);
    const isFound = new Uint8Array(keys.length);
    // Recently written rows are the most likely to change again.
    for (let number = this.#sealedBlocks.length - 1; number >= 0; number--) {
      const { segment, removals } = this.#sealedBlocks[number]!;
      if (removals.count === segment.length) continue;
      const { least, greatest } = segment.footer.keys!;
      let find: ReturnType<Segment['index']['createRowLookup']> | undefined;
      for (let at = lowerBound(keys, least); at < keys.length && keys[at]! <= greatest; at++) {
        if (isFound[at] === 1) continue;
        find ??= segment.index.createRowLookup();
        const row = find(keys[at]!, hashes[at]!);
        if (row === NO_ROW || removals.has(row)) continue;
        this.#remove(removals, row, times.get(keys[at]!)!);
        isFound[at] = 1;
      }
    }
  }

  #remove(removals: DeletedRowTracker, row: number, time: number): void {
    removals.add(row, time);
    this.rows--;
  }

  // ---- readers ----

  /** Returns undefined if `ts` is older than the retained history or newer than `resolvedTs`. */
  view(ts: Ts): ReplicaView | undefined {
    const time = this.#offsetFromBaseTs(ts);
    if (time < this.#oldestReadableTime || ts > this.#resolvedTs) return undefined;
    const states: BlockState[] = [];
    for (const { id, segment: contents, removals, visible } of this.#sealedBlocks)
      states.push({
        id,
        contents,
        removed: removals.snapshot,
        visible,
        vectorIndexes: this.vectorIndexes.of(contents),
      });
    if (this.#openBlock !== undefined) {
      const { id, block, visible } = this.#openBlock;
      states.push({ id, contents: block.contents, removed: block.removals.snapshot, visible, vectorIndexes: [] });
    }
    const { columns, nextColumnId } = this.#table;
    const hasDropped = (column: ColumnId): boolean => column < nextColumnId && !columns.some(({ id }) => id === column);
    return Object.assign(new ReplicaView(this.#storage, time, states, this.#storage.cache), { hasDropped });
  }

  // ---- compaction ----

  #timeBefore(ms: number): number {
    return Math.max(this.#oldestReadableTime, this.#offsetFromBaseTs(earlierTs(this.#resolvedTs, ms)));
  }

  /** Drops the removal times that are older than `keptMs`, from the blocks in which they take more than `leastBytes`. */
  pruneHistory(keptMs: number, leastBytes = 0): void {
    const oldest = this.#timeBefore(keptMs);
    for (const { removals } of this.#sealedBlocks) {
      if (removals.recentRemovalBytes > leastBytes && removals.forgetTimesUpTo(oldest))
        this.#oldestReadableTime = oldest;
    }
  }

  /** Does one step of compaction, which writes at most one segment. Returns whether there was anything to do. */
  compact(): boolean {
    const compacted = this.#lastCompactionCheck;
    if (compacted?.lastBlockId === this.#lastBlockId && earlierTs(this.#resolvedTs, COMPACTION_MS) < compacted.ts)
      return false;
    this.pruneHistory(HISTORY_RETENTION_MS, MAX_REMOVAL_LIST_BYTES);
    const oldest = this.#timeBefore(HISTORY_RETENTION_MS);
    const mergeable = chooseMerge(this.#sealedBlocks, oldest, this.#storage);
    const blocks = mergeable.length > 0 ? mergeable : chooseOldFormatBlock(this.#sealedBlocks, this.#columns);
    this.#lastCompactionCheck =
      blocks.length === 0 ? { lastBlockId: this.#lastBlockId, ts: this.#resolvedTs } : undefined;
    if (blocks.length === 0) return false;
    this.#oldestReadableTime = oldest;
    const options = { columns: this.#columns, oldest, storage: this.#storage, dictionaryOf: this.#dictionaries.of };
    const merged = mergeBlocks(blocks, options);
    const replacement = merged === undefined ? [] : [this.#sealedBlock(merged.encoded, merged.removals)];
    if (merged !== undefined) this.#storage.addSegmentFile(merged.encoded.file);
    const replaced = new Set(blocks);
    this.#sealedBlocks = this.#sealedBlocks.flatMap((block) =>
      block === blocks[0] ? replacement : replaced.has(block) ? [] : block,
    );
    this.#assertRowCount();
    for (const block of blocks) {
      this.#evict(block);
      this.vectorIndexes.remove(block.segment);
      this.#storage.releaseSegmentFile(block.segment.file);
    }
    return true;
  }

  #evict({ segment, visible }: IdentifiedSealedBlock): void {
    segment.retire();
    this.#storage.cache.drop(visible);
  }
}

/** Returns the greatest column id in the row. */
function lastColumnId(bytes: Buffer, start: number): number {
  const isLarge = (bytes[start + 1]! & LARGE_ROW) !== 0;
  const notNulls = bytes.readUInt16LE(start + 2);
  const count = notNulls + bytes.readUInt16LE(start + 4);
  const idAt = (slot: number): number => {
    if (slot < 0) return 0;
    const at = start + ROW_HEADER_BYTES;
    return isLarge ? bytes.readUInt32LE(at + 4 * slot) : bytes[at + slot]!;
  };
  return Math.max(idAt(notNulls - 1), count > notNulls ? idAt(count - 1) : 0);
}

/** Returns whether stored values of one type have the same meaning in the other. */
export function isSameStorageType(one: FieldType, other: FieldType): boolean {
  if (one.class !== other.class) return false;
  if (one.class === 'decimal' || one.class === 'datetime') return one.scale === other.scale && one.name === other.name;
  if (one.class === 'enum' || one.class === 'set') return one.elements.every((text, i) => text === other.elements[i]);
  return one.class !== 'int' || one.unsigned === other.unsigned;
}
