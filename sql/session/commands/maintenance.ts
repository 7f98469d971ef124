/**
 * FLUSH, RESET, KILL and the table maintenance statements. Most maintenance has nothing to do, because tables have no
 * files of their own.
 */

import { isBug, messageOf, tryOr } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type {
  FlushStatement,
  KillStatement,
  ResetStatement,
  TableMaintenance,
  TableName,
  UnparsedStatement,
} from '../../../parser/index.ts';
import { accountName } from '../../schema/privilege/account-store.ts';
import { reloadsTls } from '../../schema/privilege/other-statements.ts';
import { isSystemRole } from '../../schema/privilege/roles.ts';
import type { Process } from '../monitoring/process-list.ts';
import { clearFigures } from '../monitoring/thread-totals.ts';
import type { Session, SessionWith } from '../state/session.ts';
import { runAnalyze } from './analyze.ts';
import { resetBinaryLogs, rotateBinaryLog } from './binary-logs.ts';
import { type CommandResult, type Commands, handlerOf } from './command.ts';
import { integerOf } from './dynamic-statements.ts';
import { literalValue } from './literal-value.ts';
import { flushTables } from './locks.ts';
import { withStatementBinlogging } from './logged-statements.ts';
import {
  type MaintenanceMessage,
  maintenanceRows,
  OPERATION_FAILED,
  qualifiedName,
  storedTable,
  unknownPartitionMessages,
} from './maintenance-rows.ts';
import { optimizeTable } from './optimize-table.ts';
import { repairWarnings } from './repair-warnings.ts';
import { addWarning } from './rows.ts';
import { checksumTables, checkTable } from './table-checks.ts';

type MaintenanceSession = SessionWith<
  | 'accounts'
  | 'activities'
  | 'summaries'
  | 'threads'
  | 'binlog'
  | 'gateways'
  | 'gtidClaims'
  | 'logs'
  | 'persisted'
  | 'processes'
  | 'settings'
  | 'status'
  | 'usage'
>;

export const MAINTENANCE_COMMANDS = {
  flush: withStatementBinlogging(runFlush),
  'analyze-table': withStatementBinlogging(runAnalyze),
  'table-maintenance': withStatementBinlogging(runMaintenance),
  reset: handlerOf(runReset),
  kill: handlerOf(runKill),
  other: handlerOf(runReloadTls),
} satisfies Commands<MaintenanceSession & SessionWith<'cluster' | 'clientTls'>>;

async function runReloadTls(session: SessionWith<'clientTls'>, statement: UnparsedStatement): Promise<void> {
  if (!reloadsTls(statement)) throw sqlErrors.notSupportedYet(statement.command);
  const { clientTls } = session.server;
  if (clientTls === undefined)
    addWarning(session, sqlErrors.notSupportedYet('reloading certificates in an embedded database'));
  await clientTls?.reload().catch((cause: unknown) => {
    if (isBug(cause)) throw cause;
    const error = sqlErrors.daSslLibraryError(messageOf(cause));
    if (!/ON\s+ERROR/i.test(statement.text)) throw error;
    addWarning(session, error);
  });
}

async function runKill(session: MaintenanceSession, statement: KillStatement, source: Buffer): Promise<void> {
  const { id } = statement;
  const value = literalValue(session, id) ?? (await session.statements.evaluate(source.subarray(id.start, id.end)));
  const connectionId = integerOf(value) ?? 0;
  const { processes, gateways } = session.server;
  const target = processes.find(connectionId);
  if (!(await mayKill(session, connectionId, target))) throw sqlErrors.killDenied(connectionId);
  const tag = session.process.killsOnlyDuring;
  if (target === undefined) await gateways.kill(connectionId, statement.target, tag);
  else if (tag === undefined) target.kill(statement.target);
  else if (!target.killDuring(tag, statement.target)) throw sqlErrors.noSuchThread(connectionId);
  if (target === session.process && statement.target === 'query') session.checkKilled();
}

/**
 * Users may kill their own connections, and administrators those of others. Killing a system user's connection also
 * requires SYSTEM_USER.
 */
