/**
 * The columnar replica of one table. It starts from a snapshot and applies later changes in commit order: an updated
 * row is marked as removed and appended again. Each row records when it was added and removed, so a reader at any
 * retained timestamp sees the same data as in the row store.
 *
 * Changes are buffered until the resolved timestamp (`resolvedTs`) has passed them.
 */

import { type ColumnId, earlierTs, type Ts } from '../../base/index.ts';
import {
  type ColumnInfo,
  type Datum,
  type FieldType,
  LARGE_ROW,
  type PackedAppender,
  type PackedRows,
  packedAppender,
  ROW_HEADER_BYTES,
  type TableInfo,
  type TimeZone,
} from '../../engine/index.ts';
import { Block, type BlockView } from './block.ts';
import { ByteKeys } from './byte-keys.ts';
import type { ChangeBatch } from './change-batch.ts';
import { Column, valuesIn } from './column.ts';
import { Dictionary } from './dictionary.ts';
import { IntegerKeys } from './integer-keys.ts';
import { BLOCK_BITS, BLOCK_ROWS, KEPT_MS, MAX_DEAD_SHARE, SMALL_SHARE } from './limits.ts';
import { NO_ROW, type RowKeys } from './row-keys.ts';
import type { SavedKeys, SavedTable } from './saved-table.ts';

/** Both rows and columns store TIMESTAMP values in UTC. */
const UTC: TimeZone = { name: 'UTC', offsetSecondsAt: () => 0, toUtcMicros: (micros) => micros };

const PLACE = BLOCK_ROWS - 1;
const LIVE = Number.POSITIVE_INFINITY;
/** The approximate memory for one buffered change. */
const WAITING_BYTES = 300;

/** The replica cannot apply further changes and has to be rebuilt. */
export class CopyOutdated extends Error {
  override readonly name = 'CopyOutdated';
}

/** The table as of one timestamp. */
export interface TableView {
  readonly blocks: readonly BlockView[];
}

interface Waiting {
  readonly batch: ChangeBatch;
  readonly at: number;
  readonly time: number;
}

export class ColumnTable {
  /** The timestamp of the initial snapshot. */
  readonly baseTs: Ts;
  readonly #blockRows: number;
  #resolvedTs: Ts;
  /** Reads at earlier times may miss rows. */
  #oldest = 0;
  #table: TableInfo;
  #columns: readonly ColumnInfo[] = [];
  #decode: PackedAppender = () => undefined;
  readonly #dictionaries = new Map<ColumnId, Dictionary>();
  readonly #keys: RowKeys;
  /** An undefined entry is a free number, whose block was compacted away. */
  readonly #blocks: (Block | undefined)[] = [];
  /** The block that takes new rows. If it is undefined, the next rows start a new one. */
  #last: Block | undefined;
  #lastNumber = 0;
  #waiting: Waiting[] = [];
  /** The size of all blocks except the last. */
  #fullBytes = 0;
  /** The number of live rows. */
  rows = 0;

  /** `blockRows` is the block capacity, at most BLOCK_ROWS. */
  constructor(table: TableInfo, baseTs: Ts, blockRows = BLOCK_ROWS) {
    this.#table = table;
    this.#blockRows = blockRows;
    this.baseTs = baseTs;
    this.#resolvedTs = baseTs;
    this.#keys = table.isCommonHandle ? new ByteKeys() : new IntegerKeys();
    this.define(table);
  }

