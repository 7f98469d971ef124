/**
 * The properties of each kind of statement, in one table. Sessions, stored programs, LOCK TABLES, XA, read-only modes and
 * GTID_NEXT all consult it, so they cannot disagree. A new kind of statement does not compile until it has an entry.
 * Required privileges are in a second table of the same shape, in `sql/schema/privilege`.
 */

import { sqlErrors } from '../../engine/index.ts';
import type { CreateProgram, DdlStatement, ReturningClause, SequenceStatement, Statement } from '../../parser/index.ts';

export interface StatementTraits {
  /** 'plan' and 'ddl' statements go through the planner. A 'command' has a handler in `sql/session/commands`. */
  readonly runsAs: 'plan' | 'ddl' | 'command';
  /** The session commits its open transaction before the statement runs. */
  readonly commitsImplicitly: boolean;
  /** The statement ends a transaction itself, or may do so. Like an implicit commit, this is refused in XA transactions. */
  readonly endsTransaction: boolean;
  /** Whether PREPARE accepts the statement (error 1295 otherwise). */
  readonly isPreparable: boolean;
  /** The statement's name in error 1314, if no stored program may contain it. */
  readonly refusedInPrograms: string | undefined;
  /** The statement's name in error 1336, if functions and triggers may not contain it. They may not commit either. */
  readonly refusedInFunctions: string | undefined;
  /** The statement returns a result set, which functions and triggers may not do. */
  readonly returnsRows: boolean;
  /** The statement reads the diagnostics area of the previous statement, so it does not clear it. */
  readonly keepsDiagnostics: boolean;
  /** Refused in a READ ONLY transaction (1792). Row changes are refused later, when a table is written. */
  readonly refusedInReadOnlyTransaction: boolean;
  /** Refused under read_only and super_read_only (1290). Row changes are refused later, when a table is written. */
  readonly refusedOnReadOnlyServer: boolean;
  /** Whether the statement may run while its session holds LOCK TABLES (error 1192 otherwise). */
  readonly runsUnderLockTables: boolean;
  /** How the binlog records the statement. */
  readonly logged: 'rows' | 'text' | 'never';
}

/** The DDL statements that Shoal implements. It has no sequences. */
export type SchemaChange = Exclude<DdlStatement, SequenceStatement>;

export type StatementOf<K extends Statement['kind']> = Statement & { readonly kind: K };

/** A command that only reads, or changes nothing but its own session. */
const DEFAULT_COMMAND_TRAITS: StatementTraits = {
  runsAs: 'command',
  commitsImplicitly: false,
  endsTransaction: false,
  isPreparable: true,
  refusedInPrograms: undefined,
  refusedInFunctions: undefined,
  returnsRows: false,
  keepsDiagnostics: false,
  refusedInReadOnlyTransaction: false,
  refusedOnReadOnlyServer: false,
  runsUnderLockTables: true,
  logged: 'never',
};
const UNPREPARABLE: StatementTraits = { ...DEFAULT_COMMAND_TRAITS, isPreparable: false };
const ROW_RETURNING_COMMAND: StatementTraits = { ...DEFAULT_COMMAND_TRAITS, returnsRows: true };
const COMMITTING: StatementTraits = { ...DEFAULT_COMMAND_TRAITS, commitsImplicitly: true };
const ENDS_TRANSACTION: StatementTraits = { ...DEFAULT_COMMAND_TRAITS, endsTransaction: true };
const BEGIN: StatementTraits = { ...ENDS_TRANSACTION, isPreparable: false };
const DYNAMIC_SQL: StatementTraits = { ...UNPREPARABLE, refusedInFunctions: 'Dynamic SQL' };
const WRITES = { refusedInReadOnlyTransaction: true, refusedOnReadOnlyServer: true } as const;

const QUERY: StatementTraits = { ...ROW_RETURNING_COMMAND, runsAs: 'plan' };
const QUERY_INTO: StatementTraits = { ...QUERY, returnsRows: false };
const DML: StatementTraits = { ...DEFAULT_COMMAND_TRAITS, runsAs: 'plan', logged: 'rows' };
const DML_RETURNING: StatementTraits = { ...DML, returnsRows: true };
const BATCH: StatementTraits = { ...ROW_RETURNING_COMMAND, ...WRITES, refusedInFunctions: 'BATCH', logged: 'rows' };
/** A command that changes accounts or other global objects. */
const STATEMENT_LOGGED_CHANGE: StatementTraits = { ...COMMITTING, ...WRITES, logged: 'text' };
const DDL: StatementTraits = { ...STATEMENT_LOGGED_CHANGE, runsAs: 'ddl' };
/** DDL on objects that LOCK TABLES cannot lock. */
const SCHEMA_DDL: StatementTraits = { ...DDL, runsUnderLockTables: false };
const RESTORE_OBJECTS: StatementTraits = { ...SCHEMA_DDL, runsAs: 'command', returnsRows: true, logged: 'rows' };
const LOAD: StatementTraits = { ...UNPREPARABLE, refusedInPrograms: 'LOAD DATA', logged: 'rows' };
const LOAD_NEW_TABLE: StatementTraits = { ...LOAD, ...WRITES, commitsImplicitly: true, runsUnderLockTables: false };
const TEMPORARY_DDL: StatementTraits = { ...DEFAULT_COMMAND_TRAITS, runsAs: 'ddl', refusedInReadOnlyTransaction: true };

