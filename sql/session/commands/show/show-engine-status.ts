/** SHOW ENGINE INNODB STATUS, with InnoDB's sections on the latest deadlock and on open transactions. */

import { physicalMsOf, type Ts } from '../../../../base/index.ts';
import { fieldTypes } from '../../../../engine/index.ts';
import { quoteQualified } from '../../../../parser/index.ts';
import type { Deadlock } from '../../monitoring/locks/deadlock-log.ts';
import { lockText, type NamedTable, tablesById } from '../../monitoring/locks/lock-text.ts';
import type { ReportedLock, TransactionReport } from '../../monitoring/locks/transaction-reports.ts';
import { clusterTransactions } from '../../state/cluster-transactions.ts';
import type { SessionWith } from '../../state/session.ts';
import type { CommandResult } from '../command.ts';
import { resultColumn, textColumn } from '../rows.ts';

type StatusSession = SessionWith<'deadlocks' | 'gateways' | 'processes'>;

type Tables = ReadonlyMap<number, NamedTable>;

const MAX_LISTED_TRANSACTIONS = 500;
const MAX_LISTED_LOCKS = 10;
const COLUMNS = [textColumn('Type', 10), textColumn('Name', 512), resultColumn('Status', fieldTypes.text())];

export async function showEngineStatus(session: StatusSession): Promise<CommandResult> {
  const { server } = session;
  const [open, others] = await Promise.all([clusterTransactions(server, false), server.gateways.otherDeadlocks()]);
  const deadlock = [server.deadlocks.latest, ...others].reduce((a, b) => ((a?.atMs ?? 0) < (b?.atMs ?? 0) ? b : a));
  const tables = tablesById(server.sharedPlanner.catalog.snapshot());
  const nowMs = server.env.clock.nowMicros() / 1000;
  const lines = [
    '',
    ...heading(`${timeText(nowMs)} INNODB MONITOR OUTPUT`, '='),
    ...(deadlock === undefined ? [] : deadlockLines(deadlock, tables)),
    ...heading('TRANSACTIONS'),
    ...open.slice(0, MAX_LISTED_TRANSACTIONS).flatMap((report) => openTransactionLines(report, nowMs, tables)),
    ...heading('END OF INNODB MONITOR OUTPUT'),
    '',
  ];
  return { columns: COLUMNS, rows: [['InnoDB', '', lines.join('\n')]] };
}

function heading(title: string, rule = '-'): string[] {
  return [rule.repeat(title.length), title, rule.repeat(title.length)];
}

function timeText(epochMs: number): string {
  return new Date(epochMs).toISOString().slice(0, 19).replace('T', ' ');
}

function deadlockLines({ atMs, cycle, victim, key, reports }: Deadlock, tables: Tables): string[] {
  const members = cycle.flatMap((id, i) => {
    const mark = `*** (${i + 1})`;
    const report = reports.find((each) => each.id === id);
    if (report === undefined) return ['', `${mark} TRANSACTION:`, `TRANSACTION ${id}, on another gateway`];
    const wanted = report.waitsFor ?? (id === victim && key !== undefined ? { start: key } : undefined);
    return [
      ...['', `${mark} TRANSACTION:`, ...transactionLines(report, atMs)],
      ...['', `${mark} HOLDS THE LOCK(S):`],
      ...report.locks.slice(0, MAX_LISTED_LOCKS).flatMap((lock) => lockLines(lock, id, tables)),
      ...(wanted === undefined
        ? []
        : ['', `${mark} WAITING FOR THIS LOCK TO BE GRANTED:`, ...lockLines(wanted, id, tables)]),
    ];
  });
  const end = `*** WE ROLL BACK TRANSACTION (${cycle.indexOf(victim) + 1})`;
  return [...heading('LATEST DETECTED DEADLOCK'), timeText(atMs), ...members, '', end];
}

function openTransactionLines(report: TransactionReport, nowMs: number, tables: Tables): string[] {
  const { id, waitsFor } = report;
  const [first, ...rest] = transactionLines(report, nowMs);
  if (waitsFor === undefined) return [`---${first}`, ...rest];
  const waiting = `------- TRX HAS BEEN WAITING ${Math.floor(waitsFor.waitedMs / 1000)} SEC FOR THIS LOCK TO BE GRANTED:`;
  return [`---${first}`, ...rest, waiting, ...lockLines(waitsFor, id, tables)];
}

function transactionLines(report: TransactionReport, nowMs: number): string[] {
  const { id, lockCount, writeCount, connectionId, host, user, statement } = report;
  const seconds = Math.max(0, Math.floor((nowMs - physicalMsOf(BigInt(id) as Ts)) / 1000));
  return [
    `TRANSACTION ${id}, ACTIVE ${seconds} sec`,
    `${lockCount} row lock(s), undo log entries ${writeCount}`,
    // Tools parse InnoDB's line. Shoal has no thread handles or query ids, and InnoDB shows no port.
    `MySQL thread id ${connectionId}, OS thread handle 0, query id 0 ${host.replace(/:\d+$/, '')} ${user}`,
    ...(statement === null ? [] : [statement]),
  ];
}

/** The mode of a lock that was refused at once is not known. */
function lockLines(lock: ReportedLock | Pick<ReportedLock, 'start'>, id: string, tables: Tables): string[] {
  const text = lockText({ mode: 'key', ...lock }, tables);
  if (text === undefined) return [];
  const table = quoteQualified(text.table.database, text.table.info.name);
  const mode = 'mode' in lock ? ` lock_mode ${text.mode}` : ' lock_mode UNKNOWN';
  if (text.index === null) return [`TABLE LOCK table ${table} trx id ${id}${mode}`];
  // Tools expect InnoDB's page address before the index, and take the mode up to the next space.
  const index = `space id 0 page no 0 n bits 0 index ${text.index}`;
  return [`RECORD LOCKS ${index} of table ${table} trx id ${id}${mode} key: ${text.data}`];
}
