/**
 * The stored form of range locks and write intents, in which a leader hands them to its successor through the Raft log.
 *
 *   key:    g escape(first key) ~number ~start_ts
 *   value:  LOCKS(1) { kind(1) start [end] }*
 *           SILENCE(1) checks(1)
 *           PREPARED(1) checks(1)
 *
 * The kind is the index of the lock's mode, or INTENT. Keys are length-prefixed, and an empty end means no end. The
 * number only keeps the records of one transaction apart. A silence record tells for how many expiry checks the client
 * has not been heard. A prepared transaction has a PREPARED record in its place. Earlier versions read both as records
 * without locks.
 */

import { ByteReader, ByteWriter, type Key, type KvPair, type Ts } from '../../base/index.ts';
import { rangeLockKey, tsOfVersionedKey } from '../mvcc/keys.ts';
import { RANGE_LOCK_MODES, type RangeLock } from '../mvcc/range-lock.ts';

const LOCKS_RECORD_TAG = 1;
const IDLE_COUNTER_RECORD_TAG = 2;
const PREPARED_RECORD_TAG = 3;
/** The newest format of a record. */
export const FORMAT = PREPARED_RECORD_TAG;
const INTENT_MODE_BYTE = 0xff;

export interface RangeLockRecord {
  readonly startTs: Ts;
  readonly locks: readonly RangeLock[];
  readonly intents: readonly Key[];
}

export interface HolderState {
  readonly quietChecks: number;
  readonly isPrepared: boolean;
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
export function encodeHolderState(startTs: Ts, key: Key, state: HolderState, number: number): KvPair {
  const tag = state.isPrepared ? PREPARED_RECORD_TAG : IDLE_COUNTER_RECORD_TAG;
  return { key: rangeLockKey(key, number, startTs), value: Uint8Array.of(tag, state.quietChecks) };
}

/** Returns undefined for a record of locks. */
export function decodeHolderState({ value }: KvPair): HolderState | undefined {
  const isPrepared = value[0] === PREPARED_RECORD_TAG;
  return isPrepared || value[0] === IDLE_COUNTER_RECORD_TAG ? { quietChecks: value[1]!, isPrepared } : undefined;
}

/** A record of an unknown format has no locks. Their transaction then fails to commit. */
export function decodeRangeLocks({ key, value }: KvPair): RangeLockRecord {
  const reader = new ByteReader(value);
  const locks: RangeLock[] = [];
  const intents: Key[] = [];
  for (const isKnown = reader.u8() === LOCKS_RECORD_TAG; isKnown && !reader.atEnd;) {
    const mode = RANGE_LOCK_MODES[reader.u8()];
    const start = reader.key();
    if (mode === undefined) intents.push(start);
    else locks.push({ range: { start, end: reader.key() || undefined }, mode });
  }
  return { startTs: tsOfVersionedKey(key), locks, intents };
}
