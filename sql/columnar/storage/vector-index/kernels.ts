/** Calls the loops of kernels.wat. They share one memory, so an object of this file is valid until the next one is made. */

import { FLOAT_BYTES, lazyWorkspace, type Workspace } from '../../../../engine/index.ts';
import { KERNEL_BYTES } from './kernel-bytes.ts';

interface Kernels {
  distances(size: number, centroids: number, end: number, to: number): void;
  subtract(size: number): number;
  tabulate(size: number, step: number): number;
  sumSubsets(size: number, signs: number, end: number, to: number): void;
  distanceToCode(size: number, code: number, scale: number): number;
}

const workspaceOf = lazyWorkspace<Kernels>(KERNEL_BYTES);

/** Returns a function that gives the squared distances from a point to all centroids, in the same array each time. */
export function centroidDistances(centroids: Float32Array, width: number): (point: Float32Array) => Float32Array {
  const size = width * FLOAT_BYTES;
  const end = size + centroids.byteLength;
  const count = centroids.length / width;
  const { kernels, floats } = workspaceOf(end + count * FLOAT_BYTES);
  floats.set(centroids, width);
  const distances = new Float32Array(floats.buffer, end, count);
  return (point) => {
    floats.set(point);
    kernels.distances(size, size, end, end);
    return distances;
  };
}

/** The query relative to the centroid of one cluster, and its products with the sign bits of that cluster's rows. */
export class QueryResidual {
  readonly #workspace: Workspace<Kernels>;
  readonly #size: number;
  readonly #step: number;
  readonly #total: number;
  readonly #sums: Int16Array;

  constructor(query: Float32Array, centroid: Float32Array, signs: Uint8Array) {
    const size = query.byteLength;
    const end = 2 * size + signs.length;
    const rows = (8 * signs.length) / query.length;
    this.#size = size;
    this.#workspace = workspaceOf(end + rows * Int16Array.BYTES_PER_ELEMENT);
    const { kernels, floats, bytes } = this.#workspace;
    floats.set(query);
    floats.set(centroid, query.length);
    bytes.set(signs, 2 * size);
    this.#step = kernels.subtract(size);
    this.#total = kernels.tabulate(size, this.#step);
    kernels.sumSubsets(size, 2 * size, end, end);
    this.#sums = new Int16Array(bytes.buffer, end, rows);
  }

  /** Returns the inner product with a row's signs, taken as 1 and −1. */
  productWithSigns(position: number): number {
    return this.#step * (2 * this.#sums[position]! - this.#total);
  }

  distanceToCode(code: Uint8Array, scale: number): number {
    const { kernels, bytes } = this.#workspace;
    bytes.set(code, this.#size);
    return Math.sqrt(kernels.distanceToCode(this.#size, this.#size, scale));
  }
}
