/** The AST of session, transaction, account and administration statements. The invariants in `ast.ts` apply. */

import type { Expression, Identifier, SourceSpan, TableName, UserVariable, VariableScope } from './ast.ts';
import type { AccountName, PartitionNames } from './ast-ddl.ts';
import type { PLACEMENT_STRING_OPTIONS, REPLICA_COUNT_OPTIONS } from './placement-names.ts';

/* ------------------------------------------------------------------ transactions */

export interface StartTransaction extends SourceSpan {
  readonly kind: 'start-transaction';
  readonly consistentSnapshot: boolean;
  readonly access: 'read only' | 'read write' | undefined;
  /** BEGIN PESSIMISTIC | OPTIMISTIC (TiDB). */
  readonly mode: 'pessimistic' | 'optimistic' | undefined;
  /** START TRANSACTION READ ONLY AS OF TIMESTAMP. */
  readonly asOf: Expression | undefined;
}

/** COMMIT and ROLLBACK. If `chain` or `release` is undefined, @@completion_type decides. */
export interface EndTransaction extends SourceSpan {
  readonly kind: 'commit' | 'rollback';
  readonly chain: boolean | undefined;
  readonly release: boolean | undefined;
}

export interface SavepointStatement extends SourceSpan {
  readonly kind: 'savepoint' | 'rollback-to-savepoint' | 'release-savepoint';
  readonly name: Identifier;
}

export interface SetTransaction extends SourceSpan {
  readonly kind: 'set-transaction';
  /** Undefined means only the next transaction. */
  readonly scope: 'global' | 'session' | undefined;
  readonly isolation: 'read uncommitted' | 'read committed' | 'repeatable read' | 'serializable' | undefined;
  readonly access: 'read only' | 'read write' | undefined;
  readonly asOf: Expression | undefined;
}

export interface LockTables extends SourceSpan {
  readonly kind: 'lock-tables';
  readonly tables: readonly {
    readonly table: TableName;
    readonly alias: Identifier | undefined;
    readonly mode: 'read' | 'read local' | 'write';
  }[];
}

/** UNLOCK TABLES, LOCK INSTANCE FOR BACKUP, UNLOCK INSTANCE. */
export interface LockControl extends SourceSpan {
  readonly kind: 'unlock-tables' | 'lock-instance' | 'unlock-instance';
}

export interface XaStatement extends SourceSpan {
  readonly kind: 'xa';
  readonly action: 'start' | 'end' | 'prepare' | 'commit' | 'rollback' | 'recover';
  /** The XID, with `gtrid` and `bqual` as latin1 strings of their bytes. It is undefined for RECOVER. */
  readonly xid: { readonly gtrid: string; readonly bqual: string; readonly formatId: number } | undefined;
  readonly option: 'join' | 'resume' | 'suspend' | 'suspend for migrate' | 'one phase' | 'convert xid' | undefined;
}

/* ------------------------------------------------------------------ SET */

export interface SetStatement extends SourceSpan {
  readonly kind: 'set';
  readonly assignments: readonly SetAssignment[];
}

export type SetAssignment =
  | { readonly kind: 'user-variable'; readonly name: string; readonly value: Expression }
  /**
   * The variables of stored programs are parsed as this kind too, with an undefined scope. A bare word as the value
   * (`ON`, `utf8mb4`) becomes a string literal.
   */
  | {
      readonly kind: 'system-variable';
      readonly scope: VariableScope | undefined;
      /** The name in lower case. */
      readonly name: string;
      /** The value is 'default' for SET x = DEFAULT. */
      readonly value: Expression | 'default';
    }
  /** SET NAMES. An undefined charset means DEFAULT. */
  | { readonly kind: 'names'; readonly charset: string | undefined; readonly collation: string | undefined }
  /** SET CHARACTER SET. */
  | { readonly kind: 'charset'; readonly charset: string | undefined }
  /** SET NEW.column = value in triggers. */
  | {
      readonly kind: 'row-variable';
      readonly row: Identifier;
      readonly column: Identifier;
      readonly value: Expression;
    };

