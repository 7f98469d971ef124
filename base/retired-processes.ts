/**
 * Refuses to run beside a process from before Shoal 0.8.0, whose protocols this release no longer speaks.
 *
 * The record of such a process outlives it, and the data of a stopped cluster must open. A process therefore counts as
 * running only if it renews its record while it is watched.
 */

import { ConfigError } from './config-file.ts';
import type { Timers } from './env/env.ts';
import { pause } from './env/pauses.ts';
import type { Logger } from './log.ts';

/** Stores send a heartbeat, and gateways renew their lease, at least every 10 seconds. */
const WATCH_MS = 15_000;
const POLL_MS = 500;

export interface RetiredProcess {
  /** The role and the address, for messages. */
  readonly process: string;
  /** A value that changes with each heartbeat or renewal of a lease. */
  readonly renewal: number | bigint;
}

/** Returns the message that refuses the processes, with the steps to take. */
export function whyRetired(processes: readonly string[]): string {
  return (
    `a release before Shoal 0.8.0 cannot run beside this one (${processes.join(', ')}); either stop every process of the ` +
    'cluster and then start this release, or do a rolling upgrade to a release from 0.8.0 to 0.18.0 first'
  );
}

/** Throws ConfigError if one of the processes that `list` returns is running. Resolves as soon as it returns none. */
export async function refuseRetiredProcesses(
  { timers, logger }: { readonly timers: Timers; readonly logger?: Logger | undefined },
  list: () => Promise<readonly RetiredProcess[]>,
): Promise<void> {
  let listed = await list();
  if (listed.length === 0) return;
  const first = new Map(listed.map(({ process, renewal }) => [process, renewal]));
  logger?.info({ processes: [...first.keys()] }, 'checking that the processes of a release before 0.8.0 have stopped');
  for (let waitedMs = 0; waitedMs < WATCH_MS && listed.length > 0; waitedMs += POLL_MS) {
    await pause(timers, POLL_MS);
    listed = await list();
    // A restarted PD reports 0 until it gets a heartbeat.
    const running = listed.filter(({ process, renewal }) => renewal > (first.get(process) ?? 0));
    if (running.length > 0) throw new ConfigError(whyRetired(running.map(({ process }) => process)));
  }
}
