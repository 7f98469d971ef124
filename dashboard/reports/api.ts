/**
 * The JSON that the dashboard's routes exchange with its browser code. Times are Unix milliseconds. This file imports
 * nothing, because the browser code is compiled separately.
 */

/** The rows that a list shows. A longer list is sent as the top rows by each column that it can be sorted by. */
export const LIST_ROWS = 100;
export const LARGEST_TABLES = 20;

export type Role = 'server' | 'gateway' | 'pd' | 'store' | 'binlog' | 'columnar';

export interface MemoryPart {
  readonly name: string;
  readonly usedBytes: number;
  readonly limitBytes: number;
}

export interface Member {
  readonly role: Role;
  readonly address: string;
  readonly statusAddress: string;
  /** The address of the node whose process runs this role. The CPU and the memory are then those of the node. */
  readonly node: string | null;
  /** `Up`, `Down`, another of PD's store states, or `Unknown` if the process cannot be asked. */
  readonly state: string;
  readonly version: string;
  /** 0 if it is unknown. */
  readonly startedMs: number;
  readonly labels: readonly string[];
  readonly isLeader: boolean;
  readonly cpuCores: number | null;
  readonly memoryBytes: number | null;
  /** Null if the process reports no memory budget. */
  readonly memory: { readonly budgetBytes: number; readonly parts: readonly MemoryPart[] } | null;
  readonly disk: { readonly freeBytes: number; readonly capacityBytes: number } | null;
  readonly store: { readonly id: number; readonly regions: number; readonly leaders: number } | null;
}

export interface Load {
  readonly queriesPerSecond: number;
  readonly errorsPerSecond: number;
  /** Null without queries. */
  readonly p50Ms: number | null;
  readonly p99Ms: number | null;
  readonly connections: number;
}

export interface Problem {
  /** One of the names in docs/operate/troubleshooting.md. */
  readonly condition: string;
  readonly severity: 'degraded' | 'unavailable';
  readonly message: string;
  readonly remedy: string;
  readonly storeId?: number | undefined;
  readonly address?: string | undefined;
  readonly regionIds?: readonly number[] | undefined;
}

export interface Status {
  readonly state: 'healthy' | 'degraded' | 'unavailable';
  /** The messages of `problemDetails`. */
  readonly problems: readonly string[];
  readonly problemDetails: readonly Problem[];
  readonly version: string;
  readonly nowMs: number;
  /** The CSRF token that POST requests send back. */
  readonly token: string;
  /** The user of basic authentication, or null for a local browser that needs none. */
  readonly user: string | null;
  /** The address of this gateway among the members. */
  readonly gateway: string;
  /** The MySQL port of this gateway. */
  readonly host: string;
  readonly port: number;
  readonly members: readonly Member[];
  /** The equal nodes, whose roles are among the members. */
  readonly nodes: readonly { readonly address: string; readonly isDown: boolean }[];
  /** TiKV's stores and PD members do not report their load to Shoal. */
  readonly isTikv: boolean;
  /** Null if a gateway's share of it is unknown. */
  readonly load: Load | null;
}

export interface Series {
  readonly name: string;
  /** One value for each time. Null where nothing was recorded. */
  readonly values: readonly (number | null)[];
}

export type GraphName =
  | 'queries'
  | 'latency'
  | 'errors'
  | 'connections'
  | 'cpu'
  | 'memory'
  | 'disk'
  | 'lag'
  | 'elections'
  | 'sync'
  | 'levels'
  | 'debt'
  | 'stalls'
  | 'reads'
  | 'hits'
  | 'replicas';

export interface History {
  readonly timesMs: readonly number[];
  readonly graphs: Readonly<Record<GraphName, readonly Series[]>>;
}

export interface TableSize {
  readonly database: string;
  readonly name: string;
  readonly rows: number;
  readonly bytes: number;
}

export interface StatementText {
  readonly text: string;
  /** A statement that was cut cannot be explained. */
  readonly isCut: boolean;
  /** The flags of sql_mode under which it was parsed. */
  readonly sqlMode?: string | undefined;
}

export interface Digest {
  readonly id: string;
  readonly database: string | null;
  /** Null for the statements beyond the limit on digests. */
  readonly text: string | null;
  /** One statement with this digest. Null if it may hold a password. */
  readonly sample: StatementText | null;
  readonly count: number;
  readonly errors: number;
  readonly totalMs: number;
  readonly maxMs: number;
  /** The highest among the gateways. */
  readonly p99Ms: number;
  readonly rowsExamined: number;
  readonly rowsSent: number;
  readonly rowsAffected: number;
  readonly fullScans: number;
  readonly lastSeenMs: number;
}

/** The latest failure of a digest. */
export interface FailedStatement {
  readonly id: string;
  readonly database: string | null;
  readonly digest: string | null;
  /** Null if it may hold a password. */
  readonly statement: string | null;
  readonly errno: number;
  readonly message: string;
  readonly count: number;
  readonly atMs: number;
}

