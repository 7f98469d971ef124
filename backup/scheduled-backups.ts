/**
 * Takes the scheduled backups and applies their retention. It also takes a full backup when the chain breaks. The gateway that uploads the binlog does this, so it needs no
 * lease or credentials of its own. The time of the last backup is read from the target, so a crash loses no state.
 */

import { type Clock, DAY_MS, type Logger, MINUTE_MS, messageOf, reportIfBug } from '../base/index.ts';
import type { Backups } from '../sql/index.ts';
import type { ChainMonitor } from './chain-monitor.ts';
import { historyOf, readHistory, wholeBackupsOf } from './history.ts';
import type { Manifest } from './layout.ts';
import type { StoredSchedule } from './log-record.ts';
import { RestoreRunningError } from './restore-pins.ts';
import { BackupError, type BackupTarget } from './target.ts';

const RETRY_MS = MINUTE_MS;
/** An incremental backup keeps its bases from being deleted, so a full one is taken at least this often. */
const MAX_FULL_INTERVAL_MS = 7 * DAY_MS;
/** An unlogged load has ended if it has not committed for this long. */
const QUIET_MS = 3000;
const FIRST_REPAIR_PAUSE_MS = 1000;
const MAX_REPAIR_PAUSE_MS = 60 * MINUTE_MS;
/** A chain that has lasted this long is repaired without a pause. */
const STABLE_CHAIN_MS = 10 * MINUTE_MS;

/** Retention is waiting while a restore reads the target, which is no fault. */
type Step = 'backup' | 'retention' | 'waiting';

export interface ScheduledBackupsOptions {
  readonly backups: Pick<Backups, 'backUp' | 'purge'>;
  readonly logger: Logger;
  readonly schedule: StoredSchedule;
  readonly target: BackupTarget;
  /** The URL may include credentials. */
  readonly access: { readonly target: string; readonly keyFile: string | undefined };
  readonly serverUuid: string;
  readonly clock: Clock;
  readonly monitor: ChainMonitor;
  /** Reads from the store whether the schedule is still in force. */
  isCurrent(): Promise<boolean>;
}

export class ScheduledBackups {
  readonly #options: ScheduledBackupsOptions;
  nextBackupMs: number | undefined;
  /** Why the last round has failed. */
  failure: { readonly step: Step; readonly message: string } | undefined;
  #step: Step = 'backup';
  #nextRoundMs = 0;
  #round: Promise<void> | undefined;
  #isClosed = false;
  /** The last unlogged commit, and when it was first seen. These times are on the monotonic clock. */
  #lastUnlogged: { readonly ts: string | undefined; readonly seenMs: number } = { ts: undefined, seenMs: 0 };
  #brokenSinceMs: number | undefined;
  #repairedMs = Number.NEGATIVE_INFINITY;
  #repairPauseMs = 0;

  constructor(options: ScheduledBackupsOptions) {
    this.#options = options;
  }

  /** Starts a round in the background if one is due at this cluster time, or if the chain is broken. */
  poll(nowMs: number, lastUnloggedTs: string | undefined): void {
    const isRepairDue = this.#isRepairDue(lastUnloggedTs);
    if (this.#round !== undefined || (nowMs < this.#nextRoundMs && !isRepairDue)) return;
    this.#round = this.#run(nowMs)
      .catch((error: unknown) => this.#failed(error, nowMs))
      .finally(() => {
        this.#round = undefined;
      });
  }

  /** A backup during an unlogged load would be outdated at once, so it waits for the end of the load, within a limit. */
  #isRepairDue(lastUnloggedTs: string | undefined): boolean {
    const nowMs = this.#options.clock.monotonicMs();
    if (lastUnloggedTs !== this.#lastUnlogged.ts) this.#lastUnlogged = { ts: lastUnloggedTs, seenMs: nowMs };
    this.#brokenSinceMs = this.#options.monitor.state?.gap === undefined ? undefined : (this.#brokenSinceMs ?? nowMs);
    if (this.#brokenSinceMs === undefined || this.failure?.step === 'backup') return false;
    const isLoading = nowMs - this.#lastUnlogged.seenMs < QUIET_MS && nowMs - this.#brokenSinceMs < MAX_REPAIR_PAUSE_MS;
    return !isLoading && nowMs - this.#repairedMs >= this.#repairPauseMs;
  }

  /** The pause doubles while the chain keeps breaking, so that regular unlogged writes do not cause constant backups. */
  #noteRepair(): void {
    const nowMs = this.#options.clock.monotonicMs();
    const isRepeated = (this.#brokenSinceMs ?? nowMs) - this.#repairedMs < STABLE_CHAIN_MS;
    this.#repairPauseMs = Math.min(MAX_REPAIR_PAUSE_MS, isRepeated ? 2 * this.#repairPauseMs : FIRST_REPAIR_PAUSE_MS);
    [this.#repairedMs, this.#brokenSinceMs] = [nowMs, undefined];
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#round;
  }

  async #run(nowMs: number): Promise<void> {
    const { backups, access, schedule, monitor } = this.#options;
    const { retentionMs } = schedule;
    const job = { ...access, connectionId: 0, checkInterrupted: () => this.#checkClosed() };
    this.#step = 'backup';
    const earlier = await this.#readBackups();
    const isBroken = (await monitor.check()).gap !== undefined;
    if (nowMs >= this.#nextRoundMs || isBroken) {
      const fullMs = earlier.findLast(({ base }) => base === undefined)?.timeMs ?? 0;
      const isFull = nowMs - fullMs >= Math.min(MAX_FULL_INTERVAL_MS, (retentionMs ?? Number.POSITIVE_INFINITY) / 2);
      await backups.backUp({ ...job, sinceMs: isFull || isBroken ? undefined : earlier.at(-1)?.timeMs });
      if (isBroken) this.#noteRepair();
      await monitor.check();
      await this.#readBackups();
    }
    this.#step = 'retention';
    // The operator may have stopped the schedule or extended its retention since this round began.
    const confirm = async (): Promise<void> => {
      if (!(await this.#options.isCurrent())) throw new BackupError('the backup schedule has changed');
    };
    if (retentionMs !== undefined) await backups.purge({ ...job, retentionMs, isDryRun: false, confirm });
    this.failure = undefined;
  }

  /** Also updates the time of the next round. */
  async #readBackups(): Promise<readonly Manifest[]> {
    const { target, serverUuid, schedule } = this.#options;
    const { sinceMs, intervalMs } = schedule;
    const own = wholeBackupsOf(historyOf(await readHistory(target), serverUuid));
    const last = own.at(-1);
    const periods = last === undefined ? 0 : Math.floor((last.timeMs - sinceMs) / intervalMs) + 1;
    this.#nextRoundMs = sinceMs + Math.max(0, periods) * intervalMs;
    this.nextBackupMs = this.#nextRoundMs;
    return own;
  }

  #checkClosed(): void {
    if (this.#isClosed) throw new BackupError('this server no longer runs the backup schedule');
  }

  #failed(error: unknown, beganMs: number): void {
    reportIfBug(error);
    this.#nextRoundMs = beganMs + RETRY_MS;
    // If the target cannot even be read, the backup counts as due.
    this.nextBackupMs ??= beganMs;
    const failure = { step: error instanceof RestoreRunningError ? 'waiting' : this.#step, message: messageOf(error) };
    if (this.failure?.message !== failure.message && !this.#isClosed)
      this.#options.logger.warn({ err: error }, 'a scheduled backup or its cleanup failed; will retry every minute');
    this.failure = failure;
  }
}
