/** The handler of each statement that needs no plan. A new kind of statement does not compile until it has an entry. */

import type { ValueOrPromise } from '../../base/index.ts';
import { sqlErrors } from '../../engine/index.ts';
import type { Statement } from '../../parser/index.ts';
import { runAccountStatement } from '../commands/accounts/account-statements.ts';
import { runAdmin } from '../commands/admin.ts';
import { runAnalyze } from '../commands/analyze.ts';
import { runBackup } from '../commands/backup.ts';
import { controlReplica, purgeBinaryLogs } from '../commands/binary-logs.ts';
import { runBinlog } from '../commands/binlog.ts';
import { runPlacementPolicy } from '../commands/change-policies.ts';
import { runDo, runExecute, runPrepare } from '../commands/dynamic-statements.ts';
import { explainConnection } from '../commands/explain-connection.ts';
import { runHandler } from '../commands/handler.ts';
import { runLoadData } from '../commands/load-data.ts';
import { runLockInstance, runLockTables, runUnlockTables } from '../commands/locks.ts';
import { logStatement } from '../commands/logged-statements.ts';
import { runFlush, runKill, runMaintenance, runReloadTls, runReset } from '../commands/maintenance.ts';
import { runCall } from '../commands/programs/call-procedure.ts';
import { runAlone } from '../commands/programs/standalone-diagnostics.ts';
import { runQueryWatch, runResourceGroup, setResourceGroup } from '../commands/resource-groups.ts';
import { runSet } from '../commands/set.ts';
import { runSetConfig } from '../commands/set-config.ts';
import { runDescribe, runShow } from '../commands/show/show.ts';
import { runSplit } from '../commands/split.ts';
import { endTransaction, runSavepoint, setTransaction, startTransaction } from '../commands/transactions.ts';
import { runXa } from '../commands/xa.ts';
import { reloadsTls } from '../privilege/other-statements.ts';
import type { Answer, Session } from '../session/session.ts';
import { type SchemaChange, type StatementOf, traitsOf } from '../statement/traits.ts';

/** Sends its result to `answer`, or throws a SqlError. `source` is the text that the statement's spans refer to. */
type Handler<S> = (session: Session, statement: S, answer: Answer, source: Buffer) => ValueOrPromise<void>;

type CommandKind = Exclude<Statement['kind'], 'query' | 'insert' | 'update' | 'delete' | SchemaChange['kind']>;

function notSupported(_session: Session, { kind }: Statement): never {
  throw sqlErrors.notSupportedYet(kind.toUpperCase());
}

const HANDLERS: { readonly [K in CommandKind]: Handler<StatementOf<K>> } = {
  'start-transaction': startTransaction,
  commit: endTransaction,
  rollback: endTransaction,
  savepoint: runSavepoint,
  'rollback-to-savepoint': runSavepoint,
  'release-savepoint': runSavepoint,
  'set-transaction': setTransaction,
  xa: runXa,
  'lock-tables': runLockTables,
  'unlock-tables': (session, _, answer) => runUnlockTables(session, answer),
  'lock-instance': runLockInstance,
  'unlock-instance': runLockInstance,

  set: runSet,
  show: runShow,
  'describe-table': runDescribe,
  explain: explainConnection,
  use: (session, { database }, answer) => {
    session.useDatabase(database.name);
    session.ok(answer);
  },
  do: runDo,
  prepare: runPrepare,
  execute: runExecute,
  deallocate: (session, { name }, answer) => {
    session.prepared.deleteNamed(name.name);
    session.ok(answer);
  },
  call: runCall,
  signal: runAlone,
  resignal: runAlone,
  'get-diagnostics': runAlone,
  help: (session, _, answer) =>
    session.statements.runText("SELECT '' AS name, '' AS description, '' AS example LIMIT 0", answer),
  comment: (session, _, answer) => session.ok(answer),

  'load-data': runLoadData,
  binlog: runBinlog,
  handler: runHandler,

  'create-user': runAccountStatement,
  'alter-user': runAccountStatement,
  'drop-user': runAccountStatement,
  'rename-user': runAccountStatement,
  'create-role': runAccountStatement,
  'drop-role': runAccountStatement,
  grant: runAccountStatement,
  revoke: runAccountStatement,
  'grant-roles': runAccountStatement,
  'revoke-roles': runAccountStatement,
  'grant-proxy': runAccountStatement,
  'revoke-proxy': runAccountStatement,
  'set-password': runAccountStatement,
  'set-role': runAccountStatement,
  'set-default-role': runAccountStatement,

  flush: logged(runFlush),
  'analyze-table': logged(runAnalyze),
  'table-maintenance': logged(runMaintenance),
  reset: runReset,
  kill: runKill,
  replication: controlReplica,
  'purge-binary-logs': purgeBinaryLogs,
  backup: runBackup,
  admin: runAdmin,
  split: runSplit,
  'set-config': runSetConfig,
  'placement-policy': runPlacementPolicy,
  'resource-group': runResourceGroup,
  'set-resource-group': setResourceGroup,
  'query-watch': runQueryWatch,

  batch: notSupported,
  sequence: notSupported,
  other: (session, statement, answer) => {
    if (!reloadsTls(statement)) throw sqlErrors.notSupportedYet(statement.command);
    runReloadTls(session, answer);
  },
};

/** Wraps a handler so that the statement's text goes to the binlog after it has run, if its traits say so. */
function logged<S extends Statement>(handler: Handler<S>): Handler<S> {
  return async (session, statement, answer, source) => {
    await handler(session, statement, answer, source);
    if (traitsOf(statement).logged === 'text') await logStatement(session, statement, source);
  };
}

export function runCommand(
  session: Session,
  statement: Statement,
  source: Buffer,
  answer: Answer,
): ValueOrPromise<void> {
  return (HANDLERS[statement.kind as CommandKind] as Handler<Statement>)(session, statement, answer, source);
}
