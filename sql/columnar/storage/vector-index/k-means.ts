/** Lloyd's k-means algorithm, which divides the rows of a segment into clusters. */

import type { Steps } from '../../../../base/index.ts';
import { Centroids } from './kernels.ts';

const ITERATIONS = 6;
const POINTS_PER_YIELD = 128;

/** Passes each point with its nearest centroid to `visit`. `pointAt` returns undefined for a position to skip. */
export function* assignPoints(
  centroids: Float32Array,
  { width, count }: { readonly width: number; readonly count: number },
  pointAt: (at: number) => Float32Array | undefined,
  visit: (point: Float32Array, cluster: number, at: number) => void,
): Steps<void> {
  for (let from = 0; from < count; from += POINTS_PER_YIELD) {
    const loaded = new Centroids(centroids, width);
    for (let at = from; at < Math.min(count, from + POINTS_PER_YIELD); at++) {
      const point = pointAt(at);
      if (point !== undefined) visit(point, loaded.nearestTo(point), at);
    }
    yield;
  }
}

/** Returns `count` centroids in one array. Some may be nearest to no point. */
export function* trainCentroids(sample: readonly Float32Array[], count: number, width: number): Steps<Float32Array> {
  const centroids = new Float32Array(count * width);
  for (let cluster = 0; cluster < count; cluster++)
    centroids.set(sample[Math.floor((cluster * sample.length) / count)] ?? [], cluster * width);
  for (let iteration = 0; iteration < ITERATIONS; iteration++) {
    const sums = new Float64Array(centroids.length);
    const sizes = new Int32Array(count);
    yield* assignPoints(
      centroids,
      { width, count: sample.length },
      (at) => sample[at],
      (point, cluster) => {
        sizes[cluster]!++;
        for (let i = 0; i < width; i++) sums[cluster * width + i]! += point[i]!;
      },
    );
    for (const [cluster, size] of sizes.entries()) {
      for (let at = cluster * width; size > 0 && at < (cluster + 1) * width; at++) centroids[at] = sums[at]! / size;
    }
  }
  return centroids;
}
