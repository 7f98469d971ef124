/** Calls the loops of kernels.wat. They share one memory, so an object of this file is valid until the next one is made. */

import { FLOAT_BYTES, lazyWasmWorkspace, type WasmWorkspace } from '../../../../engine/index.ts';
import { KERNEL_BYTES } from './kernel-bytes.ts';

interface Kernels {
  distances(size: number, centroids: number, end: number, to: number): void;
  positionOfLeast(from: number, end: number): number;
  subtract(size: number): number;
  tabulate(size: number, step: number): number;
  sumSubsets(size: number, signs: number, end: number, to: number): void;
  selectNear(
    at: number,
    size: number,
    sums: number,
    to: number,
    slope: number,
    base: number,
    spread: number,
    limit: number,
  ): number;
  distanceToCode(size: number, code: number, scale: number): number;
}

const workspaceOf = lazyWasmWorkspace<Kernels>(KERNEL_BYTES);

/** The kernels may write this far beyond an array. */
const PADDING_BYTES = 64;

/** Measures the distances from points to a set of centroids. */
export class Centroids {
  readonly #workspace: WasmWorkspace<Kernels>;
  readonly #vectorBytes: number;
  /** The addresses between which the distances are stored. */
  readonly #from: number;
  readonly #end: number;

  constructor(centroids: Float32Array, width: number) {
    this.#vectorBytes = width * FLOAT_BYTES;
    this.#from = this.#vectorBytes + centroids.byteLength;
    this.#end = this.#from + centroids.byteLength / width;
    this.#workspace = workspaceOf(this.#end + PADDING_BYTES);
    this.#workspace.floats.set(centroids, width);
  }

  #computeDistances(point: Float32Array): void {
    this.#workspace.floats.set(point);
    this.#workspace.kernels.distances(this.#vectorBytes, this.#vectorBytes, this.#from, this.#from);
  }

  /** Returns the squared distances in a new array. */
  distancesTo(point: Float32Array): Float32Array {
    this.#computeDistances(point);
    return this.#workspace.floats.slice(this.#from / FLOAT_BYTES, this.#end / FLOAT_BYTES);
  }

  nearestTo(point: Float32Array): number {
    this.#computeDistances(point);
    return this.#workspace.kernels.positionOfLeast(this.#from, this.#end);
  }
}

export function positionOfLeast(distances: Float32Array): number {
  const size = distances.length * FLOAT_BYTES;
  const { kernels, floats } = workspaceOf(size + PADDING_BYTES);
  floats.set(distances);
  return kernels.positionOfLeast(0, size);
}

/**
 * Estimates the distances from a query to the rows of one cluster. The memory holds the query minus the centroid, its
 * tables, the cluster's sign chunk, a sum for each row, and the selected positions.
 */
export class ClusterScan {
  readonly #workspace: WasmWorkspace<Kernels>;
  readonly #vectorBytes: number;
  /** The distance from the query to the centroid. */
  readonly #distance: number;
  readonly #rowCount: number;
  /** The address of the chunk's first array, and the distance to each next one. */
  readonly #rows: number;
  readonly #stride: number;
  readonly #sums: number;

  /** `chunk` has the stored words of a SIGN_BIT_CHUNK_LAYOUT. */
  constructor(query: Float32Array, centroid: Float32Array, distance: number, chunk: Int32Array) {
    this.#vectorBytes = query.length * FLOAT_BYTES;
    this.#distance = distance;
    this.#rowCount = chunk[0]! >> 2;
    this.#rows = 2 * this.#vectorBytes + FLOAT_BYTES;
    this.#stride = chunk[0]! + FLOAT_BYTES;
    this.#sums = 2 * this.#vectorBytes + chunk.length * FLOAT_BYTES;
    this.#workspace = workspaceOf(this.#sums + 2 * (this.#stride + PADDING_BYTES));
    const { floats, words } = this.#workspace;
    floats.set(query);
    floats.set(centroid, query.length);
    words.set(chunk, 2 * query.length);
  }

  /**
   * Returns the positions of the rows that may be within `radius`, allowing for `deviations` standard deviations of the
   * estimate from their sign bits. It must be called once, before the other methods.
   */
  candidatesWithinRadius(radius: number, deviations: number): number[] {
    const { kernels, words } = this.#workspace;
    const stride = this.#stride;
    const sums = this.#sums;
    const selected = sums + stride + PADDING_BYTES;
    const step = kernels.subtract(this.#vectorBytes);
    const total = kernels.tabulate(this.#vectorBytes, step);
    kernels.sumSubsets(this.#vectorBytes, this.#rows + 4 * stride, sums, sums);
    // |q − r|² = |q|² + |r|² − 2 q·r, and the product of q with the signs of r is step × (2 × sum − total).
    const end = kernels.selectNear(
      this.#rows + stride,
      stride,
      sums,
      selected,
      4 * step,
      -2 * step * total,
      2 * deviations * this.#distance,
      this.#thresholdForRadius(radius),
    );
    const positions: number[] = [];
    for (let at = selected >> 2; at < end >> 2 && words[at]! < this.#rowCount; at++) positions.push(words[at]!);
    return positions;
  }

  #thresholdForRadius(radius: number): number {
    return Math.fround(radius * radius - this.#distance * this.#distance);
  }

  /** Repeats the test of `candidatesWithinRadius` for one row and a smaller radius. */
  mayBeWithinRadius(position: number, radius: number): boolean {
    return this.#workspace.floats[((this.#rows + this.#stride) >> 2) + position]! <= this.#thresholdForRadius(radius);
  }

  /** Returns the number of a row in its segment. */
  rowAt(position: number): number {
    return this.#workspace.words[(this.#rows >> 2) + position]!;
  }

  distanceToCode(codes: Int32Array, position: number, scale: number): number {
    const { kernels, words } = this.#workspace;
    const width = this.#vectorBytes >> 2;
    const codeWords = width >> 2;
    // A view of the code would cost more than this loop. The width is a multiple of 16.
    for (let from = position * codeWords, to = width; to < width + codeWords; from += 4, to += 4) {
      words[to] = codes[from]!;
      words[to + 1] = codes[from + 1]!;
      words[to + 2] = codes[from + 2]!;
      words[to + 3] = codes[from + 3]!;
    }
    return Math.sqrt(kernels.distanceToCode(this.#vectorBytes, this.#vectorBytes, scale));
  }
}
