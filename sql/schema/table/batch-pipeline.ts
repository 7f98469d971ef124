/**
 * Writes a table that no other session can see as a series of small transactions. Their commits are pipelined: the next
 * batch is built while earlier ones commit, and sees their rows as its own. The caller makes the whole atomic, by
 * publishing the table in a schema change or discarding it.
 */

import type { Storage, Transaction } from '../../../tikv-lite/index.ts';

const MAX_BATCH_BYTES = 1 << 30;
const MAX_PENDING_COMMITS = 8;
const MAX_PENDING_BYTES = 16 << 20;

export class BatchPipeline {
  /** The batches are ingested where the stores can do that. See `TransactionOptions.writesNewKeys`. */
  writesNewKeys: boolean;
  readonly #storage: Storage;
  readonly #pendingCommits = new Map<Transaction, Promise<void>>();
  #pendingBytes = 0;
  #failure: { readonly error: unknown } | undefined;

  constructor(storage: Storage, { writesNewKeys }: { readonly writesNewKeys: boolean }) {
    this.#storage = storage;
    this.writesNewKeys = writesNewKeys;
  }

  /** Runs `fill` as one batch, whose commit may still be in progress when the promise resolves. */
  async write<T>(fill: (transaction: Transaction) => Promise<T> | T): Promise<T> {
    const transaction = await this.begin();
    try {
      const result = await fill(transaction);
      this.commit(transaction);
      return result;
    } catch (error) {
      await transaction.rollback();
      throw error;
    }
  }

  /** Waits for room in the pipeline, and begins a batch. Throws if an earlier commit has failed. */
  async begin(): Promise<Transaction> {
    while (this.#pendingCommits.size >= MAX_PENDING_COMMITS || this.#pendingBytes > MAX_PENDING_BYTES)
      await this.#pendingCommits.values().next().value;
    // They are collected before the timestamp is taken, because a commit in between would not be visible at it.
    const behind = [...this.#pendingCommits.keys()];
    this.#throwFailure();
    return this.#storage.begin(await this.#storage.currentTs(), {
      mode: 'optimistic',
      maxMemoryBytes: MAX_BATCH_BYTES,
      writesNewKeys: this.writesNewKeys,
      behind,
    });
  }

  /** Starts to commit a batch. A later `begin` or `flush` reports its failure. */
  commit(transaction: Transaction): void {
    const { sizeBytes } = transaction;
    const committed = Promise.resolve(transaction.commit())
      .catch((error: unknown) => {
        this.#failure ??= { error };
      })
      .then(() => {
        this.#pendingCommits.delete(transaction);
        this.#pendingBytes -= sizeBytes;
      });
    this.#pendingCommits.set(transaction, committed);
    this.#pendingBytes += sizeBytes;
  }

  /** Waits until every batch has committed. Throws if one has failed. */
  async flush(): Promise<void> {
    await Promise.all(this.#pendingCommits.values());
    this.#throwFailure();
  }

  /** Runs `fill`, which writes batches, and flushes them. No write is in flight afterwards, even after an error. */
  async run<T>(fill: () => Promise<T>): Promise<T> {
    const result = await fill().finally(() => Promise.all(this.#pendingCommits.values()));
    this.#throwFailure();
    return result;
  }

  #throwFailure(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
  }
}
