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
import { uncachedFrame } from '../translate/transaction-frame.ts';
import { secondsOf } from './checkpoint.ts';

const UTF8MB4_GENERAL_CI = 45;

/** A sync point belongs to no session. */
const FRAME = uncachedFrame({
  threadId: 0,
  options: 0,
  // The default sql_mode: ONLY_FULL_GROUP_BY, STRICT_TRANS_TABLES, NO_ZERO_IN_DATE and so on.
  sqlMode: 1_168_113_696n,
  collations: [UTF8MB4_GENERAL_CI, UTF8MB4_GENERAL_CI, UTF8MB4_GENERAL_CI],
  defaultCollation: 255,
});

export function syncPoint(commitTs: Ts, gtid: NonNullable<LogEntry['gtid']>, serverId: number): LogEntry {
  const origin = { seconds: secondsOf(commitTs), serverId };
  const out = new EventBuffer(256);
  out.appendEncodedEvent(FRAME.first, origin);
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
