/**
 * The keys that neither a backup nor a snapshot of the library contains. They hold credentials for other systems, or
 * work that only this cluster can continue. Both kinds of copy are given to others.
 */

import { type Key, type KeyRange, keyOf, nextKey, prefixRange } from '../../base/index.ts';

/** The URL of the binlog backup's target with its parameters, which may include credentials. */
export const backupCredentialsKey: Key = keyOf('mshoal:backup:access');
export const BACKUP_JOB_PREFIX = 'mshoal:backup:jobs:';
/** A replication channel has the password for its source. */
export const CHANNEL_KEY_PREFIX = 'mshoal:replica:channel:';
export const RELAY_LOG_PREFIX = 'mshoal:replica:relay:';

const UNCOPIED_RANGES: readonly KeyRange[] = [
  { start: backupCredentialsKey, end: nextKey(backupCredentialsKey) },
  ...[BACKUP_JOB_PREFIX, CHANNEL_KEY_PREFIX, RELAY_LOG_PREFIX].map((prefix) => prefixRange(keyOf(prefix))),
];

/** Returns the parts of the range that a copy may contain, in key order. */
export function copiedRanges(whole: KeyRange): readonly KeyRange[] {
  return UNCOPIED_RANGES.reduce<readonly KeyRange[]>(
    (ranges, omitted) => ranges.flatMap((range) => rangesWithout(range, omitted)),
    [whole],
  );
}

/** Returns the parts of `range` that are outside `other`. */
function rangesWithout(range: KeyRange, other: KeyRange): readonly KeyRange[] {
  const { start, end } = range;
  if ((other.end !== undefined && other.end <= start) || (end !== undefined && other.start >= end)) return [range];
  const parts: KeyRange[] = [];
  if (other.start > start) parts.push({ start, end: other.start });
  if (other.end !== undefined && (end === undefined || other.end < end)) parts.push({ start: other.end, end });
  return parts;
}
