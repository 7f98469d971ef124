/** The lock waits, running statements and idle transactions of all gateways. */

import { physicalMsOf, type Ts } from '../../base/index.ts';
import {
  type Blocker,
  clusterLockReports,
  type LockWait,
  lockWaits,
  type SqlLayer,
  type TransactionReport,
  tablesById,
  transactionTag,
} from '../../sql/index.ts';
import type * as api from '../reports/api.ts';
import { LIST_ROWS } from '../reports/api.ts';
import { cutText, topByEach } from '../reports/lists.ts';

/** Other gateways send one more, so a statement that they have cut is marked too. */
const MAX_STATEMENT_CHARACTERS = 1023;
const UNLISTED_COMMANDS = ['Sleep', 'Binlog Dump', 'Binlog Dump GTID'];

const WAIT_KINDS: Readonly<Record<LockWait['objectType'], string>> = {
  ROW: 'a row lock',
  TABLE: 'a table lock',
  GLOBAL: 'the global read lock',
  COMMIT: 'the global read lock',
  'BACKUP LOCK': 'the backup lock',
  'USER LEVEL LOCK': 'a user-level lock',
};

/** By the type of the lock, or else by that of its object. Other locks belong to DDL. */
const LOCKING_STATEMENTS: Readonly<Record<string, string>> = {
  SHARED_READ_ONLY: 'LOCK TABLES … READ',
  SHARED_NO_READ_WRITE: 'LOCK TABLES … WRITE',
  GLOBAL: 'FLUSH TABLES WITH READ LOCK',
  COMMIT: 'FLUSH TABLES WITH READ LOCK',
  'BACKUP LOCK': 'LOCK INSTANCE FOR BACKUP',
  'USER LEVEL LOCK': 'GET_LOCK',
};

export interface ActivityOfAll extends api.Activity {
  readonly waits: readonly (api.LockWait & Pick<LockWait, 'schema' | 'name'>)[];
}

function shownText(statement: string | null | undefined): string | null {
  return statement ? cutText(statement, MAX_STATEMENT_CHARACTERS) : null;
}

function runningStatementOf({
  id,
  instance,
  user,
  host,
  database,
  seconds,
  state,
  info,
  statementTag,
}: LockWait['waiter']): api.RunningStatement {
  const tag = statementTag ?? null;
  return {
    id,
    gateway: instance,
    account: `${user}@${host}`,
    database,
    seconds,
    state: state ?? null,
    statement: shownText(info),
    tag,
  };
}

function transactionOf(report: TransactionReport): api.OpenTransaction {
  return {
    id: report.connectionId,
    account: `${report.user}@${report.host}`,
    tag: report.connectionId === 0 ? null : transactionTag(report.id),
    startedMs: physicalMsOf(BigInt(report.id) as Ts),
    isIdle: report.stage === null,
    statement: shownText(report.statement ?? (report.stage === null ? report.lastStatement : null)),
    locks: report.lockCount,
    writes: report.writeCount,
  };
}

function holderOf({ objectType }: LockWait, blocker: Blocker): api.LockHolder {
  const { connectionId: id, process, lockType, isGranted, tag } = blocker;
  const gateway = process?.instance ?? '';
  if (blocker.transaction !== undefined) {
    const { startedMs, locks, writes: _, ...session } = transactionOf(blocker.transaction);
    return {
      ...session,
      gateway,
      cause: session.isIdle ? 'idle transaction' : 'transaction',
      transaction: { startedMs, locks },
    };
  }
  const statement =
    lockType === 'INTENTION_EXCLUSIVE'
      ? undefined
      : (LOCKING_STATEMENTS[lockType ?? ''] ?? LOCKING_STATEMENTS[objectType]);
  const isTransactional = lockType === 'SHARED_READ' || lockType === 'SHARED_WRITE';
  const cause = statement ?? (isTransactional ? 'transaction' : 'schema change');
  return {
    id,
    gateway,
    account: process === undefined ? '' : `${process.user}@${process.host}`,
    tag: process === undefined ? null : (tag ?? null),
    statement: shownText(process?.info),
    cause: isGranted ? cause : `waiting ${cause}`,
    isIdle: process?.command === 'Sleep',
    transaction: null,
  };
}

function waitOf(wait: LockWait): ActivityOfAll['waits'][number] {
  const { waiter, objectType, schema, name, waitedMs, blockers } = wait;
  return {
    waiter: runningStatementOf(waiter),
    holders: blockers.map((blocker) => holderOf(wait, blocker)),
    waitedMs,
    kind: WAIT_KINDS[objectType],
    // The values of a locked key are left out, because the PROCESS privilege does not allow reading data.
    object: schema === undefined ? (name ?? null) : `${schema}.${name}`,
    schema,
    name,
  };
}

export async function loadActivityView(sql: SqlLayer): Promise<ActivityOfAll> {
  const reports = await clusterLockReports(sql.context);
  const running = reports.processes.filter(({ id, command }) => id !== 0 && !UNLISTED_COMMANDS.includes(command));
  const waits = lockWaits(reports, () => tablesById(sql.catalog.snapshot()));
  const idle = reports.transactions.map(transactionOf).filter(({ isIdle, id }) => isIdle && id !== 0);
  return {
    running: running
      .sort((a, b) => b.seconds - a.seconds)
      .slice(0, LIST_ROWS)
      .map(runningStatementOf),
    waits: waits.slice(0, LIST_ROWS).map(waitOf),
    idle: topByEach(idle, LIST_ROWS, [({ startedMs }) => -startedMs, ({ locks }) => locks, ({ writes }) => writes]),
    counts: { running: running.length, waits: waits.length, idle: idle.length },
  };
}
