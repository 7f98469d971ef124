/**
 * Extracts the prewrites of large transactions from an applied Raft entry, so that the change feed can send them before
 * the commit. Committing all keys of such a transaction takes seconds, but a subscriber that already has the prewrites
 * needs only the commit_ts.
 */

import type { Key, Ts } from '../../base/index.ts';
import type { KvReader, WriteOperation } from '../kv/kv-engine.ts';
import { keyCountOf, type SortedBatch } from '../kv/sorted-batch.ts';
import { areIndexKeys } from '../mvcc/index-keys.ts';
import { LOCK_FAMILY, plainUserKey } from '../mvcc/keys.ts';
import { decodeLock, decodeLockedChange, forUpdateTsOf, isLargeTransactionRecord } from '../mvcc/lock.ts';
import { fillOldValues, type OldValueRequest } from '../mvcc/older-versions.ts';
import { fetchNewest } from '../mvcc/read.ts';
import { commitTsOf, valueOfRecord } from '../mvcc/version.ts';
import type { CommittedChange } from './change-feed.ts';

/** A change whose transaction may still roll back. */
export type PrewrittenChange = Omit<CommittedChange, 'commitTs'>;

const LOCK_FAMILY_BYTE = LOCK_FAMILY.charCodeAt(0);

/** Returns the first lock of the entry if it belongs to a large transaction, as all its other locks then do. */
export function findLargeTransactionLock(operations: readonly WriteOperation[]): Uint8Array | undefined {
  for (const operation of operations) {
    if (operation.kind === 'delete' || operation.key.charCodeAt(0) !== LOCK_FAMILY_BYTE) continue;
    const record = operation.kind === 'run' ? operation.valueAt(0) : operation.value;
    return isLargeTransactionRecord(record) ? record : undefined;
  }
  return undefined;
}

/** Locks of one large transaction, written by one entry. */
export class PrewrittenKeys {
  readonly startTs: Ts;
  readonly primary: Key;
  readonly #operations: readonly WriteOperation[];

  constructor(operations: readonly WriteOperation[], first: Uint8Array) {
    const { startTs, primary } = decodeLock(first);
    this.startTs = startTs;
    this.primary = primary;
    this.#operations = operations;
  }

  get count(): number {
    return keyCountOf(this.#operations);
  }

  /** True if a quick check shows that all keys are index keys. */
  get areOfIndexes(): boolean {
    return this.#operations.every(
      (run) => run.kind === 'run' && areIndexKeys(run.key, run.lastKey, LOCK_FAMILY.length),
    );
  }

  /** Returns the pending changes of the wanted keys, with their old values. */
  async changes(reader: KvReader, wants: (key: Key) => boolean): Promise<readonly PrewrittenChange[]> {
    const found = new MatchingLocks(this.startTs, wants);
    for (const operation of this.#operations) {
      if (operation.kind === 'delete' || operation.key.charCodeAt(0) !== LOCK_FAMILY_BYTE) continue;
      if (operation.kind === 'run') found.addRun(operation);
      else found.add(plainUserKey(operation.key), operation.value);
    }
    // The old value is found even if this and later transactions have committed by now.
    await fillOldValues(reader, found.takeOldValues(await fetchNewest(reader, found.keys)));
    return found.changes;
  }
}

interface DecodedPrewriteLock extends PrewrittenChange {
  oldValue: Uint8Array | undefined;
}

class MatchingLocks {
  readonly keys: Key[] = [];
  readonly changes: DecodedPrewriteLock[] = [];
  readonly #records: Uint8Array[] = [];
  readonly #startTs: Ts;
  readonly #matchesKey: (key: Key) => boolean;

  constructor(startTs: Ts, wants: (key: Key) => boolean) {
    this.#startTs = startTs;
    this.#matchesKey = wants;
  }

  addRun(run: SortedBatch): void {
    for (let pair = 0; pair < run.count; pair++) this.add(run.keyAt(pair, LOCK_FAMILY.length), run.valueAt(pair));
  }

  add(key: Key, record: Uint8Array): void {
    if (!this.#matchesKey(key)) return;
    const { kind, value, order } = decodeLockedChange(record);
    if (kind === 'lock') return;
    this.keys.push(key);
    this.#records.push(record);
    this.changes.push({ key, startTs: this.#startTs, value, order, oldValue: undefined });
  }

  /**
   * Sets the old values from the `d` records of `keys`, and returns the changes whose key has a newer version than it
   * had when it was locked.
   */
  takeOldValues(newest: readonly (Uint8Array | undefined)[]): readonly OldValueRequest[] {
    const startTs = this.#startTs;
    const overtaken: OldValueRequest[] = [];
    for (let i = 0; i < newest.length; i++) {
      const record = newest[i];
      const change = this.changes[i]!;
      change.oldValue = valueOfRecord(record);
      if (record === undefined || commitTsOf(record) <= startTs) continue;
      const forUpdateTs = forUpdateTsOf(this.#records[i]!);
      if (commitTsOf(record) > forUpdateTs)
        overtaken.push({ change, ts: forUpdateTs > startTs ? forUpdateTs : startTs });
    }
    return overtaken;
  }
}
