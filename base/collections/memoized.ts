/** Get-or-create access to maps and caches. */

/** Returns the entry of a Map or WeakMap, and computes and stores it first if it is missing. */
export function memoized<K, V>(
  cache: { get(key: K): V | undefined; set(key: K, value: V): unknown },
  key: K,
  compute: (key: K) => V,
): V {
  let value = cache.get(key);
  if (value === undefined) cache.set(key, (value = compute(key)));
  return value;
}
