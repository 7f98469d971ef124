/**
 * The databases, objects and accounts that a migration moves. The same selection limits the copy, the channel from the
 * source, and the binlog that the source reads afterwards. MySQL's filter rules cannot express it, because they know
 * neither routines nor single accounts.
 */

import { defined } from '../../../../base/index.ts';
import { findCollation, likeMatcher } from '../../../../engine/index.ts';

/** The database on the target that records an unfinished migration. */
export const MIGRATION_DATABASE = 'shoal_migration';

const SYSTEM_DATABASES = ['mysql', 'sys', 'information_schema', 'performance_schema', MIGRATION_DATABASE];
/** The accounts that MySQL and MariaDB use internally. */
const INTERNAL_ACCOUNT = /^(mysql\.(sys|session|infoschema)|mariadb\.sys)@localhost$/;
const BINARY = defined(findCollation('utf8mb4_bin'), 'utf8mb4_bin');

export interface Selection {
  /** Empty for all databases. */
  readonly databases: readonly string[];
  /** Names of the forms DATABASE, DATABASE.OBJECT and USER@HOST. */
  readonly excluded: readonly string[];
  readonly hasAccounts: boolean;
}

export function isSystemDatabase(name: string): boolean {
  return SYSTEM_DATABASES.includes(name.toLowerCase());
}

export function isInternalAccount(name: string): boolean {
  return INTERNAL_ACCOUNT.test(name);
}

export function selectsDatabase({ databases, excluded }: Selection, name: string): boolean {
  return !isSystemDatabase(name) && !excluded.includes(name) && (databases.length === 0 || databases.includes(name));
}

export function selectsObject(
  selection: Selection,
  object: { readonly database: string; readonly name: string },
): boolean {
  return (
    selectsDatabase(selection, object.database) && !selection.excluded.includes(`${object.database}.${object.name}`)
  );
}

/** `name` is USER@HOST. A role of MariaDB has no host, and is the same as USER@%. */
export function selectsAccount({ excluded, hasAccounts }: Selection, name: string): boolean {
  const spellings = [name.replace(/@%$/, '@'), name.replace(/@$/, '@%')];
  return hasAccounts && !isInternalAccount(name) && !spellings.some((spelling) => excluded.includes(spelling));
}

/**
 * Returns whether privileges ON `database`.`name` are selected. Global privileges and those on system databases belong
 * to the account. If `name` is `*`, `database` is a pattern.
 */
export function selectsPrivileges(selection: Selection, database: string, name: string): boolean {
  const literal = name === '*' ? database.replace(/\\(.)/g, '$1') : database;
  if (database === '*' || isSystemDatabase(literal)) return true;
  if (name !== '*') return selectsObject(selection, { database, name });
  const matches = likeMatcher(database, '\\', BINARY);
  return [literal, ...selection.databases.filter((each) => matches(each))].some((each) =>
    selectsDatabase(selection, each),
  );
}

function isStringArray(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((name) => typeof name === 'string');
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function isSelection(value: unknown): value is Selection {
  if (!isObject(value)) return false;
  const { databases, excluded, hasAccounts, ...others } = value;
  return (
    isStringArray(databases) &&
    isStringArray(excluded) &&
    typeof hasAccounts === 'boolean' &&
    Object.keys(others).length === 0
  );
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** Parses the value of REPLICATE_SELECTION. Returns undefined if it is invalid. */
export function parseSelection(text: string): Selection | undefined {
  const value = parseJson(text);
  return isSelection(value) ? value : undefined;
}

/** Parses `binlog_replica_selections`, whose keys are server UUIDs or server ids. Returns undefined if it is invalid. */
export function parseReplicaSelections(text: string): ReadonlyMap<string, Selection> | undefined {
  const value = parseJson(text || '{}');
  if (!isObject(value)) return undefined;
  const selections = new Map<string, Selection>();
  for (const [replica, selection] of Object.entries(value)) {
    if (!isSelection(selection)) return undefined;
    selections.set(replica.toLowerCase(), selection);
  }
  return selections;
}
