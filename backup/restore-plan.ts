/** Chooses the backup for a restore and proves that its chain reaches the restore point, before anything is changed. */

import { GtidSet, parseGtid } from '../engine/index.ts';
import { type RestoreOptions, whyTimeIsUnreliable } from '../sql/index.ts';
import { type Chain, followChain, type Gap, logOf } from './chain.ts';
import { chooseServer, type ServerChoice } from './choose-server.ts';
import { folderTimeMs, type ServerHistory, type TargetHistory, type UnusableBackup } from './history.ts';
import type { Manifest } from './layout.ts';
import type { LogToReplay, RestorePoint } from './log-cursor.ts';
import { gapAfterLog } from './periods.ts';
import { covers, type Scope, scopeText } from './scope.ts';
import { readSettings } from './shipped-log.ts';
import { BackupError, type BackupTarget } from './target.ts';
import { momentText, timeText } from './time-text.ts';

export interface RestoreRequest extends Omit<ServerChoice, 'url' | 'warn'>, Pick<RestoreOptions, 'ignoresUnlogged'> {
  readonly scope: Scope;
  pace(): Promise<void> | undefined;
}

/** A backup, and the verified binlog after it. */
export interface PlannedChain {
  readonly manifest: Manifest;
  readonly log: LogToReplay | undefined;
  /** The last moment that the chain restores. */
  readonly untilMs: number;
  /** The error for a restore of a later moment, if the target has lost what came next. */
  readonly refusal?: BackupError | undefined;
}

export interface RestorePlan extends PlannedChain {
  readonly warnings: readonly string[];
  /** Present if no moment was given: the earlier chains, newest first, each up to the next backup. They are read on demand. */
  readonly earlier?: AsyncIterable<PlannedChain> | undefined;
}

/** Throws BackupError if the target cannot restore exactly what was asked for. */
export function planRestore(
  target: BackupTarget,
  history: TargetHistory,
  request: RestoreRequest,
): Promise<RestorePlan> {
  return new RestorePlanner(target, history, request).plan();
}

function wantedTimeMs(until: RestorePoint | undefined): number | undefined {
  return typeof until === 'object' && 'timeMs' in until ? until.timeMs : undefined;
}

function wantedGtid(until: RestorePoint | undefined): string | undefined {
  return typeof until === 'object' && 'gtid' in until ? until.gtid : undefined;
}

function contains({ log }: Manifest, gtidText: string): boolean {
  const gtid = parseGtid(gtidText);
  if (gtid === undefined) throw new BackupError(`'${gtidText}' is not a GTID`);
  return GtidSet.parse(log?.gtids ?? '')?.has(gtid.source, gtid.number) === true;
}

class RestorePlanner {
  readonly #target: BackupTarget;
  readonly #history: TargetHistory;
  readonly #request: RestoreRequest;
  readonly #warnings: string[] = [];
  /** No later backup may be used. */
  readonly #latestMs: number;
  readonly #server: ServerHistory;

  constructor(target: BackupTarget, history: TargetHistory, request: RestoreRequest) {
    this.#target = target;
    this.#history = history;
    this.#request = request;
    const { scope, until, backupMs = Number.POSITIVE_INFINITY } = request;
    this.#latestMs = Math.min(backupMs, wantedTimeMs(until) ?? backupMs);
    // A server whose backups are all unusable still counts, so that those of another are not taken for its own.
    const servers = history.servers.filter(
      ({ serverUuid, backups }) =>
        backups.some((backup) => covers(backup.scope, scope)) ||
        history.unusable.some((backup) => backup.serverUuid === serverUuid && covers(backup.scope, scope)),
    );
    if (servers.length === 0) throw this.#noBackupError();
    this.#server = chooseServer(servers, { ...request, url: target.url, warn: (text) => this.#warnings.push(text) });
  }

