/** The handler of each statement that needs no plan. A new kind of statement does not compile until it has an entry. */

import type { ValueOrPromise } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type { Statement } from '../../../parser/index.ts';
import { ACCOUNT_COMMANDS } from '../commands/accounts/account-statements.ts';
import { runAdmin } from '../commands/admin.ts';
import { runBackup } from '../commands/backup.ts';
import { runBatch } from '../commands/batch/run-batch.ts';
import { purgeBinaryLogs } from '../commands/binary-logs.ts';
import { runBinding } from '../commands/bindings.ts';
import { runBinlog } from '../commands/binlog.ts';
import { runPlacementPolicy } from '../commands/change-policies.ts';
import { type CommandKind, type Commands, type Handler, handlerOf } from '../commands/command.ts';
import { SESSION_COMMANDS } from '../commands/dynamic-statements.ts';
import { explainConnection } from '../commands/explain-connection.ts';
import { runHandler } from '../commands/handler.ts';
import { runLoadData } from '../commands/load-data.ts';
import { LOCK_COMMANDS } from '../commands/locks.ts';
import { MAINTENANCE_COMMANDS } from '../commands/maintenance.ts';
import { runCall } from '../commands/programs/call-procedure.ts';
import { runOutsideProgram } from '../commands/programs/standalone-diagnostics.ts';
import { controlReplica } from '../commands/replica.ts';
import { requireBackups } from '../commands/require-backups.ts';
import { RESOURCE_GROUP_COMMANDS } from '../commands/resource-groups.ts';
import { runSet } from '../commands/set.ts';
import { runSetConfig } from '../commands/set-config.ts';
import { runDescribe, runShow } from '../commands/show/show.ts';
import { runSplit } from '../commands/split.ts';
import { TRANSACTION_COMMANDS } from '../commands/transactions.ts';
import { runXa } from '../commands/xa.ts';
import type { FullSession, ResultDestination, Session, SessionWith } from '../state/session.ts';

function notSupported(_session: Session, { kind }: Statement): never {
  throw sqlErrors.notSupportedYet(kind.toUpperCase());
}

const HANDLERS: Required<Commands<FullSession>> = {
  ...TRANSACTION_COMMANDS,
  ...LOCK_COMMANDS,
  ...SESSION_COMMANDS,
  ...ACCOUNT_COMMANDS,
  ...MAINTENANCE_COMMANDS,
  ...RESOURCE_GROUP_COMMANDS,
  xa: handlerOf(runXa),
  set: handlerOf(runSet),
  show: handlerOf(runShow),
  'describe-table': handlerOf(runDescribe),
  explain: explainConnection,
  call: runCall,
  signal: handlerOf(runOutsideProgram),
  resignal: handlerOf(runOutsideProgram),
  'get-diagnostics': handlerOf(runOutsideProgram),
  'load-data': runLoadData,
  binlog: handlerOf(runBinlog),
  handler: runHandler,
  replication: handlerOf(controlReplica),
  'purge-binary-logs': handlerOf(purgeBinaryLogs),
  backup: handlerOf((session: SessionWith<'backups' | 'files' | 'offload'>, statement) =>
    runBackup(session, requireBackups(session, statement.action === 'restore' ? 'RESTORE' : 'BACKUP'), statement),
  ),
  admin: handlerOf(runAdmin),
  split: handlerOf(runSplit),
  'set-config': handlerOf(runSetConfig),
  'placement-policy': handlerOf(runPlacementPolicy),
  binding: handlerOf(runBinding),
  batch: handlerOf(runBatch),
  sequence: notSupported,
};

export function runCommand(
  session: FullSession,
  statement: Statement,
  source: Buffer,
  answer: ResultDestination,
): ValueOrPromise<void> {
  return (HANDLERS[statement.kind as CommandKind] as Handler<Statement, FullSession>)(
    session,
    statement,
    answer,
    source,
  );
}
