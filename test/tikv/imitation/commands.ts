/** Gives the responses of a store in the TiKV-only mode the form in which TiKV 8.5 reports key errors. */

import { type Key, keyToBytes } from '../../../base/index.ts';
import type { kvrpcpb } from '../../../base/rpc/index.ts';
import type { KeyError } from '../../../tikv-lite/mvcc/key-error.ts';
import { keyErrorFromProto } from '../../../tikv-lite/server/convert/key-error.ts';
import { keyTooLargeText } from '../../../tikv-lite/server/convert/tikv-aborts.ts';
import type { TxnCommands } from '../../../tikv-lite/server/txn-commands.ts';

interface Response {
  error?: kvrpcpb.KeyError | string | undefined;
  errors?: kvrpcpb.KeyError[];
}
type Command = (request: never) => Promise<object>;

export function tikvOnlyCommands(commands: TxnCommands): TxnCommands {
  const adapted: TxnCommands = { ...commands, batchGet: (request) => commands.batchGet(request).then(withMemoryLock) };
  const entries = Object.entries<Command>(adapted).map(([name, command]): [string, Command] => [
    name,
    (request) => command(request).then(withTikvErrors),
  ]);
  return Object.fromEntries(entries) as unknown as TxnCommands;
}

/**
 * TiKV keeps the locks of an async commit in memory while it writes them. A batch get that meets one fails as a whole.
 * Here every lock of an async commit has that effect.
 */
function withMemoryLock(response: kvrpcpb.BatchGetResponse): kvrpcpb.BatchGetResponse {
  const pair = response.pairs.find(({ error }) => error?.locked?.useAsyncCommit === true);
  return pair === undefined ? response : { ...response, error: pair.error, pairs: [pair] };
}

function withTikvErrors(response: Response): Response {
  const { error, errors } = response;
  if (errors !== undefined) return { ...response, errors: errors.map(inTikvForm) };
  return typeof error === 'object' ? { ...response, error: inTikvForm(error) } : response;
}

function inTikvForm(error: kvrpcpb.KeyError): kvrpcpb.KeyError {
  // The field for a missing lock came after TiKV 8.5.1, which sends only the `retryable` text.
  if (error.abort === '') return { ...error, txnLockNotFound: undefined };
  return { retryable: '', abort: abortToText(keyErrorFromProto(error)) ?? error.abort };
}

/** Returns TiKV's text for an error, or undefined if `abortFromText` does not know the error. The start_ts is always 0. */
export function abortToText(error: KeyError): string | undefined {
  switch (error.kind) {
    case 'key-too-large':
      return keyTooLargeText(error);
    case 'committed':
      return formatMvccError('Committed', `commit_ts: TimeStamp(${error.commitTs}), ${formatKey(error.key)}`);
    case 'pessimistic-lock-not-found':
      return formatMvccError('PessimisticLockNotFound', `${formatKey(error.key)}, reason: LockMissingAmendFail`);
    case 'pessimistic-lock-rolled-back':
      return formatMvccError('PessimisticLockRolledBack', formatKey(error.key));
    default:
      return undefined;
  }
}

function formatMvccError(name: string, fields: string): string {
  return `Error(Txn(Error(Mvcc(Error(${name} { start_ts: TimeStamp(0), ${fields} })))))`;
}

function formatKey(key: Key): string {
  return `key: [${keyToBytes(key).join(', ')}]`;
}
