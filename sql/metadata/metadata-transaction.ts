/**
 * Small transactions on metadata, such as accounts, counters, job records and the schema. One that meets a write conflict
 * is run again, with a randomized exponential backoff, until it has waited as long as any other request to the stores may.
 */

import { type Key, recoverWith, type Ts, type ValueOrPromise } from '../../base/index.ts';
import { type Storage, type Transaction, TransactionError, type TransactionOptions } from '../../tikv-lite/index.ts';

const MAX_TRANSACTION_BYTES = 64 << 20;
/** The limit on attempts with a storage that has no backoff. */
const MAX_ATTEMPTS_WITHOUT_BACKOFF = 16;

/** Adds writes to a transaction. */
export type TransactionWriter = (transaction: Transaction) => ValueOrPromise<void>;

export type MetadataOptions = Partial<Pick<TransactionOptions, 'mode' | 'maxMemoryBytes' | 'spill' | 'addsData'>>;

export interface KeyChange {
  readonly key: Key;
  /** Undefined deletes. */
  readonly value: Uint8Array | undefined;
}

/** Repeats `attempt` while it throws a write conflict. The first repetition is immediate. Throws the last conflict. */
export async function retryOnConflict<T>(storage: Storage, attempt: () => Promise<T>): Promise<T> {
  const backOff = storage.newBackOff?.();
  for (let attempts = 1; ; attempts++) {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof TransactionError) || error.kind !== 'write-conflict') throw error;
      if (backOff === undefined && attempts >= MAX_ATTEMPTS_WITHOUT_BACKOFF) throw error;
      if (attempts === 1) continue;
      await backOff?.wait('write-conflict', error.message).catch(recoverWith(() => Promise.reject(error)));
    }
  }
}

/** Like `inTransaction`, but also returns the commit timestamp, which is undefined if nothing was written. */
export function commitMetadata<T>(
  storage: Storage,
  edit: (transaction: Transaction) => ValueOrPromise<T>,
  options: MetadataOptions = {},
): Promise<{ readonly result: T; readonly commitTs: Ts | undefined }> {
  return retryOnConflict(storage, async () => {
    const startTs = await storage.currentTs();
    const transaction = storage.begin(startTs, {
      mode: 'optimistic',
      maxMemoryBytes: MAX_TRANSACTION_BYTES,
      ...options,
    });
    try {
      const result = await edit(transaction);
      if (transaction.isDirty) return { result, commitTs: (await transaction.commit()).commitTs };
      await transaction.rollback();
      return { result, commitTs: undefined };
    } catch (error) {
      await transaction.rollback();
      throw error;
    }
  });
}

/**
 * Runs `edit` in a transaction, by default an optimistic one, and returns its result. It runs again if a key that it writes
 * has changed concurrently. Throws TransactionError.
 */
export async function inTransaction<T>(
  storage: Storage,
  edit: (transaction: Transaction) => ValueOrPromise<T>,
  options?: MetadataOptions,
): Promise<T> {
  return (await commitMetadata(storage, edit, options)).result;
}

/** `writeLog` writes the change's binlog metadata in the same transaction. Throws TransactionError. */
export function changeKeys(
  storage: Storage,
  changes: readonly KeyChange[],
  writeLog?: TransactionWriter,
): Promise<void> {
  return inTransaction(storage, (transaction) => {
    for (const { key, value } of changes) {
      if (value === undefined) transaction.delete(key);
      else transaction.put(key, value);
    }
    return writeLog?.(transaction);
  });
}
