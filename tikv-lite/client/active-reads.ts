/**
 * What this client reads now or may yet read: its transactions, from begin to end, and the snapshots that are held. Garbage
 * that one of them may read is left alone.
 */

import { GcFriendlySet, type Ts } from '../../base/index.ts';

interface Reading {
  readonly ts: Ts;
}

export class ActiveReads {
  readonly #members = new GcFriendlySet<Reading>();
  readonly #positions = new Set<() => Ts | undefined>();

  get size(): number {
    return this.#members.size;
  }

  /** Reads at `ts` go on until the answer is called; calling it again does nothing. */
  hold(ts: Ts): () => void {
    const reading: Reading = { ts };
    this.#members.add(reading);
    return () => void this.#members.delete(reading);
  }

  /** Like `hold`, for a reader whose timestamp moves. */
  holdAt(position: () => Ts | undefined): () => void {
    this.#positions.add(position);
    return () => void this.#positions.delete(position);
  }

  /** Returns the smallest timestamp that is not below `least`. */
  oldestFrom(least: Ts): Ts | undefined {
    let oldest: Ts | undefined;
    const consider = (ts: Ts | undefined): void => {
      if (ts !== undefined && ts >= least && (oldest === undefined || ts < oldest)) oldest = ts;
    };
    for (const { ts } of this.#members) consider(ts);
    for (const position of this.#positions) consider(position());
    return oldest;
  }
}
