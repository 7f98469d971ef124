/**
 * What the binlog finds in the KV beside rows and schema. All of it is committed like rows are, so that it has its place in
 * the log: its beginning, whatever changes how files are written, and what transactions tell of themselves.
 */

import { encodeUint64, type Key, type KeyRange, keyOf, prefixRange, type Ts } from '../../base/index.ts';
import type { StatementOrder, Transaction } from '../../tikv-lite/index.ts';
import type { ChangeNotes, NotedSession, StatementNote, TransactionNote } from '../statement/binlog-metadata.ts';

/** A `BinlogStart`. */
export const binlogStartKey: Key = keyOf('mshoal:binlog:start');
/** `BinlogSettings`, from its commit on. */
export const binlogSettingsKey: Key = keyOf('mshoal:binlog:settings');
/** Each commit of it begins a new file (FLUSH BINARY LOGS). */
export const binlogRotationKey: Key = keyOf('mshoal:binlog:rotation');

export interface BinlogStart {
  /** The source of the GTIDs that Shoal gives. */
  readonly uuid: string;
  /** Everything committed after this timestamp is in the log: the start_ts of the transaction that wrote the record, in digits. */
  readonly after: string;
  /** How many GTIDs stand for what is older than the log; 0 where nothing is. */
  readonly purged: number;
  /** RESET BINARY LOGS makes a new start, with files from this number on. */
  readonly firstFile: number;
  /** Nobody followed the store for a while: the log ends with what its files hold, and another one begins behind it. */
  readonly hasEnded?: boolean | undefined;
  /** GTIDs of others that are older than the log. */
  readonly adopted?: string | undefined;
  /** In force where it begins; absent in logs of earlier versions. */
  readonly settings?: BinlogSettings | undefined;
}

export const DEFAULT_EXPIRY_SECONDS = 2_592_000;
export const DEFAULT_SLOT_BYTES = 107_374_182_400;

/** A log beside the cluster's, for readers who need another form of it, or a part. */
export interface SideLog {
  /** What its files are called, in front of their numbers. */
  readonly name: string;
  readonly start: BinlogStart;
  /** It has the rows of these tables: `index` of `count` parts. */
  readonly part?: { readonly index: number; readonly count: number } | undefined;
  /** The source of the GTIDs that the parts have in common. */
  readonly syncUuid?: string | undefined;
}

/** The side log in a form that MariaDB reads. */
export const MARIADB_LOG = 'mariadb';

export interface BinlogSettings {
  readonly serverId: number;
  /** As FORMAT_DESCRIPTION announces it. */
  readonly serverVersion: string;
  readonly maxFileBytes: number;
  readonly rowMetadata: 'minimal' | 'full';
  /** Files go so long after they were last written, 0: never; MySQL's 30 days by default. No byte of the log depends on it. */
  readonly expireSeconds?: number | undefined;
  /** GTIDs of transactions that came with a dump (SET GLOBAL gtid_purged): the log counts them as its own past. */
  readonly adopted?: string | undefined;
  /** binlog_expire_logs_auto_purge is OFF. */
  readonly keepsExpired?: boolean | undefined;
  /** Accounts whose readers have a slot, separated by commas; `binlog-slots.ts`. */
  readonly slots?: string | undefined;
  /** What one of them may keep that would be gone otherwise. */
  readonly slotMaxBytes?: number | undefined;
  readonly sides?: readonly SideLog[] | undefined;
  /** How transactions become events, which all who write the log have to know: see `EVENT_FORMAT`. */
  readonly eventFormat?: number | undefined;
}

/**
 * 6: with the `LoggedForm` of DDL jobs, and tables without transactions in statements of their own.
 * 5: as MySQL 9.7 writes them. 4: but for partial images, and branches that are rolled back behind XA PREPARE. 3: and for rows in partitions. 2: and for those of stored programs. Absent, as in logs of
 * earlier versions: BEGIN says the same for all sessions, CREATE TABLE … SELECT is two transactions, XA transactions are ordinary ones.
 */
export const EVENT_FORMAT = 6;
/** From this format on, statements are normalized for MySQL replicas. */
export const REPLICA_FORMAT = 6;
/** From this format on, it knows which columns a statement writes. */
export const WRITES_FORMAT = 5;
export const PARTITION_FORMAT = 4;
/** From this one on it knows stored programs. */
export const PROGRAM_FORMAT = 3;
/** From this one on what is no program's is as MySQL has it. */
export const EXACT_FORMAT = 2;

/** How both are stored. */
export function encodeBinlogRecord(record: BinlogStart | BinlogSettings): Uint8Array {
  return Buffer.from(JSON.stringify(record));
}

export function decodeBinlogStart(value: Uint8Array): BinlogStart {
  return JSON.parse(Buffer.from(value).toString()) as BinlogStart;
}

export function decodeBinlogSettings(value: Uint8Array): BinlogSettings {
  return JSON.parse(Buffer.from(value).toString()) as BinlogSettings;
}

const NOTES = 'mshoal:binlog:notes:';
/** Of all transactions. */
export const binlogNotes: KeyRange = prefixRange(keyOf(NOTES));
const TS_BYTES = 8;
/** Stands in the keys of images in the place of a kind's first letter. */
const IMAGE = 'i';

