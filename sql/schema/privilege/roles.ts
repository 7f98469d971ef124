/** Roles: which ones an account has, which a login activates, and how they inherit from each other. */

import type { Ts } from '../../../base/index.ts';
import { quoteAccount } from '../../../parser/index.ts';
import type { Account, Accounts } from './account-store.ts';
import { globalPrivileges } from './granted.ts';

/** The current values of the server's role variables. */
export interface RoleSettings {
  /** mandatory_roles, which are granted to every account. */
  mandatoryRoles(): string;
  /** The persisted value of mandatory_roles at an earlier time. Other values have no history. */
  mandatoryRolesAt(ts: Ts): Promise<string>;
  /** activate_all_roles_on_login. */
  activatesAll(): boolean;
}

const ROLE_NAME =
  /^\s*(?:`((?:[^`]|``)*)`|'([^']*)'|"([^"]*)"|([^@,\s]*))\s*(?:@\s*(?:`((?:[^`]|``)*)`|'([^']*)'|"([^"]*)"|([^,\s]*)))?\s*(?:,|$)/;

/** Parses mandatory_roles into user@host names. It stops at the first invalid entry. */
export function parseRoleList(text: string): readonly string[] {
  const roles: string[] = [];
  let rest = text;
  while (rest.trim() !== '') {
    const match = ROLE_NAME.exec(rest);
    if (match === null) break;
    const user = match[1]?.replaceAll('``', '`') ?? match[2] ?? match[3] ?? match[4] ?? '';
    const host = match[5]?.replaceAll('``', '`') ?? match[6] ?? match[7] ?? match[8] ?? '%';
    if (user !== '') roles.push(`${user}@${host}`);
    rest = rest.slice(match[0].length);
  }
  return roles;
}

/** user@host of the roles that an account may activate. */
export function grantedRoles(account: Account | undefined, settings: RoleSettings): readonly string[] {
  const own = account?.roles.map(({ role }) => role) ?? [];
  const mandatory = settings.mandatoryRoles();
  return mandatory === '' ? own : [...new Set([...own, ...parseRoleList(mandatory)])];
}

/** The account's default roles, or all with activate_all_roles_on_login. A mandatory role is not active by itself. */
export function rolesAtLogin(account: Account, settings: RoleSettings): readonly string[] {
  const granted = grantedRoles(account, settings);
  if (settings.activatesAll()) return granted;
  return granted.filter((role) => account.defaultRoles.includes(role));
}

/** The accounts of these roles and of the roles granted to them. */
export function withInherited(store: Accounts, roles: readonly string[]): readonly Account[] {
  const reached = new Map<string, Account>();
  const pending = [...roles];
  for (let name = pending.pop(); name !== undefined; name = pending.pop()) {
    const account = reached.has(name) ? undefined : store.getByName(name);
    if (account === undefined) continue;
    reached.set(name, account);
    for (const { role } of account.roles) pending.push(role);
  }
  return [...reached.values()];
}

/** Whether the role holds SYSTEM_USER, itself or through another role. */
export function isSystemRole(store: Accounts, role: string): boolean {
  return globalPrivileges(withInherited(store, [role])).has('SYSTEM_USER');
}

/** CURRENT_ROLE(). */
export function roleListText(roles: readonly string[]): string {
  if (roles.length === 0) return 'NONE';
  return roles
    .map((role) => quoteAccount(role))
    .sort()
    .join(',');
}
