/**
 * Ingest: writes key-value pairs as versions with commit_ts 0, for a table or index that is being built or a backup that is
 * being restored. No statement reads these keys yet, but transactions may already write them. The versions of those
 * transactions are newer and take precedence, so ingestion causes no write conflicts and waits for no locks.
 */

import { type Key, type KvPair, NO_TS, type Ts } from '../../../base/index.ts';
import { type FixedWidthPairs, HANDLE_START } from '../../../engine/index.ts';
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

/** A request with fewer pairs than this for each table is not divided. */
const MIN_RUN_PAIRS = 8;

export function ingest(reader: MvccReader, request: IngestRequest): IngestResult {
  const result = { changes: new Changes(request.pairs.length), left: [] };
  for (const pairs of runsOf(request.pairs)) ingestRun(reader, { ...request, pairs }, result);
  return result;
}

/** Divides the pairs by table, and rows from index entries. Each part usually lies after all keys of its own range. */
function runsOf(pairs: readonly KvPair[]): readonly (readonly KvPair[])[] {
  const runs: (readonly KvPair[])[] = [];
  for (let from = 0; from < pairs.length;) {
    const prefix = pairs[from]!.key.slice(0, HANDLE_START);
    let end = pairs.at(-1)!.key.startsWith(prefix) ? pairs.length : from + 1;
    while (pairs[end]?.key.startsWith(prefix) === true) end++;
    if (runs.push(pairs.slice(from, end)) * MIN_RUN_PAIRS > pairs.length) return [pairs];
    from = end;
  }
  return runs;
}

function ingestRun(
  reader: MvccReader,
  { pairs, asOf, areDistinct }: IngestRequest,
  { changes, left }: { readonly changes: Changes; readonly left: Key[] },
): void {
  const isEmpty = reader.isEmptyBetween(pairs[0]!.key, pairs[pairs.length - 1]!.key);
  if (isEmpty && (!areDistinct || pairs.every(({ key }) => reader.lock(key) === undefined))) {
    changes.putFirstVersions(pairs, NO_TS, NO_TS);
    return;
  }
  for (const { key, value } of pairs) {
    const newest = isEmpty ? undefined : reader.newest(key);
    if (newest !== undefined && isVersion(newest)) {
      // A version up to `asOf` is older than the pair, yet the pair cannot be written above it.
      if ((areDistinct || commitTsOf(newest) <= asOf) && !hasValue(newest, value)) left.push(key);
    } else if (areDistinct && reader.lock(key) !== undefined) left.push(key);
    else changes.putVersion(key, newest, { kind: 'put', startTs: NO_TS, commitTs: NO_TS, value });
  }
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
