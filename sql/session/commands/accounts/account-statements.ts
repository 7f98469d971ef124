/**
 * CREATE, ALTER, DROP and RENAME USER, role statements, GRANT, REVOKE and SET PASSWORD. Changes are stored in the
 * AccountStore.
 */

import type { ValueOrPromise } from '../../../../base/index.ts';
import { type SqlError, sqlErrors } from '../../../../engine/index.ts';
import type {
  AccountName,
  AlterUser,
  CreateUser,
  DropUser,
  GrantPrivileges,
  GrantRoles,
  Privilege,
  RenameUser,
  RevokePrivileges,
  RevokeRoles,
  RoleStatement,
  SetDefaultRole,
  SetPassword,
  SetRole,
  UserSpecification,
} from '../../../../parser/index.ts';
import { unloggedMarker } from '../../../schema/catalog/binlog-records.ts';
import { withOptions } from '../../../schema/privilege/account-options.ts';
import type { AccountEdit } from '../../../schema/privilege/account-store.ts';
import { type Account, accountName, identityOf, newAccount } from '../../../schema/privilege/account-store.ts';
import {
  addGrant,
  checkGrantable,
  type GrantLevel,
  levelOf,
  removeGrant,
  routineOf,
} from '../../../schema/privilege/grants.ts';
import { listedDynamicPrivileges } from '../../../schema/privilege/privilege-names.ts';
import { grantedRoles, roleListText, withInherited } from '../../../schema/privilege/roles.ts';
import type { Session, SessionWith } from '../../state/session.ts';
import { roleSettings } from '../../variables/role-settings.ts';
import { type CommandResult, type Commands, handlerOf } from '../command.ts';
import { statementTextLogger } from '../logged-statements.ts';
import { requireGroup } from '../resource-groups.ts';
import { addNote, addWarning } from '../rows.ts';
import { accountText } from './account-binlog-text.ts';
import {
  checkAccountClausesOfGrant,
  checkIgnoredAccountClauses,
  refusePartialRevoke,
} from './account-compatibility.ts';
import {
  type AccountChange,
  type AccountStatement,
  keyOfAccount,
  resolveAccount,
  specificationOf,
} from './account-names.ts';
import {
  changeTimeMs,
  hashForSkippedAccount,
  withFirstPassword,
  withNextPassword,
  withPasswordInHistory,
} from './account-passwords.ts';
import { checkDefinerUse } from './definer-accounts.ts';
import { generatedPasswordRows, withRandomPasswords } from './random-passwords.ts';

const accountHandler = handlerOf(runAccountStatement);

export const ACCOUNT_COMMANDS = {
  'create-user': accountHandler,
  'alter-user': accountHandler,
  'drop-user': accountHandler,
  'rename-user': accountHandler,
  'create-role': accountHandler,
  'drop-role': accountHandler,
  grant: accountHandler,
  revoke: accountHandler,
  'grant-roles': accountHandler,
  'revoke-roles': accountHandler,
  'grant-proxy': accountHandler,
  'revoke-proxy': accountHandler,
  'set-password': accountHandler,
  'set-role': handlerOf(setRole),
  'set-default-role': accountHandler,
} satisfies Commands<SessionWith<'accounts' | 'resources'>>;

type Changes = Map<string, Account | undefined>;

/** Each statement commits the open transaction and changes all its accounts or none. */
async function runAccountStatement(
  session: SessionWith<'accounts' | 'resources'>,
  statement: AccountChange,
  source: Buffer,
): Promise<CommandResult | undefined> {
  checkIgnoredAccountClauses(session, statement);
  const group = 'options' in statement ? statement.options.resourceGroup : undefined;
  if (group !== undefined) requireGroup(session, group);
  const { serverLocks } = session.planner.catalog.locks;
  const { complete, made } = withRandomPasswords(session, statement);
  const changes = await serverLocks.runDdl(session.locks.patience, () => changeAccounts(session, complete, source));
  const reported = made.filter(({ account }) => changes.has(keyOfAccount(session, account)));
  return reported.length === 0 ? undefined : generatedPasswordRows(session, reported);
}

