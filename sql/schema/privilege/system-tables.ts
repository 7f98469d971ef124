/** The system tables that every account may read, and those that require an additional privilege. */

import type { StatementAccess } from '../../statement/statement-access.ts';

const SCHEMA = 'information_schema';

export function isInformationSchema(database: string): boolean {
  return database.length === SCHEMA.length && database.toLowerCase() === SCHEMA;
}

/** Returns whether an information_schema table exposes server internals and so requires PROCESS. */
export function requiresProcessPrivilege(table: string): boolean {
  const name = table.toLowerCase();
  if (name === 'innodb_ft_default_stopword') return false;
  return name.startsWith('innodb_') || name.startsWith('tikv_') || name === 'files';
}

const READABLE_PERFORMANCE_TABLES: ReadonlySet<string> = new Set([
  'global_status',
  'global_variables',
  'persisted_variables',
  'processlist',
  'session_account_connect_attrs',
  'session_status',
  'session_variables',
  'variables_info',
]);

/** Returns whether every account may read the table without a grant. */
export function isReadableByAll(database: string, table: string): boolean {
  return database.toLowerCase() === 'performance_schema' && READABLE_PERFORMANCE_TABLES.has(table.toLowerCase());
}

/** Returns whether every account may see that the database exists. */
export function isVisibleToAll(database: string): boolean {
  return isInformationSchema(database) || database.toLowerCase() === 'performance_schema';
}

/** Statement digests, their samples and their errors show the values and names of all accounts. */
export function maySeeStatementSamples(access: StatementAccess): boolean {
  return access.tablePrivileges('performance_schema', 'events_statements_summary_by_digest').has('SELECT');
}

/** A locked object is a table, or without a schema the name of a user-level lock. */
export function maySeeLockedObject(
  access: StatementAccess,
  { schema, name }: { readonly schema: string | undefined; readonly name: string | undefined },
): boolean {
  if (access.tablePrivileges('performance_schema', 'metadata_locks').has('SELECT')) return true;
  return schema !== undefined && name !== undefined && access.seesTable(schema, name);
}
