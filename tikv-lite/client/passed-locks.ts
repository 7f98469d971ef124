/** What the reads at one timestamp have learned about the holders of the locks that they have met. */

import type { Ts } from '../../base/index.ts';
import type { LockInfo } from '../mvcc/lock.ts';
import type { BackOff } from './back-off.ts';
import { RESOLVE_LOCK_LITE_THRESHOLD } from './lock-cleanup.ts';
import type { LockResolver } from './lock-resolver.ts';

/**
 * The number of transactions whose locks one snapshot may pass. It waits for any further ones, so this must exceed the
 * number of prepared transactions.
 */
const MAX_PASSED_TRANSACTIONS = 8192;

export class PassedLocks {
  /** The lists to send with each request. */
  readonly bypass = { ignored: new Set<Ts>(), committed: new Set<Ts>() };
  readonly #resolver: LockResolver;
  readonly #readTs: Ts;

  constructor(resolver: LockResolver, readTs: Ts) {
    this.#resolver = resolver;
    this.#readTs = readTs;
  }

  /**
   * Prepares the retry of a request that has met locks. `passed` collects the transactions that its retries should pass.
   * If a store reports one of them again, it cannot read through that lock, and the request waits for the cleanup.
   * Returns 'yield' or 'wait' if a live transaction still blocks the request.
   */
  async pass(locks: readonly LockInfo[], passed: Set<Ts>, backOff: BackOff): Promise<'yield' | 'wait' | undefined> {
    const { ignored, committed } = this.bypass;
    const learned = new Set<Ts>();
    let resolved: LockInfo | undefined;
    for (const lock of locks) {
      const { startTs } = lock;
      if (learned.has(startTs)) continue;
      const mayPass = !passed.has(startTs) && ignored.size + committed.size < MAX_PASSED_TRANSACTIONS;
      const resolution = await (mayPass
        ? this.#resolver.resolveForRead(lock, this.#readTs)
        : this.#resolver.resolve(lock, this.#readTs, 'region'));
      if (resolution === 'yield' || resolution === 'wait') return resolution;
      if (resolution === 'resolved') resolved = lock;
      else if (!mayPass) return 'wait';
      else {
        (resolution === 'committed' ? committed : ignored).add(startTs);
        passed.add(startTs);
      }
      if (resolution !== 'resolved' || lock.txnSize >= RESOLVE_LOCK_LITE_THRESHOLD) learned.add(startTs);
    }
    if (resolved !== undefined) await backOff.afterResolvedLock(resolved);
    return undefined;
  }
}
