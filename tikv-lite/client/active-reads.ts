/**
 * Tracks the read timestamps of this client's open transactions and held snapshots, so that garbage collection keeps
 * the versions that they may read.
 */

import { GcFriendlySet, type Ts } from '../../base/index.ts';

interface ActiveRead {
  readonly ts: Ts;
}

export class ActiveReads {
  readonly #reads = new GcFriendlySet<ActiveRead>();
  readonly #readTsProviders = new Set<() => Ts | undefined>();

  get size(): number {
    return this.#reads.size;
  }

  /** Registers a reader at `ts` until the returned function is called. Calling it again does nothing. */
  pinTs(ts: Ts): () => void {
    const reading: ActiveRead = { ts };
    this.#reads.add(reading);
    return () => void this.#reads.delete(reading);
  }

  /** Like `pinTs`, for a reader whose timestamp moves. */
  pinMovingTs(position: () => Ts | undefined): () => void {
    this.#readTsProviders.add(position);
    return () => void this.#readTsProviders.delete(position);
  }

  /** Returns the smallest timestamp that is not below `least`. */
  oldestTsAtOrAfter(least: Ts): Ts | undefined {
    let oldest: Ts | undefined;
    const consider = (ts: Ts | undefined): void => {
      if (ts !== undefined && ts >= least && (oldest === undefined || ts < oldest)) oldest = ts;
    };
    for (const { ts } of this.#reads) consider(ts);
    for (const position of this.#readTsProviders) consider(position());
    return oldest;
  }
}