export interface SetPassword extends SourceSpan {
  readonly kind: 'set-password';
  /** Undefined means the current user. */
  readonly account: AccountName | undefined;
  /** Undefined means TO RANDOM. */
  readonly password: string | undefined;
  readonly replace: string | undefined;
  readonly retainCurrent: boolean;
}

export interface SetRole extends SourceSpan {
  readonly kind: 'set-role';
  readonly roles: RoleSelection;
}

export interface SetDefaultRole extends SourceSpan {
  readonly kind: 'set-default-role';
  readonly roles: RoleSelection;
  readonly accounts: readonly AccountName[];
}

export type RoleSelection =
  | { readonly kind: 'none' | 'default' }
  | { readonly kind: 'all'; readonly except: readonly AccountName[] }
  | { readonly kind: 'roles'; readonly roles: readonly AccountName[] };

/** CREATE BINDING, DROP BINDING and SET BINDING (TiDB). The statements inside them are kept as text. */
export type BindingStatement = SourceSpan & { readonly kind: 'binding'; readonly scope: 'global' | 'session' } & (
    | { readonly action: 'create'; readonly original: string; readonly hinted: string }
    | {
        readonly action: 'drop' | 'enable' | 'disable';
        readonly target: { readonly digest: string } | { readonly text: string };
      }
  );

/** SET RESOURCE GROUP name [FOR thread…]. */
export interface SetResourceGroup extends SourceSpan {
  readonly kind: 'set-resource-group';
  readonly name: Identifier;
  /** The connection ids. An empty list means the current session. */
  readonly threads: readonly number[];
}

export interface ResourceGroupOption {
  /** The name in upper case. */
  readonly name: string;
  readonly value: string | number | true | null | readonly ResourceGroupOption[];
}

export interface ResourceGroupStatement extends SourceSpan {
  readonly kind: 'resource-group';
  readonly action: 'create' | 'alter' | 'drop';
  /** IF EXISTS or IF NOT EXISTS. */
  readonly conditional: boolean;
  readonly name: string;
  readonly options: readonly ResourceGroupOption[];
}

/** QUERY WATCH, for runaway queries. */
export type QueryWatchStatement = SourceSpan & { readonly kind: 'query-watch' } & (
    | { readonly action: 'add'; readonly options: readonly ResourceGroupOption[] }
    | { readonly action: 'remove'; readonly id: number }
  );

/* ------------------------------------------------------------------ SHOW and DESCRIBE */

export interface ShowStatement extends SourceSpan {
  readonly kind: 'show';
  readonly what: ShowTarget;
  readonly filter: ShowFilter | undefined;
}

export type ShowFilter =
  { readonly kind: 'like'; readonly pattern: string } | { readonly kind: 'where'; readonly condition: Expression };

/** The SHOW statements that consist only of keywords. If one is a prefix of another, the longer comes first. */
export const ARGUMENTLESS_SHOW_FORMS = [
  ['databases', 'DATABASES'],
  ['databases', 'SCHEMAS'],
  ['character set', 'CHARACTER', 'SET'],
  ['character set', 'CHAR', 'SET'],
  ['character set', 'CHARSET'],
  ['collation', 'COLLATION'],
  ['plugins', 'PLUGINS'],
  ['privileges', 'PRIVILEGES'],
  ['profiles', 'PROFILES'],
  ['procedure status', 'PROCEDURE', 'STATUS'],
  ['function status', 'FUNCTION', 'STATUS'],
  ['library status', 'LIBRARY', 'STATUS'],
  ['binary logs', 'BINARY', 'LOGS'],
  ['binary logs', 'MASTER', 'LOGS'],
  ['master status', 'MASTER', 'STATUS'],
  ['master status', 'BINARY', 'LOG', 'STATUS'],
  ['replicas', 'REPLICAS'],
  ['slave hosts', 'SLAVE', 'HOSTS'],
  ['builtins', 'BUILTINS'],
  ['stats_meta', 'STATS_META'],
  ['stats_histograms', 'STATS_HISTOGRAMS'],
  ['stats_topn', 'STATS_TOPN'],
  ['stats_buckets', 'STATS_BUCKETS'],
  ['stats_healthy', 'STATS_HEALTHY'],
  ['analyze status', 'ANALYZE', 'STATUS'],
  ['config', 'CONFIG'],
  ['placement labels', 'PLACEMENT', 'LABELS'],
  ['placement', 'PLACEMENT'],
  ['backups', 'BACKUPS'],
  ['restores', 'RESTORES'],
  ['backup logs status', 'BACKUP', 'LOGS', 'STATUS'],
  ['regions', 'REGIONS'],
  ['sequences', 'SEQUENCES'],
] as const;

