/**
 * The KV records that the binlog is generated from, in addition to the row changes: where the log starts, its settings,
 * and extra information about single transactions (`BinlogMetadataRecord`). They are committed like rows, so their commit
 * timestamps order them among the logged transactions.
 */

import {
  BASELINE_EVENT_FORMAT,
  encodeUint64,
  type Key,
  type KeyRange,
  keyOf,
  prefixRange,
  type Ts,
} from '../../../base/index.ts';
import { BINLOG_NOTE_PREFIX, type StatementOrder, type Transaction } from '../../../tikv-lite/index.ts';
import { decodeRecord, encodeRecord } from '../../metadata/json-records.ts';
import type { TransactionWriter } from '../../metadata/metadata-transaction.ts';
import type {
  ChangeMetadata,
  SessionMetadata,
  StatementMetadata,
  TransactionMetadata,
} from '../../statement/binlog-metadata.ts';
import type { ReplicatedStep } from '../../statement/replica-progress.ts';
import { beginReplicatedStep, finishReplicatedStep } from './replica-progress.ts';

/** Holds a `BinlogStart`. */
export const binlogStartKey: Key = keyOf('mshoal:binlog:start');
/** Holds the `BinlogSettings`, which apply from their commit onwards. */
export const binlogSettingsKey: Key = keyOf('mshoal:binlog:settings');
/** Each commit to this key starts a new binlog file (FLUSH BINARY LOGS). */
export const binlogRotationKey: Key = keyOf('mshoal:binlog:rotation');

export interface BinlogStart {
  /** The source UUID of the GTIDs that Shoal assigns. */
  readonly uuid: string;
  /**
   * The log contains everything committed after this timestamp. It is the start_ts, in decimal, of the transaction that
   * wrote this record.
   */
  readonly after: string;
  /** The number of GTIDs that represent data older than the log, or 0 if there is none. */
  readonly purged: number;
  /** The number of the first file. RESET BINARY LOGS writes a new start record. */
  readonly firstFile: number;
  /**
   * The change feed had no subscriber for a while, so this log ends with its current files and a new one starts after
   * it.
   */
  readonly hasEnded?: boolean | undefined;
  /** Where an ended log has ended, if that is known. */
  readonly last?: { readonly file: number; readonly executed: string } | undefined;
  /** GTIDs from other sources that predate the log. */
  readonly adopted?: string | undefined;
  /** The settings in effect at the start. Absent in logs written by earlier versions. */
  readonly settings?: BinlogSettings | undefined;
  /** The forks that led to this log, oldest first. The log begins at the last one instead of at `after`. */
  readonly forks?: readonly BinlogFork[] | undefined;
}

/** The point at which an unsafe recovery left a log, because the cluster may lack its later transactions. */
export interface BinlogFork extends Pick<BinlogStart, 'uuid' | 'after'> {
  /** Both logs share the transactions committed up to this timestamp, in decimal. */
  readonly ts: string;
  /** The end of these transactions. Both numbers are 0 if the logs share nothing. */
  readonly file: number;
  readonly position: number;
  /** The first file of the new log. The numbers before it are skipped, because lost nodes may have used them. */
  readonly nextFile: number;
}

/** Returns the timestamp after which transactions get the GTIDs of this log. */
export function binlogBeginTs({ after, forks }: BinlogStart): Ts {
  return BigInt(forks?.at(-1)?.ts ?? after) as Ts;
}

export const DEFAULT_EXPIRY_SECONDS = 2_592_000;
export const DEFAULT_SLOT_RETENTION_BYTES = 107_374_182_400;

/** An additional binlog, for readers that need another event format or a subset of the tables. */
export interface SecondaryBinlog {
  /** The base name of its files. */
  readonly name: string;
  readonly start: BinlogStart;
  /** The tables are divided into `count` shards, and this log has the rows of shard `index`. */
  readonly part?: { readonly index: number; readonly count: number } | undefined;
  /** The source UUID of the GTIDs that all shards share. */
  readonly syncUuid?: string | undefined;
}

/** The name of the side log in MariaDB's format. */
export const MARIADB_LOG = 'mariadb';

export interface BinlogSettings {
  readonly serverId: number;
  /** As FORMAT_DESCRIPTION announces it. */
  readonly serverVersion: string;
  readonly maxFileBytes: number;
  readonly rowMetadata: 'minimal' | 'full';
  /**
   * Files are deleted this long after their last write. 0 means never, and the default is MySQL's 30 days. The contents
   * of the log do not depend on it.
   */
  readonly expireSeconds?: number | undefined;
  /** GTIDs of transactions restored from a dump (SET GLOBAL gtid_purged). The log treats them as executed. */
  readonly adopted?: string | undefined;
  /** binlog_expire_logs_auto_purge is OFF. */
  readonly keepsExpired?: boolean | undefined;
  /** The comma-separated accounts that have a replication slot. See `binlog-slots.ts`. */
  readonly slots?: string | undefined;
  /** The maximum size of the otherwise expired files that one slot may retain. */
  readonly slotMaxBytes?: number | undefined;
  /** The value of `binlog_replica_selections`. */
  readonly replicaSelections?: string | undefined;
  readonly sides?: readonly SecondaryBinlog[] | undefined;
  /** The event format version, which every binlog writer must support. It is absent for format 1. */
  readonly eventFormat?: number | undefined;
  /** The migration has replaced a retired event format, in a commit that begins a new file. */
  readonly wasMigrated?: true | undefined;
}

