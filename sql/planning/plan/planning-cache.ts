/**
 * Caches for what the optimizer derives from plan nodes, which are immutable. They are emptied whenever a plan is finished.
 * A WeakMap would need no emptying, but each of its entries costs more than most of these values take to compute.
 */

export class PlanningCache<Node extends object, Value> {
  /** Each plan gets a new Map. A cleared one would keep all plans until a full collection (see `GcFriendlyMap`). */
  #entries: Map<Node, Value> | undefined;

  get(node: Node): Value | undefined {
    return this.#entries?.get(node);
  }

  has(node: Node): boolean {
    return this.#entries?.has(node) === true;
  }

  set(node: Node, value: Value): void {
    if (this.#entries === undefined) usedCaches.push(this);
    (this.#entries ??= new Map()).set(node, value);
  }

  clear(): void {
    this.#entries = undefined;
  }
}

const usedCaches: { clear(): void }[] = [];

export function clearPlanningCaches(): void {
  while (usedCaches.length > 0) usedCaches.pop()?.clear();
}
