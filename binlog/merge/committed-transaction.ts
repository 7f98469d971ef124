/**
 * The types of a committed transaction as `TransactionMerge` reassembles it from the change feed (CDC): complete, and
 * with its changes in statement order.
 */

import type { Key, Ts, ValueOrPromise } from '../../base/index.ts';
import type { BinlogMetadataRecord } from '../../sql/index.ts';

/**
 * One change of a key. A row that was changed several times has one entry per change, each with its own previous value.
 */
export interface KeyChange {
  readonly kind: 'key';
  readonly order: number;
  readonly key: Key;
  /** Undefined if the key did not exist. */
  readonly before: Uint8Array | undefined;
  readonly after: Uint8Array | undefined;
}

/**
 * A note, which is a binlog metadata record that the transaction wrote. It precedes the changes with the same order.
 */
export interface OrderedMetadataRecord {
  readonly kind: 'note';
  readonly order: number;
  readonly note: Exclude<BinlogMetadataRecord, { readonly kind: 'image' }>;
}

export type TransactionItem = KeyChange | OrderedMetadataRecord;

export interface CommittedTransaction {
  readonly startTs: Ts;
  readonly commitTs: Ts;
  /**
   * Returns the next items in order, or an empty array at the end. Items without a statement order, such as schema
   * changes, have order 0.
   */
  next(): ValueOrPromise<readonly TransactionItem[]>;
  close(): void;
}