/** Returns whether commits under these settings belong to an event format that this release does not write. */
export function hasRetiredEventFormat({ eventFormat = 1 }: BinlogSettings): boolean {
  return eventFormat < BASELINE_EVENT_FORMAT;
}

/** Encodes either record as JSON. */
export function encodeBinlogRecord(record: BinlogStart | BinlogSettings): Uint8Array {
  return encodeRecord(record);
}

export function decodeBinlogStart(value: Uint8Array): BinlogStart {
  return decodeRecord<BinlogStart>(value);
}

export function decodeBinlogSettings(value: Uint8Array): BinlogSettings {
  return decodeRecord<BinlogSettings>(value);
}

/** The key range of the metadata records of all transactions. */
export const binlogMetadataRange: KeyRange = prefixRange(keyOf(BINLOG_NOTE_PREFIX));
const TS_BYTES = 8;
const KEY_TAG_OFFSET = BINLOG_NOTE_PREFIX.length + 2 * TS_BYTES;
/** The key tag of row images. Other records use the first letter of their kind. */
const ROW_IMAGE_KEY_TAG = 'i';

/**
 * A metadata record with information that the binlog needs and the changed rows lack. It is committed with the
 * transaction and deleted after the binlog has read it. Its `order` positions it among the row changes: a statement's
 * record has the statement's first order, and a record for the whole transaction has 0.
 */
export type BinlogMetadataRecord =
  /**
   * The intermediate row image after the change at `order`. It is needed when the transaction changes the same key
   * again.
   */
  | { readonly kind: 'image'; readonly key: Key; readonly value: Uint8Array | undefined }
  | StatementMetadata
  | QueryMetadataRecord
  | SessionMetadataRecord
  | XaMetadataRecord
  | DdlMetadataRecord
  | RecoveredRowsRecord
  | CascadeMetadataRecord
  | TimeZoneMetadataRecord
  | TransactionMetadata;

/** Foreign key actions made the changes from this record's order up to and including `lastOrder`. */
export interface CascadeMetadataRecord {
  readonly kind: 'cascade';
  readonly lastOrder: StatementOrder;
}

/** The statement changes a table whose generated columns, indexes or checks depend on this value of @@time_zone. */
export interface TimeZoneMetadataRecord {
  readonly kind: 'zone';
  readonly name: string;
}

/**
 * The session's settings, if they are not interned (`interned-settings.ts`). Written with the transaction's first change.
 */
export interface SessionMetadataRecord {
  readonly kind: 'begin';
  readonly settings: SessionMetadata['settings'];
}

/** Marks an XA transaction. */
export interface XaMetadataRecord {
  readonly kind: 'xa';
  /** One character per byte. */
  readonly gtrid: string;
  readonly bqual: string;
  readonly formatId: number;
  readonly isOnePhase: boolean;
  /**
   * It was rolled back after XA PREPARE. Its changes are described by images alone, and those of order 0 are the
   * original values.
   */
  readonly isRolledBack?: boolean | undefined;
  /** The session's settings when the transaction ended. */
  readonly settings: SessionMetadata['settings'];
  /** The GTID_NEXT of the commit or rollback, if it differs from that of the prepare. */
  readonly endedAs?: string | undefined;
  /** Absent if the transaction was prepared by a version that wrote no `CascadeMetadataRecord`s. */
  readonly recordsCascades?: boolean | undefined;
}

/** A statement that is logged as SQL text, such as SAVEPOINT, account management, ANALYZE and FLUSH. */
export interface QueryMetadataRecord {
  readonly kind: 'query';
  readonly text: string;
  readonly database: string | undefined;
  /** Session variables, in the same form as in `DdlJob`. */
  readonly variables?: Readonly<Record<string, string | number | null>> | undefined;
  readonly connectionId?: number | undefined;
  /** The statement creates a table that the same transaction fills (CREATE TABLE … SELECT). */
  readonly opensTransaction?: boolean | undefined;
}

/** A statement that a replica needs for an object that the transaction recovers, usually its CREATE statement. */
export interface DdlMetadataRecord {
  readonly kind: 'definition';
  readonly text: string;
  /** The default database. */
  readonly database: string;
  /** The name of the table, if the statement is about one. */
  readonly table?: string | undefined;
  /** Session variables, in the same form as in `DdlJob`. */
  readonly variables: Readonly<Record<string, string | number | null>>;
  readonly connectionId: number;
}

