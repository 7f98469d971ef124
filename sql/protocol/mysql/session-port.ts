/**
 * The interface between the wire protocol (`sql/protocol/mysql`) and the SQL session (`sql/session/state`). The server decodes
 * packets and calls a `SqlSession`, which responds through a `ResultWriter` for the text or the binary protocol.
 */

import type { ValueOrPromise } from '../../../base/index.ts';
import type {
  Batch,
  Charset,
  Datum,
  FieldType,
  GtidSet,
  SpillableRowBuffer,
  SqlError,
  SqlWarning,
  TypedValue,
} from '../../../engine/index.ts';
import type { AccountCredentials } from '../../schema/privilege/account-store.ts';
import type { DumpClient } from '../../statement/binary-log.ts';
import type { IsolationLevel } from '../../statement/isolation-level.ts';
import type { OkResult, ResultColumn } from '../../statement/result.ts';
import type { StatusCounters } from '../../statement/status-counters.ts';
import type { OutputBuffering, SessionTransfers } from '../../statement/transfer-memory.ts';
import type { ResultCharset } from './messages/result-charset.ts';
import type { TlsVersion } from './tls-versions.ts';
import { Status } from './wire/constants.ts';

/** Result rows that are already encoded as packets, so `columns` is empty. The sender sets their sequence ids. */
export interface EncodedRows extends Batch {
  readonly packets: Uint8Array;
}

/**
 * Receives results. Each is either `ok`, or `columns`, any number of `rows`, and `end`. A multi-statement query gives
 * several.
 */
export interface ResultWriter {
  ok(result: OkResult, moreResults: boolean): void;
  /** `columns` is kept by reference; the same array again means the encoded definitions can be reused. */
  columns(columns: readonly ResultColumn[], moreResults: boolean): void;
  /** Returns a promise under backpressure. The caller must await it before the next call. */
  rows(batch: Batch): ValueOrPromise<void>;
  /** `written` has the counts of a statement with RETURNING. The MySQL protocol has no place for them. */
  end(warnings: number, moreResults: boolean, written?: OkResult): void;
  /** The protocol in which `rows` also accepts `EncodedRows`. If absent, it accepts only values. */
  readonly rowFormat?: RowFormat | undefined;
  /** The default is that of the MySQL protocol. */
  readonly buffering?: OutputBuffering | undefined;
}

export type RowFormat = 'text' | 'binary';

export interface PreparedStatementInfo {
  readonly statementId: number;
  /** One entry per `?`, with its type if that can be inferred. */
  readonly parameterTypes: readonly (FieldType | undefined)[];
  /** Empty if the statement returns no rows. */
  readonly columns: readonly ResultColumn[];
  readonly warnings: number;
}

/** A bound parameter of COM_STMT_EXECUTE, decoded from its wire type. */
export interface BoundParameter {
  readonly value: Datum;
  readonly type: FieldType;
  /** Receives the value of an OUT parameter, for EXECUTE … USING. */
  readonly store?: ((value: TypedValue) => void) | undefined;
}

/** What CLIENT_SESSION_TRACK reports, as far as the session_track_* variables ask for it. */
export type SessionStateChange =
  /** A new current database. */
  | { readonly kind: 'schema'; readonly name: string }
  | { readonly kind: 'variable'; readonly name: string; readonly value: string }
  /** Some session state differs from its initial value. */
  | { readonly kind: 'state' };

/** The information that a replica reports with COM_REGISTER_SLAVE. */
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
  /** The GTIDs that the client already has. Undefined if it reads by position. */
  readonly gtids: GtidSet | undefined;
  /** Whether to wait for new events at the end of the log. */
  readonly waits: boolean;
}

export interface SqlSession {
  readonly connectionId: number;
  /** The session's status counters, to which the protocol adds its bytes and commands. */
  readonly counters?: StatusCounters;
  /** The protocol reserves memory here for requests, and for output that no statement accounts for. */
  readonly transfers?: Pick<SessionTransfers, 'request' | 'reserveOutput' | 'endStatement'> | undefined;
  /** SERVER_STATUS_* flags that the session knows: IN_TRANS, AUTOCOMMIT, NO_BACKSLASH_ESCAPES, IN_TRANS_READONLY. */
  statusFlags(): number;
  /** COM_QUERY. `sql` is a view of the packet in the client's character set, valid until the call settles. Throws SqlError. */
  query(sql: Buffer, writer: ResultWriter): ValueOrPromise<void>;
  prepare(sql: Buffer, options?: PrepareOptions): ValueOrPromise<PreparedStatementInfo>;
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
  /** The value of a session variable that the protocol itself needs (max_allowed_packet, net_write_timeout …). */
  protocolVariable(name: string): Datum;
  /** The character set of names in commands and of parameter values. */
  clientCharset(): Charset;
  /** Returns undefined if results are not converted. */
  resultCharset(): ResultCharset | undefined;
  /** Returns a spillable buffer for rows that outlive their statement. It is closed with the session at the latest. */
  createRowBuffer(types: readonly FieldType[]): SpillableRowBuffer;
  /** Changes since the last call, for clients with CLIENT_SESSION_TRACK; undefined when there are none. */
  takeStateChanges(): readonly SessionStateChange[] | undefined;
  /** Throws SqlError 1045 without the privilege. */
  registerReplica(replica: ReplicaRegistration): void;
  /**
   * Streams the binlog. Throws SqlError 1227 without the privilege, before calling `open`. After `open`, the connection
   * accepts no more statements.
   */
  dumpLog(command: DumpCommand, open: () => DumpClient): Promise<void>;
  /** Aborts the running statement before the session is closed. */
  interrupt(): void;
  /** Reports a closed socket, which aborts the running statement unless `outlivesClient` is set. */
  onClientDisconnected(): void;
  /** The running statement may commit changes, so it runs to its end even if its output must be discarded. */
  readonly outlivesClient: boolean;
  /** Handles KILL from another session. With `query`, this session survives. */
  kill(target: 'connection' | 'query'): void;
  close(): ValueOrPromise<void>;
}

