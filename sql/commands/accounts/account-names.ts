/** Statements about accounts, and whom their names mean. */

import type {
  AccountName,
  AlterUser,
  CreateUser,
  DropUser,
  GrantPrivileges,
  GrantRoles,
  ProxyStatement,
  RenameUser,
  RevokePrivileges,
  RevokeRoles,
  RoleStatement,
  SetDefaultRole,
  SetPassword,
  SetRole,
  UserSpecification,
} from '../../../parser/index.ts';
import { splitAccountName } from '../../privilege/account-store.ts';
import type { Session } from '../../session/session.ts';

export type AccountStatement =
  | CreateUser
  | AlterUser
  | DropUser
  | RenameUser
  | RoleStatement
  | GrantPrivileges
  | RevokePrivileges
  | GrantRoles
  | RevokeRoles
  | ProxyStatement
  | SetPassword
  | SetRole
  | SetDefaultRole;

/** user and host of a name; in a stored program, the current user may be its definer. */
export function resolveAccount(session: Session, name: AccountName): { readonly user: string; readonly host: string } {
  if (name.kind === 'account') return { user: name.user, host: name.host.toLowerCase() };
  const [user, host] = splitAccountName(session.currentAccount);
  return { user, host };
}

/** What ALTER USER would say for it. */
export function specificationOf({ account, password, replace, retainCurrent }: SetPassword): UserSpecification {
  return {
    account: account ?? { kind: 'current-user' },
    plugin: undefined,
    password,
    randomPassword: password === undefined,
    authenticationString: undefined,
    replace,
    retainCurrent,
    discardOld: false,
    hasMoreFactors: false,
  };
}
