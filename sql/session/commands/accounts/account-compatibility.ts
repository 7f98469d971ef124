/** Reports the clauses of account statements that Shoal parses but does not enforce. */

import { sqlErrors } from '../../../../engine/index.ts';
import { reportIgnored } from '../../../statement/compatibility.ts';
import type { Session } from '../../state/session.ts';
import type { AccountStatement } from './account-names.ts';

export function reportIgnoredAccountClauses({ state }: Session, statement: AccountStatement): void {
  const { kind } = statement;
  if (kind === 'grant-proxy') reportIgnored(state, { what: 'GRANT PROXY', instead: 'there are no proxy users' });
  if ((kind === 'create-user' || kind === 'alter-user') && statement.users.some((user) => user.hasMoreFactors))
    reportIgnored(state, { what: 'multifactor authentication', instead: 'only the first factor is checked' });
  if (kind !== 'grant') return;
  const isIdentified = statement.to.some(
    (user) => (user.plugin ?? user.password ?? user.authenticationString) !== undefined || user.randomPassword,
  );
  for (const clause of [...(isIdentified ? ['IDENTIFIED'] : []), ...statement.accountClauses]) {
    const refusal = sqlErrors.syntaxOfShoalOnly(clause);
    reportIgnored(state, { what: `GRANT ... ${clause}`, instead: 'only ALTER USER changes an account', refusal });
  }
}