export interface Statements {
  readonly digests: readonly Digest[];
  readonly failures: readonly FailedStatement[];
  readonly matchingDigests: number;
  readonly matchingFailures: number;
  /** The gateways whose statements are missing. */
  readonly unreported: readonly string[];
  /** The lists are empty because the visitor may not read them. */
  readonly isHidden?: true;
}

export interface SlowQuery {
  readonly atMs: number;
  readonly gateway: string;
  readonly account: string;
  readonly database: string;
  readonly statement: StatementText;
  readonly tookMs: number;
  readonly rowsExamined: number;
  readonly rowsSent: number;
}

export interface SlowQueries {
  readonly isLogOn: boolean;
  readonly thresholdMs: number;
  readonly queries: readonly SlowQuery[];
  readonly matching: number;
  readonly unreported: readonly string[];
}

/** A connection, and the statement, transaction or lock of it that is shown. */
export interface Killable {
  /** 0 for the server's own sessions. */
  readonly id: number;
  readonly account: string;
  readonly statement: string | null;
  /** `/kill` acts only while what has this tag lasts. It is null if the connection cannot be killed that way. */
  readonly tag: string | null;
}

export interface RunningStatement extends Killable {
  readonly gateway: string;
  readonly database: string | null;
  readonly seconds: number;
  readonly state: string | null;
}

/** Its statement is the running one or, in an idle transaction, the latest one that could take a lock. */
export interface OpenTransaction extends Killable {
  readonly startedMs: number;
  readonly isIdle: boolean;
  readonly locks: number;
  readonly writes: number;
}

export interface LockHolder extends Killable {
  readonly gateway: string;
  /** What blocks the waiter, such as `LOCK TABLES … WRITE` or `idle transaction`. */
  readonly cause: string;
  readonly isIdle: boolean;
  /** Null unless the lock ends with a transaction. */
  readonly transaction: Pick<OpenTransaction, 'startedMs' | 'locks'> | null;
}

export interface LockWait {
  readonly waiter: RunningStatement;
  /** Empty if the holder has no connection, like a prepared XA transaction. */
  readonly holders: readonly LockHolder[];
  readonly waitedMs: number;
  /** Such as `a row lock`. */
  readonly kind: string;
  /** The table, or the name of a user-level lock. */
  readonly object: string | null;
}

export interface Activity {
  readonly running: readonly RunningStatement[];
  readonly waits: readonly LockWait[];
  readonly idle: readonly OpenTransaction[];
  /** The lengths of the lists before they were cut. */
  readonly counts: Readonly<Record<'running' | 'waits' | 'idle', number>>;
}

/** Keys per second, over the time that is known. */
export interface Rates {
  readonly mean: number;
  /** The highest column, and the last. */
  readonly peak: number;
  readonly latest: number;
}

export interface TableLoad {
  readonly table: string;
  /** '' for the rows. */
  readonly index: string;
  /** `total` is the number of keys. */
  readonly reads: Rates & { readonly total: number };
  readonly writes: Rates & { readonly total: number };
}

export interface HeatRow {
  /** The keys of the row, such as `4,096 – 8,191`. Empty if they are unknown or hidden. */
  readonly range: string;
  /** Keys per second in each column. */
  readonly reads: readonly number[];
  readonly writes: readonly number[];
}

export interface HeatGroup {
  readonly table: string;
  /** The partition and the index, or '' for the rows of a table without partitions. */
  readonly part: string;
  readonly rows: readonly HeatRow[];
}

export interface HeatMap {
  readonly startMs: number;
  readonly columnMs: number;
  readonly columns: number;
  /** The time within the span for which stores have counts. */
  readonly knownMs: number;
  /** The stores whose recent load is unknown. */
  readonly unreported: readonly string[];
  /** Shoal's internal load, and that of the tables which a store counted together because too many were busy. */
  readonly metadata: Pick<TableLoad, 'reads' | 'writes'>;
  readonly other: Pick<TableLoad, 'reads' | 'writes'>;
  /** The top by each rate, among `matchingTables`. */
  readonly tables: readonly TableLoad[];
  readonly matchingTables: number;
  readonly groups: readonly HeatGroup[];
}

export interface DdlJob {
  readonly id: number;
  /** Empty if the visitor may not see the table or database. */
  readonly name: string;
  readonly type: string;
  readonly state: string;
  /** Null if the name is empty. */
  readonly statement: string | null;
  /** Null unless the job has failed. The message is also null if it may quote a secret, or a row that the visitor may not read. */
  readonly errno: number | null;
  readonly message: string | null;
  readonly schemaState: string;
  readonly rowsDone: number;
  /** The table's estimated number of rows. */
  readonly rows: number | null;
  readonly startedMs: number | null;
  readonly finishedMs: number | null;
}

export interface BackupJob {
  readonly kind: 'backup' | 'restore';
  readonly gateway: string;
  /** The target and the message are empty for a visitor who may not run SHOW BACKUPS. */
  readonly target: string;
  readonly message: string;
  readonly state: 'Running' | 'Completed' | 'Failed';
  readonly progress: number;
  readonly bytes: number;
  readonly startedMs: number;
  readonly finishedMs: number | null;
}

