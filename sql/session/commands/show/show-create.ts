/** SHOW CREATE … and SHOW GRANTS. */

import { chain, type ValueOrPromise } from '../../../../base/index.ts';
import { sqlErrors } from '../../../../engine/index.ts';
import {
  type AccountName,
  NONRESERVED_WORDS,
  quoteAnsiIdentifier,
  RESERVED_WORDS,
  type ShowTarget,
  type TableName,
  unquoteName,
} from '../../../../parser/index.ts';
import { createUserText } from '../../../schema/privilege/account-options.ts';
import { type Account, accountName } from '../../../schema/privilege/account-store.ts';
import { showGrantsLines } from '../../../schema/privilege/grants.ts';
import { listedDynamicPrivileges } from '../../../schema/privilege/privilege-names.ts';
import { parseRoleList, roleListText, withInherited } from '../../../schema/privilege/roles.ts';
import { givenOrCurrentDatabase } from '../../../statement/default-database.ts';
import { ACCOUNT_DUMP_TABLE } from '../../state/locked-tables.ts';
import type { Session, SessionWith } from '../../state/session.ts';
import type { ShowCreateResult } from '../../state/statement-planner.ts';
import { keyOfAccount, resolveAccount } from '../accounts/account-names.ts';
import { showCreatePolicy } from '../change-policies.ts';
import type { CommandResult } from '../command.ts';
import { showCreateGroup } from '../resource-groups.ts';
import { definitionColumn, textColumn } from '../rows.ts';
import { accountDumpText, dumpsSystemDatabase } from './dumped-grant-tables.ts';
import { showEngineStatus } from './show-engine-status.ts';
import { showWithoutQuery } from './show-fixed.ts';
import { showProgram } from './show-programs.ts';

type ShowCreateSession = SessionWith<'accounts' | 'deadlocks' | 'gateways' | 'processes' | 'resources'>;

const MEDIUMTEXT_LENGTH = 16_777_215;

/** Any other SHOW statement is passed on to `showWithoutQuery`. */
export function showCreate(session: ShowCreateSession, what: ShowTarget): ValueOrPromise<CommandResult> {
  switch (what.kind) {
    case 'create table':
    case 'create view':
      return runShowCreateTable(session, what.table, what.kind);
    case 'create database': {
      const { name } = what.database;
      const text = session.planner.showCreateDatabase(name, what.ifNotExists);
      return { columns: [textColumn('Database', 64), textColumn('Create Database', 1024)], rows: [[name, text]] };
    }
    case 'create resource group':
      return showCreateGroup(session, what.name);
    case 'create placement policy':
      return showCreatePolicy(session, what.policy.name);
    case 'create user': {
      const account = requireAccount(session, what.account, (user, host) =>
        sqlErrors.cannotUser('SHOW CREATE USER', `'${user}'@'${host}'`),
      );
      const title = `CREATE USER for ${account.user}@${account.host}`;
      return { columns: [textColumn(title, 1024)], rows: [[createUserText(account)]] };
    }
    case 'grants': {
      const account = requireAccount(session, what.account, sqlErrors.nonexistingGrant);
      const title = `Grants for ${account.user}@${account.host}`;
      const listed = listedDynamicPrivileges(String(session.state.variables.getByName('version')));
      const lines = showGrantsLines(
        withMandatoryRoles(session, account),
        rolesForShowGrants(session, account, what),
        listed,
      );
      return { columns: [textColumn(title, 1024)], rows: lines.map((text) => [text]) };
    }
    case 'create procedure':
      return showProgram(session, 'procedure', what.name);
    case 'create function':
      return showProgram(session, 'function', what.name);
    case 'create trigger':
      return showProgram(session, 'trigger', what.name);
    case 'create event':
      return showProgram(session, 'event', what.name);
    case 'engine':
      if (what.about === 'status' && what.engine.toLowerCase() === 'innodb') return showEngineStatus(session);
      return showWithoutQuery(session, what);
    default:
      return showWithoutQuery(session, what);
  }
}

function withMandatoryRoles(session: Session, account: Account): Account {
  const text = String(session.functions.systemVariable('global', 'mandatory_roles').value ?? '');
  if (text === '' || account.isRole) return account;
  const others = parseRoleList(text).filter((role) => !account.roles.some((granted) => granted.role === role));
  return { ...account, roles: [...account.roles, ...others.map((role) => ({ role, adminOption: false }))] };
}

