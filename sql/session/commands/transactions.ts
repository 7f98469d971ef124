/** Transaction control statements: BEGIN, COMMIT, ROLLBACK, savepoints and SET TRANSACTION. */

import { chain, isPromise, type ValueOrPromise } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import {
  type EndTransaction,
  type Expression,
  quoteIdentifier,
  type SavepointStatement,
  type SetTransaction,
  type StartTransaction,
} from '../../../parser/index.ts';
import { TransactionError } from '../../../tikv-lite/index.ts';
import { putBinlogMetadata } from '../../schema/catalog/binlog-records.ts';
import type { IsolationLevel } from '../../statement/isolation-level.ts';
import { readChosenHere } from '../state/past-privileges.ts';
import type { ResultDestination, Session, SessionWith } from '../state/session.ts';
import { timestampOf } from '../state/stale-reads.ts';
import { transactionFailure } from '../state/transaction-errors.ts';
import { checkHonored } from '../variables/ignored-variables.ts';
import { readOnlyServerError } from '../variables/read-only.ts';
import { requireVariable } from '../variables/variable-definition.ts';
import { type Commands, handlerOf } from './command.ts';
import { addWarning } from './rows.ts';
import type { AssigningSession } from './set-variable.ts';
import { assignSystemVariable } from './set-variable.ts';

export const TRANSACTION_COMMANDS = {
  'start-transaction': startTransaction,
  commit: endTransaction,
  rollback: endTransaction,
  savepoint: runSavepoint,
  'rollback-to-savepoint': runSavepoint,
  'release-savepoint': runSavepoint,
  'set-transaction': handlerOf(setTransaction),
} satisfies Commands<AssigningSession>;

/** MySQL's storage engine error code for an unsupported operation. */
const HA_ERR_UNSUPPORTED = 138;

function startTransaction(
  session: SessionWith<'clockHistory'>,
  statement: StartTransaction,
  answer: ResultDestination,
  source: Buffer,
): ValueOrPromise<void> {
  if (statement.asOf !== undefined) return startStaleRead(session, statement.asOf, source, answer);
  return chain(commitAndUnlock(session), () => {
    const started = session.transaction.start({
      readOnly: statement.access === undefined ? undefined : statement.access === 'read only',
      snapshot: statement.consistentSnapshot,
    });
    return chain(started, () => {
      if (statement.consistentSnapshot) warnOfIgnoredSnapshot(session);
      session.ok(answer);
    });
  });
}

function warnOfIgnoredSnapshot(session: Session): void {
  if (session.transaction.mode.characteristics.isolation === 'REPEATABLE-READ') return;
  addWarning(session, {
    errno: HA_ERR_UNSUPPORTED,
    message:
      'InnoDB: WITH CONSISTENT SNAPSHOT was ignored because this phrase can only be used with REPEATABLE READ isolation level.',
  });
}

/** START TRANSACTION READ ONLY AS OF TIMESTAMP, in which all reads are stale reads at that time. */
async function startStaleRead(
  session: SessionWith<'clockHistory'>,
  time: Expression,
  source: Buffer,
  answer: ResultDestination,
): Promise<void> {
  const ts = await timestampOf(session, time, { source, parameters: [] });
  await commitAndUnlock(session);
  await session.transaction.start({
    readOnly: true,
    snapshot: false,
    past: readChosenHere(session, 'transaction', ts),
  });
  session.ok(answer);
}

/** Starting a transaction releases the locks of LOCK TABLES. */
function commitAndUnlock(session: Session): ValueOrPromise<void> {
  return chain(commit(session), () => (session.locks.hasTables ? session.locks.unlockTables() : undefined));
}

/** Commits the open transaction, and converts a failure to MySQL's error. */
function commit(session: Session): ValueOrPromise<void> {
  const rethrow = (error: unknown): never => {
    throw error instanceof TransactionError ? transactionFailure(error, true, session.planner.schema()).error : error;
  };
  try {
    const done = session.transaction.commit();
    return isPromise(done) ? done.catch(rethrow) : done;
  } catch (error) {
    return rethrow(error);
  }
}

