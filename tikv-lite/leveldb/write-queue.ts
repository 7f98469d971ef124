/**
 * The writes that are waiting for LevelDB. They are already in a memtable, so a batch is only a run of its entries. The
 * oldest batch may be in flight, and the newest accepts writes until it is full.
 */

import { defined, reportIfBug } from '../../base/index.ts';
import type { WriteOperation } from '../kv/kv-engine.ts';
import type { Memtable } from './memtable.ts';

/** The size at which a batch is closed. Building one costs the event loop about 10 ms per MB. */
const MAX_BATCH_BYTES = 1 << 20;

/** The entries of `memtable` from `from` up to `to`, which LevelDB writes atomically. */
export class QueuedBatch {
  readonly memtable: Memtable;
  readonly from: number;
  to: number;
  sizeBytes = 0;
  sync = false;
  /** The memtable is frozen, and only its keys that are not deleted have to be written. */
  isTransient = false;
  done!: Promise<void>;
  resolve!: () => void;
  reject!: (error: Error) => void;

  constructor(memtable: Memtable, from = memtable.count) {
    this.memtable = memtable;
    this.from = from;
    this.to = from;
    this.renewPromise();
  }

  renewPromise(): void {
    this.done = new Promise((resolve, reject) => {
      this.resolve = resolve;
      this.reject = reject;
    });
    this.done.catch(reportIfBug);
  }
}

export class WriteQueue {
  readonly #batches: QueuedBatch[] = [];
  #sizeBytes = 0;
  #isInFlight = false;

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get isInFlight(): boolean {
    return this.#isInFlight;
  }

  /** The next batch to write, unless one is in flight. */
  get nextBatch(): QueuedBatch | undefined {
    return this.#isInFlight ? undefined : this.#batches[0];
  }

  /** When this batch is written, everything that was added so far is. */
  get newest(): QueuedBatch | undefined {
    return this.#batches.at(-1);
  }

  /** Adds the operations to the memtable, where reads see them at once, and returns their batch. */
  add(memtable: Memtable, operations: readonly WriteOperation[], sync: boolean): QueuedBatch {
    let batch = this.newest;
    const isSent = this.#isInFlight && this.#batches.length === 1;
    if (batch?.memtable !== memtable || isSent || batch.sizeBytes >= MAX_BATCH_BYTES) {
      batch = new QueuedBatch(memtable);
      this.#batches.push(batch);
    }
    const before = memtable.sizeBytes;
    memtable.add(operations);
    batch.to = memtable.count;
    batch.sizeBytes += memtable.sizeBytes - before;
    this.#sizeBytes += memtable.sizeBytes - before;
    if (sync) batch.sync = true;
    return batch;
  }

  /** Queues a frozen transient memtable. It does not count as pending, because that much would stall all writers. */
  addTransient(memtable: Memtable): void {
    const step = Math.ceil((memtable.count * MAX_BATCH_BYTES) / memtable.sizeBytes);
    for (let from = 0; from < memtable.count; from += step) {
      const batch = new QueuedBatch(memtable, from);
      batch.to = Math.min(memtable.count, from + step);
      batch.isTransient = true;
      this.#batches.push(batch);
    }
  }

  send(): QueuedBatch {
    this.#isInFlight = true;
    return defined(this.#batches[0], 'a batch is waiting');
  }

  completeBatch(): void {
    this.#isInFlight = false;
    const batch = defined(this.#batches.shift(), 'a batch is in flight');
    this.#sizeBytes -= batch.sizeBytes;
    batch.resolve();
  }

  /** Rejects all waiting callers after a failure. The batches stay in the queue. */
  fail(error: Error): void {
    this.#isInFlight = false;
    for (const batch of this.#batches) {
      batch.reject(error);
      batch.renewPromise();
    }
  }
}
