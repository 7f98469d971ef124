/**
 * Binlog replication slots, similar to PostgreSQL's. A slot is a KV record that holds the position of a binlog
 * consumer, so that binlog files are retained until that consumer has read them. Each slot is named after the account
 * that its consumer logs in as.
 */

import { type Key, type KeyRange, keyOf, prefixRange } from '../../../base/index.ts';
import type { Storage, Transaction } from '../../../tikv-lite/index.ts';
import { decodeRecord, encodeRecord } from '../../metadata/json-records.ts';
import { scanAll, scanLatest } from '../../metadata/range-scans.ts';
import type { LogFile, LogPosition } from '../../statement/binary-log.ts';

const PREFIX = 'mshoal:binlog:slot:';
const SLOT_KEY_RANGE: KeyRange = prefixRange(keyOf(PREFIX));
/** The name of the oldest file that the binlog backup has not uploaded completely. */
export const BACKUP_SLOT_KEY: Key = keyOf('mshoal:backup:slot');
/** It is longer than any user name. */
const BACKUP_SLOT_NAME = 'the binlog backup (BACKUP LOGS TO)';
export const MAX_SLOTS = 64;
/** The maximum length of a user name. */
const MAX_SLOT_NAME_LENGTH = 32;
/**
 * A file counts as consumed only this long after it was sent, because a consumer resumes from its last saved position.
 */
const FILE_CONSUMED_AFTER_MS = 600_000;
const LAST_SEEN_UPDATE_MS = 60_000;
const FIRST_EVENT_POSITION = 4;

export interface BinlogSlot extends LogPosition {
  /** The oldest file that is retained for the consumer. */
  readonly keptFrom: string;
  /** If the consumer has moved on to a later file: that file, and when it was first sent. */
  readonly next?: { readonly file: string; readonly sinceMs: number } | undefined;
  /** The commit time of the last event sent, in Unix seconds, or 0 before the first one. */
  readonly seconds: number;
  /** When the consumer was last connected, accurate to a minute, or 0 if never. */
  readonly seenMs: number;
}

/** The current position of a connected consumer. */
export interface SlotReader extends LogPosition {
  readonly seconds: number;
}

/** Parses the value of `binlog_slots`. Returns undefined if it is invalid. */
export function slotNames(text: string): readonly string[] | undefined {
  const names = text
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');
  const isValid = names.length <= MAX_SLOTS && names.every((name) => name.length <= MAX_SLOT_NAME_LENGTH);
  return isValid ? [...new Set(names)] : undefined;
}

export function slotKey(name: string): Key {
  return keyOf(`${PREFIX}${name}`);
}

export function newSlot({ file, position }: LogPosition): BinlogSlot {
  return { file, position, keptFrom: file, seconds: 0, seenMs: 0 };
}

/** Moves all slots to the start of a new binlog, whose files their former positions would not retain. */
export async function restartSlots(transaction: Transaction, firstFile: number): Promise<void> {
  const file = `binlog.${String(firstFile).padStart(6, '0')}`;
  for (const { key } of await scanAll(transaction, SLOT_KEY_RANGE))
    transaction.put(key, encodeRecord(newSlot({ file, position: FIRST_EVENT_POSITION })));
  if ((await transaction.get(BACKUP_SLOT_KEY)) !== undefined) transaction.put(BACKUP_SLOT_KEY, Buffer.from(file));
}

/** Advances a slot. Returns the same object if the change is not worth persisting. */
export function moveSlot(slot: BinlogSlot, reader: SlotReader, nowMs: number): BinlogSlot {
  const { file, position, seconds } = reader;
  let { keptFrom, next } = slot;
  if (next !== undefined && nowMs - next.sinceMs >= FILE_CONSUMED_AFTER_MS) {
    keptFrom = next.file;
    next = undefined;
  }
  if (fileNumber(file) <= fileNumber(keptFrom)) {
    keptFrom = file;
    next = undefined;
  } else next ??= { file, sinceMs: nowMs };
  const isSame = file === slot.file && position === slot.position && keptFrom === slot.keptFrom;
  if (isSame && nowMs - slot.seenMs < LAST_SEEN_UPDATE_MS) return slot;
  return { file, position, keptFrom, next, seconds: seconds || slot.seconds, seenMs: nowMs };
}

/** Returns the numeric suffix of a binlog file name. */
export function fileNumber(name: string): number {
  return Number(name.slice(name.lastIndexOf('.') + 1));
}

/** Returns the number of binlog bytes after the position. */
export function binlogBytesAfter({ file, position }: LogPosition, files: readonly LogFile[]): number {
  const left = files.filter(({ name }) => fileNumber(name) >= fileNumber(file));
  const read = left[0]?.name === file ? position : 0;
  return Math.max(
    0,
    left.reduce((sum, { bytes }) => sum + bytes, -read),
  );
}

/** Like `readSlots`, but includes the slot of the binlog backup. */
export async function readRetainingSlots(storage: Storage): Promise<ReadonlyMap<string, Pick<BinlogSlot, 'keptFrom'>>> {
  const slots = new Map<string, Pick<BinlogSlot, 'keptFrom'>>(await readSlots(storage));
  const backup = await storage.getLatest(BACKUP_SLOT_KEY);
  return backup === undefined ? slots : slots.set(BACKUP_SLOT_NAME, { keptFrom: Buffer.from(backup).toString() });
}

/** Returns all slots by name. */
export async function readSlots(storage: Storage): Promise<ReadonlyMap<string, BinlogSlot>> {
  const pairs = await scanLatest(storage, SLOT_KEY_RANGE);
  return new Map(
    pairs.map(({ key, value }) => [
      Buffer.from(key, 'latin1').toString().slice(PREFIX.length),
      decodeRecord<BinlogSlot>(value),
    ]),
  );
}
