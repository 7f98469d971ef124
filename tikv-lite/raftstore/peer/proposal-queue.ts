/** A FIFO queue of one region's pending proposals, which also tracks their total size. */

import type { RegionCommand } from '../command-codec.ts';
import type { ProposalLoadCounter } from '../flow-control.ts';
import type { RegionError } from '../region-kv.ts';

export interface Proposal {
  /** The entry's contents, or the context of its conf change. */
  readonly data: Uint8Array;
  /** The log index, once it is appended. Index and term identify the proposal's entry. */
  index: number;
  term: number;
  /** Completed when it is passed to Raft, with fields that are only known then. */
  command: RegionCommand;
  readonly onApplied: (() => void) | undefined;
  readonly resolve: () => void;
  readonly reject: (error: RegionError) => void;
}

const COMPACT_AFTER_DEQUEUES = 1024;

export class ProposalQueue {
  readonly #loadCounter: ProposalLoadCounter;
  #items: Proposal[] = [];
  #head = 0;

  constructor(sum: ProposalLoadCounter) {
    this.#loadCounter = sum;
  }

  get length(): number {
    return this.#items.length - this.#head;
  }

  get first(): Proposal | undefined {
    return this.#items[this.#head];
  }

  push(proposal: Proposal): void {
    this.#items.push(proposal);
    this.#loadCounter.add(proposal.data.length);
  }

  shift(): Proposal | undefined {
    const proposal = this.#items[this.#head];
    if (proposal === undefined) return undefined;
    this.#loadCounter.remove(proposal.data.length);
    this.#head++;
    if (this.#head === this.#items.length) {
      this.#items = [];
      this.#head = 0;
    } else if (this.#head >= COMPACT_AFTER_DEQUEUES) {
      this.#items.splice(0, this.#head);
      this.#head = 0;
    }
    return proposal;
  }

  takeAll(count = Number.POSITIVE_INFINITY): readonly Proposal[] {
    return Array.from({ length: Math.min(count, this.length) }, () => this.shift()!);
  }
}
