/**
 * The settings for how long garbage collection keeps old MVCC versions. They are stored as one record in the store, so
 * all processes use the same values, and the values survive a restart.
 */

import { earlierTs, type Key, keyOf, maxOfTs, NO_TS, type Ts } from '../../base/index.ts';
import type { Storage, Transaction } from './storage.ts';

export interface Retention {
  /** Every timestamp that is younger can be read (TiDB's tidb_gc_life_time). */
  readonly lifeMs: number;
  /** A running reader keeps its timestamp readable until it is this old (TiDB's tidb_gc_max_wait_time). */
  readonly maxWaitMs: number;
}

export const DEFAULT_RETENTION: Retention = { lifeMs: 600_000, maxWaitMs: 86_400_000 };

export const RETENTION_KEY: Key = keyOf('mshoal:gc:retention');

interface RetentionRecord extends Partial<Retention> {
  /** History below this timestamp may have been collected under an earlier, shorter life time. */
  readonly floorTs?: string;
}

export interface StoredRetention extends Retention {
  readonly floorTs: Ts;
}

function decode(value: Uint8Array | undefined): RetentionRecord {
  return value === undefined ? {} : (JSON.parse(Buffer.from(value).toString()) as RetentionRecord);
}

function withDefaults(record: RetentionRecord, defaults: Partial<Retention>): StoredRetention {
  return {
    lifeMs: record.lifeMs ?? defaults.lifeMs ?? DEFAULT_RETENTION.lifeMs,
    maxWaitMs: record.maxWaitMs ?? defaults.maxWaitMs ?? DEFAULT_RETENTION.maxWaitMs,
    floorTs: record.floorTs === undefined ? NO_TS : (BigInt(record.floorTs) as Ts),
  };
}

/** Throws TransactionError. */
export async function readRetention(
  storage: Pick<Storage, 'getLatest'>,
  defaults: Partial<Retention> = {},
): Promise<StoredRetention> {
  return withDefaults(decode(await storage.getLatest(RETENTION_KEY)), defaults);
}

/** Returns the newest timestamp up to which a collector may have run by `now`. */
export function maxPossibleSafePoint({ lifeMs, floorTs }: StoredRetention, now: Ts): Ts {
  return maxOfTs(earlierTs(now, lifeMs), floorTs);
}

/** Adds the change of the setting to `transaction`. */
export async function changeRetention(transaction: Transaction, change: Partial<Retention>): Promise<void> {
  const before = decode(await transaction.get(RETENTION_KEY));
  const floorTs = String(maxPossibleSafePoint(withDefaults(before, {}), transaction.startTs));
  const record: RetentionRecord = { ...before, ...change, floorTs };
  transaction.put(RETENTION_KEY, Buffer.from(JSON.stringify(record)));
}

/** Returns the stored record, changed so that a storage that opens with it refuses reads below `floorTs`. */
export function retentionWithFloor(stored: Uint8Array | undefined, floorTs: Ts): Uint8Array {
  const record: RetentionRecord = { ...decode(stored), floorTs: String(floorTs) };
  return Buffer.from(JSON.stringify(record));
}
