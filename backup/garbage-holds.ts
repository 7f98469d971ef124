/** How a copy keeps its timestamp readable: in one process, and by the placement driver of a cluster. */

import type { Ts } from '../base/index.ts';
import type { PdClient } from '../pd/index.ts';
import type { GarbageHold } from './take-backup.ts';

/** A copy that was cut off may be gone on with for so long. */
const BARRIER_SECONDS = 3600;
const NAME = 'shoal-backup';

/** Garbage collection asks it. */
export class LocalHold implements GarbageHold {
  #ts: Ts | undefined;

  async hold(ts: Ts): Promise<void> {
    this.#ts = ts;
  }

  async release(): Promise<void> {
    this.#ts = undefined;
  }

  /** Versions live for ten minutes anyway; nobody would end a longer hold. */
  leave(): void {
    this.#ts = undefined;
  }

  /** What is still needed, where somebody else needs what was committed after `other`. */
  neededAfter(other: Ts | undefined): Ts | undefined {
    if (this.#ts === undefined || other === undefined) return this.#ts ?? other;
    return other < this.#ts ? other : this.#ts;
  }
}

/** `who` tells the gateways of a cluster apart. */
export function barrierHold(pd: PdClient, who: string): GarbageHold {
  const name = `${NAME} ${who}`;
  let ts: Ts | undefined;
  return {
    hold: async (wanted) => {
      await pd.setGcBarrier(name, wanted, BARRIER_SECONDS);
      ts = wanted;
    },
    release: async () => {
      if (ts !== undefined) await pd.setGcBarrier(name, ts, 1);
      ts = undefined;
    },
    leave: () => {
      ts = undefined;
    },
  };
}
