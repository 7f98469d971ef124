/** The rows that may be among the nearest ones. Each has a least and a greatest possible distance. */

import { Heap } from '../../../base/index.ts';
import { ColumnarUnavailableError } from '../../offload/failure.ts';
import { MAX_VECTOR_CANDIDATES } from '../../statement/limits.ts';

export interface Candidate {
  /** The record key, with one character for each byte. */
  readonly key: string;
  readonly least: number;
  readonly greatest: number;
}

export class Candidates {
  readonly #neighborCount: number;
  /** The lowest upper bounds, with the highest of them first. */
  readonly #lowestUpperBounds = new Heap<number>((one, other) => one > other);
  #list: Candidate[] = [];
  /** Enough rows are within this distance, so a row that is certainly beyond it is not needed. */
  radius = Number.POSITIVE_INFINITY;
  /** The number of times that a row was among the nearest when it was added. */
  improvements = 0;

  constructor(count: number) {
    this.#neighborCount = count;
  }

  add(candidate: Candidate): void {
    const bounds = this.#lowestUpperBounds;
    if (this.#list.push(candidate) > 2 * MAX_VECTOR_CANDIDATES) this.#list = this.withinRadius();
    if (candidate.greatest >= this.radius) return;
    this.improvements++;
    if (bounds.items.length < this.#neighborCount) bounds.add(candidate.greatest);
    else bounds.replaceFirst(candidate.greatest);
    if (bounds.items.length === this.#neighborCount) this.radius = bounds.first!;
  }

  /** Throws ColumnarUnavailableError if there are too many. */
  withinRadius(): Candidate[] {
    const remaining = this.#list.filter(({ least }) => least <= this.radius);
    if (remaining.length > MAX_VECTOR_CANDIDATES)
      throw new ColumnarUnavailableError('too many rows have nearly the same distance');
    return remaining;
  }
}
