/**
 * The KV records of a channel's relay log: a head, and segments with the events. A place in the log is an offset, which
 * counts the bytes of the chunks before it. The channel's position has the offset up to which the log is applied.
 */

import { type Key, type KeyRange, keyOf, prefixRange } from '../../../../base/index.ts';
import { RELAY_DATA_PREFIX, type Reader, type Storage, type Transaction } from '../../../../tikv-lite/index.ts';
import { readRecord } from '../../../metadata/json-records.ts';
import { inTransaction } from '../../../metadata/metadata-transaction.ts';
import { firstPage } from '../../../metadata/range-scans.ts';
import { RELAY_LOG_PREFIX } from '../../../metadata/uncopied-ranges.ts';
import type { LogPosition } from '../../../statement/binary-log.ts';
import type { AppliedPosition } from '../../../statement/replica-progress.ts';
import type { SourceDefaults, SourceServer } from '../../../statement/source-stream.ts';

/** What the applier must know of a source, also when that is gone. */
export interface RelaySource {
  readonly defaults: SourceDefaults;
  readonly server: SourceServer;
  /** This server's clock minus the source's. */
  readonly clockOffsetMs: number;
}

export interface RelayHead {
  /** The timestamp at which the log began. It keeps the segments apart from those of discarded logs. */
  readonly id: string;
  /** The epoch of the only run that may write the log. */
  readonly writer: string;
  /** The segments hold everything between these offsets. What precedes `start` is applied. */
  readonly start: number;
  readonly end: number;
  /** The source's position after the last whole transaction, and the GTIDs of the whole transactions. */
  readonly received: LogPosition;
  readonly gtids: string;
  readonly endsInTransaction: boolean;
  readonly source?: RelaySource | undefined;
}

const NUMBER_DIGITS = 20;
const DELETED_KEYS_PER_TRANSACTION = 16;

/** The relay logs of all channels. */
export const relayRange: KeyRange = prefixRange(keyOf(RELAY_LOG_PREFIX));

export function relayHeadKey(channel: string): Key {
  return keyOf(`${RELAY_LOG_PREFIX}head:${channel}`);
}

export function readRelayHead(reader: Reader, channel: string): Promise<RelayHead | undefined> {
  return readRecord(reader, relayHeadKey(channel));
}

/** Returns the number of stored bytes that are still to be applied. */
export function unappliedBytes(head: RelayHead | undefined, { relayOffset = 0 }: AppliedPosition): number {
  return head === undefined ? 0 : Math.max(0, head.end - Math.max(head.start, relayOffset));
}

/** The numbers are the log's id, the offset at which the segment ends, and the part of the segment, or the first of these. */
export function segmentKey(channel: string, ...numbers: readonly (string | number)[]): Key {
  return keyOf(
    `${RELAY_DATA_PREFIX}${channel}\0${numbers.map((each) => String(each).padStart(NUMBER_DIGITS, '0')).join('')}`,
  );
}

/** Returns the keys of all parts of the segment to which `key` belongs. */
export function partsOfSegment(key: Key): KeyRange {
  return prefixRange(key.slice(0, -NUMBER_DIGITS) as Key);
}

/** Fences the log's writer. Returns the segments, which `deleteSegments` must delete after the commit. */
export function discardRelayLog(transaction: Transaction, channel: string): KeyRange {
  transaction.delete(relayHeadKey(channel));
  return { start: segmentKey(channel), end: segmentKey(channel, String(transaction.startTs)) };
}

/** Returns false if `mustStop`, which is asked between transactions, has ended the deletion early. */
export async function deleteSegments(storage: Storage, range: KeyRange, mustStop = () => false): Promise<boolean> {
  for (let start: Key | undefined = range.start; start !== undefined;) {
    const rest: KeyRange = { ...range, start };
    start = await inTransaction(storage, async (transaction) => {
      const limit = DELETED_KEYS_PER_TRANSACTION;
      const page = await firstPage(transaction.scan(rest, { limit }), limit);
      for (const { key } of page) transaction.delete(key);
      return page.at(-1)?.key;
    });
    if (start !== undefined && mustStop()) return false;
  }
  return true;
}
