/**
 * Builds the vector index of one segment. The estimate from sign bits and its error are those of RaBitQ (Gao and Long,
 * 2024).
 */

import { assert, type Steps } from '../../../../base/index.ts';
import { FLOAT_BYTES } from '../../../../engine/index.ts';
import { type ColumnChunk, NO_TEXT } from '../column.ts';
import { KeyList, mixHashBits } from '../row-keys.ts';
import { ChunkWriter, type Extent } from '../segments/segment-file.ts';
import {
  DIRECTORY_LAYOUT,
  INTERLEAVED_GROUP_ROWS,
  type IndexedColumn,
  QUANTIZED_CHUNK_LAYOUT,
  SIGN_BIT_CHUNK_LAYOUT,
  type StoredVectorIndex,
  VECTOR_INDEX_FORMAT,
  writeArrays,
} from './index-format.ts';
import { IndexVectorSpace } from './index-space.ts';
import { assignPoints, trainCentroids } from './k-means.ts';

const MIN_CLUSTER_ROWS = 128;
const SAMPLE_PER_CLUSTER = 32;
const MAX_QUANTIZED_VALUE = 127;
/** The variance that the rounding of the query adds to an estimate, in the units of the variance from the signs. */
const QUERY_VARIANCE = 0.02;

export type VectorAt = (row: number) => Uint8Array | null;

/** Reads vectors without copying them. `missing` is the value of rows that are older than the column. */
export function vectorsOf(part: ColumnChunk | undefined, missing: Uint8Array | null): VectorAt {
  if (part === undefined) return () => missing;
  assert(part.kind === 'texts', 'vectors are stored as binary strings');
  const { codes, ends } = part;
  const { buffer, byteOffset } = part.bytes;
  return (row) => {
    const code = codes[row]!;
    return code === NO_TEXT ? null : new Uint8Array(buffer, byteOffset + ends[code]!, ends[code + 1]! - ends[code]!);
  };
}

/** The numbers that a build keeps for each row, and those of them that it writes to the file. */
const ROW_BYTES = 40;
const STORED_ROW_BYTES = 24;
/** A file is written into an array of up to twice its size, and then copied. */
const FILE_COPIES = 3;
const ARRAY_OBJECT_BYTES = 200;

/** Estimates the memory of a build: the decoded vectors and keys, the sample, the codes and the file. */
export function buildBytesOf({ metric, dimension }: IndexedColumn, keys: KeyList): number {
  const { width } = new IndexVectorSpace(metric, dimension);
  const rows = keys.length;
  const keyBytes = keys.ends[rows]!;
  const sampleBytes = sampleSize(rows) * (width * FLOAT_BYTES + ARRAY_OBJECT_BYTES);
  const fileBytes = rows * (width + width / 8 + STORED_ROW_BYTES) + keyBytes;
  return rows * (dimension * FLOAT_BYTES + width + ROW_BYTES) + keyBytes + sampleBytes + FILE_COPIES * fileBytes;
}

function sampleSize(rows: number): number {
  return SAMPLE_PER_CLUSTER * Math.ceil(Math.min(Math.sqrt(rows), rows / MIN_CLUSTER_ROWS));
}

export function* buildIndex(indexed: IndexedColumn, vectorAt: VectorAt, keys: KeyList): Steps<StoredVectorIndex> {
  const space = new IndexVectorSpace(indexed.metric, indexed.dimension);
  const { width } = space;
  const count = keys.length;
  const centroids = yield* chooseCentroids(space, vectorAt, count);
  const clusters = Array.from({ length: centroids.length / width }, (_, at) => ({
    centroid: centroids.subarray(at * width, (at + 1) * width),
    rows: [] as number[],
  }));
  const unclustered = { null: [] as number[], undefined: [] as number[], extreme: [] as number[] };
  const residuals = new QuantizedResiduals(count, width);
  const pointAt = (row: number): Float32Array | undefined => {
    const vector = vectorAt(row);
    const point = vector === null ? 'null' : space.pointOf(vector);
    if (typeof point !== 'string') return point;
    unclustered[point].push(row);
    return undefined;
  };
  yield* assignPoints(centroids, { width, count }, pointAt, (point, at, row) => {
    clusters[at]!.rows.push(row);
    residuals.set(row, point, clusters[at]!.centroid);
  });

  const used = clusters.filter(({ rows }) => rows.length > 0);
  const writer = new ChunkWriter();
  const extents: Extent[] = [];
  const usedCentroids = new Float32Array(used.length * width);
  for (const [at, { rows, centroid }] of used.entries()) {
    extents.push(residuals.writeSigns(writer, rows), residuals.writeCodes(writer, rows, keys));
    usedCentroids.set(centroid, at * width);
    yield;
  }
  const directory = writeArrays(writer, DIRECTORY_LAYOUT, {
    centroids: usedCentroids,
    radii: new Float32Array(used.map(({ rows }) => residuals.maxNorm(rows))),
    extents: new Int32Array(extents.flatMap(({ offset, length, checksum }) => [offset, length, checksum])),
    null: new Int32Array(unclustered.null),
    undefined: new Int32Array(unclustered.undefined),
    extreme: new Int32Array(unclustered.extreme),
  });
  return { ...indexed, format: VECTOR_INDEX_FORMAT, file: writer.finish(), directory, clusterCount: used.length };
}