export type BareShowKind = (typeof ARGUMENTLESS_SHOW_FORMS)[number][0];

export type ShowTarget =
  | { readonly kind: BareShowKind }
  | { readonly kind: 'replica status' | 'slave status'; readonly channel: string | undefined }
  /** SHOW [FULL | EXTENDED] TABLES. */
  | {
      readonly kind: 'tables';
      readonly full: boolean;
      readonly extended: boolean;
      readonly database: Identifier | undefined;
    }
  | { readonly kind: 'table status' | 'triggers' | 'events' | 'open tables'; readonly database: Identifier | undefined }
  | {
      readonly kind: 'columns';
      readonly full: boolean;
      readonly extended: boolean;
      readonly table: TableName;
    }
  | { readonly kind: 'index'; readonly extended: boolean; readonly table: TableName }
  | { readonly kind: 'variables' | 'status'; readonly scope: 'global' | 'session' | undefined }
  | { readonly kind: 'bindings'; readonly scope: 'global' | 'session' }
  | { readonly kind: 'processlist'; readonly full: boolean }
  | { readonly kind: 'warnings' | 'errors'; readonly limit: ShowLimit | undefined }
  | { readonly kind: 'warning count' | 'error count' }
  | { readonly kind: 'engines' }
  | { readonly kind: 'engine'; readonly engine: string; readonly about: 'status' | 'mutex' | 'logs' }
  | { readonly kind: 'create table' | 'create view' | 'create sequence'; readonly table: TableName }
  | { readonly kind: 'create database'; readonly ifNotExists: boolean; readonly database: Identifier }
  | {
      readonly kind: 'create procedure' | 'create function' | 'create trigger' | 'create event' | 'create library';
      readonly name: TableName;
    }
  | { readonly kind: 'create placement policy'; readonly policy: Identifier }
  | { readonly kind: 'create resource group'; readonly name: string }
  /** SHOW PLACEMENT FOR …. */
  | { readonly kind: 'placement of database'; readonly database: Identifier }
  | {
      readonly kind: 'placement of table';
      readonly table: TableName;
      readonly partition: Identifier | undefined;
    }
  | { readonly kind: 'create user'; readonly account: AccountName | undefined }
  | {
      readonly kind: 'grants';
      /** Undefined means the current user. */
      readonly account: AccountName | undefined;
      readonly using: readonly AccountName[];
    }
  | {
      readonly kind: 'binlog events' | 'relaylog events';
      readonly file: string | undefined;
      readonly position: number | bigint | undefined;
      readonly limit: ShowLimit | undefined;
      readonly channel: string | undefined;
    }
  | { readonly kind: 'procedure code' | 'function code'; readonly name: TableName }
  | { readonly kind: 'profile'; readonly limit: ShowLimit | undefined }
  /** SHOW TABLE t [PARTITION (…)] [INDEX i] REGIONS (TiDB). */
  | {
      readonly kind: 'table regions';
      readonly table: TableName;
      readonly partitions: readonly Identifier[];
      readonly index: Identifier | undefined;
    }
  | { readonly kind: 'table next_row_id'; readonly table: TableName }
  /** Any other SHOW statement, with its words in upper case. The session returns an empty result or an error. */
  | { readonly kind: 'other'; readonly text: string };

export interface ShowLimit {
  readonly offset: number;
  readonly count: number;
}

/** DESCRIBE t [column | 'wildcard']. */
export interface DescribeTable extends SourceSpan {
  readonly kind: 'describe-table';
  readonly table: TableName;
  readonly column: string | undefined;
}

/* ------------------------------------------------------------------ session */

export interface UseDatabase extends SourceSpan {
  readonly kind: 'use';
  readonly database: Identifier;
}

