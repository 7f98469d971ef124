/** Predicates that classify Raft messages before a replica passes them to Raft. */

import type { Message } from '../../../raft/index.ts';

/**
 * Returns whether a message must be dropped while a snapshot is applied, because the log would run ahead of the data.
 */
export function carriesEntries({ type }: Message): boolean {
  return type === 'MsgApp' || type === 'MsgSnap' || type === 'MsgTimeoutNow';
}

/** Heartbeats do not wake a hibernated replica. */
export function isHeartbeat({ type }: Message): boolean {
  return type === 'MsgHeartbeat' || type === 'MsgHeartbeatResp';
}
