/** MariaDB and MySQL 5.7 change passwords, REQUIRE and resource limits with GRANT too. In Shoal, only ALTER USER does. */

import {
  DEFAULT_PARSER_MODE,
  type ParseOptions,
  parse,
  quoteAccount,
  quoteStringFor,
  type UserSpecification,
} from '../../../parser/index.ts';
import { optionTexts } from '../../session/commands/accounts/account-binlog-text.ts';
import type { StatementToApply } from './applier-filter.ts';

/** Puts an ALTER USER before a GRANT that has such clauses. It has the same effect if it runs again after a crash. */
export function withAccountChange(grant: StatementToApply, parsing: ParseOptions): readonly StatementToApply[] {
  const statement = parse(grant.text, parsing);
  if (statement.kind !== 'grant') return [grant];
  const quote = (text: string): string => quoteStringFor(parsing.sqlMode ?? DEFAULT_PARSER_MODE, text);
  const options = optionTexts(statement.accountOptions);
  const users = statement.to.flatMap((user) => {
    const credentials = credentialsText(user, quote);
    if (credentials === '' && options.length === 0) return [];
    return `${user.account.kind === 'account' ? quoteAccount(user.account) : 'CURRENT_USER'}${credentials}`;
  });
  if (users.length === 0) return [grant];
  return [{ ...grant, text: Buffer.from(['ALTER USER', users.join(', '), ...options].join(' ')) }, grant];
}

function credentialsText(
  { plugin, password, authenticationString: hash }: UserSpecification,
  quote: (text: string) => string,
): string {
  if (hash !== undefined)
    return ` IDENTIFIED WITH ${quote(plugin ?? 'mysql_native_password')} AS X'${Buffer.from(hash).toString('hex')}'`;
  const method = plugin === undefined ? '' : ` WITH ${quote(plugin)}`;
  const secret = password === undefined ? '' : ` BY ${quote(password)}`;
  return method === '' && secret === '' ? '' : ` IDENTIFIED${method}${secret}`;
}
