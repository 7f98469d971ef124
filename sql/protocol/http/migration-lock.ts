/**
 * Kysely's migrator takes a user-level lock, but its PlanetScale dialect sends each statement without a session. The
 * release would miss the session that holds the lock, and the next migration would wait until that session has expired.
 * This sends the release of that one lock to the session of the same account that acquired it.
 */

import type { PinnedToken, SessionToken } from './request-body.ts';

const LOCK_NAME = 'ea586330-2c93-47c8-908d-981d9d270f9d';
const ACQUIRE_PREFIX = `select get_lock('${LOCK_NAME}',`;
const RELEASE = `select release_lock('${LOCK_NAME}')`;

export class MigrationLock {
  #holder: PinnedToken | undefined;

  /** Call it after each statement, with the token that its client gets. */
  note(query: string, token: SessionToken): void {
    if ('id' in token && query.startsWith(ACQUIRE_PREFIX)) this.#holder = token;
  }

  /** Returns the session for a statement that has come without one, if it must run in a particular session. */
  sessionFor(query: string, account: string): PinnedToken | undefined {
    return query === RELEASE && this.#holder?.account === account ? this.#holder : undefined;
  }
}
