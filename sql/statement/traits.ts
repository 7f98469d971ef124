/**
 * The properties of each kind of statement, in one table. Sessions, stored programs, LOCK TABLES, XA, read-only modes and
 * GTID_NEXT all consult it, so they cannot disagree. A new kind of statement does not compile until it has an entry.
 * Required privileges are in a second table of the same shape, in `sql/schema/privilege`.
 */

import { sqlErrors } from '../../engine/index.ts';
import type { CreateProgram, DefinitionStatement, SequenceStatement, Statement } from '../../parser/index.ts';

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
export type SchemaChange = Exclude<DefinitionStatement, SequenceStatement>;

export type StatementOf<K extends Statement['kind']> = Statement & { readonly kind: K };

/** A command that only reads, or changes nothing but its own session. */
const COMMAND: StatementTraits = {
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
const UNPREPARABLE: StatementTraits = { ...COMMAND, isPreparable: false };
const REPORT: StatementTraits = { ...COMMAND, returnsRows: true };
const COMMITTING: StatementTraits = { ...COMMAND, commitsImplicitly: true };
const ENDS_TRANSACTION: StatementTraits = { ...COMMAND, endsTransaction: true };
const BEGIN: StatementTraits = { ...ENDS_TRANSACTION, isPreparable: false };
const DYNAMIC_SQL: StatementTraits = { ...UNPREPARABLE, refusedInFunctions: 'Dynamic SQL' };
const WRITES = { refusedInReadOnlyTransaction: true, refusedOnReadOnlyServer: true } as const;

const QUERY: StatementTraits = { ...REPORT, runsAs: 'plan' };
const QUERY_INTO: StatementTraits = { ...QUERY, returnsRows: false };
const DML: StatementTraits = { ...COMMAND, runsAs: 'plan', logged: 'rows' };
const BATCH: StatementTraits = { ...REPORT, ...WRITES, refusedInFunctions: 'BATCH', logged: 'rows' };
/** A command that changes accounts or other global objects. */
const GLOBAL_CHANGE: StatementTraits = { ...COMMITTING, ...WRITES, logged: 'text' };
const DDL: StatementTraits = { ...GLOBAL_CHANGE, runsAs: 'ddl' };
/** DDL on objects that LOCK TABLES cannot lock. */
const SCHEMA_DDL: StatementTraits = { ...DDL, runsUnderLockTables: false };
const RESTORE_OBJECTS: StatementTraits = { ...SCHEMA_DDL, runsAs: 'command', returnsRows: true, logged: 'rows' };
const LOAD: StatementTraits = { ...UNPREPARABLE, refusedInPrograms: 'LOAD DATA', logged: 'rows' };
const LOAD_NEW_TABLE: StatementTraits = { ...LOAD, ...WRITES, commitsImplicitly: true, runsUnderLockTables: false };
const TEMPORARY_DDL: StatementTraits = { ...COMMAND, runsAs: 'ddl', refusedInReadOnlyTransaction: true };

const DIAGNOSTICS: ReadonlySet<string> = new Set(['warnings', 'errors', 'warning count', 'error count']);
/** The unimplemented commands that MySQL cannot prepare. */
const UNPREPARABLE_COMMAND = /^(SHUTDOWN|RESTART|IMPORT|LOAD|CREATE SERVER)\b/;

function tableDdl({ temporary }: { readonly temporary: boolean }): StatementTraits {
  return temporary ? TEMPORARY_DDL : DDL;
}

function programDdl({ type }: Pick<CreateProgram, 'type'>): StatementTraits {
  return { ...DDL, isPreparable: type === 'event', runsUnderLockTables: type === 'trigger' };
}

function explain({ target }: StatementOf<'explain'>): StatementTraits {
  if (target.kind !== 'statement') return { ...REPORT, isPreparable: false };
  return traitsOf(target.statement) === DML ? { ...QUERY, ...WRITES } : QUERY;
}

function tableMaintenance({ operation, isLocal }: StatementOf<'table-maintenance'>): StatementTraits {
  const changesTable = operation === 'optimize' || operation === 'repair';
  return {
    ...REPORT,
    commitsImplicitly: operation !== 'checksum',
    isPreparable: operation !== 'check',
    refusedInReadOnlyTransaction: changesTable,
    refusedOnReadOnlyServer: operation === 'optimize',
    logged: changesTable && !isLocal ? 'text' : 'never',
  };
}

function flush({ targets, tables, lock, isLocal }: StatementOf<'flush'>): StatementTraits {
  const isLogged = !isLocal && lock === undefined && !targets.some((target) => target.endsWith('logs'));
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
  insert: DML,
  update: DML,
  delete: DML,
  'flashback-to-timestamp': { ...DML, refusedInFunctions: 'FLASHBACK', runsUnderLockTables: false },
  'load-data': ({ importClauses }) =>
    importClauses?.options.some(({ name }) => name === 'create_table') === true ? LOAD_NEW_TABLE : LOAD,
  binlog: { ...COMMAND, logged: 'rows' },
  batch: ({ dryRun }) => (dryRun === undefined ? BATCH : REPORT),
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
  sequence: GLOBAL_CHANGE,
  'placement-policy': GLOBAL_CHANGE,

  // Accounts
  'create-user': GLOBAL_CHANGE,
  'alter-user': GLOBAL_CHANGE,
  'drop-user': GLOBAL_CHANGE,
  'rename-user': GLOBAL_CHANGE,
  'create-role': { ...GLOBAL_CHANGE, isPreparable: false },
  'drop-role': GLOBAL_CHANGE,
  'set-password': GLOBAL_CHANGE,
  grant: GLOBAL_CHANGE,
  revoke: GLOBAL_CHANGE,
  'grant-roles': GLOBAL_CHANGE,
  'revoke-roles': GLOBAL_CHANGE,
  'grant-proxy': GLOBAL_CHANGE,
  'revoke-proxy': GLOBAL_CHANGE,
  'set-default-role': { ...GLOBAL_CHANGE, refusedInReadOnlyTransaction: false },
  'set-role': COMMAND,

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
    ...COMMAND,
    commitsImplicitly: !target.startsWith('persist'),
    refusedInFunctions: 'RESET',
  }),
  'purge-binary-logs': UNPREPARABLE,
  replication: ({ command }) =>
    command.action === 'reset' ? { ...COMMITTING, refusedInFunctions: 'RESET' } : COMMITTING,
  'resource-group': { ...GLOBAL_CHANGE, logged: 'never' },
  'set-resource-group': COMMAND,
  'query-watch': COMMAND,
  binding: ({ scope }) => (scope === 'global' ? { ...GLOBAL_CHANGE, logged: 'never' } : COMMAND),
  backup: ({ action, databases, tables }) =>
    action === 'restore' && databases.length + tables.length > 0 ? RESTORE_OBJECTS : COMMAND,
  split: COMMAND,
  admin: COMMAND,
  'set-config': COMMAND,
  kill: COMMAND,
  other: ({ command }) => {
    if (command === 'ALTER INSTANCE') return COMMITTING;
    return UNPREPARABLE_COMMAND.test(command) ? UNPREPARABLE : COMMAND;
  },

  // Transactions and locks
  'start-transaction': ({ access }) => (access === 'read write' ? { ...BEGIN, refusedOnReadOnlyServer: true } : BEGIN),
  commit: ENDS_TRANSACTION,
  rollback: ENDS_TRANSACTION,
  xa: ({ action }) => (action === 'recover' ? UNPREPARABLE : BEGIN),
  savepoint: UNPREPARABLE,
  'rollback-to-savepoint': UNPREPARABLE,
  'release-savepoint': UNPREPARABLE,
  'set-transaction': COMMAND,
  'lock-tables': lockTables,
  'unlock-tables': { ...UNPREPARABLE, refusedInPrograms: 'UNLOCK' },
  'lock-instance': UNPREPARABLE,
  'unlock-instance': UNPREPARABLE,

  // The session
  show: ({ what }) =>
    DIAGNOSTICS.has(what.kind) ? { ...REPORT, isPreparable: false, keepsDiagnostics: true } : REPORT,
  'describe-table': REPORT,
  help: { ...REPORT, isPreparable: false },
  set: COMMAND,
  use: { ...UNPREPARABLE, refusedInPrograms: 'USE' },
  do: COMMAND,
  call: COMMAND,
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
