/**
 * The file with the vector index of one segment. It has a directory chunk, and two chunks for each cluster. These hold
 * each row's *residual*, which is its point minus the centroid, at one bit and at eight bits for each dimension.
 */

import type { ColumnId } from '../../../../base/index.ts';
import type { IndexMetric } from '../../../../engine/index.ts';
import type { ChunkReader } from '../segments/chunk-reader.ts';
import type { ChunkWriter, Extent, SegmentFile } from '../segments/segment-file.ts';

/** An index of another format is built again. */
export const VECTOR_INDEX_FORMAT = 1;
/** The number of rows whose sign bits are interleaved. */
export const INTERLEAVED_GROUP_ROWS = 16;

export interface IndexedColumn {
  readonly column: ColumnId;
  readonly metric: IndexMetric;
  readonly dimension: number;
}

export function isSameIndex(one: IndexedColumn, other: IndexedColumn): boolean {
  return one.column === other.column && one.metric === other.metric && one.dimension === other.dimension;
}

/** What the manifest records. */
export interface StoredVectorIndex extends IndexedColumn {
  readonly format: number;
  readonly file: SegmentFile;
  readonly directory: Extent;
  readonly clusterCount: number;
}

/** The rows that are in no cluster: NULL vectors, and the two kinds of vectors without a point. */
export type UnclusteredRows = Readonly<Record<'null' | 'undefined' | 'extreme', Int32Array>>;

export interface ClusterDirectory extends UnclusteredRows {
  readonly centroids: Float32Array;
  /** The length of each cluster's longest residual. */
  readonly radii: Float32Array;
  /** The offset, length and checksum of each chunk of the clusters. */
  readonly extents: Int32Array;
}

/** ClusterScan reads this chunk in its stored form. */
export interface SignBitChunk {
  readonly rows: Int32Array;
  readonly squaredLengths: Float32Array;
  /** An inner product with a row's signs, times this factor, estimates the inner product with its residual. */
  readonly factors: Float32Array;
  /** The standard deviation of that estimate, for a vector of length 1. */
  readonly deviations: Float32Array;
  readonly signs: Uint8Array;
}

export interface CodeChunk {
  /** A row's code, read as signed bytes and multiplied by its scale, is its rounded residual. */
  readonly scales: Float32Array;
  readonly codes: Int32Array;
  /** Entry i + 1 is where the key of row i ends. */
  readonly keyEnds: Int32Array;
  readonly keys: Uint8Array;
}

type ArrayType = Float32ArrayConstructor | Int32ArrayConstructor | Uint8ArrayConstructor;
/** The arrays of a chunk in their stored order. Each is stored as its size in bytes and its padded contents. */
export type Layout<Chunk> = Readonly<Record<keyof Chunk, ArrayType>>;

export const DIRECTORY_LAYOUT: Layout<ClusterDirectory> = {
  centroids: Float32Array,
  radii: Float32Array,
  extents: Int32Array,
  null: Int32Array,
  undefined: Int32Array,
  extreme: Int32Array,
};
export const SIGN_BIT_CHUNK_LAYOUT: Layout<SignBitChunk> = {
  rows: Int32Array,
  squaredLengths: Float32Array,
  factors: Float32Array,
  deviations: Float32Array,
  signs: Uint8Array,
};
export const QUANTIZED_CHUNK_LAYOUT: Layout<CodeChunk> = {
  scales: Float32Array,
  codes: Int32Array,
  keyEnds: Int32Array,
  keys: Uint8Array,
};

export function writeArrays<Chunk>(writer: ChunkWriter, layout: Layout<Chunk>, chunk: Chunk): Extent {
  return writer.add((words) => {
    for (const name of Object.keys(layout)) {
      const { buffer, byteOffset, byteLength } = chunk[name as keyof Chunk] as ArrayBufferView;
      words.putBytes(new Uint8Array(buffer, byteOffset, byteLength));
    }
  });
}

export function readWords(reader: ChunkReader): Int32Array {
  return new Int32Array(reader.copyOf(0, reader.input.length));
}

export function readArrays<Chunk>(reader: ChunkReader, layout: Layout<Chunk>): Chunk {
  const buffer = reader.copyOf(0, reader.input.length) as ArrayBuffer;
  const arrays = Object.entries<ArrayType>(layout).map(([name, Type]) => {
    const size = reader.next();
    return [name, new Type(buffer, reader.take(Math.ceil(size / 4)), size / Type.BYTES_PER_ELEMENT)];
  });
  return Object.fromEntries(arrays) as Chunk;
}
