/** Implements WAIT_FOR_EXECUTED_GTID_SET(), which polls this server's binlog until it contains the given GTIDs. */

import { type Env, pause } from '../../../base/index.ts';
import { type GtidSet, sqlErrors } from '../../../engine/index.ts';
import type { BinaryLog } from '../../statement/binary-log.ts';
import { MAX_WAIT_MS } from '../../statement/limits.ts';

/** The polling interval. A wait for this server's own transactions rarely needs a second poll. */
const POLL_MS = 20;

/** Returns 0 once the GTIDs are executed, or 1 on timeout or KILL. A timeout of 0 means no limit. */
export async function waitForGtids(
  { binlog, env }: { readonly binlog: BinaryLog | undefined; readonly env: Env },
  gtids: GtidSet,
  timeoutSeconds: number,
  signal: AbortSignal,
): Promise<number> {
  if (binlog === undefined) throw sqlErrors.noBinaryLogging();
  const { clock, timers } = env;
  const endMs =
    clock.monotonicMs() + (timeoutSeconds === 0 ? MAX_WAIT_MS : Math.min(timeoutSeconds * 1000, MAX_WAIT_MS));
  let { executed } = binlog.written;
  if (!executed.contains(gtids)) executed = (await binlog.status()).executed;
  while (!executed.contains(gtids)) {
    if (signal.aborted || clock.monotonicMs() >= endMs) return 1;
    await pause(timers, POLL_MS);
    executed = binlog.written.executed;
  }
  return 0;
}
