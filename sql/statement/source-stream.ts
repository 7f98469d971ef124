/**
 * The interface for decoding the binlog stream of a replication source into transactions. It is implemented in a higher
 * layer. Without a decoder, this server cannot be a replica.
 */

import type { SqlError } from '../../engine/index.ts';
import type { LogPosition } from './binary-log.ts';
import type { ReplayedRows } from './event-decoder.ts';

export interface SourceTransaction {
  /** Undefined for an anonymous transaction, which includes all of MariaDB's. */
  readonly gtid: { readonly source: string; readonly number: bigint } | undefined;
  /** The server on which the transaction first ran. */
  readonly serverId: number;
  /** The commit time by the source's clock, in Unix seconds. */
  readonly seconds: number;
  readonly start: LogPosition;
  /** The transaction is a single statement without BEGIN and COMMIT. */
  isStatement: boolean;
  /** The id of the XA transaction whose changes these are. */
  xid: string | undefined;
}

/** The server that wrote a binlog file. */
export interface SourceServer {
  readonly product: 'mysql' | 'mariadb' | 'shoal';
  /** As in version comments: 80030 is 8.0.30. */
  readonly version: number;
}

/** The settings of a source that affect the meaning of its events and are not logged. */
export interface SourceDefaults {
  /** The value of @@time_zone that means here what SYSTEM means on the source. */
  readonly systemTimeZone?: string | undefined;
  /** The source's global @@time_zone. */
  readonly timeZone?: string | undefined;
  /** The kind of server, if it is known without its version string. */
  readonly product?: SourceServer['product'] | undefined;
  /** The source has lower_case_table_names = 1. */
  readonly foldsNames?: boolean | undefined;
  /** The source has partial_revokes on, so its database grants are not patterns. */
  readonly hasLiteralGrants?: boolean | undefined;
}

export interface SourceStatement {
  readonly kind: 'statement';
  readonly server: SourceServer;
  /** MySQL ran the statement and used its time zone, as it does when it copies TIMESTAMP values. */
  readonly mayBeMysqlCopy?: boolean | undefined;
  /** In the character set that `settings` names. */
  readonly text: Buffer;
  readonly database: string;
  /** False if `database` is the statement's subject and not the session's default, as for CREATE DATABASE. */
  readonly usesDatabase: boolean;
  /** The session variables, with their values as SQL literals. */
  readonly settings: Readonly<Record<string, string>>;
  /** MariaDB's `character_set_collations`, if the statement depends on it. */
  readonly defaultCollations?: Readonly<Record<string, string>> | undefined;
  /** The account that CURRENT_USER stands for, as `user@host`. */
  readonly invoker: string | undefined;
}

export type SourceStep =
  | { readonly kind: 'rows'; readonly rows: ReplayedRows }
  | SourceStatement
  /** XA COMMIT or XA ROLLBACK of a transaction that was prepared earlier. */
  | { readonly kind: 'xa-end'; readonly xid: string; readonly commits: boolean }
  /** An event that cannot be applied. The error is raised unless the transaction is skipped. */
  | { readonly kind: 'unsupported'; readonly error: SqlError };

export interface TransactionEnd extends LogPosition {
  readonly outcome: 'commit' | 'rollback' | 'prepare';
  readonly eventCount: number;
  /** Where the transaction ends in the relay log, if it comes from one. */
  readonly relayOffset?: number | undefined;
}

/** A whole transaction, or a consecutive part of a large one. */
export interface SourceChunk {
  /** Undefined if the chunk only moves the position, as after a rotation. */
  readonly transaction: SourceTransaction | undefined;
  readonly steps: readonly SourceStep[];
  readonly bytes: number;
  /** Undefined if the transaction continues in the next chunk. */
  readonly end: TransactionEnd | undefined;
}

/** Decodes the events of one connection, which must have asked for CRC32 checksums. */
export interface StreamDecoder {
  /** Set it before the first event is decoded. */
  defaults: SourceDefaults;
  /** The server that wrote the last decoded event. A decoder that only unpacks rows must be given it. */
  server: SourceServer;
  /** The position after the last decoded event. */
  readonly position: LogPosition;
  /** Yields the chunks that the event completes. They refer to its bytes. Throws error 13122 for a damaged event. */
  decode(event: Buffer): Iterable<SourceChunk>;
  /** Serializes decoded rows without their time zone, for a relay log or until their XA transaction ends. */
  pack(rows: ReplayedRows): Uint8Array;
  unpack(bytes: Uint8Array, timeZone?: string, startsStatement?: boolean): ReplayedRows;
}
