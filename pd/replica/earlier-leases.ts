/**
 * A restarted Raft member withholds its vote for its election timeout, because a lease that it granted may still be
 * valid. That is too short if the timeout has just been lowered, so a raised timeout is recorded in the directory.
 */

import { type Env, type Logger, pause } from '../../base/index.ts';
import { type FailureDetector, MAX_ELECTION_TIMEOUT_MS, MIN_ELECTION_TIMEOUT_MS } from '../../raft/index.ts';

/** Call this before the member of a locked directory answers any message. Rejects with DiskError. */
export async function outlastEarlierLeases(
  { disk, timers }: Pick<Env, 'disk' | 'timers'>,
  directory: string,
  detector: Pick<FailureDetector<never>, 'electionTimeoutMs'> | undefined,
  logger: Logger | undefined,
): Promise<void> {
  if (detector === undefined) return;
  const path = `${directory}/election-timeout`;
  const timeoutMs = detector.electionTimeoutMs;
  const bytes = await disk.readFile(path);
  const earlierMs =
    bytes === undefined
      ? MIN_ELECTION_TIMEOUT_MS
      : Math.min(Number(Buffer.from(bytes).toString()) || MAX_ELECTION_TIMEOUT_MS, MAX_ELECTION_TIMEOUT_MS);
  if (earlierMs === timeoutMs) return;
  if (earlierMs > timeoutMs) {
    const waitMs = earlierMs - timeoutMs;
    logger?.info({ waitMs }, 'the election timeout was lowered; waiting until the earlier leader leases have expired');
    await pause(timers, waitMs);
  }
  await disk.replaceFile(path, Buffer.from(`${timeoutMs}\n`));
}
