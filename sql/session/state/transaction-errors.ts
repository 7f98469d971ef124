/**
 * Maps a TransactionError to a MySQL error, and decides whether it rolls back the statement or the whole transaction.
 */

import type { Key } from '../../../base/index.ts';
import { SqlError, sqlErrors, tableIdOfKey } from '../../../engine/index.ts';
import { TransactionError } from '../../../tikv-lite/index.ts';
import { SchemaLeaseError } from '../../coordination/membership/registration.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import type { SessionState } from './session-state.ts';

export interface TransactionFailure {
  readonly error: SqlError;
  /** The whole transaction is rolled back, not only the statement (as InnoDB does for deadlocks). */
  readonly endsTransaction: boolean;
}

/** With `schema`, an error about a row names its table. */
export function transactionFailure(
  error: TransactionError,
  atCommit: boolean,
  schema?: CatalogSnapshot,
): TransactionFailure {
  if (error instanceof SchemaLeaseError)
    return { error: sqlErrors.informationSchemaOutOfDate(error.message), endsTransaction: true };
  switch (error.kind) {
    case 'write-conflict':
    case 'deadlock':
    case 'aborted':
      return { error: sqlErrors.lockDeadlock(), endsTransaction: true };
    case 'lock-wait-timeout':
      return { error: sqlErrors.lockWaitTimeout(), endsTransaction: atCommit };
    case 'lock-not-available':
      return { error: sqlErrors.lockNowait(), endsTransaction: false };
    case 'key-exists':
      return { error: sqlErrors.dupEntry('', 'PRIMARY'), endsTransaction: atCommit };
    case 'too-large':
      return {
        error:
          error.key === undefined
            ? sqlErrors.transactionTooLarge(error.message)
            : sqlErrors.entryTooLarge(`${describeKey(error.key, schema)} has ${error.message}`),
        endsTransaction: true,
      };
    case 'key-too-large':
      return { error: sqlErrors.tooLongStoredKey(error.message), endsTransaction: atCommit };
    case 'snapshot-too-old':
      return { error: sqlErrors.gcTooEarly(error.message), endsTransaction: false };
    case 'schema-changed':
      return { error: sqlErrors.informationSchemaChanged(), endsTransaction: true };
    case 'disk-full':
      return { error: refusedWriteError(error.message), endsTransaction: true };
    case 'undetermined':
      return { error: sqlErrors.errorDuringCommit(149, 'the outcome is undetermined'), endsTransaction: true };
    case 'rejected':
    case 'unavailable':
      return { error: sqlErrors.getErrno(168, error.message), endsTransaction: true };
  }
}

/** Adds a statement's failure to the diagnostics area, and returns the error that the client gets. */
export function recordFailure(state: SessionState, error: unknown, schema?: CatalogSnapshot): unknown {
  const sqlError = error instanceof TransactionError ? transactionFailure(error, true, schema).error : error;
  if (sqlError instanceof SqlError) state.warnError(sqlError);
  state.rowCount = -1;
  return sqlError;
}

function describeKey(key: Key, schema: CatalogSnapshot | undefined): string {
  const tableId = tableIdOfKey(key);
  if (tableId === undefined) return 'a catalog record';
  const table = schema?.tableById(tableId);
  return table === undefined ? 'a row' : `a row of table '${table.name}'`;
}

/** The operating system's errors other than a lack of space, as the C library and Node word them. */
const DISK_FAILURES: readonly (readonly [errno: number, reason: string, pattern: RegExp])[] = [
  [5, 'Input/output error', /(input\/output|i\/o) error/i],
  [13, 'Permission denied', /permission denied|operation not permitted/i],
  [24, 'Too many open files', /too many open files|file table overflow/i],
  [30, 'Read-only file system', /read-only file system/i],
];

/** TiKV's protocol has one error for every store that cannot write, so the cause is only in its message. */
function refusedWriteError(message: string): SqlError {
  if (message.startsWith('IndexedDB'))
    return message.includes('quota') ? sqlErrors.diskFull(message) : sqlErrors.getErrno(168, message);
  const failure = DISK_FAILURES.find(([, , pattern]) => pattern.test(message));
  if (failure !== undefined) return sqlErrors.getErrno(failure[0], failure[1]);
  return message.includes('the engine has failed')
    ? sqlErrors.getErrno(168, "a store cannot write; see the store's log")
    : sqlErrors.diskFull('data');
}
