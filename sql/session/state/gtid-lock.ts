/** The cluster-wide lock with which a session owns a GTID, so that a second session with the same GTID waits. */

import { type Env, pause } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type { LockWaitOptions } from '../../coordination/locks/server-locks.ts';
import type { ServerContext } from './server-context.ts';

/** The part of the session that the lock needs. */
interface GtidOwner {
  readonly env: Env;
  readonly identity: { readonly connectionId: number };
  readonly locks: { readonly patience: LockWaitOptions };
  readonly server: Pick<ServerContext, 'userLocks'>;
}

const LOCK_POLL_MS = 50;
/** It is longer than the names that GET_LOCK accepts, so no client can take such a lock. */
const LOCK_NAME_PREFIX = 'gtid_next'.padEnd(256);

/** Takes the lock, which is re-entrant. Throws error 1205 after lock_wait_timeout, and 1317. */
export async function lockGtid(session: GtidOwner, gtid: string): Promise<void> {
  const { env, identity, locks, server } = session;
  const { connectionId } = identity;
  const { patience } = locks;
  const name = LOCK_NAME_PREFIX + gtid;
  const tryLock = async (): Promise<boolean> =>
    (await server.userLocks.take(name, connectionId, 0, new AbortController().signal)) === 1;
  const deadlineMs = env.clock.monotonicMs() + patience.timeoutMs;
  while (!(await tryLock())) {
    patience.checkInterrupted();
    if (env.clock.monotonicMs() >= deadlineMs) throw sqlErrors.lockWaitTimeout();
    await pause(env.timers, LOCK_POLL_MS);
  }
}

export async function unlockGtid({ server, identity }: GtidOwner, gtid: string): Promise<void> {
  await server.userLocks.release(LOCK_NAME_PREFIX + gtid, identity.connectionId);
}
