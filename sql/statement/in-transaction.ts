/** Runs a part of a statement in a separate transaction, which the caller commits. */

import type { Ts } from '../../base/index.ts';
import type { Transaction } from '../../tikv-lite/index.ts';
import type { StatementContext } from './statement-context.ts';

/** Pass the context's `changeNotes` if the changes are visible row changes that the binlog must log. */
export function inTransaction(
  context: StatementContext,
  transaction: Transaction,
  ts: Ts,
  { changeNotes }: Pick<StatementContext, 'changeNotes'>,
): StatementContext {
  return {
    get stage() {
      return context.stage;
    },
    set stage(stage) {
      context.stage = stage;
    },
    get rowsExamined() {
      return context.rowsExamined;
    },
    set rowsExamined(rows) {
      context.rowsExamined = rows;
    },
    get bytesExamined() {
      return context.bytesExamined;
    },
    set bytesExamined(bytes) {
      context.bytesExamined = bytes;
    },
    usage: context.usage,
    evaluation: context.evaluation,
    collationConnection: context.collationConnection,
    access: context.access,
    currentDatabase: () => context.currentDatabase(),
    variable: (name) => context.variable(name),
    changeNotes,
    warn: (warning) => context.warn(warning),
    get warningCount() {
      return context.warningCount;
    },
    takeIdSettings: () => context.takeIdSettings(),
    noteFoundRows: () => undefined,
    setRetryUndo: () => undefined,
    rejectIfUsedByOuterStatement: (table) => context.rejectIfUsedByOuterStatement(table),
    callFunction: (program, args) => context.callFunction(program, args),
    loadFile: (name) => context.loadFile(name),
    readReplicas: (request) => context.readReplicas?.(request),
    fireTriggers: () => {
      throw new Error('triggers can run only in the session transaction');
    },
    transaction: {
      consistentReader: () => transaction,
      transactionForLocking: () => transaction,
      transactionForWriting: () => transaction,
      refuseWhenReadOnly: () => undefined,
      adoptCurrentSchemaVersion: () => undefined,
      forUpdateTs: () => ts,
      isAutocommit: false,
      readsNewest: false,
      getLatest: (key) => transaction.get(key),
      lockWaitTimeoutMs: context.transaction.lockWaitTimeoutMs,
      locksGaps: context.transaction.locksGaps,
    },
  };
}
