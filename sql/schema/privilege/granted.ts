/**
 * Computes the privileges granted to accounts at the global, database, table and column levels. Database privileges are
 * granted on patterns. As in MySQL, only an account's most specific matching pattern applies.
 */

import { memoized } from '../../../base/index.ts';
import type { Account, Grant } from './account-store.ts';
import { allPrivilegesAt, grantableDynamicPrivileges } from './grants.ts';
import { ALL, GRANT_OPTION, withGrantOption } from './privilege-names.ts';

export type Privileges = ReadonlySet<string>;

export const NO_PRIVILEGES: Privileges = new Set();

/** Returns the privileges of a grant, with GRANT OPTION as an ordinary privilege. */
function privilegesOf(grant: Grant): string[] {
  const names = grant.privileges.includes(ALL) ? [...allPrivilegesAt(grant)] : [...grant.privileges];
  if (grant.grantOption) names.push(GRANT_OPTION);
  if (grant.schema === '*') names.push(...grantableDynamicPrivileges(grant).map(withGrantOption));
  return names;
}

/** Each login asks for the privileges of its account. A change replaces the account's list of grants. */
const globalPrivilegesByGrants = new WeakMap<Account['grants'], Privileges>();

export function globalPrivileges(accounts: readonly Account[]): Privileges {
  if (accounts.length !== 1) return collectGlobalPrivileges(accounts);
  return memoized(globalPrivilegesByGrants, accounts[0]!.grants, () => collectGlobalPrivileges(accounts));
}

function collectGlobalPrivileges(accounts: readonly Account[]): Privileges {
  const grants = accounts.flatMap((account) => account.grants).filter(({ schema }) => schema === '*');
  return new Set(grants.flatMap(privilegesOf));
}

export function isGrantedAnywhere(accounts: readonly Account[], privilege: string): boolean {
  return accounts.some(({ grants }) => grants.some((grant) => privilegesOf(grant).includes(privilege)));
}

/** Matches a database name against a pattern, in which `%` and `_` are wildcards unless escaped with a backslash. */
export function databaseMatches(pattern: string, database: string): boolean {
  if (pattern === database) return true;
  if (!/[%_\\]/.test(pattern)) return false;
  return wildcardMatch(tokenizePattern(pattern), [...database]);
}

/** Returns the pattern that matches only this database. */
export function patternOfDatabase(database: string): string {
  return database.replace(/[_%\\]/g, '\\$&');
}

/** Whether `pattern` matches every database that the pattern `other` matches. */
export function patternCovers(pattern: string, other: string): boolean {
  return wildcardMatch(tokenizePattern(pattern), tokenizePattern(other));
}

const ANY_CHARACTER = 'any character';
const ANY_STRING = 'any string';

/** Splits a pattern into literal characters and the two wildcards. */
function tokenizePattern(pattern: string): readonly string[] {
  return (pattern.match(/\\.|./gsu) ?? []).map((symbol) => {
    if (symbol === '%') return ANY_STRING;
    return symbol === '_' ? ANY_CHARACTER : symbol.replace(/^\\(?=.)/su, '');
  });
}

function wildcardMatch(pattern: readonly string[], text: readonly string[]): boolean {
  let p = 0;
  let t = 0;
  // The position of the last `%`, and the text position up to which it has matched.
  let star = -1;
  let taken = 0;
  while (t < text.length) {
    const symbol = pattern[p];
    if (symbol === ANY_STRING) {
      star = p++;
      taken = t;
    } else if (symbol === text[t] || (symbol === ANY_CHARACTER && text[t] !== ANY_STRING)) {
      p++;
      t++;
    } else if (star >= 0) {
      p = star + 1;
      t = ++taken;
    } else {
      return false;
    }
  }
  while (pattern[p] === ANY_STRING) p++;
  return p === pattern.length;
}

/** The later the first wildcard, the more specific. */
function specificity(pattern: string): number {
  const at = pattern.search(/(?<!\\)[%_]/);
  return at < 0 ? Number.MAX_SAFE_INTEGER : at;
}

export function databasePrivileges(
  accounts: readonly Account[],
  database: string,
  matches = databaseMatches,
): Privileges {
  const found = new Set<string>();
  for (const { grants } of accounts) {
    let best: Grant | undefined;
    for (const grant of grants) {
      if (grant.schema === '*' || grant.object !== '*' || !matches(grant.schema, database)) continue;
      if (best === undefined || specificity(grant.schema) > specificity(best.schema)) best = grant;
    }
    if (best !== undefined) for (const name of privilegesOf(best)) found.add(name);
  }
  return found;
}

/** Privileges on one table, and those on its columns by privilege. */
export interface TableGrants {
  readonly privileges: Privileges;
  readonly columns: ReadonlyMap<string, ReadonlySet<string>>;
}

export function tableGrants(accounts: readonly Account[], database: string, table: string): TableGrants | undefined {
  const grants = accounts.flatMap((account) =>
    account.grants.filter(({ schema, object }) => schema === database && object === table),
  );
  if (grants.length === 0) return undefined;
  const columns = new Map<string, Set<string>>();
  for (const [name, names] of grants.flatMap((grant) => Object.entries(grant.columns))) {
    columns.set(name, new Set([...(columns.get(name) ?? []), ...names.map((column) => column.toLowerCase())]));
  }
  return { privileges: new Set(grants.flatMap(privilegesOf)), columns };
}

/** Returns whether there is a grant on any table or routine of the database. */
export function hasTableGrants(accounts: readonly Account[], database: string): boolean {
  return accounts.some(({ grants }) => grants.some(({ schema, object }) => schema === database && object !== '*'));
}