async function accountEditOf(
  session: SessionWith<'accounts'>,
  statement: AccountChange,
  source: Buffer,
): Promise<AccountEdit> {
  if (ownPasswordChangeOf(session, statement) === undefined) session.login.limits?.checkPassword();
  for (const name of statement.kind === 'alter-user' ? [] : targetAccounts(statement))
    checkDefinerUse(session, operationOf(statement), resolveAccount(session, name));
  const changes: Changes = new Map();
  await collectChanges(session, statement, changes);
  const hashOf = (given: UserSpecification): string => authenticationOf(session, given, changes);
  const text = accountText(session, statement, source, hashOf);
  const writeLog = statementTextLogger(session, text) ?? unloggedMarker(session.state.changeNotes);
  return { changes: [...changes], writeLog };
}

async function changeAccounts(
  session: SessionWith<'accounts'>,
  statement: AccountChange,
  source: Buffer,
): Promise<Changes> {
  const edit = await session.server.accounts.change(() => accountEditOf(session, statement, source));
  const changes: Changes = new Map(edit.changes);
  const own = changes.get(session.login.account);
  const isRenewed = own?.expired === false && ownPasswordChangeOf(session, statement) !== undefined;
  if (session.login.limits !== undefined && isRenewed) session.login.limits.isExpired = false;
  return changes;
}

function collectChanges(
  session: SessionWith<'accounts'>,
  statement: AccountChange,
  changes: Changes,
): ValueOrPromise<void> {
  switch (statement.kind) {
    case 'create-user':
      return createUsers(session, statement, changes);
    case 'alter-user':
      return alterUsers(session, statement, changes);
    case 'drop-user':
    case 'drop-role':
      return dropAccounts(session, statement, changes);
    case 'rename-user':
      return renameUsers(session, statement, changes);
    case 'create-role':
      return createRoles(session, statement, changes);
    case 'set-password':
      return setPassword(session, statement, changes);
    case 'grant':
      return grantPrivileges(session, statement, changes);
    case 'revoke':
      return revokePrivileges(session, statement, changes);
    case 'grant-roles':
    case 'revoke-roles':
      return changeRoles(session, statement, changes);
    case 'set-default-role':
      return setDefaultRoles(session, statement, changes);
    case 'grant-proxy':
    case 'revoke-proxy':
      return addWarning(session, sqlErrors.notSupportedYet('proxy users; the statement has no effect'));
  }
}

/** Returns the statement's name for error messages, such as `DROP USER`. */
function operationOf({ kind }: AccountChange): string {
  return kind.replace('-', ' ').toUpperCase();
}

/** Returns the accounts that the statement creates, alters, renames or drops. */
function targetAccounts(statement: AccountChange): readonly AccountName[] {
  switch (statement.kind) {
    case 'create-user':
    case 'alter-user':
      return statement.users.map(({ account }) => account);
    case 'drop-user':
      return statement.accounts;
    case 'rename-user':
      return statement.renames.flatMap(({ from, to }) => [from, to]);
    case 'create-role':
    case 'drop-role':
      return statement.roles;
    default:
      return [];
  }
}

// ---- names ----------------------------------------------------------------------------------------------------------

/** Formats an account as error messages show it: 'user'@'host'. */
function quotedName(session: Session, name: AccountName): string {
  const { user, host } = resolveAccount(session, name);
  return `'${user}'@'${host}'`;
}

function pendingAccount(session: SessionWith<'accounts'>, changes: Changes, key: string): Account | undefined {
  return changes.has(key) ? changes.get(key) : session.server.accounts.getByName(key);
}

/**
 * Returns the accounts that CREATE skips because they exist, or that another operation skips because they do not, and
 * adds a note for each. Without IF [NOT] EXISTS, throws error 1396 listing them.
 */
function skippedAccounts(
  session: SessionWith<'accounts'>,
  statement: AccountChange,
  conditional: boolean,
): readonly AccountName[] {
  const operation = operationOf(statement);
  const creates = operation.startsWith('CREATE');
  const exists = (name: AccountName) => session.server.accounts.getByName(keyOfAccount(session, name)) !== undefined;
  const skipped = targetAccounts(statement).filter((name) => exists(name) === creates);
  const quoted = skipped.map((name) => quotedName(session, name));
  if (skipped.length > 0 && !conditional) throw sqlErrors.cannotUser(operation, quoted.join(','));
  const [errno, state] = creates ? [3163, 'already exists'] : [3162, 'does not exist'];
  for (const name of quoted) addNote(session, { errno, message: `Authorization ID ${name} ${state}.` });
  return skipped;
}

// ---- users ----------------------------------------------------------------------------------------------------------

