/** Implements SOURCE_POS_WAIT(), which polls a channel's position. */

import { pause } from '../../../../base/index.ts';
import { type SourcePositionWait, sqlErrors } from '../../../../engine/index.ts';
import { MAX_WAIT_MS } from '../../../statement/limits.ts';
import { readChannels } from './channel-records.ts';
import { type ChannelServer, isAtOrAfter } from './channel-status.ts';

const POLL_MS = 20;

/**
 * Returns the number of times that the position moved during the wait, -1 on timeout, and null if the applier is not
 * running or the wait was killed. A timeout of 0 means no limit. Throws error 3079.
 */
export async function waitForPosition(
  { env, storage }: ChannelServer,
  wanted: SourcePositionWait,
  signal: AbortSignal,
): Promise<number | null> {
  const endMs = env.clock.monotonicMs() + Math.min(wanted.timeoutSeconds * 1000 || MAX_WAIT_MS, MAX_WAIT_MS);
  const name = wanted.channel?.toLowerCase();
  let [moves, version]: [number, string | undefined] = [-1, undefined];
  for (; !signal.aborted; await pause(env.timers, POLL_MS)) {
    const all = await readChannels(storage.snapshot(await storage.currentTs()));
    if (name === undefined && all.length > 1) throw sqlErrors.replicaHasSeveralChannels();
    const found = all.find(({ channel }) => name === undefined || channel.name === name);
    if (found?.channel.applies !== true || !/\.\d+$/.test(wanted.file)) return null;
    if (found.progress.version !== version) moves++;
    ({ version } = found.progress);
    if (isAtOrAfter(found.progress, wanted)) return moves;
    if (env.clock.monotonicMs() >= endMs) return -1;
  }
  return null;
}