/**
 * What a transaction tells of itself where rows do not: committed with them, removed when it has been read. `order` says
 * where it belongs among the rows; a note for a statement has the first order of that statement, one for the whole
 * transaction 0.
 */
export type BinlogNote =
  /** What the change at `order` left behind, where a later one of the same transaction has changed the key again. */
  | { readonly kind: 'image'; readonly key: Key; readonly value: Uint8Array | undefined }
  | StatementNote
  | TextNote
  | SessionNote
  | XaNote
  | TransactionNote;

/** What the session of the transaction has set, where no kind stands for it. With the first of its changes. */
export interface SessionNote {
  readonly kind: 'begin';
  readonly settings: NotedSession['settings'];
}

/** The transaction is a branch of a distributed one. */
export interface XaNote {
  readonly kind: 'xa';
  /** Bytes as characters. */
  readonly gtrid: string;
  readonly bqual: string;
  readonly formatId: number;
  readonly isOnePhase: boolean;
  /** Behind XA PREPARE: its changes are told by images alone, those of order 0 being what was there before. */
  readonly isRolledBack?: boolean | undefined;
  /** What its session has set when it ends. */
  readonly settings: NotedSession['settings'];
  /** GTID_NEXT of its end, where it was prepared under another. */
  readonly endedAs?: string | undefined;
}

/** A statement that is written down as text: SAVEPOINT, what changes accounts, ANALYZE, FLUSH and so on. */
export interface TextNote {
  readonly kind: 'query';
  readonly text: string;
  readonly database: string | undefined;
  /** As `DdlJob` has them. */
  readonly variables?: Readonly<Record<string, string | number | null>> | undefined;
  readonly connectionId?: number | undefined;
  /** It makes a table, and the transaction fills that. */
  readonly opensTransaction?: boolean | undefined;
}

export interface PlacedNote {
  readonly startTs: Ts;
  readonly order: StatementOrder;
}

/** Several notes at one place are told apart by `kind`, images also by their key. */
export function binlogNoteKey({ startTs, order }: PlacedNote, note: BinlogNote): Key {
  const name = note.kind === 'image' ? `${IMAGE}${note.key}` : (note.kind[0] as string);
  return `${NOTES}${encodeUint64(startTs)}${encodeUint64(BigInt(order))}${name}` as Key;
}

export function writeBinlogNote(transaction: Transaction, order: StatementOrder, note: BinlogNote): void {
  transaction.put(binlogNoteKey({ startTs: transaction.startTs, order }, note), encodeBinlogNote(note));
}

/** For a transaction that has nothing but this for the binlog; undefined where that does not hear of it. */
export function tellText(
  notes: ChangeNotes | undefined,
  text: TextNote,
): ((transaction: Transaction) => void) | undefined {
  const about = notes?.transaction;
  if (notes === undefined || about?.isHidden === true) return undefined;
  return (transaction) => {
    if (about !== undefined) writeBinlogNote(transaction, 0, about);
    writeBinlogNote(transaction, 1, text);
  };
}

/** All notes of one transaction. */
export function binlogNotesOf(startTs: Ts): KeyRange {
  return prefixRange(`${NOTES}${encodeUint64(startTs)}` as Key);
}

/** The same note of another transaction. */
export function movedNoteKey(key: Key, startTs: Ts): Key {
  return `${NOTES}${encodeUint64(startTs)}${key.slice(NOTES.length + TS_BYTES)}` as Key;
}

/** Where a note belongs; undefined for any other key. */
export function placeOfBinlogNote(key: Key): PlacedNote | undefined {
  if (!key.startsWith(NOTES)) return undefined;
  const numbers = Buffer.from(key.slice(NOTES.length, NOTES.length + 2 * TS_BYTES), 'latin1');
  return { startTs: numbers.readBigUInt64BE(0) as Ts, order: Number(numbers.readBigUInt64BE(TS_BYTES)) };
}

/** Of the key of a note: it tells what a change left behind. */
export function isBinlogImage(noteKey: Key): boolean {
  return noteKey[NOTES.length + 2 * TS_BYTES] === IMAGE;
}

/** An image is its key behind the key's length, and the value behind a byte that says whether there is one; others are JSON. */
export function encodeBinlogNote(note: BinlogNote): Uint8Array {
  if (note.kind !== 'image') return Buffer.from(JSON.stringify(note));
  const { key, value } = note;
  const bytes = Buffer.allocUnsafe(5 + key.length + (value?.length ?? 0));
  bytes.writeUInt32BE(key.length, 0);
  bytes.write(key, 4, 'latin1');
  bytes[4 + key.length] = value === undefined ? 0 : 1;
  if (value !== undefined) bytes.set(value, 5 + key.length);
  return bytes;
}

/** `key` is the one under which it was found. */
export function decodeBinlogNote(key: Key, value: Uint8Array): BinlogNote {
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
  if (!isBinlogImage(key)) return JSON.parse(bytes.toString()) as BinlogNote;
  const end = 4 + bytes.readUInt32BE(0);
  return {
    kind: 'image',
    key: bytes.toString('latin1', 4, end) as Key,
    value: bytes[end] === 0 ? undefined : bytes.subarray(end + 1),
  };
}
