/**
 * Encodes all binlog events except TABLE_MAP and rows events: FORMAT_DESCRIPTION, PREVIOUS_GTIDS, GTID, QUERY,
 * ROWS_QUERY, XID, XA_PREPARE, ROTATE and HEARTBEAT.
 */

import type { GtidSet } from '../../engine/index.ts';
import { EventBuffer } from './event-buffer.ts';
import { EVENT, EVENT_FLAG } from './event-types.ts';
import { taggedGtidBody } from './tagged-gtid.ts';

export const VERSION_BYTES = 50;
const CRC32 = 1;
/**
 * The post-header length of each event type, starting at type 1, as in MySQL 8.0. The 15th is that of
 * FORMAT_DESCRIPTION itself.
 */
const POST_HEADER_LENGTHS = [
  0, 13, 0, 8, 0, 0, 0, 0, 4, 0, 4, 0, 0, 0, 98, 0, 4, 26, 8, 0, 0, 0, 8, 8, 8, 2, 0, 0, 0, 10, 10, 10, 42, 42, 0, 18,
  52, 0, 10, 40, 0,
];
/** MySQL 8.4 lists one more type, and reads a tagged GTID event only in a file that lists it. */
const TAGGED_GTID_POST_HEADER_LENGTHS = [...POST_HEADER_LENGTHS.with(EVENT.formatDescription - 1, 99), 0];
/** The offset of the post-header lengths in the body of FORMAT_DESCRIPTION. */
const POST_HEADERS_AT = 57;
/** The type code that marks `last_committed` and `sequence_number` as logical timestamps. */
const LOGICAL_CLOCK = 2;
export const COMMIT_TIME_BYTES = 7;

/** The timestamp and the server id in an event's header. */
export interface EventOrigin {
  readonly seconds: number;
  readonly serverId: number;
}

/**
 * Writes FORMAT_DESCRIPTION, the first event of a file. `serverVersion` must start with three numbers, from which
 * clients choose their protocol. `isFirst` marks the first file after a server start, which makes replicas drop that
 * server's temporary tables.
 */
export function formatDescription(
  out: EventBuffer,
  { seconds, serverId }: EventOrigin,
  serverVersion: string,
  { isFirst, allowsTags }: { readonly isFirst: boolean; readonly allowsTags: boolean },
): void {
  out.begin(EVENT.formatDescription, seconds, serverId, EVENT_FLAG.inUse).u16(4);
  const version = Buffer.alloc(VERSION_BYTES);
  version.write(serverVersion, 0, VERSION_BYTES - 1, 'latin1');
  out
    .bytes(version)
    .u32(isFirst ? seconds : 0)
    .u8(19)
    .bytes(Uint8Array.from(allowsTags ? TAGGED_GTID_POST_HEADER_LENGTHS : POST_HEADER_LENGTHS))
    .u8(CRC32);
  out.end();
}

/** Returns whether the body of a FORMAT_DESCRIPTION event lists the tagged GTID event. Its own post-header includes the list. */
export function listsTaggedGtid(body: Buffer): boolean {
  return body.readUInt8(POST_HEADERS_AT + EVENT.formatDescription - 1) >= POST_HEADERS_AT + EVENT.taggedGtid;
}

/** Writes PREVIOUS_GTIDS, the second event of a file, with the GTIDs of all earlier files. */
export function previousGtids(out: EventBuffer, { seconds, serverId }: EventOrigin, gtids: GtidSet): void {
  out.begin(EVENT.previousGtids, seconds, serverId, EVENT_FLAG.ignorable).bytes(gtids.toBytes());
  out.end();
}

export interface GtidEvent {
  /** The source UUID as 16 bytes. */
  readonly source: Uint8Array;
  readonly tag?: string | undefined;
  readonly number: number | bigint;
  /** True if the transaction may contain statements, such as DDL, and not only rows. */
  readonly mayHoldStatements: boolean;
  /**
   * The transaction's sequence number, which restarts in each file, and that of the last transaction on which it
   * depends.
   */
  readonly sequenceNumber: number;
  readonly lastCommitted: number;
  readonly committedMicros: number;
  /** The length of the transaction's remaining events. */
  readonly followingBytes: number;
  /** The version as a number, such as 80044. */
  readonly serverVersion: number;
}

/** Writes the GTID event that starts a transaction. */
export function gtid(out: EventBuffer, { seconds, serverId }: EventOrigin, event: GtidEvent): void {
  if (event.tag !== undefined) {
    out.begin(EVENT.taggedGtid, seconds, serverId).bytes(taggedGtidBody(event));
    out.end();
    return;
  }
  out.begin(EVENT.gtid, seconds, serverId).u8(event.mayHoldStatements ? 1 : 0);
  out.bytes(event.source).u64(event.number).u8(LOGICAL_CLOCK);
  out.u64(event.lastCommitted).u64(event.sequenceNumber).uintLe(event.committedMicros, COMMIT_TIME_BYTES);
  // The transaction length includes the rest of this event: the length field, the version and the checksum.
  const rest = event.followingBytes + out.eventLength + 8;
  out.packedInteger(lengthIncludingPrefix(rest)).u32(event.serverVersion);
  out.end();
}