function* chooseCentroids(space: IndexVectorSpace, vectorAt: VectorAt, rows: number): Steps<Float32Array> {
  const wanted = sampleSize(rows);
  const sample: Float32Array[] = [];
  for (let i = 1; i <= wanted; i++) {
    const vector = vectorAt((mixHashBits(i) >>> 0) % rows);
    const point = vector && space.pointOf(vector);
    if (point instanceof Float32Array) sample.push(point.slice());
    if (i % SAMPLE_PER_CLUSTER === 0) yield;
  }
  return yield* trainCentroids(sample, Math.max(1, Math.ceil(sample.length / SAMPLE_PER_CLUSTER)), space.width);
}

/** The quantized residuals of a segment, by row. */
class QuantizedResiduals {
  readonly #paddedDimension: number;
  readonly #quantizedValues: Int8Array;
  readonly #scales: Float32Array;
  readonly #squaredLengths: Float32Array;
  readonly #signCorrectionFactors: Float32Array;

  constructor(rows: number, width: number) {
    this.#paddedDimension = width;
    this.#quantizedValues = new Int8Array(rows * width);
    this.#scales = new Float32Array(rows);
    this.#squaredLengths = new Float32Array(rows);
    this.#signCorrectionFactors = new Float32Array(rows);
  }

  set(row: number, point: Float32Array, centroid: Float32Array): void {
    const [width, codes] = [this.#paddedDimension, this.#quantizedValues];
    let [squares, magnitudes, largest] = [0, 0, 0];
    for (let i = 0; i < width; i++) {
      const magnitude = Math.abs(point[i]! - centroid[i]!);
      squares += magnitude * magnitude;
      magnitudes += magnitude;
      if (magnitude > largest) largest = magnitude;
    }
    if (largest === 0) return;
    const steps = MAX_QUANTIZED_VALUE / largest;
    for (let i = 0; i < width; i++) codes[row * width + i] = Math.floor((point[i]! - centroid[i]!) * steps + 0.5);
    this.#scales[row] = 1 / steps;
    this.#squaredLengths[row] = squares;
    this.#signCorrectionFactors[row] = squares / magnitudes;
  }

  maxNorm(rows: readonly number[]): number {
    return Math.sqrt(rows.reduce((most, row) => Math.max(most, this.#squaredLengths[row]!), 0));
  }

  writeSigns(writer: ChunkWriter, rows: readonly number[]): Extent {
    const [width, codes] = [this.#paddedDimension, this.#quantizedValues];
    const groupBytes = (INTERLEAVED_GROUP_ROWS * width) / 8;
    const signs = new Uint8Array(Math.ceil(rows.length / INTERLEAVED_GROUP_ROWS) * groupBytes);
    for (const [position, row] of rows.entries()) {
      const first = Math.floor(position / INTERLEAVED_GROUP_ROWS) * groupBytes + (position % INTERLEAVED_GROUP_ROWS);
      // The bit is set for an element that is not negative.
      for (let i = 0; i < width; i++)
        signs[first + (i >> 3) * INTERLEAVED_GROUP_ROWS]! |= (~codes[row * width + i]! >>> 31) << (i & 7);
    }
    const squaredLengths = new Float32Array(rows.map((row) => this.#squaredLengths[row]!));
    const factors = new Float32Array(rows.map((row) => this.#signCorrectionFactors[row]!));
    const deviations = factors.map((factor, i) =>
      Math.sqrt(Math.max(0, factor * factor * width - (1 - QUERY_VARIANCE) * squaredLengths[i]!) / (width - 1)),
    );
    return writeArrays(writer, SIGN_BIT_CHUNK_LAYOUT, {
      rows: new Int32Array(rows),
      squaredLengths,
      factors,
      deviations,
      signs,
    });
  }

  writeCodes(writer: ChunkWriter, rows: readonly number[], allKeys: KeyList): Extent {
    const width = this.#paddedDimension;
    const codes = new Uint8Array(rows.length * width);
    const keys = new KeyList();
    for (const [position, row] of rows.entries()) {
      codes.set(this.#quantizedValues.subarray(row * width, (row + 1) * width), position * width);
      keys.addFrom(allKeys, row);
    }
    return writeArrays(writer, QUANTIZED_CHUNK_LAYOUT, {
      scales: new Float32Array(rows.map((row) => this.#scales[row]!)),
      codes: new Int32Array(codes.buffer),
      keyEnds: keys.ends.subarray(0, rows.length + 1),
      keys: keys.bytes.subarray(0, keys.ends[rows.length]),
    });
  }
}
