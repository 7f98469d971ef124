/**
 * A timestamp oracle over whatever keeps its bound: answers synchronously while the durable bound lies ahead, which is saved at
 * most once per half window, in the background.
 */

import type { Clock, Ts, ValueOrPromise } from '../../base/index.ts';
import type { TimestampOracle } from '../client/timestamp-oracle.ts';
import { TimestampState } from '../tso.ts';

export interface BoundKeeper {
  /** Resolves when `boundMs` is durable, for whoever hands out timestamps next. */
  save(boundMs: number): Promise<void>;
  close(): Promise<void>;
}

export class BoundedOracle implements TimestampOracle {
  readonly #clock: Clock;
  readonly #keeper: BoundKeeper;
  readonly #state: TimestampState;
  #saving: Promise<void> | undefined;

  /** `durableMs` is the bound as it was saved last, 0 for a new cluster. */
  constructor(clock: Clock, durableMs: number, keeper: BoundKeeper) {
    this.#clock = clock;
    this.#keeper = keeper;
    this.#state = new TimestampState(durableMs, clock.nowMs());
  }

  async close(): Promise<void> {
    await this.#saving?.catch(() => undefined);
    await this.#keeper.close();
  }

  getTs(): ValueOrPromise<Ts> {
    return this.getTsBatch(1);
  }

  /** The last of `count` consecutive timestamps; count is positive and below 2^18. */
  getTsBatch(count: number): ValueOrPromise<Ts> {
    const nowMs = this.#state.nowMs(this.#clock);
    const ts = this.#state.take(nowMs, count);
    if (ts === undefined) return this.extend().then(() => this.getTsBatch(count));
    if (this.#saving === undefined && this.#state.wantedBoundMs(nowMs) !== undefined) {
      // A failure shows at the next take that finds the bound exhausted, which saves again.
      this.extend().catch(() => undefined);
    }
    return ts;
  }

  /** From now on timestamps lie at or above `physicalMs`; for good, once it resolves. */
  async raise(physicalMs: number): Promise<void> {
    this.#state.raise(physicalMs);
    await this.getTs();
  }

  /** Saves the next bound if it is time to. Rejects with what the keeper rejects with. */
  extend(): Promise<void> {
    this.#saving ??= this.#save().finally(() => {
      this.#saving = undefined;
    });
    return this.#saving;
  }

  async #save(): Promise<void> {
    const boundMs = this.#state.wantedBoundMs(this.#state.nowMs(this.#clock));
    if (boundMs === undefined) return;
    await this.#keeper.save(boundMs);
    this.#state.boundSaved(boundMs);
  }
}
