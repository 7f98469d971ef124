/**
 * Works like `Array.prototype.flatMap`, which in Node 20 takes over half a microsecond for a few items. This is for code
 * that runs many times in each statement, such as the planner's.
 */
export function flatMap<T, U>(items: readonly T[], map: (item: T, index: number) => U | readonly U[]): U[] {
  const all: U[] = [];
  for (let i = 0; i < items.length; i++) {
    const mapped = map(items[i] as T, i);
    // With a loop here, V8 deoptimizes the function once for each item of a long list.
    if (Array.isArray(mapped)) pushAll(all, mapped);
    else all.push(mapped as U);
  }
  return all;
}

/** Like `target.push(...items)`, which overflows the stack at about 100,000 items. */
export function pushAll<T>(target: T[], items: readonly T[]): void {
  for (const item of items) target.push(item);
}

/** Like `Math.max(...numbers)`, for any length. */
export function maxOf(numbers: readonly number[]): number {
  return numbers.reduce((max, number) => Math.max(max, number), Number.NEGATIVE_INFINITY);
}

/** Returns the items that are not among `removed`. */
export function without<T>(items: readonly T[], removed: readonly T[]): T[] {
  const set = new Set(removed);
  return items.filter((item) => !set.has(item));
}
