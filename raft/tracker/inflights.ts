/**
 * Flow control for Raft replication: a sliding window of the MsgApps in flight to one follower, limited by count and
 * bytes.
 */
import { assert } from '../../base/index.ts';

export class Inflights {
  readonly #maxCount: number;
  readonly #maxBytes: number;
  /** The last index and the size of each message, oldest first. */
  readonly #indexes: number[] = [];
  readonly #sizes: number[] = [];
  #bytes = 0;

  /** `maxBytes` may be exceeded by the one message that crosses it. */
  constructor(maxCount: number, maxBytes: number) {
    this.#maxCount = maxCount;
    this.#maxBytes = maxBytes;
  }

  get count(): number {
    return this.#indexes.length;
  }

  get full(): boolean {
    return this.#indexes.length >= this.#maxCount || this.#bytes >= this.#maxBytes;
  }

  /** Records a message whose last entry has `index`. */
  add(index: number, bytes: number): void {
    assert(!this.full, 'entries were sent although the window is full');
    this.#indexes.push(index);
    this.#sizes.push(bytes);
    this.#bytes += bytes;
  }

  /** Frees the messages up to and including the one that ends at `index`. */
  freeUpTo(index: number): void {
    while (this.#indexes.length > 0 && this.#indexes[0]! <= index) {
      this.#indexes.shift();
      this.#bytes -= this.#sizes.shift()!;
    }
  }

  reset(): void {
    this.#indexes.length = 0;
    this.#sizes.length = 0;
    this.#bytes = 0;
  }
}
