/** Calls the loops of kernels.wat. They share one memory, so an object of this file is valid until the next one is made. */

import { FLOAT_BYTES, lazyWorkspace, type Workspace } from '../../../../engine/index.ts';
import type { SignChunk } from './index-format.ts';
import { KERNEL_BYTES } from './kernel-bytes.ts';

interface Kernels {
  distances(size: number, centroids: number, end: number, to: number): void;
  subtract(size: number): number;
  tabulate(size: number, step: number): number;
  sumSubsets(size: number, signs: number, end: number, to: number): void;
  selectNear(at: number, size: number, to: number, slope: number, base: number, spread: number, limit: number): number;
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

/** The query relative to the centroid of one cluster. */
export class QueryResidual {
  readonly #workspace: Workspace<Kernels>;
  readonly #size: number;
  readonly #step: number;
  readonly #cluster: SignChunk;
  /** The size of an array with a float for each row, including those that pad the last group. */
  readonly #arrayBytes: number;

  constructor(query: Float32Array, centroid: Float32Array, cluster: SignChunk) {
    this.#size = query.byteLength;
    this.#cluster = cluster;
    this.#arrayBytes = (FLOAT_BYTES * 8 * cluster.signs.length) / query.length;
    // The query and its tables are followed by the signs, three arrays of the cluster, the sums and the selected positions.
    this.#workspace = workspaceOf(2 * this.#size + cluster.signs.length + 5 * this.#arrayBytes);
    const { kernels, floats } = this.#workspace;
    floats.set(query);
    floats.set(centroid, query.length);
    this.#step = kernels.subtract(this.#size);
  }

  /**
   * Returns the positions of the rows that may be within `radius`, allowing for `deviations` standard deviations of the
   * estimate from their sign bits. `length` is the length of this residual.
   */
  nearPositions(length: number, radius: number, deviations: number): number[] {
    const { kernels, floats, bytes } = this.#workspace;
    const [size, step, cluster, stride] = [this.#size, this.#step, this.#cluster, this.#arrayBytes];
    const arrays = 2 * size + cluster.signs.length;
    const selected = arrays + 4 * stride;
    bytes.set(cluster.signs, 2 * size);
    floats.set(cluster.squaredLengths, arrays / FLOAT_BYTES);
    floats.set(cluster.factors, (arrays + stride) / FLOAT_BYTES);
    floats.set(cluster.deviations, (arrays + 2 * stride) / FLOAT_BYTES);
    const total = kernels.tabulate(size, step);
    kernels.sumSubsets(size, 2 * size, arrays, arrays + 3 * stride);
    // |q − r|² = |q|² + |r|² − 2 q·r, and the product of q with the signs of r is step × (2 × sum − total).
    const limit = radius * radius - length * length;
    const end = kernels.selectNear(
      arrays,
      stride,
      selected,
      4 * step,
      -2 * step * total,
      2 * deviations * length,
      limit,
    );
    const positions: number[] = [];
    for (let at = selected / FLOAT_BYTES; at < end / FLOAT_BYTES && floats[at]! < cluster.rows.length; at++)
      positions.push(floats[at]! | 0);
    return positions;
  }

  distanceToCode(code: Uint8Array, scale: number): number {
    const { kernels, bytes } = this.#workspace;
    bytes.set(code, this.#size);
    return Math.sqrt(kernels.distanceToCode(this.#size, this.#size, scale));
  }
}