/** Commits, or rolls back if the transaction has writes and the server has since become read-only. */
function commitIfAllowed(session: Session): ValueOrPromise<void> {
  const error = session.transaction.isDirty ? readOnlyServerError(session.server.globals, session.access) : undefined;
  if (error === undefined) return commit(session);
  return chain(session.transaction.rollback(), () => {
    throw error;
  });
}

function endTransaction(session: Session, statement: EndTransaction, answer: ResultDestination): ValueOrPromise<void> {
  const { transaction } = session;
  const completion = session.state.variables.getByName('completion_type');
  const isChained = statement.chain ?? completion === 'CHAIN';
  const release = statement.release ?? completion === 'RELEASE';
  const previous = isChained ? transaction.mode.characteristics : undefined;
  if (statement.kind !== 'commit') warnOfIncompleteRollback(session);
  const done = statement.kind === 'commit' ? commitIfAllowed(session) : transaction.rollback();
  transaction.mode.forgetNext();
  const finish = (): void => {
    if (previous !== undefined) transaction.startChained(previous);
    session.ok(answer);
    if (release && !isChained) session.control.disconnect();
  };
  return isPromise(done) ? done.then(finish) : finish();
}

function warnOfIncompleteRollback(session: Session): void {
  for (const warning of session.transaction.rollbackWarnings()) addWarning(session, warning);
}

function runSavepoint(
  session: Session,
  statement: SavepointStatement,
  answer: ResultDestination,
): ValueOrPromise<void> {
  const { transaction } = session;
  const { name } = statement.name;
  if (statement.kind === 'savepoint') {
    const { changeNotes, database } = session.state;
    const { transactionWithWrites: written } = transaction;
    // The statement is logged between the row events. It is omitted if no rows precede it.
    if (written !== undefined && changeNotes !== undefined && changeNotes.transaction?.isHidden !== true) {
      written.beginStatement();
      putBinlogMetadata(written, written.nextWriteSequence(), {
        kind: 'query',
        text: `SAVEPOINT ${quoteIdentifier(name)}`,
        database: database ?? undefined,
        variables: changeNotes.session?.sessionMetadata(false)?.settings,
      });
    }
    transaction.savepoint(name);
  }
  if (statement.kind === 'release-savepoint') transaction.savepoints.release(name);
  if (statement.kind !== 'rollback-to-savepoint') return session.ok(answer);
  return chain(transaction.rollbackToSavepoint(name), () => {
    warnOfIncompleteRollback(session);
    session.ok(answer);
  });
}

/** Without a scope, SET TRANSACTION applies to the next transaction only. With one, it sets the system variables. */
async function setTransaction(session: AssigningSession, statement: SetTransaction, source: Buffer): Promise<void> {
  if (statement.asOf !== undefined && statement.scope !== undefined)
    throw sqlErrors.invalidAsOf('it applies only to the next transaction; set tidb_snapshot for the whole session');
  const ts =
    statement.asOf === undefined ? undefined : await timestampOf(session, statement.asOf, { source, parameters: [] });
  const isolation = statement.isolation?.replace(' ', '-').toUpperCase() as IsolationLevel | undefined;
  const readOnly = statement.access === undefined ? undefined : statement.access === 'read only';
  if (statement.scope === undefined) {
    if (isolation !== undefined) checkHonored(session.state, requireVariable('transaction_isolation'), isolation);
    const characteristics = {
      ...(isolation === undefined ? {} : { isolation }),
      ...(readOnly === undefined ? {} : { readOnly }),
      ...(ts === undefined ? {} : { past: readChosenHere(session, 'transaction', ts) }),
    };
    session.transaction.setNext(characteristics);
    return;
  }
  if (isolation !== undefined) {
    await assignSystemVariable(session, statement.scope, 'transaction_isolation', isolation);
  }
  if (readOnly !== undefined) {
    await assignSystemVariable(session, statement.scope, 'transaction_read_only', readOnly ? 1 : 0);
  }
}