/** Returns the part of the statement that sets the password of the session's own account, if any. */
function ownPasswordChangeOf(session: Session, statement: AccountStatement): UserSpecification | undefined {
  const named = statement.kind === 'alter-user' ? statement.users : [];
  return (statement.kind === 'set-password' ? [specificationOf(statement)] : named).find(
    ({ account, password, authenticationString }) =>
      (password ?? authenticationString) !== undefined && keyOfAccount(session, account) === session.login.account,
  );
}

/**
 * Returns the account's new hash. For an account that IF NOT EXISTS left unchanged, computes the hash that it would
 * have had.
 */
function authenticationOf(session: Session, given: UserSpecification, changes: Changes): string {
  const { user, host } = resolveAccount(session, given.account);
  const account = changes.get(accountName(user, host));
  return account?.authentication ?? hashForSkippedAccount(session, newAccount(user, host), given);
}

async function createUsers(session: SessionWith<'accounts'>, statement: CreateUser, changes: Changes): Promise<void> {
  const existing = new Set(skippedAccounts(session, statement, statement.ifNotExists));
  for (const given of statement.users) {
    if (existing.has(given.account)) continue;
    // Hashing a password takes milliseconds.
    await session.planRunner.yieldIfDue();
    const { user, host } = resolveAccount(session, given.account);
    const identified = withFirstPassword(session, newAccount(user, host), given);
    const account = withPasswordInHistory(session, withOptions(identified, statement.options, changeTimeMs(session)));
    const defaultRoles = requireExistingRoles(session, statement.defaultRoles, changes, sqlErrors.noSuchAuthid);
    const roles = defaultRoles.map((role) => ({ role, adminOption: false }));
    changes.set(accountName(user, host), { ...account, roles, defaultRoles });
  }
}

async function alterUsers(session: SessionWith<'accounts'>, statement: AlterUser, changes: Changes): Promise<void> {
  skippedAccounts(session, statement, statement.ifExists);
  for (const given of statement.users) {
    await session.planRunner.yieldIfDue();
    const key = keyOfAccount(session, given.account);
    const account = pendingAccount(session, changes, key);
    if (account === undefined) continue;
    const next = withOptions(await withNextPassword(session, account, given), statement.options, changeTimeMs(session));
    const changed = next.authentication === account.authentication ? next : withPasswordInHistory(session, next);
    const { defaultRoles } = statement;
    const roles = defaultRoles === undefined ? changed.defaultRoles : selectedRoles(session, changed, defaultRoles);
    changes.set(key, { ...changed, defaultRoles: roles });
  }
}

function dropAccounts(session: SessionWith<'accounts'>, statement: DropUser | RoleStatement, changes: Changes): void {
  const conditional = statement.kind === 'drop-user' ? statement.ifExists : statement.conditional;
  const missing = skippedAccounts(session, statement, conditional);
  for (const name of targetAccounts(statement))
    if (!missing.includes(name)) changes.set(keyOfAccount(session, name), undefined);
  revokeDroppedRoles(session, changes);
}

/** Revokes dropped roles from all accounts, so that a new account of the same name is not granted implicitly. */
function revokeDroppedRoles(session: SessionWith<'accounts'>, changes: Changes): void {
  const gone = new Set([...changes].filter(([, account]) => account === undefined).map(([key]) => key));
  for (const { user, host } of session.server.accounts.all()) {
    const key = accountName(user, host);
    const account = pendingAccount(session, changes, key);
    if (account?.roles.some(({ role }) => gone.has(role)) !== true) continue;
    const roles = account.roles.filter(({ role }) => !gone.has(role));
    changes.set(key, { ...account, roles, defaultRoles: account.defaultRoles.filter((role) => !gone.has(role)) });
  }
}

function renameUsers(session: SessionWith<'accounts'>, statement: RenameUser, changes: Changes): void {
  const roles = rolesInUse(session);
  for (const { from, to } of statement.renames) {
    const account = pendingAccount(session, changes, keyOfAccount(session, from));
    if ([from, to].some((name) => roles.has(keyOfAccount(session, name)))) throw sqlErrors.renameRole();
    const target = resolveAccount(session, to);
    const key = accountName(target.user, target.host);
    if (account === undefined || pendingAccount(session, changes, key) !== undefined) {
      throw sqlErrors.cannotUser('RENAME USER', quotedName(session, from));
    }
    changes.set(keyOfAccount(session, from), undefined);
    changes.set(key, { ...account, ...target, id: identityOf(account) });
  }
}