/**
 * Returns the roles whose privileges SHOW GRANTS includes: those in USING, or else the active roles for the current
 * user. Throws error 3530.
 */
function rolesForShowGrants(
  session: SessionWith<'accounts'>,
  account: Account,
  { account: name, using }: ShowTarget & { readonly kind: 'grants' },
): readonly Account[] {
  const { accounts } = session.server;
  const isOwn = name === undefined || name.kind === 'current-user';
  if (using.length === 0) return isOwn ? withInherited(accounts, session.access.activeRoles()) : [];
  const roles = using.map((role) => keyOfAccount(session, role));
  const missing = roles.find((role) => !account.roles.some((granted) => granted.role === role));
  if (missing !== undefined) {
    throw sqlErrors.roleNotGranted(roleListText([missing]), roleListText([accountName(account.user, account.host)]));
  }
  return withInherited(accounts, roles);
}

function requireAccount(
  session: SessionWith<'accounts'>,
  name: AccountName | undefined,
  missing: (user: string, host: string) => Error,
): Account {
  const { user, host } = resolveAccount(session, name ?? { kind: 'current-user' });
  const account = session.server.accounts.get(user, host);
  if (account === undefined) throw missing(user, host);
  return account;
}

function runShowCreateTable(
  session: Session,
  table: TableName,
  wanted: 'create table' | 'create view',
): ValueOrPromise<CommandResult> {
  const { planner, state } = session;
  const database = givenOrCurrentDatabase(table.schema, state.database);
  const columns = [textColumn('Table', 64), textColumn('Create Table', MEDIUMTEXT_LENGTH)];
  if (wanted === 'create table' && table.name.name === ACCOUNT_DUMP_TABLE && dumpsSystemDatabase(session, database))
    return accountDumpText(session).then((text) => ({ columns, rows: [[ACCOUNT_DUMP_TABLE, text]] }));
  const dialect = state.variables.getByName('shoal_cdc_mode') === 1 ? 'cdc' : 'shoal';
  return chain(
    planner.showCreateTable(database, table.name.name, state.database, state.timeZone, dialect),
    (create) => {
      if (create.kind === 'view') {
        session.access.check([{ kind: 'table', database, table: table.name.name, privileges: ['SHOW VIEW'] }]);
        return createViewResult(table.name.name, create);
      }
      if (wanted === 'create view') throw sqlErrors.wrongObject(database, table.name.name, 'VIEW');
      return { columns, rows: [[table.name.name, requoteIdentifiers(session, create.text)]] };
    },
  );
}

const KEYWORDS: ReadonlySet<string> = new Set([...RESERVED_WORDS, ...NONRESERVED_WORDS]);
const QUOTED_TOKEN = /'(?:[^'\\]|\\[\s\S]|'')*'|`((?:[^`]|``)*)`/g;
const UNQUOTED_IDENTIFIER = /^(?!\d+$)[\w$\u0080-\uffff]+$/;

/**
 * Requotes identifiers for the session: with double quotes under ANSI_QUOTES, and unquoted where possible if
 * `sql_quote_show_create` is off.
 */
function requoteIdentifiers(session: Session, text: string): string {
  const variable = (name: string) => String(session.functions.systemVariable('session', name).value);
  const isAnsi = variable('sql_mode').includes('ANSI_QUOTES');
  const mayBeBare = variable('sql_quote_show_create') === '0';
  if (!isAnsi && !mayBeBare) return text;
  return text.replace(QUOTED_TOKEN, (whole: string, quoted: string | undefined) => {
    if (quoted === undefined) return whole;
    const name = unquoteName(whole);
    if (mayBeBare && UNQUOTED_IDENTIFIER.test(name) && !KEYWORDS.has(name.toUpperCase())) return name;
    return isAnsi ? quoteAnsiIdentifier(name) : whole;
  });
}

function createViewResult(name: string, create: ShowCreateResult & { kind: 'view' }): CommandResult {
  const { text, characterSetClient, collationConnection } = create;
  const columns = [
    textColumn('View', 64),
    definitionColumn('Create View', MEDIUMTEXT_LENGTH, text, characterSetClient),
    textColumn('character_set_client', 32),
    textColumn('collation_connection', 64),
  ];
  return { columns, rows: [[name, text, characterSetClient, collationConnection]] };
}
