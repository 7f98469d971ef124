/**
 * The privileges that each kind of statement requires, as far as its AST determines them. These are the checks that
 * MySQL 8.0 makes first, in its order. `required-privileges.ts` adds those that depend on the catalog, and the binder
 * adds those for columns and views.
 */

import type { Statement, TableName } from '../../../parser/index.ts';
import {
  type GlobalRequirement,
  NO_REQUIREMENTS,
  type PrivilegeRequirement,
} from '../../statement/required-privileges.ts';
import type { StatementOf } from '../../statement/traits.ts';
import { accountStatementPrivileges } from './account-privileges.ts';
import { ddlPrivileges } from './ddl-privileges.ts';
import {
  deletePrivileges,
  insertPrivileges,
  loadDataPrivileges,
  queryPrivileges,
  updatePrivileges,
} from './dml-privileges.ts';
import { reloadsTls } from './other-statements.ts';
import type { PrivilegeRule, PrivilegeRules } from './privilege-rules.ts';
import { storedTablePrivileges, tablePrivileges, wholeTablePrivileges } from './read-tables.ts';
import { GLOBAL_VARIABLE_PRIVILEGES, setStatementPrivileges } from './set-privileges.ts';
import { showStatementPrivileges } from './show-privileges.ts';

type Kind = Statement['kind'];

const noPrivileges = (): readonly PrivilegeRequirement[] => NO_REQUIREMENTS;

function requiresGlobal(...anyOf: readonly string[]): () => readonly GlobalRequirement[] {
  const needs: readonly GlobalRequirement[] = [{ kind: 'global', anyOf }];
  return () => needs;
}

/** SET RESOURCE GROUP and the RESOURCE_GROUP hint each need one of these. */
export const SET_RESOURCE_GROUP_PRIVILEGES = ['RESOURCE_GROUP_ADMIN', 'RESOURCE_GROUP_USER'] as const;

const RESOURCE_GROUP_PRIVILEGE: PrivilegeRequirement = {
  kind: 'global',
  anyOf: SET_RESOURCE_GROUP_PRIVILEGES,
  named: 'RESOURCE_GROUP_ADMIN OR RESOURCE_GROUP_USER',
};

const BACKUP_PRIVILEGES: readonly PrivilegeRequirement[] = [{ kind: 'global', anyOf: ['SUPER', 'BACKUP_ADMIN'] }];
/** The privileges for views, stored programs and foreign keys are checked when the backup's contents are known. */
const restorePrivileges: PrivilegeRule<StatementOf<'backup'>> = ({ databases, tables }, database) => {
  const privileges = ['CREATE', 'INSERT'];
  const created = tables.map(({ name, as = name }) => ({ ...as, schema: as.schema ?? name.schema }));
  return [
    { kind: 'global', anyOf: ['SUPER'] },
    ...databases.map(
      ({ name, as = name }): PrivilegeRequirement => ({ kind: 'database', database: as.name, privileges }),
    ),
    ...wholeTablePrivileges(created, database, ...privileges),
  ];
};

const XA_RECOVER: PrivilegeRequirement = { kind: 'global', anyOf: ['XA_RECOVER_ADMIN'], isForXa: true };

/** The FLUSH targets that have their own privilege as an alternative to RELOAD. */
const FLUSH_PRIVILEGES: ReadonlyMap<string, string> = new Map([
  ['tables', 'FLUSH_TABLES'],
  ['status', 'FLUSH_STATUS'],
  ['user_resources', 'FLUSH_USER_RESOURCES'],
  ['optimizer_costs', 'FLUSH_OPTIMIZER_COSTS'],
]);

const flushPrivileges: PrivilegeRule<StatementOf<'flush'>> = ({ targets, tables, lock }, database) => {
  const needs = targets.map((target): PrivilegeRequirement => {
    if (target === 'privileges') return { kind: 'global', anyOf: ['RELOAD', 'FLUSH_PRIVILEGES'], named: 'RELOAD' };
    const own = FLUSH_PRIVILEGES.get(target);
    return { kind: 'global', anyOf: own === undefined ? ['RELOAD'] : ['RELOAD', own] };
  });
  if (lock === undefined) return needs;
  return [...needs, ...lockPrivileges(tables, database)];
};

function lockPrivileges(tables: readonly TableName[], database: string | null): readonly PrivilegeRequirement[] {
  return storedTablePrivileges(tables, database, 'SELECT').flatMap((need): readonly PrivilegeRequirement[] => [
    { kind: 'database', database: need.database, privileges: ['LOCK TABLES'], waivedByTemporary: need.table },
    need,
  ]);
}

