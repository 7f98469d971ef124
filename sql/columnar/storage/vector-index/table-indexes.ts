/** Keeps the vector indexes of a replica's segments in line with the definition of its table. */

import type { Steps } from '../../../../base/index.ts';
import {
  type ColumnInfo,
  FLOAT_BYTES,
  type IndexMetric,
  isVectorIndex,
  type TableInfo,
} from '../../../../engine/index.ts';
import type { TableStorage } from '../saved-table.ts';
import type { Segment } from '../segments/segment.ts';
import { buildBytesOf, buildIndex, vectorsOf } from './build-index.ts';
import { type IndexedColumn, isSameIndex, type StoredVectorIndex, VECTOR_INDEX_FORMAT } from './index-format.ts';
import { SegmentIndex } from './segment-index.ts';

/** Every search reads all vectors of the open block, so it is sealed at this size or number of rows. */
const MAX_OPEN_BLOCK_BYTES = 1 << 20;
const MAX_OPEN_BLOCK_ROWS = 1024;

export function indexedColumn({ id, type }: ColumnInfo, metric: IndexMetric): IndexedColumn {
  return { column: id, metric, dimension: type.vector?.dimension ?? 0 };
}

/** Returns the vector of the rows that are older than the column. */
export function originalDefaultVector({ originDefault }: ColumnInfo): Uint8Array | null {
  return (originDefault as Uint8Array | undefined) ?? null;
}

interface DeclaredIndex {
  readonly id: number;
  readonly column: ColumnInfo;
  readonly indexed: IndexedColumn;
}

/** The steps pass the memory that they need to `reserve` before they allocate it. They throw SegmentDamaged. */
export type IndexBuild = (reserve: (bytes: number) => void) => Steps<void>;

export class TableIndexes {
  readonly #storage: TableStorage;
  #declaredIndexes: readonly DeclaredIndex[] = [];
  /** The segments of the replica. The lists are immutable, because views hold them. */
  readonly #segments = new Map<Segment, readonly SegmentIndex[]>();

  constructor(storage: TableStorage) {
    this.#storage = storage;
  }

  updateSchema(table: TableInfo): void {
    this.#declaredIndexes = table.indexes.filter(isVectorIndex).map(({ id, columns, metric }) => {
      const column = table.columns[columns[0]!.columnOffset]!;
      return { id, column, indexed: indexedColumn(column, metric) };
    });
    for (const [segment, indexes] of this.#segments) {
      const kept = indexes.filter(({ stored }) => stored.format === VECTOR_INDEX_FORMAT && this.#isDeclared(stored));
      for (const index of indexes) if (!kept.includes(index)) this.#discard(index);
      this.#segments.set(segment, kept);
    }
  }

  #isDeclared(index: IndexedColumn): boolean {
    return this.#declaredIndexes.some(({ indexed }) => isSameIndex(indexed, index));
  }

  #discard(index: SegmentIndex): void {
    index.retire();
    this.#storage.releaseSegmentFile(index.stored.file);
  }

  /** Returns whether an open block with this many rows should be sealed, so that it gets an index. */
  isWorthSealing(rows: number): boolean {
    return this.#declaredIndexes.some(
      ({ indexed }) => rows >= Math.min(MAX_OPEN_BLOCK_ROWS, MAX_OPEN_BLOCK_BYTES / (indexed.dimension * FLOAT_BYTES)),
    );
  }

  add(segment: Segment, saved: readonly StoredVectorIndex[] = []): void {
    this.#segments.set(
      segment,
      saved.map((stored) => new SegmentIndex(stored, this.#storage)),
    );
  }

  remove(segment: Segment): void {
    for (const index of this.of(segment)) this.#discard(index);
    this.#segments.delete(segment);
  }

  /** Ends the builds and frees the cache, but keeps the files. */
  close(): void {
    for (const index of [...this.#segments.values()].flat()) index.retire();
    this.#segments.clear();
  }

  of(segment: Segment): readonly SegmentIndex[] {
    return this.#segments.get(segment) ?? [];
  }

  #segmentHasIndex(segment: Segment, { indexed }: DeclaredIndex): boolean {
    return this.of(segment).some(({ stored }) => isSameIndex(stored, indexed));
  }

  /** Returns the id of each index of the table, with a test for the segments that have it. */
  coverage(): readonly { readonly id: number; covers(segment: Segment): boolean }[] {
    return this.#declaredIndexes.map((wanted) => ({
      id: wanted.id,
      covers: (segment) => this.#segmentHasIndex(segment, wanted),
    }));
  }

  /** Returns the build of one missing index, if there is any. */
  nextBuild(): IndexBuild | undefined {
    for (const wanted of this.#declaredIndexes) {
      for (const segment of this.#segments.keys())
        if (!this.#segmentHasIndex(segment, wanted)) return (reserve) => this.#build(segment, wanted, reserve);
    }
    return undefined;
  }

  /** The build is abandoned if its segment is merged, or its index is dropped, between two steps. */
  *#build(segment: Segment, { column, indexed }: DeclaredIndex, reserve: (bytes: number) => void): Steps<void> {
    const keys = segment.keys();
    reserve(buildBytesOf(indexed, keys));
    const steps = buildIndex(
      indexed,
      vectorsOf(segment.readWithoutCaching(column.id), originalDefaultVector(column)),
      keys,
    );
    while (this.#segments.has(segment) && this.#isDeclared(indexed)) {
      const { done, value } = steps.next();
      if (done === true) {
        this.#storage.addSegmentFile(value.file);
        this.#segments.set(segment, [...this.of(segment), new SegmentIndex(value, this.#storage)]);
        return;
      }
      yield;
    }
  }
}
