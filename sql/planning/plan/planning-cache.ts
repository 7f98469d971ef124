/**
 * Caches for what the optimizer derives from plan nodes, which are immutable. They are emptied whenever a plan is finished.
 * A WeakMap would need no emptying, but each of its entries costs more than most of these values take to compute.
 */

const caches: Map<object, unknown>[] = [];

/** Must be called only while a module is loaded. */
export function planningCache<Node extends object, Value>(): Map<Node, Value> {
  const cache = new Map<Node, Value>();
  caches.push(cache);
  return cache;
}

export function clearPlanningCaches(): void {
  for (const cache of caches) if (cache.size > 0) cache.clear();
}