/** Stands for all rows that a recovered table has at the commit. They are logged as inserts. */
export interface RecoveredRowsRecord {
  readonly kind: 'rows';
  readonly tableId: number;
}

export interface MetadataRecordPosition {
  readonly startTs: Ts;
  readonly order: StatementOrder;
}

/**
 * Returns a record's key. Records at the same position are distinguished by `kind`, and images also by their row key.
 */
export function binlogMetadataKey({ startTs, order }: MetadataRecordPosition, note: BinlogMetadataRecord): Key {
  const name = note.kind === 'image' ? `${ROW_IMAGE_KEY_TAG}${note.key}` : (note.kind[0] as string);
  return `${BINLOG_NOTE_PREFIX}${encodeUint64(startTs)}${encodeUint64(order)}${name}` as Key;
}

export function putBinlogMetadata(transaction: Transaction, order: StatementOrder, note: BinlogMetadataRecord): void {
  transaction.put(binlogMetadataKey({ startTs: transaction.startTs, order }, note), encodeBinlogMetadata(note));
}

/**
 * Returns a function that logs `text` as the only content of a transaction, or undefined if there is nothing to write.
 * For a replicated statement, the function also moves the channel's position.
 */
export function statementLogger(
  notes: ChangeMetadata | undefined,
  text: QueryMetadataRecord,
  step?: ReplicatedStep,
): TransactionWriter | undefined {
  const about = notes?.transaction;
  const isLogged = notes !== undefined && about?.isHidden !== true;
  const log = (transaction: Transaction, metadata = about): void => {
    if (metadata !== undefined) putBinlogMetadata(transaction, 0, metadata);
    putBinlogMetadata(transaction, 1, text);
  };
  if (step === undefined) return isLogged ? (transaction) => log(transaction) : undefined;
  return async (transaction) => {
    await beginReplicatedStep(transaction, step);
    await finishReplicatedStep(transaction, step);
    if (isLogged) log(transaction, { kind: 'transaction', ...about, serverId: step.serverId });
  };
}

/** Returns a function that marks a transaction as unlogged, or undefined unless sql_log_bin is off. */
export function unloggedMarker(notes: ChangeMetadata | undefined): TransactionWriter | undefined {
  const about = notes?.transaction;
  return about?.isHidden === true ? (transaction) => putBinlogMetadata(transaction, 0, about) : undefined;
}

/** Returns the key range of one transaction's records. */
export function binlogMetadataRangeOf(startTs: Ts): KeyRange {
  return prefixRange(`${BINLOG_NOTE_PREFIX}${encodeUint64(startTs)}` as Key);
}

/** Returns the key that the same record would have in the transaction `startTs`. */
export function metadataKeyInTransaction(key: Key, startTs: Ts): Key {
  return `${BINLOG_NOTE_PREFIX}${encodeUint64(startTs)}${key.slice(BINLOG_NOTE_PREFIX.length + TS_BYTES)}` as Key;
}

/** Decodes the transaction and order from a record's key. Returns undefined for any other key. */
export function metadataPositionOfKey(key: Key): MetadataRecordPosition | undefined {
  if (!key.startsWith(BINLOG_NOTE_PREFIX)) return undefined;
  const numbers = Buffer.from(key.slice(BINLOG_NOTE_PREFIX.length, KEY_TAG_OFFSET), 'latin1');
  return { startTs: numbers.readBigUInt64BE(0) as Ts, order: Number(numbers.readBigUInt64BE(TS_BYTES)) };
}

/** Returns whether the record with this key is a row image. */
export function isRowImageKey(noteKey: Key): boolean {
  return noteKey[KEY_TAG_OFFSET] === ROW_IMAGE_KEY_TAG;
}

/**
 * An image is encoded as key length, key, a byte that says whether a value follows, and the value. Other records are
 * JSON.
 */
export function encodeBinlogMetadata(note: BinlogMetadataRecord): Uint8Array {
  if (note.kind !== 'image') return encodeRecord(note);
  const { key, value } = note;
  const bytes = Buffer.allocUnsafe(5 + key.length + (value?.length ?? 0));
  bytes.writeUInt32BE(key.length, 0);
  bytes.write(key, 4, 'latin1');
  bytes[4 + key.length] = value === undefined ? 0 : 1;
  if (value !== undefined) bytes.set(value, 5 + key.length);
  return bytes;
}

/** `key` is the record's own KV key. */
export function decodeBinlogMetadata(key: Key, value: Uint8Array): BinlogMetadataRecord {
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
  if (!isRowImageKey(key)) return JSON.parse(bytes.toString()) as BinlogMetadataRecord;
  const end = 4 + bytes.readUInt32BE(0);
  return {
    kind: 'image',
    key: bytes.toString('latin1', 4, end) as Key,
    value: bytes[end] === 0 ? undefined : bytes.subarray(end + 1),
  };
}
