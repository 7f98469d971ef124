/**
 * A timestamp oracle (TSO) that issues timestamps only below a persisted upper bound. The caller supplies the storage
 * for that bound. While timestamps are below the bound, they are returned synchronously. The next bound is persisted in
 * the background, before the current one is reached. An oracle that stops in order lowers the bound to its last
 * timestamp, so that its successor need not wait for the clock.
 */

import { type Clock, reportIfBug, type Ts, type ValueOrPromise } from '../../base/index.ts';
import type { TimestampOracle } from '../client/timestamp-oracle.ts';
import { CLOCK_SLEW_FRACTION, TimestampState } from '../cluster/tso.ts';
import { PdError } from '../protocol/messages.ts';

export interface TsoBoundStorage {
  /** Resolves when `boundMs` is durable, so that the next PD instance will read it. */
  save(boundMs: number): Promise<void>;
  /** Replaces the bound by a lower one, after all earlier calls of `save`. A failure may leave either of them. */
  lower(boundMs: number): Promise<void>;
  close(): Promise<void>;
}

export class DurableTimestampOracle implements TimestampOracle {
  /** Returns the fraction by which timestamps slow down while they are far ahead of the wall clock. */
  slewFraction = (): number => CLOCK_SLEW_FRACTION;
  readonly #clock: Clock;
  readonly #boundStorage: TsoBoundStorage;
  readonly #state: TimestampState;
  #pendingBoundSave: Promise<void> | undefined;
  #stopping: Promise<void> | undefined;

  /** `durableMs` is the last persisted bound, or 0 for a new cluster. */
  constructor(clock: Clock, durableMs: number, keeper: TsoBoundStorage) {
    this.#clock = clock;
    this.#boundStorage = keeper;
    this.#state = new TimestampState(durableMs, clock.nowMs());
  }

  /** Refuses all further requests, and lowers the bound. If that fails, the successor only has to wait. */
  stop(): Promise<void> {
    this.#state.stopSharing();
    this.#stopping ??= this.#boundStorage.lower(this.#state.leastBoundMs).catch(reportIfBug);
    return this.#stopping;
  }

  async close(): Promise<void> {
    await this.stop();
    await this.#pendingBoundSave?.catch(reportIfBug);
    await this.#boundStorage.close();
  }

  /** Returns the memory from which other threads issue timestamps (`ThreadTimestampOracle`). */
  share(): BigUint64Array {
    return this.#state.share();
  }

  getTs(): ValueOrPromise<Ts> {
    return this.getTsBatch(1);
  }

  /** Allocates `count` consecutive timestamps and returns the last. `count` must be positive and below 2^18. */
  getTsBatch(count: number): ValueOrPromise<Ts> {
    if (this.#stopping !== undefined)
      return Promise.reject(new PdError('unavailable', 'the timestamp oracle has stopped'));
    const nowMs = this.#state.nowMs(this.#clock, this.slewFraction());
    const ts = this.#state.take(nowMs, count);
    if (ts === undefined) return this.extendUpperBound().then(() => this.getTsBatch(count));
    if (this.#pendingBoundSave === undefined && this.#state.nextBoundToPersistMs(nowMs) !== undefined) {
      // A failure is ignored here. The call that exhausts the bound saves it again and reports the error.
      this.extendUpperBound().catch(reportIfBug);
    }
    return ts;
  }

  /** Raises all future timestamps to at least `physicalMs`. The change is durable when the promise resolves. */
  async advanceTo(physicalMs: number): Promise<void> {
    this.#state.advanceTo(physicalMs);
    await this.getTs();
  }

  /** Persists the next bound if it is due. Rejects if the keeper fails. */
  extendUpperBound(): Promise<void> {
    this.#pendingBoundSave ??= this.#persistUpperBound().finally(() => {
      this.#pendingBoundSave = undefined;
    });
    return this.#pendingBoundSave;
  }

  async #persistUpperBound(): Promise<void> {
    const boundMs = this.#state.nextBoundToPersistMs(this.#state.nowMs(this.#clock, this.slewFraction()));
    if (boundMs === undefined || this.#stopping !== undefined) return;
    await this.#boundStorage.save(boundMs);
    this.#state.markBoundPersisted(boundMs);
  }
}
