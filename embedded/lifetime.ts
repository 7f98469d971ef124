/**
 * Closes in-memory databases that the application can no longer reach. The timers of a running instance would otherwise
 * keep it from being garbage-collected.
 *
 * Invariant: everything through which the application can use a database refers to its `Shoal` object, and an idle
 * instance does not.
 */

import { reportIfBug } from '../base/index.ts';

interface Closable {
  close(): Promise<void>;
}

const registry = new FinalizationRegistry<Closable>((instance) => void instance.close().catch(reportIfBug));
const ownersInUse = new Set<{ readonly owner: object }>();
const ownersByHandle = new WeakMap<object, object>();

/** Replaces the instance that is closed once `owner` has been garbage-collected. */
export function closeWhenUnreachable(owner: object, instance: Closable | undefined): void {
  registry.unregister(owner);
  if (instance !== undefined) registry.register(owner, instance, owner);
}

/** Keeps `owner` reachable until the returned function is called. */
export function retain(owner: object): () => void {
  const use = { owner };
  ownersInUse.add(use);
  return () => void ownersInUse.delete(use);
}

/** Keeps `owner` reachable for as long as `handle` is, and returns the handle. */
export function ownedBy<T extends object>(owner: object, handle: T): T {
  ownersByHandle.set(handle, owner);
  return handle;
}
