/**
 * Caches for what the optimizer derives from plan nodes, which are immutable. Their entries last while one plan is optimized.
 * A WeakMap would need no such scope, but each of its entries costs more than most of these values take to compute.
 */

import { runToCompletion, type Steps } from '../../../base/index.ts';

/** The entries of each cache, by its number. */
type Scope = (Map<object, unknown> | undefined)[];

let scope: Scope = [];
let cacheCount = 0;

export class PlanningCache<Node extends object, Value> {
  readonly #number = cacheCount++;

  get(node: Node): Value | undefined {
    return scope[this.#number]?.get(node) as Value | undefined;
  }

  has(node: Node): boolean {
    return scope[this.#number]?.has(node) === true;
  }

  set(node: Node, value: Value): void {
    (scope[this.#number] ??= new Map()).set(node, value);
  }
}

/** Runs steps with caches of their own, since other statements are planned between them, unless they run as one step. */
export function* withPlanningCaches<T>(steps: Steps<T>, { isOneStep = false }): Steps<T> {
  const own = scope;
  for (;;) {
    scope = own;
    try {
      if (isOneStep) return runToCompletion(steps);
      const next = steps.next();
      if (next.done === true) return next.value;
    } finally {
      scope = [];
    }
    yield;
  }
}