/** One entry per kind: a statement without one does not compile. */
const PRIVILEGE_RULES: PrivilegeRules = {
  // Queries and DML
  query: queryPrivileges,
  insert: insertPrivileges,
  update: updatePrivileges,
  delete: deletePrivileges,
  'load-data': loadDataPrivileges,
  'flashback-to-timestamp': ({ tables }, database) =>
    wholeTablePrivileges(tables, database, 'SELECT', 'INSERT', 'UPDATE', 'DELETE'),
  explain: ({ target }, database) =>
    target.kind === 'statement' ? statementPrivileges(target.statement, database) : NO_REQUIREMENTS,
  batch: ({ statement }, database) => statementPrivileges(statement, database),
  handler: ({ table, action }, database) =>
    action === 'open' ? storedTablePrivileges([table], database, 'SELECT') : NO_REQUIREMENTS,
  // DDL
  ...ddlPrivileges,
  // Accounts
  ...accountStatementPrivileges,
  // Maintenance
  'table-maintenance': ({ tables, operation, isLocal }, database) => {
    const needs = (...privileges: string[]) => storedTablePrivileges(tables, database, ...privileges);
    if (operation === 'checksum') return needs('SELECT');
    if (operation === 'assign_to_keycache' || operation === 'preload_keys') return needs('INDEX');
    if (operation === 'check') return needs('SELECT').map((need) => ({ ...need, orAnythingOnTable: true }));
    if (operation === 'optimize' && isLocal)
      return needs('SELECT', 'INSERT').map((need) => ({ ...need, orGlobally: 'OPTIMIZE_LOCAL_TABLE' }));
    return needs('SELECT', 'INSERT');
  },
  'analyze-table': ({ tables }, database) => storedTablePrivileges(tables, database, 'SELECT', 'INSERT'),
  flush: flushPrivileges,
  reset: ({ target }) =>
    target.startsWith('persist') ? [GLOBAL_VARIABLE_PRIVILEGES] : [{ kind: 'global', anyOf: ['RELOAD'] }],
  'purge-binary-logs': requiresGlobal('SUPER', 'BINLOG_ADMIN'),
  /** With REPLICATION_APPLIER alone, each event also needs the privilege for its change. */
  binlog: requiresGlobal('SUPER', 'BINLOG_ADMIN', 'REPLICATION_APPLIER'),
  replication: ({ command }) => [
    { kind: 'global', anyOf: command.action === 'reset' ? ['RELOAD'] : ['SUPER', 'REPLICATION_SLAVE_ADMIN'] },
  ],
  /** RESTORE also restores accounts, so it requires SUPER. */
  backup: (statement, database) =>
    statement.action === 'restore' ? restorePrivileges(statement, database) : BACKUP_PRIVILEGES,
  split: ({ table }, database) => tablePrivileges([table], database, 'SELECT', 'INSERT'),
  admin: requiresGlobal('SUPER'),
  binding: requiresGlobal('SUPER'),
  'set-resource-group': () => [RESOURCE_GROUP_PRIVILEGE],
  'resource-group': requiresGlobal('RESOURCE_GROUP_ADMIN'),
  'query-watch': requiresGlobal('RESOURCE_GROUP_ADMIN'),
  /** The rest are refused as not supported. */
  other: (statement) => (reloadsTls(statement) ? [{ kind: 'global', anyOf: ['CONNECTION_ADMIN'] }] : NO_REQUIREMENTS),
  // Locks
  'lock-tables': ({ tables }, database) => tables.flatMap(({ table }) => lockPrivileges([table], database)),
  'unlock-tables': noPrivileges,
  'placement-policy': requiresGlobal('SUPER'),
  'set-config': requiresGlobal('SUPER'),
  'lock-instance': requiresGlobal('BACKUP_ADMIN'),
  'unlock-instance': requiresGlobal('BACKUP_ADMIN'),
  // Information
  show: showStatementPrivileges,
  'describe-table': ({ table }, database) =>
    showStatementPrivileges({ what: { kind: 'columns', full: false, extended: false, table } }, database),
  help: noPrivileges,
  comment: noPrivileges,
  'get-diagnostics': noPrivileges,
  // Session state
  set: setStatementPrivileges,
  'set-transaction': ({ scope }) => (scope === 'global' ? [GLOBAL_VARIABLE_PRIVILEGES] : NO_REQUIREMENTS),
  /** The session checks USE itself, because it captures the database's privileges. */
  use: noPrivileges,
  /** Its expressions are checked when they are planned, like those of SET and KILL. */
  do: noPrivileges,
  /** See `catalogPrivileges`. The arguments are checked when they are planned. */
  call: noPrivileges,
  prepare: noPrivileges,
  execute: noPrivileges,
  deallocate: noPrivileges,
  signal: noPrivileges,
  resignal: noPrivileges,
  /** The check depends on the owner of the target connection, so it is made at execution. */
  kill: noPrivileges,
  'start-transaction': noPrivileges,
  commit: noPrivileges,
  rollback: noPrivileges,
  savepoint: noPrivileges,
  'rollback-to-savepoint': noPrivileges,
  'release-savepoint': noPrivileges,
  xa: ({ action }) => (action === 'recover' ? [XA_RECOVER] : NO_REQUIREMENTS),
};

export function statementPrivileges(statement: Statement, database: string | null): readonly PrivilegeRequirement[] {
  return (PRIVILEGE_RULES[statement.kind] as PrivilegeRule<Statement>)(statement, database);
}

/** All statement kinds, so that a test can verify that it covers each one. */
export const STATEMENT_KINDS = Object.keys(PRIVILEGE_RULES) as readonly Kind[];
