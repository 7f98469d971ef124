/**
 * Maps vectors to the *points* that an index stores, between which it measures Euclidean distances. For the cosine
 * distance, points have length 1. A fixed pseudo-random rotation spreads each vector evenly over the dimensions, so that
 * the error of quantization does not depend on the data. Stored indexes depend on this rotation.
 */

import { FLOAT_BYTES, type IndexMetric } from '../../../../engine/index.ts';
import { mixHashBits } from '../row-keys.ts';

/** The kernels take this many elements at a time. */
const DIMENSION_ALIGNMENT = 16;
/** The squares of lengths up to this one, and down to its inverse, stay well within the range of float32. */
const MAX_VECTOR_NORM = 1e12;
const HADAMARD_ROUNDS = 3;

/** The reason why a vector has no point: it has no distance to any query, or its length is out of range. */
export type UnindexableReason = 'undefined' | 'extreme';

export class IndexVectorSpace {
  readonly metric: IndexMetric;
  /** The number of elements of a point. */
  readonly width: number;
  readonly #dimension: number;
  readonly #point: Float32Array;
  readonly #bytes: Uint8Array;
  /** The size of a Hadamard transform: the largest power of two within the width. */
  readonly #hadamardSize: number;
  /** The signs for each round, divided by the factor by which the transform lengthens a vector. */
  readonly #rotationSigns: Float32Array;

  constructor(metric: IndexMetric, dimension: number) {
    this.metric = metric;
    this.width = Math.ceil(dimension / DIMENSION_ALIGNMENT) * DIMENSION_ALIGNMENT;
    this.#dimension = dimension;
    this.#point = new Float32Array(this.width);
    this.#bytes = new Uint8Array(this.#point.buffer);
    this.#hadamardSize = 2 ** (31 - Math.clz32(this.width));
    this.#rotationSigns = new Float32Array(HADAMARD_ROUNDS * this.#hadamardSize);
    const scale = 1 / Math.sqrt(this.#hadamardSize);
    for (let i = 0; i < this.#rotationSigns.length; i++)
      this.#rotationSigns[i] = mixHashBits(i + 1) < 0 ? -scale : scale;
  }

  /** Returns the point of a packed vector, which is valid until the next call. */
  pointOf(vector: Uint8Array): Float32Array | UnindexableReason {
    if (vector.length !== this.#dimension * FLOAT_BYTES) return 'undefined';
    const point = this.#point.fill(0, this.#dimension);
    this.#bytes.set(vector);
    const length = euclideanNorm(point);
    if (!Number.isFinite(length) || (length === 0 && this.metric === 'cosine')) return 'undefined';
    if (this.metric === 'cosine') for (let i = 0; i < point.length; i++) point[i]! /= length;
    else if (length > MAX_VECTOR_NORM || (length > 0 && length < 1 / MAX_VECTOR_NORM)) return 'extreme';
    // The transforms cover the first, the last and the middle elements.
    const rest = this.width - this.#hadamardSize;
    for (const [round, start] of [0, rest, rest / 2].entries()) this.#hadamardTransform(start, round);
    return point;
  }

  #hadamardTransform(start: number, round: number): void {
    const point = this.#point;
    const signs = this.#rotationSigns;
    const window = this.#hadamardSize;
    for (let i = 0; i < window; i++) point[start + i]! *= signs[round * window + i]!;
    for (let half = 1; half < window; half *= 2) {
      for (let from = start; from < start + window; from += 2 * half) {
        for (let i = from; i < from + half; i++) {
          const other = point[i + half]!;
          point[i + half] = point[i]! - other;
          point[i]! += other;
        }
      }
    }
  }

  /** Converts a distance between points to the result of the SQL function. */
  toMetric(distance: number): number {
    return this.metric === 'cosine' ? (distance * distance) / 2 : distance;
  }

  fromMetric(distance: number): number {
    return this.metric === 'cosine' && distance > 0 ? Math.sqrt(2 * distance) : distance;
  }
}

export function euclideanNorm(point: Float32Array): number {
  let squares = 0;
  for (let i = 0; i < point.length; i++) squares += point[i]! * point[i]!;
  return Math.sqrt(squares);
}
