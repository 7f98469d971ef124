/** Statements that are about to take much of the heap fail where it has no room, and the process goes on. */

import { type Host, hasHeapHeadroom } from '../../base/index.ts';
import { sqlErrors } from '../../engine/index.ts';

/** Throws 1037. */
export function requireHeap(host: Host, bytes: number): void {
  if (!hasHeapHeadroom(host, bytes)) throw sqlErrors.outOfMemory(bytes);
}