/** Returns the accounts that have been granted to another account as a role. */
function rolesInUse(session: SessionWith<'accounts'>): ReadonlySet<string> {
  return new Set(session.server.accounts.all().flatMap(({ roles }) => roles.map(({ role }) => role)));
}

async function setPassword(session: SessionWith<'accounts'>, statement: SetPassword, changes: Changes): Promise<void> {
  const given = specificationOf(statement);
  const key = keyOfAccount(session, given.account);
  const account = pendingAccount(session, changes, key);
  if (account === undefined) throw sqlErrors.passwordNoMatch();
  changes.set(key, withPasswordInHistory(session, await withNextPassword(session, account, given)));
}

// ---- roles ----------------------------------------------------------------------------------------------------------

function createRoles(session: SessionWith<'accounts'>, statement: RoleStatement, changes: Changes): void {
  const existing = skippedAccounts(session, statement, statement.conditional);
  for (const name of statement.roles) {
    if (existing.includes(name)) continue;
    const { user, host } = resolveAccount(session, name);
    changes.set(accountName(user, host), { ...newAccount(user, host), isRole: true, locked: true, expired: true });
  }
}

function changeRoles(session: SessionWith<'accounts'>, statement: GrantRoles | RevokeRoles, changes: Changes): void {
  const grants = statement.kind === 'grant-roles';
  const keys = requireExistingRoles(session, statement.roles, changes);
  for (const name of grants ? statement.to : statement.from) {
    const key = keyOfAccount(session, name);
    const account = pendingAccount(session, changes, key);
    if (account === undefined) throw sqlErrors.unknownAuthid(roleListText([key]));
    if (grants) rejectRoleCycle(session, key, keys);
    const others = account.roles.filter(({ role }) => !keys.includes(role));
    const added = grants ? keys.map((role) => ({ role, adminOption: statement.adminOption })) : [];
    const defaultRoles = grants ? account.defaultRoles : account.defaultRoles.filter((role) => !keys.includes(role));
    changes.set(key, { ...account, roles: [...others, ...added], defaultRoles });
  }
}

/** Throws 4027 if one of the roles is the grantee, or has the grantee as a role. */
function rejectRoleCycle({ server }: SessionWith<'accounts'>, grantee: string, roles: readonly string[]): void {
  for (const role of roles) {
    const isLoop = withInherited(server.accounts, [role]).some(({ user, host }) => accountName(user, host) === grantee);
    if (isLoop) throw sqlErrors.roleLoop(roleListText([grantee]), roleListText([role]));
  }
}

/** Returns user@host for each role. Throws the error from `missing` for the first one that does not exist. */
function requireExistingRoles(
  session: SessionWith<'accounts'>,
  roles: readonly AccountName[],
  changes: Changes,
  missing: (account: string) => SqlError = sqlErrors.unknownAuthid,
): readonly string[] {
  const keys = roles.map((role) => keyOfAccount(session, role));
  const unknown = keys.find((key) => pendingAccount(session, changes, key) === undefined);
  if (unknown !== undefined) throw missing(roleListText([unknown]));
  return keys;
}

/** Sets the session's active roles. Throws error 3530. */
function setRole(session: Session, { roles }: SetRole): void {
  const { access } = session;
  // Roles that a stored program activates for its definer end with the program.
  session.programs.definers.clear();
  const keys = (names: readonly AccountName[]): readonly string[] => names.map((role) => keyOfAccount(session, role));
  if (roles.kind === 'roles') {
    access.activateRoles(keys(roles.roles));
  } else if (roles.kind === 'all') {
    const except = keys(roles.except);
    access.activateRoles(access.grantedRoles().filter((role) => !except.includes(role)));
  } else {
    access.activateRoles(roles.kind === 'none' ? [] : undefined);
  }
}

/** Throws 3530 for a role that the account does not have. */
function selectedRoles(session: Session, account: Account, selection: SetDefaultRole['roles']): readonly string[] {
  if (selection.kind === 'roles') {
    const keys = selection.roles.map((role) => keyOfAccount(session, role));
    const granted = grantedRoles(account, roleSettings(session.server));
    const missing = keys.find((key) => !granted.includes(key));
    if (missing === undefined) return keys;
    throw sqlErrors.roleNotGranted(roleListText([missing]), roleListText([accountName(account.user, account.host)]));
  }
  if (selection.kind !== 'all') return [];
  const except = selection.except.map((role) => keyOfAccount(session, role));
  return account.roles.map(({ role }) => role).filter((role) => !except.includes(role));
}

