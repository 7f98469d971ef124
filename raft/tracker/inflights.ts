/**
 * Flow control for Raft replication: a sliding window of the MsgApps in flight to one follower, limited by count and
 * bytes.
 */
import { assert } from '../../base/index.ts';

export class Inflights {
  readonly #maxCount: number;
  readonly #maxBytes: number;
  /** The last index and the size of each message, oldest first. */
  readonly #lastEntryIndexes: number[] = [];
  readonly #messageSizes: number[] = [];
  #bytes = 0;

  /** `maxBytes` may be exceeded by the one message that crosses it. */
  constructor(maxCount: number, maxBytes: number) {
    this.#maxCount = maxCount;
    this.#maxBytes = maxBytes;
  }

  get count(): number {
    return this.#lastEntryIndexes.length;
  }

  get full(): boolean {
    return this.#lastEntryIndexes.length >= this.#maxCount || this.#bytes >= this.#maxBytes;
  }

  /** Records a message whose last entry has `index`. */
  add(index: number, bytes: number): void {
    assert(!this.full, 'entries were sent although the window is full');
    this.#lastEntryIndexes.push(index);
    this.#messageSizes.push(bytes);
    this.#bytes += bytes;
  }

  /** Frees the messages up to and including the one that ends at `index`. */
  freeUpTo(index: number): void {
    while (this.#lastEntryIndexes.length > 0 && this.#lastEntryIndexes[0]! <= index) {
      this.#lastEntryIndexes.shift();
      this.#bytes -= this.#messageSizes.shift()!;
    }
  }

  reset(): void {
    this.#lastEntryIndexes.length = 0;
    this.#messageSizes.length = 0;
    this.#bytes = 0;
  }
}
