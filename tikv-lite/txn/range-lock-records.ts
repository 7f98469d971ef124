/**
 * The stored form of range locks and write intents, in which a leader hands them to its successor through the Raft log.
 *
 *   key:    g escape(first key) ~number ~start_ts
 *   value:  LOCKS(1) { kind(1) start [end] }*
 *           SILENCE(1) checks(1)
 *
 * The kind is the index of the lock's mode, or INTENT. Keys are length-prefixed, and an empty end means no end. The
 * number only keeps the records of one transaction apart. A silence record tells for how many expiry checks the client
 * has not been heard. Earlier versions read it as a record without locks.
 */

import { ByteReader, ByteWriter, type Key, type KvPair, type Ts } from '../../base/index.ts';
import { rangeLockKey, tsOfVersionedKey } from '../mvcc/keys.ts';
import { RANGE_LOCK_MODES, type RangeLock } from '../mvcc/range-lock.ts';

const LOCKS_RECORD_TAG = 1;
const IDLE_COUNTER_RECORD_TAG = 2;
/** The newest format of a record. */
export const FORMAT = IDLE_COUNTER_RECORD_TAG;
const INTENT_MODE_BYTE = 0xff;

export interface RangeLockRecord {
  readonly startTs: Ts;
  readonly locks: readonly RangeLock[];
  readonly intents: readonly Key[];
}

/** The record must have a lock or an intent. */
export function encodeRangeLocks({ startTs, locks, intents }: RangeLockRecord, number: number): KvPair {
  const writer = new ByteWriter();
  writer.u8(LOCKS_RECORD_TAG);
  for (const { range, mode } of locks) {
    writer.u8(RANGE_LOCK_MODES.indexOf(mode));
    writer.key(range.start);
    writer.key(range.end ?? ('' as Key));
  }
  for (const key of intents) {
    writer.u8(INTENT_MODE_BYTE);
    writer.key(key);
  }
  return { key: rangeLockKey(locks[0]?.range.start ?? intents[0]!, number, startTs), value: writer.toBytes() };
}

/** `key` must be one that the transaction holds in the region. */
export function encodeLockIdleCounter(startTs: Ts, key: Key, quietChecks: number, number: number): KvPair {
  return { key: rangeLockKey(key, number, startTs), value: Uint8Array.of(IDLE_COUNTER_RECORD_TAG, quietChecks) };
}

/** Returns the number of checks of a silence record, and undefined for any other record. */
export function decodeLockIdleCounter({ value }: KvPair): number | undefined {
  return value[0] === IDLE_COUNTER_RECORD_TAG ? value[1] : undefined;
}

/** A record of an unknown format has no locks. Their transaction then finds out at its commit whether that mattered. */
export function decodeRangeLocks({ key, value }: KvPair): RangeLockRecord {
  const reader = new ByteReader(value);
  const locks: RangeLock[] = [];
  const intents: Key[] = [];
  for (const isKnown = reader.u8() === LOCKS_RECORD_TAG; isKnown && !reader.atEnd; ) {
    const mode = RANGE_LOCK_MODES[reader.u8()];
    const start = reader.key();
    if (mode === undefined) intents.push(start);
    else locks.push({ range: { start, end: reader.key() || undefined }, mode });
  }
  return { startTs: tsOfVersionedKey(key), locks, intents };
}
