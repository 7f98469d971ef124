/** Retries the final checks of a run while the cluster recovers from its faults. */

import { isRefusal } from '../binlog/tables.ts';
import { check } from '../support/outcome.ts';
import { state } from './rest.ts';
import type { ClusterWorld } from './world.ts';

const LIMIT_MS = 120_000;
const POLL_MS = 500;

/** Retries `work` until it returns true. Errors caused by faults are retried too. */
export async function retry(
  cluster: ClusterWorld,
  failure: string,
  work: () => Promise<boolean>,
  why: () => string = () => '',
): Promise<void> {
  const endMs = cluster.nowMs + LIMIT_MS;
  let reason = '';
  for (;;) {
    let isDone: boolean | undefined;
    work().then(
      (answer) => {
        isDone = answer;
      },
      (error: unknown) => {
        if (isRefusal(error)) reason = String(error);
        else cluster.fail(error);
        isDone = false;
      },
    );
    await cluster.run(LIMIT_MS, () => isDone !== undefined);
    if (isDone === true) return;
    check(cluster.nowMs < endMs, () => `${failure}: ${why()} ${reason}; ${state(cluster)}`);
    await cluster.run(POLL_MS);
  }
}
