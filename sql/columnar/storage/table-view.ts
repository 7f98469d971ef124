/** What a query sees of a replica: its blocks as of one timestamp. */

import type { ColumnId } from '../../../base/index.ts';
import type { Datum } from '../../../engine/index.ts';
import type { ColumnChunk } from './column.ts';
import type { ColumnChunkSummary } from './part-summary.ts';
import { type RemovedRows, visibleRows } from './removals.ts';
import type { KeyList } from './row-keys.ts';
import type { CacheSlot, DecodedChunkCache } from './segments/part-cache.ts';
import type { ValueCodec } from './segments/part-codec.ts';
import type { SegmentIndex } from './vector-index/segment-index.ts';

/** The table as of one timestamp. */
export interface TableView {
  readonly blocks: readonly BlockView[];
  readonly reads?: Readonly<ColumnReadCounts>;
  /** Returns whether the column has been dropped since. The blocks may then lack values that it had at the timestamp. */
  hasDropped?(column: ColumnId): boolean;
}

/** An immutable view of a block for one reader. */
export interface BlockView {
  /** Rows 0 to length − 1. */
  readonly length: number;
  /**
   * The rows visible at the reader's timestamp, ascending; undefined if all are. They are computed on demand, and the
   * caller must not keep those of all blocks.
   */
  readonly rows: Int32Array | undefined;
  /** Present if `rows` has to test each row. A reader with filters of its own can apply those first. */
  readonly rowTest?: BlockRowFilter;
  /**
   * Describes a column without any I/O. Returns undefined for a column added after these rows, which all have its
   * original default value.
   */
  summary(column: ColumnId): ColumnChunkSummary | undefined;
  /**
   * Returns the values of a column, or undefined as `summary` does. It may have to read and decode them, and throws
   * SegmentDamaged if that fails. The table may be much larger than memory, so the caller must not keep the parts of all
   * blocks. Repeated calls are cheap until another block of the view is read.
   */
  part(column: ColumnId): ColumnChunk | undefined;
  /** Returns the handle of a row. The table must have integer handles. */
  handles(row: number): Datum;
  /** Returns whether a handle is not a safe integer, without any I/O. */
  hasWideHandles?(): boolean;
}

export interface BlockRowFilter {
  /** Returns the rows that have to be tested, or undefined for all. */
  candidates(): Int32Array | undefined;
  /** Returns those of `selection`, or else of the rows `from` to `to` − 1, that pass. It is valid until the next call. */
  passing(from: number, to: number, selection: Int32Array | undefined): Int32Array;
}

/** The reads of sealed columns through one view. */
export interface ColumnReadCounts {
  hits: number;
  misses: number;
  /** The compressed bytes that were read for the misses. */
  bytes: number;
}

/** The rows of a block, which never change: a segment, or the rows that an open block has so far. */
export interface BlockContents {
  readonly length: number;
  readonly columnIds: readonly ColumnId[];
  /** The latest insertion time. */
  readonly lastAdded: number;
  summary(column: ColumnId): ColumnChunkSummary | undefined;
  part(column: ColumnId, counts?: ColumnReadCounts): ColumnChunk | undefined;
  /** Returns the insertion times, or undefined if no reader can be older than any row. */
  readInsertionTimes(): Float64Array | undefined;
  keys(): KeyList;
  hasWideHandles(): boolean;
}

/** The visible rows of a block. They are the same for all readers after its last change. */
export interface VisibleRows {
  readonly length: number;
  readonly time: number;
  readonly rows: Int32Array | undefined;
}

export interface BlockState {
  /** Unique within the replica. */
  readonly id: number;
  readonly contents: BlockContents;
  readonly removed: RemovedRows;
  readonly visible: CacheSlot<VisibleRows>;
  /** Present for a segment, in the thread that owns the replica. */
  readonly vectorIndexes?: readonly SegmentIndex[];
}

/** The replica that a view belongs to. */
export interface ViewedReplica {
  /** Identifies the replica to its owner. */
  readonly id: number;
  readonly isClosed: boolean;
  readonly values: ValueCodec;
}

/** What was read of the block that a view read last. It belongs to the query, however small the cache is. */
interface CurrentBlock {
  readonly state: BlockState;
  readonly parts: Map<ColumnId, ColumnChunk | undefined>;
  visible?: VisibleRows;
  keys?: KeyList;
}

export class ReplicaView implements TableView {
  readonly replica: ViewedReplica;
  readonly time: number;
  readonly states: readonly BlockState[];
  readonly blocks: readonly BlockView[];
  readonly reads: ColumnReadCounts = { hits: 0, misses: 0, bytes: 0 };
  readonly #cache: DecodedChunkCache;
  #currentBlock: CurrentBlock | undefined;

  constructor(replica: ViewedReplica, time: number, states: readonly BlockState[], cache: DecodedChunkCache) {
    this.replica = replica;
    this.time = time;
    this.states = states.filter(({ contents, removed }) => removed.count < contents.length || removed.lastTime > time);
    this.blocks = this.states.map((state) => new BlockStateView(this, state));
    this.#cache = cache;
  }

  /** Makes the block the current one. */
  setCurrentBlock(state: BlockState): CurrentBlock {
    if (this.#currentBlock?.state !== state) this.#currentBlock = { state, parts: new Map() };
    return this.#currentBlock;
  }

  rowsOf(state: BlockState): Int32Array | undefined {
    const { contents, removed } = state;
    if (removed.count === 0 && contents.lastAdded <= this.time) return undefined;
    const current = this.setCurrentBlock(state);
    current.visible ??= this.#visibleRows(state);
    return current.visible.rows;
  }

  #visibleRows({ contents, removed, visible }: BlockState): VisibleRows {
    const { length, lastAdded } = contents;
    const time = Math.min(this.time, Math.max(lastAdded, removed.lastTime));
    const cached = this.#cache.get(visible);
    if (cached?.length === length && cached.time === time) return cached;
    const rows = visibleRows(length, lastAdded > time ? contents.readInsertionTimes() : undefined, removed, time);
    const found = { length, time, rows: rows.length === length ? undefined : rows };
    return this.#cache.offer(visible, found, found.rows?.buffer.byteLength ?? 0);
  }
}

class BlockStateView implements BlockView {
  readonly length: number;
  readonly #view: ReplicaView;
  readonly #state: BlockState;

  constructor(view: ReplicaView, state: BlockState) {
    this.length = state.contents.length;
    this.#view = view;
    this.#state = state;
  }

  get rows(): Int32Array | undefined {
    return this.#view.rowsOf(this.#state);
  }

  summary(column: ColumnId): ColumnChunkSummary | undefined {
    return this.#state.contents.summary(column);
  }

  part(column: ColumnId): ColumnChunk | undefined {
    const { parts } = this.#view.setCurrentBlock(this.#state);
    let part = parts.get(column);
    if (part === undefined) {
      part = this.#state.contents.part(column, this.#view.reads);
      parts.set(column, part);
    }
    return part;
  }

  handles(row: number): Datum {
    const current = this.#view.setCurrentBlock(this.#state);
    current.keys ??= this.#state.contents.keys();
    return current.keys.handleAt(row);
  }

  hasWideHandles(): boolean {
    return this.#state.contents.hasWideHandles();
  }
}