/** Returns `rest` plus the size of the length-encoded integer that holds the result. */
function lengthIncludingPrefix(rest: number): number {
  if (rest + 1 < 251) return rest + 1;
  if (rest + 3 < 0x1_0000) return rest + 3;
  return rest + 4 < 0x100_0000 ? rest + 4 : rest + 9;
}

/** A statement and the session state on which its meaning depends. */
export interface QueryEvent {
  readonly threadId: number;
  /** The execution time. */
  readonly seconds?: number | undefined;
  readonly database: string;
  readonly text: string;
  readonly errno?: number | undefined;
  readonly flags?: number | undefined;
  /** MySQL's option bits: foreign_key_checks off, unique_checks off, sql_auto_is_null on, autocommit off. */
  readonly options?: number | undefined;
  readonly sqlMode: bigint;
  /** The collation ids of the client, the connection and the server. */
  readonly collations: readonly [number, number, number];
  /** auto_increment_increment and auto_increment_offset, if either is not 1. */
  readonly increments?: readonly [number, number] | undefined;
  readonly timeZone?: string | undefined;
  /** The id of lc_time_names, if it is not en_US. */
  readonly locale?: number | undefined;
  /** The bitmap of the tables that a multi-table UPDATE changes. */
  readonly changedTables?: bigint | undefined;
  /** The account that ran the statement, which is the definer if the statement names none. */
  readonly invoker?: { readonly user: string; readonly host: string } | undefined;
  /** The databases that the statement changes, or 'all' for rows or for more than an event can list. */
  readonly changedDatabases?: readonly string[] | 'all' | undefined;
  readonly microseconds?: number | undefined;
  /** explicit_defaults_for_timestamp, for statements that define columns. */
  readonly timestampsAreNullable?: boolean | undefined;
  /** The XID of a DDL statement, which MySQL uses in crash recovery. */
  readonly ddlXid?: bigint | undefined;
  /** The id of default_collation_for_utf8mb4, which is 255 by default in MySQL 8. */
  readonly defaultCollation?: number | undefined;
  /** MariaDB's character_set_collations, which is only read. A character set is given by the id of its first collation. */
  readonly charsetCollations?: readonly (readonly [charset: number, collation: number])[] | undefined;
  readonly requiresPrimaryKey?: boolean | undefined;
  readonly encryptsByDefault?: boolean | undefined;
}

/** The codes of the status variables, in the order in which they are written. */
export const STATUS_VARIABLE_CODE = {
  options: 0,
  sqlMode: 1,
  catalog: 6,
  increments: 3,
  collations: 4,
  timeZone: 5,
  locale: 7,
  changedTables: 9,
  invoker: 11,
  changedDatabases: 12,
  microseconds: 13,
  timestampsAreNullable: 16,
  ddlXid: 17,
  defaultCollation: 18,
  requiresPrimaryKey: 19,
  encryptsByDefault: 20,
} as const;

const MAX_LISTED_DATABASES = 16;
/** The database count that means "too many to list". */
export const ALL_DATABASES = 254;

/** Writes a QUERY event: a DDL statement, or BEGIN, SAVEPOINT or COMMIT. */
export function query(out: EventBuffer, { seconds, serverId }: EventOrigin, event: QueryEvent): void {
  const database = Buffer.from(event.database);
  out.begin(EVENT.query, seconds, serverId, event.flags ?? 0);
  out
    .u32(event.threadId)
    .u32(event.seconds ?? 0)
    .u8(database.length)
    .u16(event.errno ?? 0);
  const status = new EventBuffer(128);
  writeStatusVariables(status, event);
  out.u16(status.length).bytes(status.view).bytes(database).u8(0).bytes(Buffer.from(event.text));
  out.end();
}

