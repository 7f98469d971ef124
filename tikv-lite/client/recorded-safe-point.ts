/**
 * The highest GC safe point, as a record in the store. It is committed before any version below it is removed, so it stays
 * with the data when PD's copy is lost, is rebuilt, or could not be written.
 */

import { type Key, keyOf, NO_TS, type Ts } from '../../base/index.ts';
import type { Storage } from './storage.ts';

const KEY: Key = keyOf('mshoal:gc:safe-point');
const RECORD_BYTES = 1 << 20;

function decode(value: Uint8Array | undefined): Ts {
  return value === undefined ? NO_TS : (BigInt(Buffer.from(value).toString()) as Ts);
}

/** Returns NO_TS if there is no record, as in data from before 0.20.0. Throws TransactionError. */
export async function readRecordedSafePoint(storage: Storage): Promise<Ts> {
  return decode(await storage.getLatest(KEY));
}

/** The record never goes back. Throws TransactionError. */
export async function raiseRecordedSafePoint(storage: Storage, safePoint: Ts): Promise<void> {
  const transaction = storage.begin(await storage.currentTs(), { mode: 'optimistic', maxMemoryBytes: RECORD_BYTES });
  try {
    if (decode(await transaction.get(KEY)) < safePoint) transaction.put(KEY, Buffer.from(String(safePoint)));
    await transaction.commit();
  } catch (error) {
    await transaction.rollback();
    throw error;
  }
}
