/**
 * Sync points: empty transactions that have the same GTID in all binlog streams. When the tables are divided among
 * several streams, they let a consumer of all streams find a consistent state. Between the same two sync points, all
 * streams cover the same part of the commit history.
 */

import { physicalMsOf, type Ts } from '../../base/index.ts';
import { EventBuffer } from '../format/event-buffer.ts';
import { xid } from '../format/events.ts';
import type { LogEntry } from '../translate/log-entry.ts';
import { EARLIER_FRAME } from '../translate/transaction-frame.ts';

export function syncPoint(commitTs: Ts, gtid: NonNullable<LogEntry['gtid']>, serverId: number): LogEntry {
  const seconds = Math.floor(physicalMsOf(commitTs) / 1000);
  const out = new EventBuffer(256);
  out.repeat(EARLIER_FRAME.first, seconds, serverId);
  xid(out, { seconds: seconds, serverId }, commitTs);
  const pieces = [out.copy()];
  return {
    startTs: commitTs,
    commitTs,
    mayHoldStatements: false,
    gtid,
    serverId,
    writes: undefined,
    byteLength: out.length,
    next: () => pieces.pop() ?? Buffer.alloc(0),
    close: () => undefined,
  };
}
