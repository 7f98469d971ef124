/** The types of account statements, and the resolution of the account names in them. */

import type {
  AccountName,
  AlterUser,
  CreateUser,
  DropUser,
  GrantPrivileges,
  GrantRoles,
  ProxyGrantStatement,
  RenameUser,
  RevokePrivileges,
  RevokeRoles,
  RoleStatement,
  SetDefaultRole,
  SetPassword,
  SetRole,
  UserSpecification,
} from '../../../../parser/index.ts';
import { accountName, splitAccountName } from '../../../schema/privilege/account-store.ts';
import type { Session } from '../../state/session.ts';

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
  | ProxyGrantStatement
  | SetPassword
  | SetRole
  | SetDefaultRole;

/** A statement that changes stored accounts. */
export type AccountChange = Exclude<AccountStatement, SetRole>;

/** Returns the user and host of an account name. In a stored program, CURRENT_USER may be the definer. */
export function resolveAccount(session: Session, name: AccountName): { readonly user: string; readonly host: string } {
  if (name.kind === 'account') return { user: name.user, host: name.host.toLowerCase() };
  const [user, host] = splitAccountName(session.currentAccount);
  return { user, host };
}

/** Converts SET PASSWORD to the equivalent ALTER USER specification. */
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

export function keyOfAccount(session: Session, name: AccountName): string {
  const { user, host } = resolveAccount(session, name);
  return accountName(user, host);
}
