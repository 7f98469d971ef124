/**
 * Ingest: writes key-value pairs as versions with commit_ts 0, for an index that is being built or a backup that is
 * being restored. No statement reads these keys yet, but transactions may already write them. The versions of those
 * transactions are newer and take precedence, so ingestion causes no write conflicts and waits for no locks.
 */

import { type Key, type KvPair, NO_TS, type Ts } from '../../../base/index.ts';
import type { FixedWidthPairs } from '../../../engine/index.ts';
import { Changes } from '../changes.ts';
import type { MvccReader } from '../reader.ts';
import { commitTsOf, isPut, isVersion, valueBytesOf } from '../version.ts';

export interface IngestRequest {
  /** In key order, each key once. */
  readonly pairs: readonly KvPair[];
  /** The timestamp of the data from which the pairs were derived. */
  readonly asOf: Ts;
  /**
   * The keys are unique index keys. If one has another value or is locked, the pair is skipped and its key returned.
   */
  readonly areDistinct: boolean;
}

export interface IngestResult {
  readonly changes: Changes;
  readonly left: readonly Key[];
}

export function ingest(reader: MvccReader, { pairs, asOf, areDistinct }: IngestRequest): IngestResult {
  const changes = new Changes(pairs.length);
  const left: Key[] = [];
  const isEmpty = reader.isEmptyBetween(pairs[0]!.key, pairs[pairs.length - 1]!.key);
  if (isEmpty && (!areDistinct || pairs.every(({ key }) => reader.lock(key) === undefined))) {
    changes.putFirstVersions(pairs, NO_TS, NO_TS);
    return { changes, left };
  }
  for (const { key, value } of pairs) {
    const newest = isEmpty ? undefined : reader.newest(key);
    if (newest !== undefined && isVersion(newest)) {
      // A version up to `asOf` is older than the pair, yet the pair cannot be written above it.
      if ((areDistinct || commitTsOf(newest) <= asOf) && !hasValue(newest, value)) left.push(key);
    } else if (areDistinct && reader.lock(key) !== undefined) left.push(key);
    else changes.putVersion(key, newest, { kind: 'put', startTs: NO_TS, commitTs: NO_TS, value });
  }
  return { changes, left };
}

/** Returns undefined if any key exists within their range. */
export function ingestFixedWidth(reader: MvccReader, pairs: FixedWidthPairs): Changes | undefined {
  if (!reader.isEmptyBetween(pairs.first, pairs.last)) return undefined;
  const changes = new Changes();
  changes.putIngestedEntries(pairs);
  return changes;
}

function hasValue(newest: Uint8Array, value: Uint8Array): boolean {
  return isPut(newest) && valueBytesOf(newest).equals(value);
}
