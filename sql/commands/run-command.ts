/** Statements that need no plan, each by its own file. */

import type { ValueOrPromise } from '../../base/index.ts';
import { sqlErrors } from '../../engine/index.ts';
import type { Statement } from '../../parser/index.ts';
import { reloadsTls } from '../privilege/other-statements.ts';
import type { Answer, Session } from '../session/session.ts';
import { runAccountStatement } from './accounts/account-statements.ts';
import { runAdmin } from './admin.ts';
import { runAnalyze } from './analyze.ts';
import { runBackup } from './backup.ts';
import { controlReplica, purgeBinaryLogs } from './binary-logs.ts';
import { runBinlog } from './binlog.ts';
import { runPlacementPolicy } from './change-policies.ts';
import { runDo, runExecute, runPrepare } from './dynamic-statements.ts';
import { explainConnection } from './explain-connection.ts';
import { runHandler } from './handler.ts';
import { runLoadData } from './load-data.ts';
import { runLockInstance, runLockTables, runUnlockTables } from './locks.ts';
import { logged } from './logged-statements.ts';
import { runFlush, runKill, runMaintenance, runReloadTls, runReset } from './maintenance.ts';
import { runCall } from './programs/call-procedure.ts';
import { runAlone } from './programs/standalone-diagnostics.ts';
import { runQueryWatch, runResourceGroup, setResourceGroup } from './resource-groups.ts';
import { runSet } from './set.ts';
import { runSetConfig } from './set-config.ts';
import { runDescribe, runShow } from './show/show.ts';
import { runSplit } from './split.ts';
import { endTransaction, runSavepoint, setTransaction, startTransaction } from './transactions.ts';
import { runXa } from './xa.ts';

/** Throws SqlError; answers through `answer` otherwise. */
export function runCommand(
  session: Session,
  statement: Statement,
  source: Buffer,
  answer: Answer,
): ValueOrPromise<void> {
  switch (statement.kind) {
    case 'start-transaction':
      return startTransaction(session, statement, source, answer);
    case 'commit':
    case 'rollback':
      return endTransaction(session, statement, answer);
    case 'savepoint':
    case 'rollback-to-savepoint':
    case 'release-savepoint':
      return runSavepoint(session, statement, answer);
    case 'set-transaction':
      return setTransaction(session, statement, source, answer);
    case 'set':
      return runSet(session, statement, source, answer);
    case 'show':
      return runShow(session, statement, source, answer);
    case 'describe-table':
      return runDescribe(session, statement, answer);
    case 'use':
      session.useDatabase(statement.database.name);
      return session.ok(answer);
    case 'do':
      return runDo(session, statement, source, answer);
    case 'prepare':
      return runPrepare(session, statement, answer);
    case 'execute':
      return runExecute(session, statement, answer);
    case 'deallocate':
      session.prepared.deleteNamed(statement.name.name);
      return session.ok(answer);
    case 'split':
      return runSplit(session, statement, source, answer);
    case 'admin':
      return runAdmin(session, statement, source, answer);
    case 'kill':
      return runKill(session, statement, source, answer);
    default:
      return runRareCommand(session, statement, source, answer);
  }
}

function runRareCommand(session: Session, statement: Statement, source: Buffer, answer: Answer): ValueOrPromise<void> {
  switch (statement.kind) {
    case 'load-data':
      return runLoadData(session, statement, answer);
    case 'xa':
      return runXa(session, statement, answer);
    case 'lock-tables':
      return runLockTables(session, statement, answer);
    case 'unlock-tables':
      return runUnlockTables(session, answer);
    case 'lock-instance':
    case 'unlock-instance':
      return runLockInstance(session, statement, answer);
    case 'comment':
      return session.ok(answer);
    case 'binlog':
      return runBinlog(session, statement, answer);
    case 'flush':
      return logged(session, statement, source, runFlush(session, statement, answer));
    case 'reset':
      return runReset(session, statement, answer);
    case 'explain':
      return explainConnection(session, statement, answer);
    case 'analyze-table':
      return logged(session, statement, source, runAnalyze(session, statement, answer));
    case 'table-maintenance':
      return logged(session, statement, source, runMaintenance(session, statement, answer));
    case 'handler':
      return runHandler(session, statement, answer);
    case 'help':
      return session.runText("SELECT '' AS name, '' AS description, '' AS example LIMIT 0", answer);
    case 'set-resource-group':
      return setResourceGroup(session, statement, answer);
    case 'resource-group':
      return runResourceGroup(session, statement, answer);
    case 'query-watch':
      return runQueryWatch(session, statement, answer);
    case 'replication':
      return controlReplica(session, statement, answer);
    case 'purge-binary-logs':
      return purgeBinaryLogs(session, statement, source, answer);
    case 'backup':
      return runBackup(session, statement, answer);
    case 'set-config':
      return runSetConfig(session, statement, source, answer);
    case 'placement-policy':
      return runPlacementPolicy(session, statement, answer);
    case 'call':
      return runCall(session, statement, source, answer);
    case 'signal':
    case 'resignal':
    case 'get-diagnostics':
      return runAlone(session, statement, source, answer);
    case 'create-user':
    case 'alter-user':
    case 'drop-user':
    case 'rename-user':
    case 'create-role':
    case 'drop-role':
    case 'grant':
    case 'revoke':
    case 'grant-roles':
    case 'revoke-roles':
    case 'grant-proxy':
    case 'revoke-proxy':
    case 'set-password':
    case 'set-role':
    case 'set-default-role':
      return runAccountStatement(session, statement, source, answer);
    case 'other':
      if (reloadsTls(statement)) return runReloadTls(session, answer);
      throw sqlErrors.notSupportedYet(statement.command);
    default:
      throw sqlErrors.notSupportedYet(statement.kind.replaceAll('-', ' ').toUpperCase());
  }
}