/** KILL [CONNECTION | QUERY] expression; TiDB's KILL TIDB is the same. */
export interface KillStatement extends SourceSpan {
  readonly kind: 'kill';
  readonly target: 'connection' | 'query';
  readonly id: Expression;
}

export interface DoStatement extends SourceSpan {
  readonly kind: 'do';
  readonly expressions: readonly Expression[];
}

export interface CallStatement extends SourceSpan {
  readonly kind: 'call';
  readonly procedure: TableName;
  readonly args: readonly Expression[];
}

export interface PrepareStatement extends SourceSpan {
  readonly kind: 'prepare';
  readonly name: Identifier;
  readonly source: { readonly kind: 'text'; readonly text: string } | UserVariable;
}

export interface ExecuteStatement extends SourceSpan {
  readonly kind: 'execute';
  readonly name: Identifier;
  readonly variables: readonly UserVariable[];
}

export interface DeallocateStatement extends SourceSpan {
  readonly kind: 'deallocate';
  readonly name: Identifier;
}

/** SIGNAL and RESIGNAL. */
export interface SignalStatement extends SourceSpan {
  readonly kind: 'signal' | 'resignal';
  readonly sqlState: string | undefined;
  readonly condition: Identifier | undefined;
  readonly items: readonly { readonly name: string; readonly value: Expression }[];
}

export interface GetDiagnostics extends SourceSpan {
  readonly kind: 'get-diagnostics';
  readonly area: 'current' | 'stacked';
  /** Undefined: statement information. */
  readonly condition: Expression | undefined;
  readonly items: readonly { readonly target: UserVariable | Identifier; readonly name: string }[];
}

export interface HandlerStatement extends SourceSpan {
  readonly kind: 'handler';
  readonly table: TableName;
  readonly action: 'open' | 'read' | 'close';
  readonly alias: Identifier | undefined;
  readonly read: HandlerRead | undefined;
}

/** The clauses of HANDLER … READ. Expressions are kept as SQL text. */
export interface HandlerRead {
  /** Undefined means that rows are read in storage order. */
  readonly index: Identifier | undefined;
  /**
   * Either a step relative to the previous row, or a comparison with index values that selects the first matching row.
   */
  readonly to: HandlerReadDirection | { readonly operator: HandlerOperator; readonly values: readonly string[] };
  readonly where: string | undefined;
  /** The SQL text after LIMIT. */
  readonly limit: string | undefined;
}

export type HandlerReadDirection = 'first' | 'next' | 'prev' | 'last';
export type HandlerOperator = '=' | '<' | '<=' | '>' | '>=';

export interface HelpStatement extends SourceSpan {
  readonly kind: 'help';
  readonly topic: string;
}

/* ------------------------------------------------------------------ maintenance */

export interface TableMaintenance extends SourceSpan {
  readonly kind: 'table-maintenance';
  /** NO_WRITE_TO_BINLOG, or LOCAL. */
  readonly isLocal: boolean;
  readonly operation: 'check' | 'optimize' | 'repair' | 'checksum' | 'assign_to_keycache' | 'preload_keys';
  /** The key cache of CACHE INDEX … IN, or undefined for DEFAULT. */
  readonly keyCache?: string | undefined;
  readonly tables: readonly TableName[];
  /** The partitions of ALTER TABLE … CHECK PARTITION and similar statements, which have a single table. */
  readonly partitions?: PartitionNames | undefined;
  /** QUICK, FAST, EXTENDED, FOR UPGRADE, USE_FRM … in lower case. */
  readonly options: readonly string[];
}

export interface AnalyzeTable extends SourceSpan {
  readonly kind: 'analyze-table';
  /** NO_WRITE_TO_BINLOG, or LOCAL. */
  readonly isLocal: boolean;
  readonly tables: readonly TableName[];
  readonly partitions: readonly Identifier[];
  /** ANALYZE TABLE t COLUMNS a, b / ALL COLUMNS / PREDICATE COLUMNS / INDEX i. */
  readonly columns: readonly Identifier[];
  readonly indexes: readonly Identifier[];
  readonly histogram:
    | { readonly action: 'update'; readonly columns: readonly Identifier[]; readonly buckets: number | undefined }
    | { readonly action: 'drop'; readonly columns: readonly Identifier[] }
    | undefined;
  /** WITH n BUCKETS, n TOPN, n SAMPLES, n SAMPLERATE (TiDB), names in lower case. */
  readonly options: readonly { readonly name: string; readonly value: number }[];
}

