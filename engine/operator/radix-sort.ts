/**
 * LSD radix sort for integers stored as doubles. For thousands of numbers it is several times faster than a comparison
 * sort.
 */

const RADIX_BUCKETS = 1 << 11;

/** Stably sorts non-negative safe integers by `floor(number / unit)`. `unit` must be a power of two. */
export function radixSort(numbers: Float64Array, unit: number): void {
  let from = numbers;
  let to: Float64Array = new Float64Array(numbers.length);
  const greatest = greatestOf(numbers);
  for (let place = unit; place <= greatest; place *= RADIX_BUCKETS) {
    distributeIntoBuckets(from, to, 1 / place, bucketStartOffsets(from, 1 / place));
    [from, to] = [to, from];
  }
  if (from !== numbers) numbers.set(from);
}

function greatestOf(numbers: Float64Array): number {
  let greatest = 0;
  for (let i = 0; i < numbers.length; i++) if (numbers[i]! > greatest) greatest = numbers[i]!;
  return greatest;
}

/** Returns the start offset of each digit's bucket. */
function bucketStartOffsets(numbers: Float64Array, factor: number): Uint32Array {
  const starts = new Uint32Array(RADIX_BUCKETS + 1);
  for (let i = 0; i < numbers.length; i++) starts[((numbers[i]! * factor) & (RADIX_BUCKETS - 1)) + 1]!++;
  for (let digit = 1; digit < RADIX_BUCKETS; digit++) starts[digit]! += starts[digit - 1]!;
  return starts;
}

function distributeIntoBuckets(from: Float64Array, to: Float64Array, factor: number, starts: Uint32Array): void {
  for (let i = 0; i < from.length; i++) to[starts[(from[i]! * factor) & (RADIX_BUCKETS - 1)]!++] = from[i]!;
}
