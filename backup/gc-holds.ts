/**
 * Holds back MVCC garbage collection so that the snapshot of a backup stays readable: in memory for a single process,
 * and with a GC barrier in PD for a cluster.
 */

import type { Ts } from '../base/index.ts';
import type { PdClient } from '../pd/index.ts';
import type { GcHold } from './take-backup.ts';

/** The lifetime of the GC barrier, and therefore the time within which an interrupted backup can be resumed. */
const GC_BARRIER_TTL_SECONDS = 3600;
const GC_BARRIER_NAME = 'shoal-backup';

/** The hold of a single process. The garbage collector consults it through `neededAfter`. */
export class LocalGcHold implements GcHold {
  #protectedTs: Ts | undefined;

  async hold(ts: Ts): Promise<void> {
    this.#protectedTs = ts;
  }

  async release(): Promise<void> {
    this.#protectedTs = undefined;
  }

  /** Releases the hold, because it would never expire. Old versions are kept for ten minutes in any case. */
  abandon(): void {
    this.#protectedTs = undefined;
  }

  /** Returns the older of the held timestamp and `other`, the timestamp that another reader needs. */
  neededAfter(other: Ts | undefined): Ts | undefined {
    if (this.#protectedTs === undefined || other === undefined) return this.#protectedTs ?? other;
    return other < this.#protectedTs ? other : this.#protectedTs;
  }
}

/** Returns a hold that uses a GC barrier in PD. `who` identifies the gateway. */
export function pdGcBarrierHold(pd: PdClient, who: string): GcHold {
  const name = `${GC_BARRIER_NAME} ${who}`;
  let ts: Ts | undefined;
  return {
    hold: async (wanted) => {
      await pd.setGcBarrier(name, wanted, GC_BARRIER_TTL_SECONDS);
      ts = wanted;
    },
    release: async () => {
      if (ts !== undefined) await pd.setGcBarrier(name, ts, 1);
      ts = undefined;
    },
    abandon: () => {
      ts = undefined;
    },
  };
}