async function mayKill(
  session: SessionWith<'accounts' | 'gateways'>,
  connectionId: number,
  target: Process | undefined,
): Promise<boolean> {
  const { access, server } = session;
  const isAdministrator = access.hasGlobalPrivilege('SUPER', 'CONNECTION_ADMIN');
  if (isAdministrator && access.hasGlobalPrivilege('SYSTEM_USER')) return true;
  const found = target ?? (await server.gateways.processes()).find(({ id }) => id === connectionId);
  // A connection that no gateway has listed is not killed: its gateway may only have failed to respond.
  if (found === undefined) throw sqlErrors.noSuchThread(connectionId);
  if (session.process.ownsConnectionsOf(found.user)) return true;
  if (!isAdministrator) return false;
  if (target !== undefined) return !target.isSystemUser;
  const account = await server.accounts.match(found.user, found.host);
  return account === undefined || !isSystemRole(server.accounts, accountName(account.user, account.host));
}

async function runFlush(session: MaintenanceSession, statement: FlushStatement): Promise<void> {
  if (statement.targets.includes('tables')) {
    session.handlers.rewind();
    await flushTables(session, statement);
  }
  if (statement.targets.includes('privileges')) {
    await session.server.accounts.reload();
    session.server.usage.resetCounters();
    await session.server.gateways.resetUsage('all');
  }
  if (statement.targets.includes('status')) {
    session.usage.counters.reset();
    await clearFigures(session.server, 'global_status');
  }
  if (statement.targets.includes('user_resources')) {
    session.server.usage.resetHourlyUsage();
    await session.server.gateways.resetUsage('hourly');
  }
  if (statement.targets.some((target) => target.endsWith('logs'))) await session.server.logs.reopen();
  if (statement.targets.some((target) => target === 'logs' || target === 'binary logs')) await rotateBinaryLog(session);
}

async function runReset(session: MaintenanceSession, statement: ResetStatement): Promise<void> {
  const [what, name] = statement.target.split(/\s+/);
  if (what === 'master' || what === 'binary') return resetBinaryLogs(session, statement.target);
  if (what !== 'persist') throw sqlErrors.notSupportedYet(`RESET ${statement.target.toUpperCase()}`);
  await session.server.persisted.reset(name === '' ? undefined : name);
  await session.server.settings.publish();
}

function maintenanceText(operation: string, ofPartitions: boolean): readonly MaintenanceMessage[] {
  if (operation === 'repair' ? !ofPartitions : operation !== 'check') {
    return [['note', `The storage engine for the table doesn't support ${operation}`]];
  }
  return [['status', 'OK']];
}

async function runMaintenance(session: SessionWith<'cluster'>, statement: TableMaintenance): Promise<CommandResult> {
  const { operation, tables, options, keyCache } = statement;
  if (operation === 'checksum') return checksumTables(session, tables, options);
  if (keyCache !== undefined && keyCache.toLowerCase() !== 'default') throw sqlErrors.unknownKeyCache(keyCache);
  return maintenanceRows(session, tables, operation, (table) => maintainTable(session, statement, table));
}

/** Returns false for views and system tables, which have no stored data to check. */
function isStoredTable({ planner, state }: Session, { schema, name }: TableName): boolean {
  const table = planner.schema().table(schema?.name ?? state.database ?? '', name.name);
  return table !== undefined && table.view === undefined;
}

async function maintainTable(
  session: SessionWith<'cluster'>,
  { operation, options, partitions }: TableMaintenance,
  table: TableName,
): Promise<readonly MaintenanceMessage[]> {
  const database = table.schema?.name ?? session.state.database;
  if (tryOr(undefined, () => session.planner.fieldList(database, table.name.name)) === undefined)
    return [['Error', `Table '${qualifiedName(session, table)}' doesn't exist`], OPERATION_FAILED];
  const refusal = partitions && unknownPartitionMessages(session, table, partitions);
  if (refusal !== undefined) return refusal;
  if (operation === 'optimize') return optimizeTable(session, table, partitions);
  if (operation !== 'check' || !isStoredTable(session, table))
    return maintenanceText(operation, partitions !== undefined);
  if (options.join() !== 'for upgrade') return checkTable(session, table);
  await session.planner.catalog.outdated.untilMigrated([storedTable(session, table).id], session.locks.patience);
  return [...repairWarnings(storedTable(session, table)), ['status', 'OK']];
}