/** The state of a session that is small enough to travel with its client. It is plain JSON. */
export interface PortableState {
  readonly database: string | null;
  readonly lastInsertId: string;
  readonly rowCount: number;
  readonly foundRows: number;
  readonly warnings: readonly SqlWarning[];
  readonly warningCount: number;
  /** What SET TRANSACTION has chosen for the next transaction. */
  readonly isolation?: IsolationLevel | undefined;
  readonly readOnly?: boolean | undefined;
}

/**
 * What closing an idle session would cost. A `pooled` one has no state of its own. The others have, but the client of an
 * `unclaimed` one has never come back to it.
 */
export type IdleKind = 'pooled' | 'unclaimed' | 'claimed';

/**
 * A session that can serve several clients of one account in turn. Reuse starts with a call of `importState` right after
 * the login.
 */
export interface ReusableSession extends SqlSession {
  /** The session holds more than its `PortableState`, such as a transaction, a lock or a variable. */
  readonly hasOwnState: boolean;
  /** Accounts or global variables have changed since the login, so a new session might behave differently. */
  readonly isOutdated: boolean;
  /** The error for which the server last rolled a transaction back. */
  readonly lastAbortCause: SqlError | undefined;
  exportState(maxWarnings: number): PortableState;
  /** Undefined stands for the state right after the login. Throws SqlError 1044. */
  importState(state: PortableState | undefined): void;
  /** Sets system variables to values that are known to be valid. Call it before the first `importState`. */
  presetVariables(values: Readonly<Record<string, Datum>>): void;
  /**
   * Lets the server disconnect the session at a connection limit, unless it holds a transaction or a lock. Undefined ends
   * that permission.
   */
  markIdle(kind: IdleKind | undefined): void;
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

/** A failed login attempt. */
export type RefusedLogin = Pick<
  ConnectionIdentity,
  'user' | 'host' | 'connectionId' | 'database' | 'tls' | 'attributes'
>;

/** Creates sessions. It is implemented by `sql/session/state` and called by the server for each connection. */
export interface SessionFactory<S extends SqlSession = SqlSession> {
  /** Allocates connection ids that are unique across servers. If undefined, connections are numbered sequentially. */
  readonly newConnectionId?: (() => number) | undefined;
  /** The current connection limit. Clients beyond it are refused before login. */
  readonly maxConnections?: number;
  /** The current value of require_secure_transport. */
  readonly requiresSecureTransport?: boolean;
  /** The current value of tls_version. If absent, all versions are allowed. */
  readonly tlsVersions?: readonly TlsVersion[];
  /** Reports a failed login to the logs. */
  refused?(login: RefusedLogin, error: SqlError): void;
  /** The server's status counters. */
  readonly counters?: StatusCounters;
  /** The current value of connect_timeout. If absent, the server's option applies. */
  readonly connectTimeoutMs?: number;
  findAccount(user: string, host: string): ValueOrPromise<AccountCredentials | undefined>;
  /** Throws SqlError (1049 unknown database, 1040 too many connections …). */
  open(identity: ConnectionIdentity, control: ConnectionControl): ValueOrPromise<S>;
}

/** What it takes to authenticate a client. */
export type AccountSource = Pick<SessionFactory, 'findAccount' | 'requiresSecureTransport'>;

/** What a session may do to its connection. */
export interface ConnectionControl {
  /** Closes the connection after the current response (KILL CONNECTION, idle timeout). */
  disconnect(): void;
  /** TLS protocol and cipher of the connection, for the Ssl_version and Ssl_cipher status variables. */
  tlsDetails(): { readonly version: string; readonly cipher: string } | undefined;
  /** LOAD DATA LOCAL INFILE: asks the client for a file and yields its chunks. */
  requestLocalFile(name: string): AsyncIterable<Uint8Array>;
}

/** Returns whether a backslash is an ordinary character in the session's string literals. */
export function hasNoBackslashEscapes(session: Pick<SqlSession, 'statusFlags'>): boolean {
  return (session.statusFlags() & Status.NO_BACKSLASH_ESCAPES) !== 0;
}

export interface PrepareOptions {
  /** Each execution uses the session's current database and settings, because the user has not asked to prepare. */
  readonly followsSession: boolean;
  /** Replaces the wire protocol's limit on placeholders. The statement's memory limit still applies. */
  readonly maxParameters?: number;
}
