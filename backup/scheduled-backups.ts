/**
 * Takes the scheduled backups and applies their retention. The gateway that uploads the binlog does this, so it needs no
 * lease or credentials of its own. The time of the last backup is read from the target, so a crash loses no state.
 */

import { DAY_MS, type Logger, MINUTE_MS, messageOf, reportIfBug } from '../base/index.ts';
import type { Backups, LogBackupStatus } from '../sql/index.ts';
import { type Manifest, manifestsIn } from './layout.ts';
import type { StoredSchedule } from './log-record.ts';
import { ownWholeBackups } from './retention.ts';
import { BackupError, type BackupTarget } from './target.ts';

const RETRY_MS = MINUTE_MS;
/** An incremental backup keeps its bases from being deleted, so a full one is taken at least this often. */
const MAX_FULL_INTERVAL_MS = 7 * DAY_MS;

export interface ScheduledBackupsOptions {
  readonly backups: Pick<Backups, 'backUp' | 'purge'>;
  readonly logger: Logger;
  readonly schedule: StoredSchedule;
  readonly target: BackupTarget;
  /** The URL may include credentials. */
  readonly access: { readonly target: string; readonly keyFile: string | undefined };
  readonly serverUuid: string;
  /** Identifies the current binlog. A new binlog needs a new backup at once. */
  readonly logStart: string;
}

export class ScheduledBackups {
  readonly #options: ScheduledBackupsOptions;
  status: Pick<LogBackupStatus, 'lastBackupMs' | 'nextBackupMs'> = {};
  /** Why the last round has failed, or the empty string. */
  failure = '';
  #nextRoundMs = 0;
  #round: Promise<void> | undefined;
  #isClosed = false;

  constructor(options: ScheduledBackupsOptions) {
    this.#options = options;
  }

  /** Starts a round in the background if one is due at this cluster time. */
  poll(nowMs: number): void {
    if (this.#round !== undefined || nowMs < this.#nextRoundMs) return;
    this.#round = this.#run(nowMs)
      .catch((error: unknown) => this.#failed(error, nowMs))
      .finally(() => {
        this.#round = undefined;
      });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#round;
  }

  async #run(nowMs: number): Promise<void> {
    const { backups, access, schedule } = this.#options;
    const { retentionMs } = schedule;
    const job = { ...access, connectionId: 0, checkInterrupted: () => this.#checkClosed() };
    const earlier = await this.#readBackups();
    if (nowMs >= this.#nextRoundMs) {
      const fullMs = earlier.findLast(({ base }) => base === undefined)?.timeMs ?? 0;
      const isFull = nowMs - fullMs >= Math.min(MAX_FULL_INTERVAL_MS, (retentionMs ?? Number.POSITIVE_INFINITY) / 2);
      await backups.backUp({ ...job, sinceMs: isFull ? undefined : earlier.at(-1)?.timeMs });
      await this.#readBackups();
    }
    if (retentionMs !== undefined) await backups.purge({ ...job, retentionMs, isDryRun: false });
    this.failure = '';
  }

  /** Also updates the status and the time of the next round. */
  async #readBackups(): Promise<readonly Manifest[]> {
    const { target, serverUuid, logStart, schedule } = this.#options;
    const { sinceMs, intervalMs } = schedule;
    const own = ownWholeBackups(await manifestsIn(target), serverUuid);
    const last = own.at(-1);
    const periods = last?.log?.start === logStart ? Math.floor((last.timeMs - sinceMs) / intervalMs) + 1 : 0;
    this.#nextRoundMs = sinceMs + Math.max(0, periods) * intervalMs;
    this.status = { lastBackupMs: last?.timeMs, nextBackupMs: this.#nextRoundMs };
    return own;
  }

  #checkClosed(): void {
    if (this.#isClosed) throw new BackupError('this server no longer runs the backup schedule');
  }

  #failed(error: unknown, beganMs: number): void {
    reportIfBug(error);
    this.#nextRoundMs = beganMs + RETRY_MS;
    // If the target cannot even be read, the backup counts as due.
    this.status = { nextBackupMs: beganMs, ...this.status };
    if (this.failure !== messageOf(error) && !this.#isClosed)
      this.#options.logger.warn({ err: error }, 'a scheduled backup or its cleanup failed; will retry every minute');
    this.failure = messageOf(error);
  }
}
