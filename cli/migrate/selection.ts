/** Which databases, objects and accounts are migrated, and the replication filter that selects the same. */

import { quoteString } from '../../parser/index.ts';
import { plainName, type QualifiedName } from './sql-text.ts';

/** The database on the target that records an unfinished migration. */
export const STATE_DATABASE = 'shoal_migration';

const SYSTEM_DATABASES = ['mysql', 'sys', 'information_schema', 'performance_schema', STATE_DATABASE];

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

export function selectsDatabase({ databases, excluded }: Selection, name: string): boolean {
  return !isSystemDatabase(name) && !excluded.includes(name) && (databases.length === 0 || databases.includes(name));
}

export function selectsObject(selection: Selection, object: QualifiedName): boolean {
  return selectsDatabase(selection, object.database) && !selection.excluded.includes(plainName(object));
}

export function isPartial({ databases, excluded }: Selection): boolean {
  return databases.length > 0 || excluded.length > 0;
}

function pattern(name: string): string {
  return name.replace(/[\\%_]/g, '\\$&');
}

/** Returns the options of CHANGE REPLICATION FILTER. Account statements count as changes of the `mysql` database. */
export function replicationFilter({ databases, excluded, hasAccounts }: Selection): string {
  const list = (patterns: readonly string[]): string => `(${patterns.map(quoteString).join(', ')})`;
  const all = (database: string): string => `${pattern(database)}.%`;
  const names = excluded.filter((name) => !name.includes('@'));
  const chosen = databases.filter((name) => !names.includes(name));
  const wanted = chosen.length > 0 && hasAccounts ? [...chosen, 'mysql'] : chosen;
  const ignored = [...names.filter((name) => !name.includes('.')), 'sys', ...(hasAccounts ? [] : ['mysql'])];
  // An exact name takes precedence over the wildcards, so a table can be left out of a chosen database.
  const tables = names
    .filter((name) => name.includes('.'))
    .map((name) => `\`${name.replaceAll('`', '``').replace('.', '`.`')}\``);
  return [
    `REPLICATE_WILD_DO_TABLE = ${list(wanted.map(all))}`,
    `REPLICATE_WILD_IGNORE_TABLE = ${list(ignored.map(all))}`,
    `REPLICATE_IGNORE_TABLE = (${tables.join(', ')})`,
  ].join(', ');
}