const DIAGNOSTICS: ReadonlySet<string> = new Set(['warnings', 'errors', 'warning count', 'error count']);
/** The unimplemented commands that MySQL cannot prepare. */
const UNPREPARABLE_COMMAND = /^(SHUTDOWN|RESTART|IMPORT|LOAD|CREATE SERVER)\b/;

function dml({ returning }: ReturningClause): StatementTraits {
  return returning === undefined ? DML : DML_RETURNING;
}

function tableDdl({ temporary }: { readonly temporary: boolean }): StatementTraits {
  return temporary ? TEMPORARY_DDL : DDL;
}

function programDdl({ type }: Pick<CreateProgram, 'type'>): StatementTraits {
  return { ...DDL, isPreparable: type === 'event', runsUnderLockTables: type === 'trigger' };
}

function explain({ target }: StatementOf<'explain'>): StatementTraits {
  if (target.kind !== 'statement') return { ...ROW_RETURNING_COMMAND, isPreparable: false };
  const traits = traitsOf(target.statement);
  return traits === DML || traits === DML_RETURNING ? { ...QUERY, ...WRITES } : QUERY;
}

function tableMaintenance({ operation, isLocal }: StatementOf<'table-maintenance'>): StatementTraits {
  const changesTable = operation === 'optimize' || operation === 'repair';
  return {
    ...ROW_RETURNING_COMMAND,
    commitsImplicitly: operation !== 'checksum',
    isPreparable: operation !== 'check',
    refusedInReadOnlyTransaction: changesTable,
    refusedOnReadOnlyServer: operation === 'optimize',
    logged: changesTable && !isLocal ? 'text' : 'never',
  };
}

function flush({ targets, tables, lock, isLocal }: StatementOf<'flush'>): StatementTraits {
  // FLUSH HOSTS would stop a replica of MySQL 8.4, which has removed it.
  const isLogged = !isLocal && lock === undefined && !targets.some((target) => /logs$|^hosts$/.test(target));
  return {
    ...COMMITTING,
    refusedInFunctions: 'FLUSH',
    refusedInReadOnlyTransaction: tables.length > 0 && lock !== undefined,
    logged: isLogged ? 'text' : 'never',
  };
}

function lockTables({ tables }: StatementOf<'lock-tables'>): StatementTraits {
  const locksForWrite = tables.some(({ mode }) => mode === 'write');
  return { ...COMMITTING, ...(locksForWrite ? WRITES : {}), isPreparable: false, refusedInPrograms: 'LOCK' };
}