  #noBackupError(): BackupError {
    const { url } = this.#target;
    const { scope } = this.#request;
    const unusable = this.#history.unusable.findLast((backup) => covers(backup.scope, scope));
    if (unusable !== undefined) return new BackupError(unusable.fault);
    const newest = this.#history.servers.flatMap(({ backups }) => backups).at(-1);
    if (newest === undefined)
      return new BackupError(`no backup in ${url} was completed: run BACKUP on the source cluster again`);
    const missing = scope === undefined ? 'all databases' : scopeText(scope);
    return new BackupError(
      `${url} has no backup of ${missing}: the newest one is for RESTORE ${scopeText(newest.scope ?? [])}`,
    );
  }

  /** Returns the newest unusable backup after this time that the restore might have used. */
  #skippedAfter(afterMs: number, latestMs = this.#latestMs): UnusableBackup | undefined {
    return this.#history.unusable.findLast(
      ({ timeMs, scope, serverUuid = this.#server.serverUuid }) =>
        timeMs > afterMs &&
        timeMs <= latestMs &&
        serverUuid === this.#server.serverUuid &&
        covers(scope, this.#request.scope),
    );
  }

  async plan(): Promise<RestorePlan> {
    const { until, backupMs, scope } = this.#request;
    const all = this.#server.backups.filter((backup) => covers(backup.scope, scope));
    const gtid = wantedGtid(until);
    const earlier = all.filter(
      (backup) => backup.timeMs <= this.#latestMs && (gtid === undefined || !contains(backup, gtid)),
    );
    const newest = earlier.at(-1);
    if (newest === undefined)
      throw new BackupError(
        this.#skippedAfter(0)?.fault ??
          `the oldest backup in ${this.#target.url} was taken at ${timeText(all[0]?.timeMs ?? 0)}, which is after the requested restore point: choose a later point`,
      );
    if (until !== undefined) return this.#planReplay(earlier, newest, until);
    if (backupMs !== undefined) return this.#planSnapshot(newest);
    return { ...(await this.#planEverything(newest)), earlier: this.#earlierChains(earlier) };
  }

  /** Plans the restore of all that the target has: the newest backup, and the binlog if there is one after it. */
  async #planEverything(newest: Manifest): Promise<RestorePlan> {
    const server = this.#server;
    const hasLog = logOf(server, newest) !== undefined;
    const left = gapAfterLog(server, newest);
    if (!hasLog && left !== undefined && server.logs.some(({ start }) => BigInt(start) > BigInt(newest.ts)))
      throw this.#gapError(newest, { untilMs: newest.timeMs }, left);
    const plan = hasLog ? await this.#planReplay([newest], newest, 'end') : this.#planSnapshot(newest);
    const partial = server.backups.findLast(({ timeMs }) => timeMs > plan.untilMs);
    if (partial?.scope !== undefined && this.#request.scope === undefined)
      this.#warnings.push(
        `the partial backup of ${timeText(partial.timeMs)} is newer than what was restored: RESTORE ${scopeText(partial.scope)} reads it`,
      );
    return plan;
  }

  async *#earlierChains(backups: readonly Manifest[]): AsyncGenerator<PlannedChain> {
    const { ignoresUnlogged, pace } = this.#request;
    for (let at = backups.length - 2; at >= 0; at--) {
      const [manifest, following] = backups.slice(at, at + 2) as [Manifest, Manifest];
      const next = following.log?.start === manifest.log?.start ? following : undefined;
      const options = { next, isThorough: true, ignoresUnlogged, pace };
      const chain = await followChain(this.#target, this.#server, manifest, options);
      const { untilMs } = chain;
      const skipped = this.#skippedAfter(untilMs, following.timeMs);
      const lost: Gap | undefined = skipped && { kind: 'missing', reason: faultText(skipped) };
      const gap = chain.gap === undefined || chain.gap.kind === 'no-binlog' ? lost : chain.gap;
      const log = await this.#logToReplay(manifest, chain, { timeMs: untilMs });
      yield { manifest, log, untilMs, refusal: gap && this.#gapError(manifest, chain, gap) };
    }
  }

  async #planReplay(earlier: readonly Manifest[], newest: Manifest, until: RestorePoint): Promise<RestorePlan> {
    const gtid = wantedGtid(until);
    const [manifest, chain] =
      gtid === undefined ? [newest, await this.#reach(newest, until)] : await this.#findGtid(earlier, gtid);
    const skipped = this.#skippedAfter(manifest.timeMs);
    if (skipped !== undefined) this.#warnings.push(`an older backup was used, because ${faultText(skipped)}`);
    if (this.#request.ignoresUnlogged === true) {
      const { gap } = await followChain(this.#target, this.#server, manifest, {
        until: { timeMs: chain.untilMs },
        isThorough: false,
      });
      const later =
        until === 'end' &&
        logOf(this.#server, manifest)?.gaps?.unlogged.some(({ last }) => BigInt(last) > BigInt(manifest.ts));
      if (gap?.kind === 'unlogged' || later === true)
        this.#warnings.push('the changes that were made without the binlog after the backup are missing');
    }
    const log = await this.#logToReplay(manifest, chain, until);
    return { manifest, log, untilMs: chain.untilMs, warnings: this.#warnings };
  }

  #planSnapshot(manifest: Manifest): RestorePlan {
    const skipped = this.#skippedAfter(manifest.timeMs);
    if (skipped !== undefined)
      throw new BackupError(
        `${faultText(skipped)}. To restore the backup before it, give --backup-time or BACKUP_TS as ${manifest.ts}`,
      );
    const unfinished = this.#history.unfinished
      .map(folderTimeMs)
      .findLast((ms) => ms > manifest.timeMs && ms <= this.#latestMs);
    if (unfinished !== undefined)
      this.#warnings.push(
        `the backup of ${timeText(unfinished)} is incomplete, so that of ${timeText(manifest.timeMs)} was used`,
      );
    return { manifest, log: undefined, untilMs: manifest.timeMs, warnings: this.#warnings };
  }

  #follow(backup: Manifest, until: RestorePoint): Promise<Chain> {
    const { ignoresUnlogged, pace } = this.#request;
    return followChain(this.#target, this.#server, backup, { until, isThorough: true, ignoresUnlogged, pace });
  }

  /** Follows the chain to a time or to the end. */
  async #reach(backup: Manifest, until: RestorePoint): Promise<Chain> {
    if (typeof until === 'object' && 'timeMs' in until && until.isTso !== true) {
      const periods =
        this.#server.logs.findLast(({ progress }) => progress !== undefined)?.progress?.skewedPeriods ?? [];
      const reason = whyTimeIsUnreliable(periods, until.timeMs);
      if (reason !== undefined) throw new BackupError(`${reason}: restore to a TSO, to a GTID, or to 'end'`);
    }
    const chain = await this.#follow(backup, until);
    if (chain.isAtRestorePoint) return chain;
    const left = gapAfterLog(this.#server, backup);
    // BACKUP_TS selects a binlog that was reset later, and 'end' is then the end of that one.
    const isSelected = until === 'end' && this.#request.backupMs !== undefined && left?.kind === 'reset';
    const gap = chain.gap ?? (isSelected ? undefined : left);
    if (gap !== undefined) throw this.#gapError(backup, chain, gap);
    if (until !== 'end')
      throw new BackupError(
        `the binary log in ${this.#target.url} ends at ${timeText(chain.untilMs)}: choose an earlier time, or 'end'`,
      );
    const skipped = this.#skippedAfter(chain.untilMs);
    if (skipped !== undefined) throw this.#gapError(backup, chain, { kind: 'missing', reason: faultText(skipped) });
    if (left !== undefined) this.#warnings.push(`later commits were not restored, because ${left.reason}`);
    return chain;
  }

  /** GTIDs start again after a reset, so each binlog is searched. */
  async #findGtid(backups: readonly Manifest[], gtid: string): Promise<readonly [Manifest, Chain]> {
    const tried: (readonly [Manifest, Chain])[] = [];
    for (const backup of new Map(backups.map((each) => [each.log?.start, each])).values())
      tried.push([backup, await this.#follow(backup, { gtid })]);
    const [found, ...others] = tried.filter(([, chain]) => chain.isAtRestorePoint).reverse();
    const broken = tried.findLast(([, chain]) => chain.gap !== undefined);
    if (broken?.[1].gap !== undefined && broken[0].timeMs > (found?.[0].timeMs ?? 0))
      throw this.#gapError(...broken, broken[1].gap);
    if (found === undefined) throw new BackupError(`the binary log in ${this.#target.url} does not contain ${gtid}`);
    if (others.length > 0 && this.#request.backupMs === undefined)
      throw new BackupError(
        `${gtid} names several transactions, because the binlog was reset: restore to a time, or select the backup before the transaction with --backup-time or BACKUP_TS`,
      );
    const left = gapAfterLog(this.#server, found[0]);
    if (left?.kind === 'reset') this.#warnings.push(`${gtid} is a transaction from before ${left.reason}`);
    return found;
  }

  #gapError(backup: Manifest, { untilMs }: Pick<Chain, 'untilMs'>, { kind, reason }: Gap): BackupError {
    const { url } = this.#target;
    if (kind === 'no-binlog')
      return new BackupError(
        `${url} has no binary log that continues from the backup taken at ${timeText(backup.timeMs)}: omit the restore point to restore that backup alone`,
      );
    const remedy =
      kind === 'unlogged' ? ' --ignore-unlogged or IGNORE_UNLOGGED = 1 restores without those changes.' : '';
    const choice =
      this.#request.until === undefined ? ' To restore that moment, give its TSO to --until or RESTORED_TS.' : '';
    return new BackupError(
      `${reason}. The last moment before this gap that can be restored is ${momentText(untilMs)}, and later ones need a newer backup.${choice}${remedy} Nothing was restored`,
    );
  }

  async #logToReplay(backup: Manifest, { spans }: Chain, until: RestorePoint): Promise<LogToReplay | undefined> {
    const target = this.#target;
    const { start, progress } = logOf(this.#server, backup) ?? {};
    if (start === undefined || progress === undefined) return undefined;
    const settings = await readSettings(target, start).catch((error: unknown) => {
      if (!(error instanceof BackupError)) throw error;
      this.#warnings.push(
        `the persisted variables, placement policies, resource groups and bindings are those of the backup, because ${faultText({ fault: error.message })}`,
      );
    });
    // Settings that were uploaded before the backup began may be older than its own.
    const recorded = progress.reachedMs < backup.timeMs ? [] : (settings?.all ?? []);
    const all = recorded.map((each) => (each.atMs > backup.timeMs ? each : { ...each, changes: [] }));
    return { target, start, spans, to: progress, until, settings: all, systemTimeZone: backup.systemTimeZone };
  }
}

function faultText({ fault }: Pick<UnusableBackup, 'fault'>): string {
  return fault.replace(/: use another backup$/, '');
}
