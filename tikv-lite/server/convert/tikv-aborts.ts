/**
 * The key errors for which TiKV's protocol has no field. TiKV sends them as the `abort` text, in Rust's debug format.
 */

import { type Key, keyFromBytes, type Ts } from '../../../base/index.ts';
import type { KeyError } from '../../mvcc/key-error.ts';

/** The text lists the bytes of keys as decimal numbers, so it can be very long. */
const MAX_TEXT_LENGTH = 400;

/** An unknown error becomes 'invalid-request', with its text. */
export function abortFromText(text: string): KeyError {
  const [, size, limit] = /\bKeyTooLarge \{ size: (\d+), limit: (\d+)/.exec(text) ?? [];
  if (size !== undefined) return { kind: 'key-too-large', sizeBytes: Number(size), maxBytes: Number(limit) };
  const [, commitTs] = /\bCommitted \{[^}]*\bcommit_ts: TimeStamp\((\d+)\)/.exec(text) ?? [];
  if (commitTs !== undefined) return { kind: 'committed', key: keyIn(text), commitTs: BigInt(commitTs) as Ts };
  if (/\bPessimisticLockNotFound \{/.test(text))
    return { kind: 'pessimistic-lock-not-found', key: keyIn(text), reason: 'lock-missing' };
  if (/\bPessimisticLockRolledBack \{/.test(text)) return { kind: 'pessimistic-lock-rolled-back', key: keyIn(text) };
  const message = text.length > MAX_TEXT_LENGTH ? `${text.slice(0, MAX_TEXT_LENGTH)}...` : text;
  return { kind: 'invalid-request', message };
}

function keyIn(text: string): Key {
  const [, numbers = ''] = /\bkey: \[([\d, ]*)\]/.exec(text) ?? [];
  return keyFromBytes(Uint8Array.from(numbers.match(/\d+/g) ?? [], Number));
}

export function keyTooLargeText({ sizeBytes, maxBytes }: Extract<KeyError, { kind: 'key-too-large' }>): string {
  return `Error(KeyTooLarge { size: ${sizeBytes}, limit: ${maxBytes} })`;
}