const TRAITS: {
  readonly [K in Statement['kind']]: StatementTraits | ((statement: StatementOf<K>) => StatementTraits);
} = {
  // Rows
  query: ({ into }) => (into === undefined ? QUERY : QUERY_INTO),
  insert: dml,
  update: dml,
  delete: dml,
  'flashback-to-timestamp': { ...DML, refusedInFunctions: 'FLASHBACK', runsUnderLockTables: false },
  'load-data': ({ importClauses }) =>
    importClauses?.options.some(({ name }) => name === 'create_table') === true ? LOAD_NEW_TABLE : LOAD,
  binlog: { ...DEFAULT_COMMAND_TRAITS, logged: 'rows' },
  batch: ({ dryRun }) => (dryRun === undefined ? BATCH : ROW_RETURNING_COMMAND),
  handler: { ...UNPREPARABLE, runsUnderLockTables: false },
  explain,

  // DDL
  'create-database': SCHEMA_DDL,
  'alter-database': { ...SCHEMA_DDL, isPreparable: false },
  'drop-database': SCHEMA_DDL,
  'create-table': tableDdl,
  'create-table-like': tableDdl,
  'drop-table': tableDdl,
  'alter-table': DDL,
  'rename-table': DDL,
  'truncate-table': DDL,
  'flashback-table': SCHEMA_DDL,
  'flashback-database': SCHEMA_DDL,
  'create-index': DDL,
  'drop-index': DDL,
  'create-view': ({ mode }) =>
    mode === 'alter' ? { ...SCHEMA_DDL, isPreparable: false, refusedInPrograms: 'ALTER VIEW' } : SCHEMA_DDL,
  'drop-view': SCHEMA_DDL,
  'create-program': programDdl,
  'alter-program': programDdl,
  'drop-program': programDdl,
  sequence: STATEMENT_LOGGED_CHANGE,
  'placement-policy': STATEMENT_LOGGED_CHANGE,

  // Accounts
  'create-user': STATEMENT_LOGGED_CHANGE,
  'alter-user': STATEMENT_LOGGED_CHANGE,
  'drop-user': STATEMENT_LOGGED_CHANGE,
  'rename-user': STATEMENT_LOGGED_CHANGE,
  'create-role': { ...STATEMENT_LOGGED_CHANGE, isPreparable: false },
  'drop-role': STATEMENT_LOGGED_CHANGE,
  'set-password': STATEMENT_LOGGED_CHANGE,
  grant: STATEMENT_LOGGED_CHANGE,
  revoke: STATEMENT_LOGGED_CHANGE,
  'grant-roles': STATEMENT_LOGGED_CHANGE,
  'revoke-roles': STATEMENT_LOGGED_CHANGE,
  'grant-proxy': STATEMENT_LOGGED_CHANGE,
  'revoke-proxy': STATEMENT_LOGGED_CHANGE,
  'set-default-role': { ...STATEMENT_LOGGED_CHANGE, refusedInReadOnlyTransaction: false },
  'set-role': DEFAULT_COMMAND_TRAITS,

  // Administration
  'analyze-table': ({ isLocal }) => ({
    ...COMMITTING,
    returnsRows: true,
    refusedOnReadOnlyServer: true,
    logged: isLocal ? 'never' : 'text',
  }),
  'table-maintenance': tableMaintenance,
  flush,
  reset: ({ target }) => ({
    ...DEFAULT_COMMAND_TRAITS,
    commitsImplicitly: !target.startsWith('persist'),
    refusedInFunctions: 'RESET',
  }),
  'purge-binary-logs': UNPREPARABLE,
  replication: ({ command }) =>
    command.action === 'reset' ? { ...COMMITTING, refusedInFunctions: 'RESET' } : COMMITTING,
  'resource-group': { ...STATEMENT_LOGGED_CHANGE, logged: 'never' },
  'set-resource-group': DEFAULT_COMMAND_TRAITS,
  'query-watch': DEFAULT_COMMAND_TRAITS,
  binding: ({ scope }) =>
    scope === 'global' ? { ...STATEMENT_LOGGED_CHANGE, logged: 'never' } : DEFAULT_COMMAND_TRAITS,
  backup: ({ action, databases, tables }) =>
    action === 'restore' && databases.length + tables.length > 0 ? RESTORE_OBJECTS : DEFAULT_COMMAND_TRAITS,
  split: DEFAULT_COMMAND_TRAITS,
  admin: DEFAULT_COMMAND_TRAITS,
  'set-config': DEFAULT_COMMAND_TRAITS,
  kill: DEFAULT_COMMAND_TRAITS,
  other: ({ command }) => {
    if (command === 'ALTER INSTANCE') return COMMITTING;
    return UNPREPARABLE_COMMAND.test(command) ? UNPREPARABLE : DEFAULT_COMMAND_TRAITS;
  },

  // Transactions and locks
  'start-transaction': ({ access }) => (access === 'read write' ? { ...BEGIN, refusedOnReadOnlyServer: true } : BEGIN),
  commit: ENDS_TRANSACTION,
  rollback: ENDS_TRANSACTION,
  xa: ({ action }) => (action === 'recover' ? UNPREPARABLE : BEGIN),
  savepoint: UNPREPARABLE,
  'rollback-to-savepoint': UNPREPARABLE,
  'release-savepoint': UNPREPARABLE,
  'set-transaction': DEFAULT_COMMAND_TRAITS,
  'lock-tables': lockTables,
  'unlock-tables': { ...UNPREPARABLE, refusedInPrograms: 'UNLOCK' },
  'lock-instance': UNPREPARABLE,
  'unlock-instance': UNPREPARABLE,

  // The session
  show: ({ what }) =>
    DIAGNOSTICS.has(what.kind)
      ? { ...ROW_RETURNING_COMMAND, isPreparable: false, keepsDiagnostics: true }
      : ROW_RETURNING_COMMAND,
  'describe-table': ROW_RETURNING_COMMAND,
  help: { ...ROW_RETURNING_COMMAND, isPreparable: false },
  set: DEFAULT_COMMAND_TRAITS,
  use: { ...UNPREPARABLE, refusedInPrograms: 'USE' },
  do: DEFAULT_COMMAND_TRAITS,
  call: DEFAULT_COMMAND_TRAITS,
  prepare: DYNAMIC_SQL,
  execute: DYNAMIC_SQL,
  deallocate: DYNAMIC_SQL,
  signal: UNPREPARABLE,
  resignal: UNPREPARABLE,
  'get-diagnostics': { ...UNPREPARABLE, keepsDiagnostics: true },
  comment: UNPREPARABLE,
};

export function traitsOf(statement: Statement): StatementTraits {
  const entry = TRAITS[statement.kind] as StatementTraits | ((statement: Statement) => StatementTraits);
  return typeof entry === 'function' ? entry(statement) : entry;
}

export function isSchemaChange(statement: Statement): statement is SchemaChange {
  return traitsOf(statement).runsAs === 'ddl';
}

/** Throws 1336 or 1422 unless a stored function or trigger may run a statement with these traits. */
export function checkAllowedInFunction(traits: StatementTraits): void {
  if (traits.refusedInFunctions !== undefined) throw sqlErrors.stmtNotAllowedInSfOrTrg(traits.refusedInFunctions);
  if (traits.commitsImplicitly || traits.endsTransaction) throw sqlErrors.commitNotAllowedInSfOrTrg();
}
