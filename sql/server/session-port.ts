/**
 * The seam between the wire protocol (`sql/server`) and the SQL session (`sql/session`): the server decodes packets and
 * calls a `SqlSession`; the session answers through a `ResultWriter`, which writes the text or the binary protocol.
 */

import type { ValueOrPromise } from '../../base/index.ts';
import type { Batch, Datum, FieldType, GtidSet, HeldRows, SqlError, TypedValue } from '../../engine/index.ts';
import type { AccountCredentials } from '../privilege/account-store.ts';
import type { DumpClient } from '../statement/binary-log.ts';
import type { OkResult, ResultColumn } from '../statement/result.ts';
import type { TlsVersion } from './tls-versions.ts';

/** Rows of a result as packets, made elsewhere; `columns` is empty. Whoever sends them sets their sequence ids. */
export interface EncodedRows extends Batch {
  readonly packets: Uint8Array;
}

/** Calls come as: ok | columns rows* end. Several results may follow each other (multi-statements). */
export interface ResultWriter {
  ok(result: OkResult, moreResults: boolean): void;
  /** `columns` is kept by reference; the same array again means the encoded definitions can be reused. */
  columns(columns: readonly ResultColumn[], moreResults: boolean): void;
  /** A promise means the client reads slowly: wait for it before the next call. */
  rows(batch: Batch): ValueOrPromise<void>;
  end(warnings: number, moreResults: boolean): void;
  /** In which protocol `rows` takes `EncodedRows`, too; absent where it takes values only. */
  readonly rowFormat?: RowFormat | undefined;
}

export type RowFormat = 'text' | 'binary';

export interface PreparedStatementInfo {
  readonly statementId: number;
  /** One per `?`, with its type where the statement tells it. */
  readonly parameterTypes: readonly (FieldType | undefined)[];
  /** Empty when the statement answers no rows. */
  readonly columns: readonly ResultColumn[];
  readonly warnings: number;
}

/** A bound parameter of COM_STMT_EXECUTE, decoded from its wire type. */
export interface BoundParameter {
  readonly value: Datum;
  readonly type: FieldType;
  /** Takes the value of an OUT parameter: that of EXECUTE … USING. */
  readonly store?: ((value: TypedValue) => void) | undefined;
}

/** What CLIENT_SESSION_TRACK reports, as far as the session_track_* variables ask for it. */
export type SessionStateChange =
  /** A new current database. */
  | { readonly kind: 'schema'; readonly name: string }
  | { readonly kind: 'variable'; readonly name: string; readonly value: string }
  /** Something of the session is no longer what it was at its start. */
  | { readonly kind: 'state' };

/** COM_REGISTER_SLAVE: what a replica wants others to know of it. */
export interface ReplicaRegistration {
  readonly serverId: number;
  readonly host: string;
  readonly port: number;
}

/** COM_BINLOG_DUMP and COM_BINLOG_DUMP_GTID. */
export interface DumpCommand {
  readonly serverId: number;
  /** May be empty. */
  readonly file: string;
  readonly position: number;
  /** What the client has already; undefined where it goes by position. */
  readonly gtids: GtidSet | undefined;
  /** At the end of the log it waits for more. */
  readonly waits: boolean;
}

