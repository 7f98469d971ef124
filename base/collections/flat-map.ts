/**
 * Works like `Array.prototype.flatMap`, which in Node 20 takes over half a microsecond for a few items. This is for code
 * that runs many times in each statement, such as the planner's.
 */
export function flatMap<T, U>(items: readonly T[], map: (item: T, index: number) => U | readonly U[]): U[] {
  const all: U[] = [];
  for (let i = 0; i < items.length; i++) {
    const mapped = map(items[i] as T, i);
    if (Array.isArray(mapped)) for (const each of mapped) all.push(each);
    else all.push(mapped as U);
  }
  return all;
}