  /**
   * Restores a saved replica. `dictionaries` are those that the saved blocks use, by column id. Throws CopyOutdated.
   */
  static restore(saved: SavedTable, dictionaries: ReadonlyMap<number, Dictionary>): ColumnTable {
    const copy = new ColumnTable(saved.table, saved.baseTs);
    for (const [column, dictionary] of dictionaries) copy.#dictionaries.set(column as ColumnId, dictionary);
    const types = new Map(saved.table.columns.map(({ id, type }) => [id, type]));
    for (const block of saved.blocks) {
      const columns = new Map<ColumnId, Column>();
      for (const { id, part } of block.columns) {
        const column = id as ColumnId;
        const type = types.get(column);
        if (type !== undefined) columns.set(column, Column.of(type, copy.#dictionary(column), part, block.length));
      }
      copy.#restoreBlock(Block.of(columns, block), block.keys);
    }
    if (copy.#keys.count !== copy.rows) throw new CopyOutdated('the saved replica has a duplicate key');
    copy.#resolvedTs = saved.resolvedTs;
    copy.#oldest = saved.oldest;
    copy.#reopen();
    return copy;
  }

  #restoreBlock(block: Block, keys: SavedKeys): void {
    const number = this.#blocks.push(block) - 1;
    this.#keys.restore(number, keys);
    for (let place = 0; place < block.length; place++) {
      if (block.removedAt(place) !== LIVE) continue;
      this.#keys.put(number * BLOCK_ROWS + place);
      this.rows++;
    }
    this.#fullBytes += block.bytes;
  }

  /** Reopens the fullest block that has space left for new rows. */
  #reopen(): void {
    const ids = this.#columns.map(({ id }) => id).join();
    for (const [number, block] of this.#blocks.entries()) {
      if (block === undefined || block.room === 0 || [...block.columns.keys()].join() !== ids) continue;
      if (this.#last !== undefined && this.#last.length >= block.length) continue;
      this.#last = block;
      this.#lastNumber = number;
    }
    this.#fullBytes -= this.#last?.bytes ?? 0;
  }

  /** Returns the state as of `resolvedTs`. */
  save(): SavedTable {
    const blocks = this.#blocks.flatMap((block, number) =>
      block === undefined || block.length === 0 ? [] : [{ ...block.save(), keys: this.#keys.save(number) }],
    );
    const { baseTs, resolvedTs } = this;
    return { table: this.#table, baseTs, resolvedTs, oldest: this.#oldest, blocks };
  }

  /** The approximate memory size. */
  get bytes(): number {
    let bytes = this.#fullBytes + (this.#last?.bytes ?? 0) + this.#waiting.length * WAITING_BYTES;
    for (const dictionary of this.#dictionaries.values()) bytes += dictionary.bytes;
    return bytes;
  }

  get resolvedTs(): Ts {
    return this.#resolvedTs;
  }

  /** Applies a new table definition. Throws CopyOutdated if the rows would have to be read again. */
  define(table: TableInfo): void {
    const before = new Map(this.#columns.map((column) => [column.id, column]));
    for (const column of table.columns) {
      const known = before.get(column.id);
      if (known !== undefined && !isSameForm(known.type, column.type))
        throw new CopyOutdated(`the type of column ${column.name} has changed`);
    }
    const isSame =
      table.columns.length === before.size && table.columns.every(({ id }, i) => this.#columns[i]?.id === id);
    this.#table = table;
    this.#columns = table.columns;
    if (!isSame) this.#last = undefined;
    const offsets = table.columns.map(({ offset }) => offset);
    this.#decode = packedAppender(table, undefined, offsets);
  }

  // ---- rows -----------------------------------------------------------------------------------------------------------

  /** Loads rows of the initial snapshot, each once, before any change is applied. */
  load(rows: PackedRows): void {
    for (let from = 0; from < rows.count; ) {
      const { first, count } = this.#append(rows, from);
      for (let i = 0; i < count; i++) this.#keys.put(first + i);
      from += count;
    }
    this.rows += rows.count;
  }

  /** Appends as many rows as fit into the open block. */
  #append(rows: PackedRows, from: number): { readonly first: number; readonly count: number } {
    const block = this.#openBlock();
    const first = this.#nextRow(block);
    const count = Math.min(block.room, rows.count - from);
    const part: PackedRows = { bytes: rows.bytes, places: rows.places.subarray(4 * from, 4 * (from + count)), count };
    this.#checkKnown(part);
    const values = this.#columns.map((): Datum[] => []);
    this.#decode(values, part, UTC);
    block.append(values, count);
    this.#keys.append(first, part);
    return { first, count };
  }

  #openBlock(): Block {
    if (this.#last !== undefined && this.#last.room > 0) return this.#last;
    this.#fullBytes = this.#blocks.reduce((sum, block) => sum + (block?.bytes ?? 0), 0);
    const columns = new Map(this.#columns.map(({ id, type }) => [id, new Column(type, this.#dictionary(id))]));
    this.#last = new Block(columns, this.#blockRows);
    const free = this.#blocks.indexOf(undefined);
    this.#lastNumber = free < 0 ? this.#blocks.length : free;
    this.#blocks[this.#lastNumber] = this.#last;
    return this.#last;
  }

  #nextRow(open: Block): number {
    return this.#lastNumber * BLOCK_ROWS + open.length;
  }

  #dictionary(column: ColumnId): Dictionary {
    let dictionary = this.#dictionaries.get(column);
    if (dictionary === undefined) {
      dictionary = new Dictionary();
      this.#dictionaries.set(column, dictionary);
    }
    return dictionary;
  }

  /** Rejects rows with a column that the table definition lacks, because its values would be lost. */
  #checkKnown({ bytes, places, count }: PackedRows): void {
    const { nextColumnId } = this.#table;
    for (let i = 0; i < count; i++) {
      if (lastColumnId(bytes, places[4 * i + 2]!) >= nextColumnId)
        throw new CopyOutdated('a row has a column that the replica does not know');
    }
  }

  // ---- changes --------------------------------------------------------------------------------------------------------

  /** Buffers changes. They become visible once `resolve` has passed them. */
  change(batch: ChangeBatch): void {
    for (let at = 0; at < batch.rows.count; at++) {
      this.#waiting.push({ batch, at, time: this.#timeOf(batch.commitTs(at)) });
    }
  }

  #timeOf(ts: Ts): number {
    return Number(ts - this.baseTs);
  }

  /** Applies the buffered changes up to `ts`. All commits at or below it must have been delivered. */
  resolve(ts: Ts): void {
    if (ts <= this.#resolvedTs) return;
    const time = this.#timeOf(ts);
    if (!Number.isSafeInteger(time)) throw new CopyOutdated('the base timestamp of the replica is too old');
    const ready = this.#waiting.filter((change) => change.time <= time);
    if (ready.length > 0) {
      this.#waiting = ready.length === this.#waiting.length ? [] : this.#waiting.filter((next) => next.time > time);
      ready.sort((one, other) => one.time - other.time);
      for (let from = 0; from < ready.length; ) from = this.#apply(ready, from);
    }
    this.#resolvedTs = ts;
  }

  /** Applies changes until the open block is full, and returns the index of the next one. */
  #apply(ready: readonly Waiting[], from: number): number {
    const { room } = this.#openBlock();
    const added: Waiting[] = [];
    let to = from;
    for (; to < ready.length; to++) {
      const change = ready[to]!;
      if (isDeletion(change)) continue;
      if (added.length === room) break;
      added.push(change);
    }
    const appended = added.length === 0 ? undefined : this.#append(packed(added), 0);
    let row = appended?.first ?? 0;
    for (let i = from; i < to; i++) {
      const change = ready[i]!;
      const old = this.#keys.find(change.batch.rows, change.at);
      if (old !== NO_ROW) this.#remove(old, change.time);
      if (isDeletion(change)) continue;
      this.#blocks[row >>> BLOCK_BITS]!.setAdded(row & PLACE, change.time);
      this.#keys.put(row++);
      this.rows++;
    }
    return to;
  }

  #remove(row: number, time: number): void {
    const block = this.#blocks[row >>> BLOCK_BITS]!;
    if (block.removedAt(row & PLACE) !== LIVE) return;
    block.setRemoved(row & PLACE, time);
    this.rows--;
  }

  // ---- readers --------------------------------------------------------------------------------------------------------

  /** Returns undefined if `ts` is older than the retained history or newer than `resolvedTs`. */
  view(ts: Ts): TableView | undefined {
    const time = this.#timeOf(ts);
    if (time < this.#oldest || ts > this.#resolvedTs) return undefined;
    const blocks = this.#blocks.flatMap((block, number) =>
      block === undefined ? [] : [block.view(time, this.#keys.handlesOf(number))],
    );
    return { blocks: blocks.filter(({ length, rows }) => (rows?.length ?? length) > 0) };
  }

  // ---- compaction ----

  /**
   * Compacts one block that has many dead rows or was closed while small, by moving its remaining rows to the open
   * block. Returns whether there was one.
   */
  tidy(): boolean {
    const oldest = Math.max(0, this.#timeOf(earlierTs(this.#resolvedTs, KEPT_MS)));
    for (const [number, block] of this.#blocks.entries()) {
      if (block === undefined || block === this.#last) continue;
      const { length } = block;
      const isDead = block.removedCount > length * MAX_DEAD_SHARE && block.removedBy(oldest) > length * MAX_DEAD_SHARE;
      if (!isDead && length >= this.#blockRows * SMALL_SHARE) continue;
      this.#oldest = Math.max(this.#oldest, oldest);
      this.#empty(number, block, oldest);
      return true;
    }
    return false;
  }

  #empty(number: number, block: Block, oldest: number): void {
    const kept: number[] = [];
    for (let place = 0; place < block.length; place++) {
      if (block.removedAt(place) > oldest) kept.push(place);
      else this.#keys.forget(number * BLOCK_ROWS + place);
    }
    const columns = block.columns;
    for (let from = 0; from < kept.length; ) {
      const target = this.#openBlock();
      const places = Int32Array.from(kept.slice(from, from + target.room));
      const first = this.#nextRow(target);
      const values = this.#columns.map((column) => {
        const part = columns.get(column.id)?.part;
        const missing = column.originDefault ?? null;
        return part === undefined ? Array.from(places, () => missing) : valuesIn(part, places, 0, 0);
      });
      target.append(values, places.length);
      for (const [i, place] of places.entries()) {
        this.#keys.move(number * BLOCK_ROWS + place, first + i);
        const [added, removed] = [block.addedAt(place), block.removedAt(place)];
        if (added > 0) target.setAdded((first + i) & PLACE, added);
        if (removed !== LIVE) target.setRemoved((first + i) & PLACE, removed);
      }
      from += places.length;
    }
    this.#blocks[number] = undefined;
    this.#keys.drop(number);
  }
}

function isDeletion({ batch, at }: Waiting): boolean {
  const { places } = batch.rows;
  return places[4 * at + 2] === places[4 * at + 3];
}

/** Packs the rows of several batches into one buffer. */
function packed(changes: readonly Waiting[]): PackedRows {
  const [first] = changes;
  const { rows } = first!.batch;
  if (changes.length === rows.count && changes.every(({ batch, at }, i) => batch === first!.batch && at === i))
    return rows;
  let length = 0;
  for (const { batch, at } of changes) length += batch.rows.places[4 * at + 3]! - batch.rows.places[4 * at]!;
  const bytes = Buffer.allocUnsafe(length);
  const places = new Int32Array(4 * changes.length);
  let to = 0;
  for (const [i, { batch, at }] of changes.entries()) {
    const from = batch.rows.places.subarray(4 * at, 4 * at + 4);
    for (let part = 0; part < 4; part++) places[4 * i + part] = from[part]! - from[0]! + to;
    to += batch.rows.bytes.copy(bytes, to, from[0], from[3]);
  }
  return { bytes, places, count: changes.length };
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
export function isSameForm(one: FieldType, other: FieldType): boolean {
  if (one.class !== other.class) return false;
  if (one.class === 'decimal' || one.class === 'datetime') return one.scale === other.scale && one.name === other.name;
  if (one.class === 'enum' || one.class === 'set') return one.elements.every((text, i) => text === other.elements[i]);
  return one.class !== 'int' || one.unsigned === other.unsigned;
}
