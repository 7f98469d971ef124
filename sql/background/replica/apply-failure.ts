/** Classifies the errors of an applier, and words them for SHOW REPLICA STATUS. */

import { messageOf, reportIfBug } from '../../../base/index.ts';
import { SqlError, sqlErrors } from '../../../engine/index.ts';
import { textForLogs } from '../../../parser/index.ts';
import { TransactionError } from '../../../tikv-lite/index.ts';
import { transactionFailure } from '../../session/state/transaction-errors.ts';
import type { ReplayedRows } from '../../statement/event-decoder.ts';
import type { SourceStatement, SourceTransaction } from '../../statement/source-stream.ts';
import { gtidText } from './channel-position.ts';

/** Lock wait timeouts and deadlocks, which are retried replica_transaction_retries times. */
const RETRYABLE_LOCK_ERRORS: ReadonlySet<number> = new Set([1205, 1213]);
/** A full disk, unavailable stores, a commit of unknown outcome, a stopped binlog, and schema lease errors. */
const TRANSIENT_OUTAGE_ERRORS: ReadonlySet<number> = new Set([1021, 1030, 1180, 1598, 8027, 8028]);
const EVENT_NAMES = { insert: 'Write_rows', update: 'Update_rows', delete: 'Delete_rows' };
const MAX_QUERY_CHARACTERS = 256;

export function isLockConflict({ errno }: SqlError): boolean {
  return RETRYABLE_LOCK_ERRORS.has(errno);
}

/** Returns whether the same transaction may succeed later. */
export function isTransient(error: SqlError): boolean {
  return isLockConflict(error) || TRANSIENT_OUTAGE_ERRORS.has(error.errno);
}

export function sqlErrorOf(error: unknown): SqlError {
  if (error instanceof ApplyFailure) return error.reason;
  if (error instanceof TransactionError) return transactionFailure(error, true).error;
  if (error instanceof SqlError) return error;
  reportIfBug(error);
  return sqlErrors.unreadableSourceEvent(messageOf(error));
}

export class ApplyFailure extends Error {
  override readonly name = 'ApplyFailure';
  readonly reason: SqlError;
  /** The message without the advice for a replica's operator. */
  readonly description: string;
  readonly gtid: string | undefined;

  constructor(
    cause: unknown,
    transaction: SourceTransaction | undefined,
    at: ReplayedRows | SourceStatement | undefined,
  ) {
    const reason = sqlErrorOf(cause);
    super(
      transaction === undefined ? reason.message : `${describeFailure(reason, at)}; ${recoveryAdvice(transaction)}`,
      { cause },
    );
    this.reason = reason;
    this.description = describeFailure(reason, at);
    this.gtid = transaction && (gtidText(transaction) ?? 'ANONYMOUS');
  }
}

function describeFailure({ errno, message }: SqlError, at: ReplayedRows | SourceStatement | undefined): string {
  if (at === undefined) return `${message}, Error_code: ${errno}`;
  if (at.kind !== 'statement') {
    return `Could not execute ${EVENT_NAMES[at.kind]} event on table ${at.database}.${at.table}; ${message}, Error_code: ${errno}`;
  }
  const text = at.text.toString();
  const shown = textForLogs(text);
  // A syntax error quotes the statement, which may hold a password hash.
  const safe = shown === text ? message : message.replace(/ near '.*/s, '');
  return `Error '${safe}' on query. Default database: '${at.database}'. Query: '${shown.slice(0, MAX_QUERY_CHARACTERS)}'`;
}

function recoveryAdvice(transaction: SourceTransaction): string {
  const { file, position } = transaction.start;
  return (
    `the transaction '${gtidText(transaction) ?? 'ANONYMOUS'}' starts at source log ${file}, position ${position}. ` +
    'Remove the cause and run START REPLICA, or skip the transaction with SET GLOBAL sql_replica_skip_counter = 1; START REPLICA.'
  );
}
