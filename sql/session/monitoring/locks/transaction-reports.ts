/** Describes open transactions and their locks as plain JSON, so that gateways can send them to each other. */

import { type Clock, type Key, nextKey } from '../../../../base/index.ts';
import type { LockWaitState, TransactionActivity } from '../../../../tikv-lite/index.ts';
import type { Process } from '../process-list.ts';

export interface ReportedLock {
  readonly mode: LockWaitState['mode'];
  readonly start: Key;
  /** Absent for a lock on one key. */
  readonly end?: Key | undefined;
}

export interface ReportedWait extends ReportedLock {
  readonly holder: string;
  readonly waitedMs: number;
}

export interface TransactionReport {
  /** The start timestamp in decimal. */
  readonly id: string;
  readonly connectionId: number;
  readonly user: string;
  readonly host: string;
  readonly statement: string | null;
  /** Absent in reports from earlier versions. */
  readonly lastStatement?: string | null;
  readonly stage: string | null;
  readonly isolation: string;
  readonly isReadOnly: boolean;
  readonly lockCount: number;
  readonly writeCount: number;
  /** May be fewer than `lockCount`. */
  readonly locks: readonly ReportedLock[];
  readonly waitsFor?: ReportedWait | undefined;
}

export interface ReportOptions {
  /** The size of all listed locks. Each transaction gets an equal share. */
  readonly lockBytes: number;
  /** Only these transactions are reported. */
  readonly ids?: readonly string[] | undefined;
}

const MAX_STATEMENT_CHARACTERS = 1024;
const BYTES_PER_LOCK = 32;

export function transactionReports(
  processes: readonly Process[],
  clock: Clock,
  { lockBytes, ids }: ReportOptions,
): TransactionReport[] {
  const open = processes.flatMap((process) => {
    const { startTs, activity } = process.transaction.open ?? {};
    const id = String(startTs);
    return activity === undefined || ids?.includes(id) === false ? [] : [{ process, id, activity }];
  });
  return open.map(({ process, id, activity }) => {
    const { lockCount, writeCount, waitsFor } = activity;
    return {
      id,
      connectionId: process.connectionId,
      user: process.user,
      host: process.host,
      statement: process.info()?.slice(0, MAX_STATEMENT_CHARACTERS) ?? null,
      lastStatement: process.lastStatement(),
      stage: process.command() === 'Sleep' ? null : process.stage(),
      isolation: process.transaction.mode.isolation,
      isReadOnly: process.transaction.mode.isReadOnly,
      lockCount,
      writeCount,
      locks: lockBytes === 0 ? [] : locksWithinByteLimit(activity, lockBytes / open.length),
      waitsFor: waitsFor && {
        mode: waitsFor.mode,
        start: waitsFor.key,
        holder: String(waitsFor.holderTs),
        waitedMs: clock.monotonicMs() - waitsFor.sinceMs,
      },
    };
  });
}

function locksWithinByteLimit(activity: TransactionActivity, bytes: number): ReportedLock[] {
  const locks: ReportedLock[] = [];
  let left = bytes;
  for (const lock of locksOf(activity)) {
    left -= BYTES_PER_LOCK + lock.start.length + (lock.end?.length ?? 0);
    if (left < 0) break;
    locks.push(lock);
  }
  return locks;
}

function* locksOf(activity: TransactionActivity): Generator<ReportedLock> {
  for (const { mode, range } of activity.rangeLocks())
    yield range.end === nextKey(range.start) ? { mode, start: range.start } : { mode, ...range };
  for (const start of activity.lockedKeys) yield { mode: 'key', start };
}

export function coversKey({ start, end }: ReportedLock, key: Key): boolean {
  return end === undefined ? key === start : key >= start && key < end;
}
