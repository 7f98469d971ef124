/** Maps whose values are lists. Keys and values keep their insertion order. */

export function appendTo<K, V>(map: Map<K, V[]>, key: K, value: V): void {
  const values = map.get(key);
  if (values === undefined) map.set(key, [value]);
  else values.push(value);
}

/** Works like `Map.groupBy`, which Node 20 lacks. */
export function groupBy<K, V>(values: Iterable<V>, keyOf: (value: V) => K): Map<K, V[]> {
  const groups = new Map<K, V[]>();
  for (const value of values) appendTo(groups, keyOf(value), value);
  return groups;
}

/** Returns the first item that has the key of an earlier one. */
export function findDuplicate<T>(items: readonly T[], keyOf: (item: T) => unknown): T | undefined {
  const keys = new Set<unknown>();
  return items.find((item, at) => keys.add(keyOf(item)).size <= at);
}
