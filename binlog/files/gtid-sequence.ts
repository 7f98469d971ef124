/** Assigns GTIDs to transactions, and tracks the GTIDs that clients have set explicitly with GTID_NEXT. */

import { type Gtid, GtidSet, isTaggedSource, taggedSource, uuidToBytes } from '../../engine/index.ts';
import type { GtidEvent } from '../format/events.ts';
import type { LogEntry } from '../translate/log-entry.ts';

export function hasTag(wanted: LogEntry['gtid']): boolean {
  return wanted !== undefined && ('tag' in wanted || isTaggedSource(wanted.source));
}

export class GtidSequence {
  readonly #sourceUuid: string;
  readonly #sourceUuidBytes: Uint8Array;
  /** The next GTID number for this server. All lower numbers are taken. */
  #nextGtidNumber: bigint;
  /** The GTIDs that other servers assigned, and those with tags. */
  #foreignGtids: GtidSet;

  constructor(source: string, next: bigint, foreign: GtidSet) {
    this.#sourceUuid = source;
    this.#sourceUuidBytes = uuidToBytes(source);
    this.#nextGtidNumber = next;
    this.#foreignGtids = foreign;
  }

  get next(): bigint {
    return this.#nextGtidNumber;
  }

  get foreignGtids(): GtidSet {
    return this.#foreignGtids;
  }

  get all(): GtidSet {
    return this.#foreignGtids.union(GtidSet.of(this.#sourceUuid, 1n, this.#nextGtidNumber - 1n));
  }

  /** Adds the GTIDs of transactions that were applied without passing through the binlog. */
  addForeignGtids(gtids: GtidSet): void {
    this.#foreignGtids = this.#foreignGtids.union(gtids);
  }

  /**
   * Returns the GTID for a transaction. If `wanted` is already taken, a new one is assigned, because replicas would
   * skip a duplicate.
   */
  take(given: LogEntry['gtid']): Pick<GtidEvent, 'source' | 'tag' | 'number'> {
    const wanted = given !== undefined && 'tag' in given ? this.#nextWithTag(given.tag) : given;
    if (wanted !== undefined && !this.#isTaken(wanted.source, wanted.number)) {
      this.#foreignGtids = this.#foreignGtids.union(GtidSet.of(wanted.source, wanted.number, wanted.number));
      const [uuid = '', tag] = wanted.source.split(':');
      return { source: uuidToBytes(uuid), tag, number: wanted.number };
    }
    while (!this.#foreignGtids.isEmpty && this.#foreignGtids.has(this.#sourceUuid, this.#nextGtidNumber))
      this.#nextGtidNumber++;
    return { source: this.#sourceUuidBytes, number: this.#nextGtidNumber++ };
  }

  #nextWithTag(tag: string): Gtid {
    const source = taggedSource(this.#sourceUuid, tag);
    return { source, number: this.#foreignGtids.firstUnused(source) };
  }

  #isTaken(source: string, number: bigint): boolean {
    return (source === this.#sourceUuid && number < this.#nextGtidNumber) || this.#foreignGtids.has(source, number);
  }
}
