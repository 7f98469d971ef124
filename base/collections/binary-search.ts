/** Binary search over an index range or a sorted array. */

/**
 * Returns the first index in [from, to) for which `isBefore` is false, or `to` if there is none. `isBefore` must be true for all
 * indexes below that one and false for all above it.
 */
export function partitionPoint(from: number, to: number, isBefore: (index: number) => boolean): number {
  let low = from;
  for (let high = to; low < high;) {
    const middle = Math.floor((low + high) / 2);
    if (isBefore(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Returns the number of items of an ascending array that are less than `value`. */
export function lowerBound<T extends string | number>(sorted: ArrayLike<T>, value: T): number {
  return partitionPoint(0, sorted.length, (index) => sorted[index]! < value);
}