export interface FlushStatement extends SourceSpan {
  readonly kind: 'flush';
  /** NO_WRITE_TO_BINLOG, or LOCAL. */
  readonly isLocal: boolean;
  /** 'tables', 'logs', 'binary logs', 'privileges', 'status', 'hosts' …, in lower case. */
  readonly targets: readonly string[];
  readonly tables: readonly TableName[];
  readonly lock: 'read lock' | 'for export' | undefined;
}

export interface ResetStatement extends SourceSpan {
  readonly kind: 'reset';
  /** 'master', 'binary logs and gtids', 'persist x' …, in lower case. */
  readonly target: string;
}

export interface PurgeBinaryLogs extends SourceSpan {
  readonly kind: 'purge-binary-logs';
  readonly to: string | undefined;
  readonly before: Expression | undefined;
}

/** TiDB's BACKUP DATABASE and TABLE, RESTORE DATABASE and TABLE, BACKUP LOGS TO and STOP BACKUP LOGS, and PURGE and SHOW BACKUPS FROM. */
export interface BackupStatement extends SourceSpan {
  readonly kind: 'backup';
  readonly action: 'backup' | 'restore' | 'ship-log' | 'stop-log' | 'purge' | 'list';
  /** At most one of these lists has entries, and none for `DATABASE *`. Only RESTORE can give a new name. */
  readonly databases: readonly { readonly name: Identifier; readonly as: Identifier | undefined }[];
  readonly tables: readonly { readonly name: TableName; readonly as: TableName | undefined }[];
  /** Empty for 'stop-log'. */
  readonly target: string;
  /** The options, with names in lower case. A unit after a number (MB/SECOND) is dropped. */
  readonly options: readonly { readonly name: string; readonly value: number | string }[];
}

/** BINLOG 'base64'. */
export interface BinlogStatement extends SourceSpan {
  readonly kind: 'binlog';
  readonly text: string;
}

export interface ReplicationOption {
  /** In upper case, with SOURCE in place of MASTER. */
  readonly name: string;
  readonly value: string | number | readonly number[];
}

/** The threads of a channel that START REPLICA or STOP REPLICA applies to. */
export interface ReplicaThreads {
  readonly receiver: boolean;
  readonly applier: boolean;
}

export type ReplicationCommand =
  | { readonly action: 'change-source'; readonly options: readonly ReplicationOption[] }
  | {
      readonly action: 'change-filter';
      /** A value is a database, a pattern, a database and a table, or the two databases of a rewrite rule. */
      readonly rules: readonly { readonly name: string; readonly values: readonly (readonly string[])[] }[];
    }
  | (ReplicaThreads & {
      readonly action: 'start';
      readonly until: readonly ReplicationOption[];
      readonly connection: readonly ReplicationOption[];
    })
  | (ReplicaThreads & { readonly action: 'stop' })
  | { readonly action: 'reset'; readonly all: boolean }
  | { readonly action: 'group-replication' };

/** CHANGE REPLICATION SOURCE and FILTER, and START, STOP and RESET REPLICA. */
export interface ReplicationStatement extends SourceSpan {
  readonly kind: 'replication';
  readonly command: ReplicationCommand;
  readonly channel: string | undefined;
}

/* ------------------------------------------------------------------ accounts */

export interface UserSpecification {
  readonly account: AccountName;
  readonly plugin: string | undefined;
  /** The plaintext of BY 'password'. */
  readonly password: string | undefined;
  readonly randomPassword: boolean;
  /** AS 'hash'. */
  readonly authenticationString: Uint8Array | undefined;
  readonly replace: string | undefined;
  readonly retainCurrent: boolean;
  readonly discardOld: boolean;
  /** True if the statement names a second or third authentication factor, which is not in the AST. */
  readonly hasMoreFactors: boolean;
}

