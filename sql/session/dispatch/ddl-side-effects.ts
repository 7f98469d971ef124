/** The side effects of DDL statements on the session and on accounts. */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import type { Statement } from '../../../parser/index.ts';
import { noteMissingDefiner } from '../commands/accounts/definer-accounts.ts';
import type { SessionWith } from '../state/session.ts';
import { withCreatorGrants, withRevokedGrants } from './routine-grants.ts';

/** `run` executes the statement's plan. */
export function withDdlSideEffects(
  session: SessionWith<'accounts'>,
  statement: Statement,
  run: () => ValueOrPromise<void>,
): ValueOrPromise<void> {
  if ('definer' in statement) noteMissingDefiner(session, statement);
  switch (statement.kind) {
    case 'create-program':
      return withCreatorGrants(session, statement, run);
    case 'drop-program':
      return withRevokedGrants(session, statement, run);
    case 'drop-database':
      return chain(run(), () => {
        if (session.state.database === statement.name.name) session.state.useDatabase(null);
      });
    default:
      return run();
  }
}