export interface SqlSession {
  readonly connectionId: number;
  /** SERVER_STATUS_* flags that the session knows: IN_TRANS, AUTOCOMMIT, NO_BACKSLASH_ESCAPES, IN_TRANS_READONLY. */
  statusFlags(): number;
  /** COM_QUERY. `sql` is a view of the packet in the client's character set, valid until the call settles. Throws SqlError. */
  query(sql: Buffer, writer: ResultWriter, options: { readonly multiStatements: boolean }): ValueOrPromise<void>;
  prepare(sql: Buffer): ValueOrPromise<PreparedStatementInfo>;
  /** Throws SqlError 1243 for an unknown id. */
  execute(statementId: number, parameters: readonly BoundParameter[], writer: ResultWriter): ValueOrPromise<void>;
  closeStatement(statementId: number): void;
  /** COM_INIT_DB and USE. */
  useDatabase(name: string): ValueOrPromise<void>;
  /** COM_RESET_CONNECTION and COM_CHANGE_USER: rolls back, forgets variables, prepared statements, locks. */
  reset(): ValueOrPromise<void>;
  setMultiStatements(enabled: boolean): void;
  /** COM_FIELD_LIST. */
  fieldList(table: string): ValueOrPromise<readonly ResultColumn[]>;
  /** The value of a session variable that the protocol itself needs (character_set_results, max_allowed_packet, net_write_timeout …). */
  protocolVariable(name: string): Datum;
  /**
   * The collation that text columns of results are described with, undefined for the default of character_set_results:
   * the handshake names one, and it holds until the session sets its character set anew.
   */
  resultCollationId(): number | undefined;
  /** Room for rows that outlive the statement that answered them; closed with the session at the latest. */
  holdRows(types: readonly FieldType[]): HeldRows;
  /** Changes since the last call, for clients with CLIENT_SESSION_TRACK; undefined when there are none. */
  takeStateChanges(): readonly SessionStateChange[] | undefined;
  /** Throws SqlError 1045 without the privilege. */
  registerReplica(replica: ReplicaRegistration): void;
  /** Throws SqlError 1227 without the privilege, before anything is asked of `open`, which ends the connection's life as a client of statements. */
  dumpLog(command: DumpCommand, open: () => DumpClient): Promise<void>;
  /** Ends the running statement, as its client is gone. */
  interrupt(): void;
  /** KILL from outside: with `query` the session goes on. */
  kill(target: 'connection' | 'query'): void;
  close(): ValueOrPromise<void>;
}

export interface ConnectionIdentity {
  readonly user: string;
  /** Client address, e.g. '127.0.0.1' or 'localhost'. */
  readonly host: string;
  readonly connectionId: number;
  readonly database: string | undefined;
  /** MySQL's collation number of the handshake response. */
  readonly collationId: number;
  readonly attributes: ReadonlyMap<string, string>;
  readonly tls: boolean;
  /** CLIENT_* flags both sides agreed on: FOUND_ROWS, INTERACTIVE, IGNORE_SPACE and LOCAL_FILES concern the session. */
  readonly capabilities: number;
}

/** Somebody who was not let in. */
export type RefusedLogin = Pick<
  ConnectionIdentity,
  'user' | 'host' | 'connectionId' | 'database' | 'tls' | 'attributes'
>;

/** The session layer's entrance, implemented by `sql/session` and called by the server for each connection. */
export interface SessionFactory {
  /** Ids that no connection of another server has; undefined where connections are numbered through. */
  readonly newConnectionId?: (() => number) | undefined;
  /** Clients at a time, as it is now; beyond it they are refused before they log in. */
  readonly maxConnections?: number;
  /** require_secure_transport, as it is now. */
  readonly requiresSecureTransport?: boolean;
  /** tls_version, as it is now. Absent: all versions. */
  readonly tlsVersions?: readonly TlsVersion[];
  /** For the logs. */
  refused?(login: RefusedLogin, error: SqlError): void;
  findAccount(user: string, host: string): ValueOrPromise<AccountCredentials | undefined>;
  /** Throws SqlError (1049 unknown database, 1040 too many connections …). */
  open(identity: ConnectionIdentity, control: ConnectionControl): ValueOrPromise<SqlSession>;
}

/** What a session may do to its connection. */
export interface ConnectionControl {
  /** Closes the connection after the current response (KILL CONNECTION, idle timeout). */
  disconnect(): void;
  /** TLS protocol and cipher of the connection, for the Ssl_version and Ssl_cipher status variables. */
  tlsDetails(): { readonly version: string; readonly cipher: string } | undefined;
  /** LOAD DATA LOCAL INFILE: asks the client for a file and yields its chunks. */
  requestLocalFile(name: string): AsyncIterable<Uint8Array>;
}
