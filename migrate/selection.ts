/** The selection of a migration as the replication filters of Shoal and of MySQL take it. */

import { quoteIdentifier, quoteString } from '../parser/index.ts';
import { type Selection, selectsAccount, selectsDatabase } from '../sql/index.ts';
import type { MigrationState } from './state.ts';

/** Returns whether some databases or objects stay on the source. */
export function isPartial({ databases, excluded }: Selection): boolean {
  return databases.length > 0 || excluded.some((name) => !name.includes('@'));
}

/** Returns what the user has selected, without the accounts that the target had before. */
export function effectiveSelection({ selection, ownAccounts }: MigrationState): Selection {
  return { ...selection, excluded: [...selection.excluded, ...ownAccounts] };
}

/** Returns a selection of everything that either migration has moved. */
export function unionOf(first: Selection, second: Selection): Selection {
  const both = [first, second];
  const selects = (selection: Selection, name: string): boolean =>
    name.includes('@')
      ? selectsAccount(selection, name)
      : !selection.excluded.includes(name) && selectsDatabase(selection, name.replace(/\..*/s, ''));
  const excluded = new Set([...first.excluded, ...second.excluded]);
  return {
    databases: both.some(({ databases }) => databases.length === 0)
      ? []
      : [...new Set([...first.databases, ...second.databases])],
    excluded: [...excluded].filter((name) => !both.some((selection) => selects(selection, name))),
    hasAccounts: first.hasAccounts || second.hasAccounts,
  };
}

/** Returns MySQL's table rules that select the same rows. Account statements count as changes of the `mysql` database. */
export function tableFilterRules({
  databases,
  excluded,
  hasAccounts,
}: Selection): Record<'wild_do_table' | 'wild_ignore_table' | 'ignore_table', readonly string[]> {
  const all = (database: string): string => `${database.replace(/[\\%_]/g, '\\$&')}.%`;
  const names = excluded.filter((name) => !name.includes('@'));
  const chosen = databases.filter((name) => !names.includes(name));
  const wanted = chosen.length > 0 && hasAccounts ? [...chosen, 'mysql'] : chosen;
  const ignored = [...names.filter((name) => !name.includes('.')), 'sys', ...(hasAccounts ? [] : ['mysql'])];
  return {
    wild_do_table: wanted.map(all),
    wild_ignore_table: ignored.map(all),
    // An exact name takes precedence over the wildcards, so a table can be left out of a chosen database.
    ignore_table: names.filter((name) => name.includes('.')),
  };
}

/** Returns the table rules as options of CHANGE REPLICATION FILTER. */
export function replicationFilter(selection: Selection): string {
  const rules = tableFilterRules(selection);
  const list = (patterns: readonly string[]): string => `(${patterns.map(quoteString).join(', ')})`;
  const tables = rules.ignore_table.map((name) =>
    name
      .split(/\.(.*)/s, 2)
      .map(quoteIdentifier)
      .join('.'),
  );
  return [
    `REPLICATE_WILD_DO_TABLE = ${list(rules.wild_do_table)}`,
    `REPLICATE_WILD_IGNORE_TABLE = ${list(rules.wild_ignore_table)}`,
    `REPLICATE_IGNORE_TABLE = (${tables.join(', ')})`,
  ].join(', ');
}
