/** Applies the limits of an account to all SQL threads of a server. Each thread has a copy of the counters. */

import { type Account, accountName } from '../../schema/privilege/account-store.ts';
import type { AccountEvent, FailedLogins } from '../../schema/privilege/account-usage.ts';
import type { ServerContext } from './server-context.ts';

const [EVENT_TOPIC, FAILURES_TOPIC, SESSIONS_TOPIC] = ['account event', 'failed logins', 'account sessions'];

type Counting = Pick<ServerContext, 'threads' | 'usage' | 'processes'>;

export function sessionsOf({ processes }: Pick<Counting, 'processes'>, name: string): number {
  return processes.all().filter((process) => process.account === name).length;
}

/** A thread that replaces another takes over the failed logins, so that a blocked account stays blocked. */
export async function shareAccountUsage(server: Counting): Promise<void> {
  const { threads, usage } = server;
  if (threads === undefined) return;
  usage.onEvent = (event) => void threads.askAll(EVENT_TOPIC, event);
  threads.answer<AccountEvent>(EVENT_TOPIC, (event) => usage.replay(event));
  threads.answer<string>(SESSIONS_TOPIC, (name) => sessionsOf(server, name));
  if (threads.isFirst) threads.answer(FAILURES_TOPIC, () => usage.failedLogins);
  else usage.adoptFailedLogins(((await threads.askAny(FAILURES_TOPIC, undefined)) ?? new Map()) as FailedLogins);
}

/**
 * Returns the account's number of sessions on the other threads. Messages keep their order, so this thread then has all
 * events that the others had reported.
 */
export async function sessionsElsewhere({ threads }: Counting, { user, host }: Account): Promise<number> {
  const counts = (await threads?.askAll<number>(SESSIONS_TOPIC, accountName(user, host))) ?? [];
  return counts.reduce((sum, count) => sum + count, 0);
}