export interface UserOptions {
  readonly require: 'none' | 'ssl' | 'x509' | readonly { readonly name: string; readonly value: string }[] | undefined;
  /** MAX_QUERIES_PER_HOUR …, names in lower case. */
  readonly resources: readonly { readonly name: string; readonly value: number }[];
  /** PASSWORD EXPIRE, PASSWORD HISTORY, FAILED_LOGIN_ATTEMPTS …, as written in lower case. */
  readonly password: readonly string[];
  readonly locked: boolean | undefined;
  readonly comment: string | undefined;
  readonly attribute: string | undefined;
  readonly resourceGroup?: string | undefined;
}

export interface CreateUser extends SourceSpan {
  readonly kind: 'create-user';
  readonly ifNotExists: boolean;
  readonly users: readonly UserSpecification[];
  readonly defaultRoles: readonly AccountName[];
  readonly options: UserOptions;
}

export interface AlterUser extends SourceSpan {
  readonly kind: 'alter-user';
  readonly ifExists: boolean;
  readonly users: readonly UserSpecification[];
  readonly defaultRoles: RoleSelection | undefined;
  readonly options: UserOptions;
}

export interface DropUser extends SourceSpan {
  readonly kind: 'drop-user';
  readonly ifExists: boolean;
  readonly accounts: readonly AccountName[];
}

export interface RenameUser extends SourceSpan {
  readonly kind: 'rename-user';
  readonly renames: readonly { readonly from: AccountName; readonly to: AccountName }[];
}

export interface RoleStatement extends SourceSpan {
  readonly kind: 'create-role' | 'drop-role';
  /** IF NOT EXISTS or IF EXISTS. */
  readonly conditional: boolean;
  readonly roles: readonly AccountName[];
}

export interface Privilege {
  /** Upper case, e.g. 'SELECT', 'ALL PRIVILEGES', 'CREATE TEMPORARY TABLES', dynamic ones as written. */
  readonly name: string;
  readonly columns: readonly Identifier[];
}

export interface PrivilegeLevel {
  readonly object: 'table' | 'function' | 'procedure' | 'library' | undefined;
  /** The database, or undefined for the current one. A wildcard is '*', so `*.*` has '*' in both fields. */
  readonly schema: string | undefined;
  readonly name: string;
}

export interface GrantPrivileges extends SourceSpan {
  readonly kind: 'grant';
  readonly privileges: readonly Privilege[];
  readonly on: PrivilegeLevel;
  readonly to: readonly UserSpecification[];
  readonly grantOption: boolean;
  /** MySQL 5.7's clauses that also changed the accounts. */
  readonly accountOptions: Pick<UserOptions, 'require' | 'resources'>;
}

export interface RevokePrivileges extends SourceSpan {
  readonly kind: 'revoke';
  readonly ifExists: boolean;
  /** For REVOKE ALL PRIVILEGES, GRANT OPTION, this is empty and `on` is undefined. */
  readonly privileges: readonly Privilege[];
  readonly on: PrivilegeLevel | undefined;
  readonly from: readonly AccountName[];
  readonly ignoreUnknownUser: boolean;
}

export interface GrantRoles extends SourceSpan {
  readonly kind: 'grant-roles';
  readonly roles: readonly AccountName[];
  readonly to: readonly AccountName[];
  readonly adminOption: boolean;
}

export interface RevokeRoles extends Omit<RevokePrivileges, 'kind' | 'privileges' | 'on'> {
  readonly kind: 'revoke-roles';
  readonly roles: readonly AccountName[];
}

/** GRANT PROXY and REVOKE PROXY. */
export interface ProxyGrantStatement extends SourceSpan {
  readonly kind: 'grant-proxy' | 'revoke-proxy';
  readonly proxied: AccountName;
  readonly accounts: readonly AccountName[];
  readonly grantOption: boolean;
}

/* ------------------------------------------------------------------ TiDB extensions */

