/** BY RANDOM PASSWORD and TO RANDOM. The server generates the password and returns it to the client once. */

import { fieldTypes } from '../../../../engine/index.ts';
import type { AccountName, UserSpecification } from '../../../../parser/index.ts';
import type { Session } from '../../state/session.ts';
import type { CommandResult } from '../command.ts';
import { resultColumn, textColumn } from '../rows.ts';
import { type AccountChange, resolveAccount, specificationOf } from './account-names.ts';
import { randomPassword } from './account-passwords.ts';

interface GeneratedPassword {
  readonly account: AccountName;
  readonly password: string;
}

const GENERATED_PASSWORD_COLUMNS = [
  textColumn('user', 32),
  textColumn('host', 255),
  textColumn('generated password', 255),
  resultColumn('auth_factor', fieldTypes.bigint({ unsigned: true })),
];

/** Generates the passwords. `complete` is the statement as if the client had specified them. */
export function withRandomPasswords(
  session: Session,
  statement: AccountChange,
): { readonly complete: AccountChange; readonly made: readonly GeneratedPassword[] } {
  const made: GeneratedPassword[] = [];
  const completed = (given: UserSpecification): UserSpecification => {
    if (!given.randomPassword) return given;
    const password = randomPassword(session);
    made.push({ account: given.account, password });
    return { ...given, password, randomPassword: false };
  };
  if (statement.kind === 'set-password')
    return { complete: { ...statement, password: completed(specificationOf(statement)).password }, made };
  if (statement.kind !== 'create-user' && statement.kind !== 'alter-user') return { complete: statement, made };
  return { complete: { ...statement, users: statement.users.map(completed) }, made };
}

export function generatedPasswordRows(session: Session, made: readonly GeneratedPassword[]): CommandResult {
  const rows = made.map(({ account, password }) => {
    const { user, host } = resolveAccount(session, account);
    return [user, host, password, 1];
  });
  return { columns: GENERATED_PASSWORD_COLUMNS, rows };
}