/** The continuous backup of the binlog, and the schedule that belongs to it. */
export interface BinlogBackup {
  /** As in `BackupJob`, the target and the message may be empty. */
  readonly target: string;
  readonly message: string;
  readonly state: 'shipping' | 'failing' | 'broken';
  readonly lagSeconds: number;
  readonly restorableMs: number | null;
  readonly lastBackupMs: number | null;
  readonly nextBackupMs: number | null;
  readonly intervalMs: number | null;
  readonly retentionMs: number | null;
}

export interface ColumnarJob {
  readonly name: string;
  readonly gateway: string;
  readonly origin: string;
  /** 1 or 0. */
  readonly available: number;
  readonly progress: number;
  readonly bytes: number;
}

export interface Jobs {
  readonly ddl: readonly DdlJob[];
  readonly backups: readonly BackupJob[];
  readonly binlogBackup: BinlogBackup | null;
  readonly columnar: readonly ColumnarJob[];
}

export interface BinlogReader {
  readonly account: string;
  readonly gateway: string;
  readonly file: string;
  readonly position: number;
  readonly lagBytes: number;
  readonly lagSeconds: number;
}

export interface Channel {
  readonly name: string;
  readonly source: string;
  readonly receiver: string;
  readonly applier: string;
  readonly lagSeconds: number | null;
  readonly error: string;
}

export interface Replication {
  readonly readers: readonly BinlogReader[];
  readonly channels: readonly Channel[];
}

export interface ResultSet {
  /** Empty for a statement that returns no rows. */
  readonly columns: readonly { readonly name: string; readonly isNumber: boolean }[];
  readonly rows: readonly (readonly (string | null)[])[];
  readonly affectedRows: number;
  readonly warnings: number;
  /** Whether rows were left out because of the console's limits. */
  readonly isTruncated: boolean;
}

export interface SessionState {
  readonly database: string | null;
  readonly inTransaction: boolean;
  /** Whether it holds locks of LOCK TABLES, FLUSH TABLES WITH READ LOCK or GET_LOCK. */
  readonly hasLocks: boolean;
  readonly isRunning: boolean;
}

export interface QueryOutcome extends SessionState {
  readonly results: readonly ResultSet[];
  /** The number of results that were left out because of the console's limits. */
  readonly omittedResults: number;
  /** The error that ended the statements after those in `results`. */
  readonly error: string | null;
  /** The line of the first statement that an error or a cancellation kept from running. */
  readonly stoppedAtLine: number | null;
  readonly isCancelled: boolean;
  /** Whether a transaction was rolled back without a ROLLBACK, as after a deadlock. */
  readonly hasLostTransaction: boolean;
  readonly tookMs: number;
}

export interface Plan {
  /** The output of EXPLAIN FORMAT=TREE. */
  readonly tree: string;
  /** Whether made-up values stood in for the placeholders of a prepared statement. */
  readonly hasPlaceholders: boolean;
}

export interface SchemaObject {
  readonly name: string;
  /** The type of a column, or `view`, `procedure` or `function`. */
  readonly detail: string;
}

/** A level of the schema browser is sent with one more object than this if it has more. */
export const MAX_SCHEMA_OBJECTS = 2000;

/** The responses of `GET api/NAME`. */
export interface ApiResponses {
  readonly status: Status;
  readonly history: History;
  readonly tables: readonly TableSize[];
  readonly statements: Statements;
  readonly slow: SlowQueries;
  readonly activity: Activity;
  readonly heat: HeatMap;
  readonly jobs: Jobs;
  readonly replication: Replication;
}

/** The requests and responses of `POST api/NAME`. */
export interface Actions {
  readonly login: [
    { readonly user: string; readonly password: string },
    { readonly session: string; readonly account: string },
  ];
  readonly logout: [object, object];
  /** Does not count as a use of the session, so it does not put off the idle limit. */
  readonly session: [object, SessionState];
  /** `run` names one click, so that a request that arrives twice, or after its cancellation, runs nothing. */
  readonly query: [{ readonly sql: string; readonly run?: string }, QueryOutcome];
  readonly cancel: [{ readonly run?: string | undefined }, object];
  /** Lists the databases, the tables and routines of a database, or the columns of a table. */
  readonly schema: [{ readonly database?: string; readonly table?: string }, readonly SchemaObject[]];
  readonly plan: [
    { readonly database: string | null; readonly sql: string; readonly sqlMode?: string | undefined },
    Plan,
  ];
}

export const TOKEN_HEADER = 'x-shoal-token';
export const SESSION_HEADER = 'x-shoal-session';
/** The user name with which the page replaces the browser's basic authentication. It has no password. */
export const NOBODY = 'logged-out';
/** The status of a response that asks for the dashboard's own login. A 401 would open the browser's password dialog. */
export const LOGIN_REQUIRED = 428;
