/**
 * Builds sync points, which are empty transactions that mark the same point in time in several binlogs.
 *
 * The tables can be divided among several parallel binlogs ("streams"). A sync point is written to every stream with
 * the same GTID. A consumer that has applied all streams up to the same sync point has a consistent state of all
 * tables.
 */

import type { Ts } from '../../base/index.ts';
import { EventBuffer } from '../format/event-buffer.ts';
import { xid } from '../format/events.ts';
import type { LogEntry } from '../translate/log-entry.ts';
import { LEGACY_FRAME } from '../translate/transaction-frame.ts';
import { secondsOf } from './checkpoint.ts';

export function syncPoint(commitTs: Ts, gtid: NonNullable<LogEntry['gtid']>, serverId: number): LogEntry {
  const origin = { seconds: secondsOf(commitTs), serverId };
  const out = new EventBuffer(256);
  out.appendEncodedEvent(LEGACY_FRAME.first, origin);
  xid(out, origin, commitTs);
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
