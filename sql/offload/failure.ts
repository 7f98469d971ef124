/**
 * Serializes errors between a server and the child processes (helpers) that run its expensive queries. SQL errors and
 * transaction errors keep their type.
 */

import { ExpectedError } from '../../base/index.ts';
import { SqlError } from '../../engine/index.ts';
import { TransactionError, type TransactionErrorKind } from '../../tikv-lite/index.ts';
import { pack, unpack } from './packing.ts';

/**
 * A columnar replica is unavailable or cannot serve the requested timestamp. The query can fall back to the row store.
 */
export class ColumnarUnavailableError extends ExpectedError {
  override readonly name: string = 'ColumnarUnavailableError';
  /** The address of the columnar node that failed, if one did. */
  node: string | undefined;
}

type SerializedError =
  | { readonly kind: 'sql'; readonly errno: number; readonly sqlState: string; readonly message: string }
  | {
      readonly kind: 'transaction';
      readonly of: TransactionErrorKind;
      readonly message: string;
      readonly key: TransactionError['key'];
    }
  | { readonly kind: 'columns'; readonly message: string; readonly node: string | undefined }
  | { readonly kind: 'other'; readonly message: string; readonly stack: string | undefined };

function toSerializedError(error: unknown): SerializedError {
  if (error instanceof SqlError) {
    return { kind: 'sql', errno: error.errno, sqlState: error.sqlState, message: error.message };
  }
  if (error instanceof TransactionError) {
    return { kind: 'transaction', of: error.kind, message: error.message, key: error.key };
  }
  if (error instanceof ColumnarUnavailableError) {
    return { kind: 'columns', message: error.message, node: error.node };
  }
  return error instanceof Error
    ? { kind: 'other', message: error.message, stack: error.stack }
    : { kind: 'other', message: String(error), stack: undefined };
}

export function serializeError(error: unknown): Buffer {
  return pack(toSerializedError(error));
}

export function deserializeError(bytes: Uint8Array): Error {
  const failure = unpack<SerializedError>(bytes);
  switch (failure.kind) {
    case 'sql':
      return new SqlError(failure.errno, failure.sqlState, failure.message);
    case 'transaction':
      return new TransactionError(failure.of, failure.message, failure.key);
    case 'columns':
      return Object.assign(new ColumnarUnavailableError(failure.message), { node: failure.node });
    case 'other': {
      const error = new Error(failure.message);
      if (failure.stack !== undefined) error.stack = failure.stack;
      return error;
    }
  }
}
