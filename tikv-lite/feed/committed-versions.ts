/**
 * Extracts the committed versions from the write operations of an applied Raft entry, for the change feed (CDC).
 *
 * A write to the data column family (`d`) is a new version, unless the preceding status record shows that it only
 * records a rollback or a lock-only commit. The same batch moves the replaced version to the history column family
 * (`h`), and that write supplies the old value. Long values are an exception, because a separate Raft entry moves them
 * (`Changes.takeHistoryCopies`).
 */

import type { Key, Ts } from '../../base/index.ts';
import { ENTRY_OFFSETS } from '../kv/entries.ts';
import type { WriteOperation } from '../kv/kv-engine.ts';
import { keyCountOf, type SortedBatch } from '../kv/sorted-batch.ts';
import { isOutOfOrderVersion } from '../mvcc/cached-versions.ts';
import { isIndexKey } from '../mvcc/index-keys.ts';
import {
  DATA_FAMILY,
  HISTORY_FAMILY,
  isMovedToHistoryMarker,
  plainUserKey,
  STATUS_FAMILY,
  userKeyOfVersionedKey,
} from '../mvcc/keys.ts';
import {
  commitTsHighBits,
  commitTsLowBits,
  commitTsOf,
  decodeStatus,
  hasSameTimestamps,
  isVersion,
  startTsOf,
  statementOrderOf,
  valueOffset,
  valueOfRecord,
} from '../mvcc/version.ts';
import type { CommittedChange } from './change-feed.ts';

const DATA_FAMILY_BYTE = DATA_FAMILY.charCodeAt(0);
const HISTORY_FAMILY_BYTE = HISTORY_FAMILY.charCodeAt(0);
const STATUS_FAMILY_BYTE = STATUS_FAMILY.charCodeAt(0);

/** A change whose old value has to be looked up where `needsOldValue` says so. */
export interface CapturedChange extends CommittedChange {
  oldValue: Uint8Array | undefined;
  needsOldValue: boolean;
}

/** Returns the record of an operation (the first one of a sorted batch) if it may be a new version. */
export function newVersionRecordOf(operation: WriteOperation): Uint8Array | undefined {
  if (operation.kind === 'delete' || operation.key.charCodeAt(0) !== DATA_FAMILY_BYTE) return undefined;
  const record = operation.kind === 'run' ? operation.valueAt(0) : operation.value;
  return isDeliverable(record) ? record : undefined;
}

/** Ingested versions (`mvcc/commands/ingest.ts`) have commit_ts 0 and are not delivered. */
function isDeliverable(record: Uint8Array): boolean {
  return isVersion(record) && (commitTsHighBits(record) !== 0 || commitTsLowBits(record) !== 0);
}

export function committedVersions(
  operations: readonly WriteOperation[],
  withoutIndexes = false,
): readonly CapturedChange[] {
  const found: CapturedChange[] = [];
  let last: Uint8Array | undefined;
  let startTs: Ts | undefined;
  let commitTs: Ts | undefined;
  for (let i = 0; i < operations.length; i++) {
    const operation = operations[i] as WriteOperation;
    if (operation.kind === 'run') addChangesFromBatch(found, operation, withoutIndexes);
    if (operation.kind !== 'put') continue;
    const family = operation.key.charCodeAt(0);
    if (withoutIndexes && family === DATA_FAMILY_BYTE && isIndexKey(operation.key, DATA_FAMILY.length)) continue;
    const record = operation.value;
    if (family === DATA_FAMILY_BYTE ? !isDeliverable(record) : !isOutOfOrderVersion(operation, operations[i + 1]))
      continue;
    const before = family === DATA_FAMILY_BYTE ? operations[i - 1] : undefined;
    if (isTxnStatusWriteFor(before, operation.key)) continue;
    if (last === undefined || !hasSameTimestamps(record, last)) {
      startTs = startTsOf(record);
      commitTs = commitTsOf(record);
      last = record;
    }
    const old = before?.kind === 'put' && before.key.charCodeAt(0) === HISTORY_FAMILY_BYTE ? before.value : undefined;
    found.push({
      key: family === DATA_FAMILY_BYTE ? plainUserKey(operation.key) : userKeyOfVersionedKey(operation.key),
      startTs: startTs as Ts,
      commitTs: commitTs as Ts,
      value: valueOfRecord(record),
      oldValue: valueOfRecord(old),
      order: statementOrderOf(record),
      needsOldValue:
        family === HISTORY_FAMILY_BYTE || (before?.kind === 'delete' && isMovedToHistoryMarker(before.key)),
    });
  }
  return found;
}

/** Adds the versions of a batch written by `Changes.putFirstVersions`. */
function addChangesFromBatch(found: CapturedChange[], run: SortedBatch, withoutIndexes: boolean): void {
  const first = newVersionRecordOf(run);
  if (first === undefined) return;
  const [startTs, commitTs] = [startTsOf(first), commitTsOf(first)];
  const { bytes, places } = run;
  for (let pair = 0; pair < run.count; pair++) {
    const key = run.keyAt(pair, DATA_FAMILY.length);
    if (withoutIndexes && isIndexKey(key, 0)) continue;
    const record = places[ENTRY_OFFSETS * pair + 2]!;
    const value = run.part(record + valueOffset(bytes[record]!), places[ENTRY_OFFSETS * pair + 3]!);
    found.push({
      key,
      startTs,
      commitTs,
      value,
      oldValue: undefined,
      order: statementOrderOf(bytes, record),
      needsOldValue: false,
    });
  }
}

/** Whether the `d` record of `dataKey` was written for this status alone. */
function isTxnStatusWriteFor(before: WriteOperation | undefined, dataKey: Key): boolean {
  if (before?.kind !== 'put' || before.key.charCodeAt(0) !== STATUS_FAMILY_BYTE) return false;
  return decodeStatus(before.value).kind !== 'delete' && userKeyOfVersionedKey(before.key) === plainUserKey(dataKey);
}

/** The approximate memory overhead of an operation. */
const OPERATION_OVERHEAD = 200;

/** An applied entry that is queued for subscribers. */
export class AppliedWrite {
  readonly sizeBytes: number;
  #operations: readonly WriteOperation[] | undefined;
  #changes: readonly CapturedChange[] | undefined;
  #changesWithoutIndexes: readonly CapturedChange[] | undefined;

  constructor(entry: Uint8Array, operations: readonly WriteOperation[]) {
    this.#operations = operations;
    this.sizeBytes = entry.length + OPERATION_OVERHEAD * keyCountOf(operations);
  }

  /** Extracted on first use and shared by all subscribers. */
  get changes(): readonly CapturedChange[] {
    if (this.#changes === undefined) {
      this.#changes = committedVersions(this.#operations ?? []);
      this.#operations = undefined;
    }
    return this.#changes;
  }

  /** The changes, possibly without index entries. */
  get changesOfRows(): readonly CapturedChange[] {
    this.#changesWithoutIndexes ??= this.#changes ?? committedVersions(this.#operations ?? [], true);
    return this.#changesWithoutIndexes;
  }
}
