/** The limit on the size of one value, which depends on the stores of the cluster. */

import type { Key } from '../../base/index.ts';
import type { ClientContext } from './client-context.ts';
import { MAX_REMOTE_VALUE_BYTES, MAX_VALUE_BYTES, TransactionError } from './storage.ts';

interface ValueLimit {
  readonly bytes: number;
  /** Completes the sentence "the limit is … bytes". */
  readonly condition: string;
}

/** May ask PD, so it is called only for values above `MAX_REMOTE_VALUE_BYTES`. Throws TransactionError 'unavailable'. */
export async function valueLimitOf(context: ClientContext): Promise<ValueLimit> {
  if (await context.hasLargeValues()) return { bytes: MAX_VALUE_BYTES, condition: '' };
  const condition = context.isTikv ? ' on TiKV' : ' until all stores are upgraded';
  return { bytes: MAX_REMOTE_VALUE_BYTES, condition };
}

export function valueTooLarge(key: Key, valueBytes: number, { bytes, condition }: ValueLimit): TransactionError {
  return new TransactionError('too-large', `${valueBytes} bytes, but the limit is ${bytes} bytes${condition}`, key);
}