function setDefaultRoles(session: SessionWith<'accounts'>, statement: SetDefaultRole, changes: Changes): void {
  for (const name of statement.accounts) {
    const key = keyOfAccount(session, name);
    const account = pendingAccount(session, changes, key);
    if (account === undefined) throw sqlErrors.cannotUser('SET DEFAULT ROLE', quotedName(session, name));
    changes.set(key, { ...account, defaultRoles: selectedRoles(session, account, statement.roles) });
  }
}

// ---- privileges -----------------------------------------------------------------------------------------------------

function grantPrivileges(session: SessionWith<'accounts'>, statement: GrantPrivileges, changes: Changes): void {
  const level = levelOf(statement.on, session.state.database);
  checkGrantable(level, statement.privileges);
  checkGrantTarget(session, level, statement.privileges);
  for (const given of statement.to) {
    const key = keyOfAccount(session, given.account);
    const account = pendingAccount(session, changes, key);
    if (account === undefined) throw sqlErrors.cantCreateUserWithGrant();
    checkAccountClausesOfGrant(session, statement, given, account);
    changes.set(key, {
      ...account,
      grants: addGrant(account.grants, level, statement.privileges, statement.grantOption),
    });
  }
}

/**
 * Checks that the object of a GRANT exists. A missing table is allowed only if CREATE is granted. Throws errors 1054
 * and 1146.
 */
function checkGrantTarget(session: Session, level: GrantLevel, privileges: readonly Privilege[]): void {
  if (level.schema === '*' || level.object === '*') return;
  const { planner } = session;
  const schema = planner.schema().withoutTemporaryTables;
  const routine = routineOf(level.object);
  if (routine !== undefined) {
    const kind = routine.type === 'PROCEDURE' ? 'procedure' : 'function';
    if (schema.program(kind, level.schema, routine.name) !== undefined) return;
    throw sqlErrors.spDoesNotExist(routine.type, routine.name);
  }
  const table = schema.table(level.schema, level.object) ?? schema.virtualTable(level.schema, level.object)?.info;
  if (table === undefined) {
    if (privileges.some(({ name }) => name === 'CREATE' || name.startsWith('ALL'))) return;
    throw sqlErrors.noSuchTable(level.schema, level.object);
  }
  const known = new Set(table.columns.map(({ name }) => name.toLowerCase()));
  for (const { name } of privileges.flatMap(({ columns }) => columns)) {
    if (!known.has(name.toLowerCase())) throw sqlErrors.badField(name, level.object);
  }
}

function revokePrivileges(session: SessionWith<'accounts'>, statement: RevokePrivileges, changes: Changes): void {
  const level = statement.on && levelOf(statement.on, session.state.database);
  const listed = listedDynamicPrivileges(String(session.state.variables.getByName('version')));
  if (level !== undefined) checkGrantable(level, statement.privileges);
  for (const name of statement.from) {
    const key = keyOfAccount(session, name);
    const account = pendingAccount(session, changes, key);
    if (account === undefined) {
      const { user, host } = resolveAccount(session, name);
      if (!statement.ignoreUnknownUser) throw sqlErrors.nonexistingGrant(user, host);
      addWarning(session, sqlErrors.noSuchAuthid(user));
      continue;
    }
    if (level !== undefined) refusePartialRevoke(session, statement, level, account);
    const grants = level === undefined ? [] : removeGrant(account.grants, level, statement.privileges, listed);
    if (grants !== undefined) {
      changes.set(key, { ...account, grants });
      continue;
    }
    const error = noSuchGrant(account, level);
    if (!statement.ifExists) throw error;
    addWarning(session, error);
  }
}

function noSuchGrant({ user, host }: Account, level: GrantLevel | undefined): SqlError {
  if (level === undefined || level.object === '*') return sqlErrors.nonexistingGrant(user, host);
  const routine = routineOf(level.object);
  if (routine !== undefined) return sqlErrors.nonexistingRoutineGrant(user, host, routine.name);
  return sqlErrors.nonexistingTableGrant(user, host, level.object);
}
