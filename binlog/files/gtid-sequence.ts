/** Assigns GTIDs to transactions, and tracks the GTIDs that clients have set explicitly with GTID_NEXT. */

import { GtidSet, sourceBytes } from '../../engine/index.ts';

export class GtidSequence {
  readonly #source: string;
  readonly #sourceBytes: Uint8Array;
  /** The next GTID number for this server. All lower numbers are taken. */
  #next: bigint;
  /** The GTIDs that other servers assigned. */
  #foreign: GtidSet;

  constructor(source: string, next: bigint, foreign: GtidSet) {
    this.#source = source;
    this.#sourceBytes = sourceBytes(source);
    this.#next = next;
    this.#foreign = foreign;
  }

  get next(): bigint {
    return this.#next;
  }

  get foreign(): GtidSet {
    return this.#foreign;
  }

  get all(): GtidSet {
    return this.#foreign.union(GtidSet.of(this.#source, 1n, this.#next - 1n));
  }

  /** Adds the GTIDs of transactions that were applied without passing through the binlog. */
  adopt(gtids: GtidSet): void {
    this.#foreign = this.#foreign.union(gtids);
  }

  /**
   * Returns the GTID for a transaction. If `wanted` is already taken, a new one is assigned, because replicas would
   * skip a duplicate.
   */
  take(wanted: { readonly source: string; readonly number: bigint } | undefined): {
    readonly source: Uint8Array;
    readonly number: bigint;
  } {
    if (wanted !== undefined && !this.#isTaken(wanted.source, wanted.number)) {
      this.#foreign = this.#foreign.union(GtidSet.of(wanted.source, wanted.number, wanted.number));
      return { source: sourceBytes(wanted.source), number: wanted.number };
    }
    while (!this.#foreign.isEmpty && this.#foreign.has(this.#source, this.#next)) this.#next++;
    return { source: this.#sourceBytes, number: this.#next++ };
  }

  #isTaken(source: string, number: bigint): boolean {
    return (source === this.#source && number < this.#next) || this.#foreign.has(source, number);
  }
}