function writeStatusVariables(out: EventBuffer, event: QueryEvent): void {
  const { increments, timeZone, locale, changedTables, invoker, changedDatabases, microseconds } = event;
  const { timestampsAreNullable, ddlXid, defaultCollation, requiresPrimaryKey, encryptsByDefault } = event;
  out.u8(STATUS_VARIABLE_CODE.options).u32(event.options ?? 0);
  out.u8(STATUS_VARIABLE_CODE.sqlMode).u64(event.sqlMode);
  out.u8(STATUS_VARIABLE_CODE.catalog).sizedText('std', 1);
  if (increments !== undefined) out.u8(STATUS_VARIABLE_CODE.increments).u16(increments[0]).u16(increments[1]);
  out.u8(STATUS_VARIABLE_CODE.collations);
  for (const collation of event.collations) out.u16(collation);
  if (timeZone !== undefined) out.u8(STATUS_VARIABLE_CODE.timeZone).sizedText(timeZone, 1);
  if (locale !== undefined) out.u8(STATUS_VARIABLE_CODE.locale).u16(locale);
  if (changedTables !== undefined) out.u8(STATUS_VARIABLE_CODE.changedTables).u64(changedTables);
  if (invoker !== undefined) out.u8(STATUS_VARIABLE_CODE.invoker).sizedText(invoker.user, 1).sizedText(invoker.host, 1);
  if (changedDatabases !== undefined) writeDatabases(out.u8(STATUS_VARIABLE_CODE.changedDatabases), changedDatabases);
  if (microseconds !== undefined) out.u8(STATUS_VARIABLE_CODE.microseconds).u24(microseconds);
  if (timestampsAreNullable !== undefined)
    out.u8(STATUS_VARIABLE_CODE.timestampsAreNullable).u8(Number(timestampsAreNullable));
  if (ddlXid !== undefined) out.u8(STATUS_VARIABLE_CODE.ddlXid).u64(ddlXid);
  if (defaultCollation !== undefined) out.u8(STATUS_VARIABLE_CODE.defaultCollation).u16(defaultCollation);
  if (requiresPrimaryKey !== undefined) out.u8(STATUS_VARIABLE_CODE.requiresPrimaryKey).u8(Number(requiresPrimaryKey));
  if (encryptsByDefault !== undefined) out.u8(STATUS_VARIABLE_CODE.encryptsByDefault).u8(Number(encryptsByDefault));
}

function writeDatabases(out: EventBuffer, names: readonly string[] | 'all'): void {
  if (names === 'all' || names.length > MAX_LISTED_DATABASES) {
    out.u8(ALL_DATABASES);
    return;
  }
  out.u8(names.length);
  for (const name of names) out.bytes(Buffer.from(`${name}\0`));
}

/** Writes a ROWS_QUERY event with the SQL text of the statement whose rows follow. */
export function rowsQuery(out: EventBuffer, { seconds, serverId }: EventOrigin, text: string): void {
  const bytes = Buffer.from(text);
  out.begin(EVENT.rowsQuery, seconds, serverId, EVENT_FLAG.ignorable).u8(Math.min(bytes.length, 255)).bytes(bytes);
  out.end();
}

/** Writes the XID event that commits a transaction. */
export function xid(out: EventBuffer, { seconds, serverId }: EventOrigin, number: bigint): void {
  out.begin(EVENT.xid, seconds, serverId).u64(number);
  out.end();
}

/** Writes the XA_PREPARE event that prepares an XA transaction or commits it in one phase. */
export function xaPrepare(out: EventBuffer, { seconds, serverId }: EventOrigin, branch: XaBranch): void {
  const { formatId, gtrid, bqual, isOnePhase } = branch;
  out.begin(EVENT.xaPrepare, seconds, serverId).u8(isOnePhase ? 1 : 0);
  out.u32(formatId).u32(gtrid.length).u32(bqual.length).bytes(gtrid).bytes(bqual);
  out.end();
}

/** Formats an XA transaction id as MySQL does. */
export function xaXidText({ gtrid, bqual, formatId }: Omit<XaBranch, 'isOnePhase'>): string {
  const [first, second] = [gtrid, bqual].map((part) => `X'${Buffer.from(part).toString('hex')}'`);
  return `${first},${second},${formatId}`;
}

export interface XaBranch {
  readonly formatId: number;
  readonly gtrid: Uint8Array;
  readonly bqual: Uint8Array;
  readonly isOnePhase: boolean;
}

/** Writes a ROTATE event, which names the next file. It ends a file or, if `artificial`, starts a client's stream. */
export function rotate(out: EventBuffer, { seconds, serverId }: EventOrigin, file: string, artificial = false): void {
  out.begin(EVENT.rotate, artificial ? 0 : seconds, serverId, artificial ? EVENT_FLAG.artificial : 0);
  out.u64(4).binaryString(file);
  out.end();
}

/** Writes a HEARTBEAT event. The caller fills in the position up to which the client is up to date. */
export function heartbeat(out: EventBuffer, serverId: number, file: string): void {
  out.begin(EVENT.heartbeat, 0, serverId).binaryString(file);
  out.end();
}

/** Ends the text of a statement that ran with this setting, for which QUERY events have no status variable. */
export const STOPWORDS_OFF = ' /* innodb_ft_enable_stopword=OFF */';
/** Follows the text of a replicated ALTER TABLE whose rows were copied as in MySQL. */
export const MYSQL_ROW_COPY_COMMENT = ' /* rows copied as in MySQL */';
