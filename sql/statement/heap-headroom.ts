/** Fails a statement that is about to allocate more heap than is free, so that the process does not crash. */

import { type Host, hasHeapHeadroom } from '../../base/index.ts';
import { sqlErrors } from '../../engine/index.ts';

/** Throws 1037. */
export function requireHeap(host: Host, bytes: number): void {
  if (!hasHeapHeadroom(host, bytes)) throw sqlErrors.outOfMemory(bytes);
}
