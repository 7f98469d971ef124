/** Runs a small optimistic transaction and retries it on conflicts. Gateways use it to maintain their records. */

import { type Env, pause, type Ts } from '../../base/index.ts';
import { type Storage, type Transaction, TransactionError, type TransactionOptions } from '../../tikv-lite/index.ts';

const MAX_BYTES = 16 << 20;
const PAUSE_MS = 25;

/**
 * `edit` may run more than once. It receives the monotonic time at which the start timestamp was requested. Returns the
 * commit timestamp, or undefined if nothing was written.
 */
export async function smallTransaction(
  env: Env,
  storage: Storage,
  edit: (transaction: Transaction, askedMs: number) => unknown,
  limits: Pick<TransactionOptions, 'maxMemoryBytes' | 'spill'> = { maxMemoryBytes: MAX_BYTES },
): Promise<Ts | undefined> {
  for (;;) {
    const askedMs = env.clock.monotonicMs();
    const startTs = await storage.currentTs();
    const transaction = storage.begin(startTs, { mode: 'optimistic', ...limits });
    try {
      await edit(transaction, askedMs);
      if (transaction.isDirty) return (await transaction.commit()).commitTs;
      await transaction.rollback();
      return undefined;
    } catch (error) {
      await transaction.rollback();
      if (!(error instanceof TransactionError) || error.kind !== 'write-conflict') throw error;
      await pause(env.timers, 1 + env.random.below(PAUSE_MS));
    }
  }
}
