/**
 * Updates small metadata keys, such as accounts and persisted variables, in one transaction that is retried on
 * conflict.
 */

import type { Key, ValueOrPromise } from '../../base/index.ts';
import { type Storage, type Transaction, TransactionError } from '../../tikv-lite/index.ts';

const ATTEMPTS = 16;
const MAX_BYTES = 64 * 1024 * 1024;

/** Adds writes to a transaction. */
export type TransactionWriter = (transaction: Transaction) => ValueOrPromise<void>;

export interface KeyChange {
  readonly key: Key;
  /** Undefined deletes. */
  readonly value: Uint8Array | undefined;
}

/** `tell` writes the change's binlog metadata in the same transaction. Throws TransactionError. */
export function changeKeys(storage: Storage, changes: readonly KeyChange[], tell?: TransactionWriter): Promise<void> {
  return inTransaction(storage, (transaction) => {
    for (const { key, value } of changes) {
      if (value === undefined) transaction.delete(key);
      else transaction.put(key, value);
    }
    return tell?.(transaction);
  });
}

/**
 * Runs `change` in an optimistic transaction, and reruns it if a key that it writes has changed concurrently. Throws
 * TransactionError.
 */
export async function inTransaction(
  storage: Storage,
  change: (transaction: Transaction) => ValueOrPromise<void>,
): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    const transaction = storage.begin(await storage.currentTs(), { mode: 'optimistic', maxMemoryBytes: MAX_BYTES });
    try {
      await change(transaction);
      await transaction.commit();
      return;
    } catch (error) {
      await transaction.rollback();
      const isConflict = error instanceof TransactionError && error.kind === 'write-conflict';
      if (!isConflict || attempt >= ATTEMPTS) throw error;
    }
  }
}