export type AdminAction =
  | { readonly kind: 'show-ddl' }
  | { readonly kind: 'show-ddl-jobs'; readonly limit: number | undefined; readonly where: Expression | undefined }
  | { readonly kind: 'cancel-ddl-jobs' | 'pause-ddl-jobs' | 'resume-ddl-jobs'; readonly jobIds: readonly number[] }
  | { readonly kind: 'check-table' | 'checksum-table'; readonly tables: readonly TableName[] }
  | {
      readonly kind: 'check-index' | 'recover-index' | 'cleanup-index';
      readonly table: TableName;
      readonly index: Identifier;
    }
  /** ADMIN WHY REGION 42, which is a Shoal extension. */
  | { readonly kind: 'why'; readonly subject: 'region' | 'store'; readonly id: number }
  | { readonly kind: 'other'; readonly text: string };

export interface AdminStatement extends SourceSpan {
  readonly kind: 'admin';
  readonly action: AdminAction;
}

export type PlacementOption =
  | { readonly name: (typeof PLACEMENT_STRING_OPTIONS)[number]; readonly value: string }
  | { readonly name: (typeof REPLICA_COUNT_OPTIONS)[number]; readonly value: number };

/** CREATE, ALTER and DROP PLACEMENT POLICY (TiDB). */
export interface PlacementPolicyStatement extends SourceSpan {
  readonly kind: 'placement-policy';
  readonly action: 'create' | 'alter' | 'drop';
  readonly orReplace: boolean;
  /** IF NOT EXISTS for CREATE, and IF EXISTS for ALTER and DROP. */
  readonly isConditional: boolean;
  readonly policy: Identifier;
  readonly options: readonly PlacementOption[];
}

/** SET CONFIG PD | TIKV | TIDB | 'host:port' name = value (TiDB). */
export interface SetConfig extends SourceSpan {
  readonly kind: 'set-config';
  /** `pd`, `tikv` …, or host:port. */
  readonly target: string;
  /** The setting's name, such as `schedule.leader-schedule-limit`. */
  readonly name: string;
  readonly value: Expression | 'default';
}

/** SPLIT [PARTITION] TABLE t [INDEX i] BETWEEN … AND … REGIONS n | BY (…), (…). */
export interface SplitStatement extends SourceSpan {
  readonly kind: 'split';
  readonly table: TableName;
  readonly partitions: readonly Identifier[];
  readonly index: Identifier | undefined;
  readonly by:
    | {
        readonly kind: 'between';
        readonly low: readonly Expression[];
        readonly high: readonly Expression[];
        readonly regions: number;
      }
    | { readonly kind: 'values'; readonly rows: readonly (readonly Expression[])[] };
}

/**
 * A statement that is recognised but rejected as not supported, such as CREATE SERVER, CREATE TABLESPACE or INSTALL
 * PLUGIN.
 */
export interface UnparsedStatement extends SourceSpan {
  readonly kind: 'other';
  /** The leading words in upper case, e.g. 'CREATE TABLESPACE'. */
  readonly command: string;
  /** The whole statement as written. */
  readonly text: string;
}

export type UtilityStatement =
  | AdminStatement
  | AlterUser
  | AnalyzeTable
  | BackupStatement
  | BinlogStatement
  | CallStatement
  | CreateUser
  | DeallocateStatement
  | DescribeTable
  | DoStatement
  | DropUser
  | EndTransaction
  | ExecuteStatement
  | FlushStatement
  | GetDiagnostics
  | GrantPrivileges
  | GrantRoles
  | HandlerStatement
  | HelpStatement
  | KillStatement
  | LockControl
  | LockTables
  | UnparsedStatement
  | PlacementPolicyStatement
  | PrepareStatement
  | ProxyGrantStatement
  | PurgeBinaryLogs
  | QueryWatchStatement
  | RenameUser
  | ReplicationStatement
  | ResetStatement
  | BindingStatement
  | ResourceGroupStatement
  | RevokePrivileges
  | RevokeRoles
  | RoleStatement
  | SavepointStatement
  | SetConfig
  | SetDefaultRole
  | SetPassword
  | SetResourceGroup
  | SetRole
  | SetStatement
  | SetTransaction
  | ShowStatement
  | SignalStatement
  | SplitStatement
  | StartTransaction
  | TableMaintenance
  | UseDatabase
  | XaStatement;
