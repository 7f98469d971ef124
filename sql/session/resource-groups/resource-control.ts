/**
 * Enforces resource groups. It schedules each statement within its group's share of the event loop's time, and handles
 * runaway queries (those that exceed the group's QUERY_LIMIT). While no group or concurrency limit exists, `isOn` is
 * false and statements bypass it.
 */

import { type Env, PeriodicTask, reportIfBug } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import { ResourceGroupRuntime } from './group-runtime.ts';
import type { ResourceGroupStore, RunawayWatch } from './group-store.ts';
import { MAX_RUNAWAY_QUERIES } from './limits.ts';
import { DEMAND_EXPIRY_SECONDS, type GatewayDemand, partOf } from './quota-shares.ts';
import {
  DEFAULT_GROUP,
  groupKey,
  type QueryLimit,
  type ResourceGroup,
  type RunawayAction,
  weightOf,
} from './resource-group.ts';
import { StatementConcurrencyLimiter } from './statement-gate.ts';

const QUOTA_REBALANCE_INTERVAL_MS = 1000;
const RUNAWAY_CHECK_MS = 50;
/** The weight of a statement in COOLDOWN, relative to its group's. */
const COOLDOWN_WEIGHT = 1 / 16;

/** The view of a running statement that query limits need. */
export interface QueryLimitedProcess {
  readonly runningMs: number;
  /** Returns the text with secrets removed. */
  statementText(): string;
  statementDigest(): string;
  /** Also recognizes the digests in the watches that versions before 0.20.0 stored. */
  hasDigest(digest: string): boolean;
  /** Charges the statement to another share from now on. */
  moveTo(share: ResourceGroupRuntime): void;
  stopRunaway(): void;
}

export interface RunawayQuery {
  readonly group: string;
  readonly atMs: number;
  readonly match: 'identify' | 'watch';
  readonly action: RunawayAction;
  readonly text: string;
  readonly digest: string;
}

export interface ResourceControlOptions {
  readonly env: Env;
  readonly groups: ResourceGroupStore;
  /** This server's address, which identifies it in shared records. */
  readonly address: string;
  /** The SQL threads of a server divide the quotas as gateways do. */
  readonly thread?: number | undefined;
  /** Other gateways share the same groups. */
  readonly coordination: { readonly isShared: boolean };
}

export class ResourceControl {
  readonly groups: ResourceGroupStore;
  readonly gate = new StatementConcurrencyLimiter();
  isOn = false;
  /** The recent runaway queries, newest last. */
  readonly runaways: RunawayQuery[] = [];
  readonly #options: ResourceControlOptions;
  readonly #runtimeStateByGroup = new Map<string, ResourceGroupRuntime>();
  /** The running statements whose group has a QUERY_LIMIT. */
  readonly #queryLimitsByProcess = new Map<QueryLimitedProcess, QueryLimit & { readonly of: ResourceGroup }>();
  readonly #quotaRebalanceTask: PeriodicTask;
  #runawayChecks: PeriodicTask | undefined;
  readonly #unitsAtLastRebalance = new Map<string, number>();

  constructor(options: ResourceControlOptions) {
    const { env, groups } = options;
    this.#options = options;
    this.groups = groups;
    this.#quotaRebalanceTask = new PeriodicTask({
      timers: env.timers,
      intervalMs: QUOTA_REBALANCE_INTERVAL_MS,
      round: () => this.#rebalanceQuotas(),
    });
    this.groupsChanged();
  }

  /** Applies innodb_thread_concurrency. */
  setConcurrencyLimit(limit: number): void {
    this.gate.limit = limit;
    this.gate.startQueuedStatements();
    this.groupsChanged();
  }

  groupsChanged(): void {
    this.isOn = !this.groups.isEmpty || this.gate.limit > 0;
    for (const [key, share] of this.#runtimeStateByGroup)
      this.#applyGroupSettings(share, this.groups.find(key) ?? this.groups.find(DEFAULT_GROUP)!);
    if (this.isOn && !this.#hasStarted && this.#options.coordination.isShared) {
      this.#hasStarted = true;
      this.#quotaRebalanceTask.start();
    }
  }

  #hasStarted = false;

  #applyGroupSettings(share: ResourceGroupRuntime, group: ResourceGroup, part = 1): void {
    share.weight = weightOf(group);
    share.isBurstable = group.isBurstable;
    const rate = (group.ruPerSecond ?? Number.POSITIVE_INFINITY) * part;
    share.bucket.setRate(rate, this.#options.env.clock.monotonicMs());
  }

  /**
   * Returns the share that a group's statements are charged to. A dropped or disabled group maps to the default group.
   */
  runtimeOf(name: string): ResourceGroupRuntime {
    const group = this.groups.find(name);
    const key = group === undefined || !group.isEnabled ? DEFAULT_GROUP : groupKey(name);
    let share = this.#runtimeStateByGroup.get(key);
    if (share === undefined) {
      share = new ResourceGroupRuntime(key, 1, this.#options.env.clock);
      this.#applyGroupSettings(share, this.groups.find(key)!);
      this.#runtimeStateByGroup.set(key, share);
    }
    return share;
  }

  runtimes(): readonly ResourceGroupRuntime[] {
    return [...this.#runtimeStateByGroup.values()];
  }

  // ---- runaway statements ---------------------------------------------------------------------------------------------

  /** Registers a starting statement. Throws error 8254 if the watch list rejects it. */
  begin(groupName: string, process: QueryLimitedProcess): void {
    const group = this.groups.find(groupName) ?? this.groups.find(DEFAULT_GROUP)!;
    if (this.groups.watches.length > 0) this.#checkRunawayWatchList(group, process);
    const { queryLimit } = group;
    if (queryLimit === undefined) return;
    this.#queryLimitsByProcess.set(process, { ...queryLimit, of: group });
    if (this.#runawayChecks !== undefined) return;
    const { timers } = this.#options.env;
    this.#runawayChecks = new PeriodicTask({
      timers,
      intervalMs: RUNAWAY_CHECK_MS,
      round: () => this.#checkRunaways(),
    });
    this.#runawayChecks.start();
  }

  end(process: QueryLimitedProcess): void {
    this.#queryLimitsByProcess.delete(process);
  }

  #checkRunawayWatchList(group: ResourceGroup, process: QueryLimitedProcess): void {
    const nowMs = this.#options.env.clock.nowMs();
    const found = this.groups.watches.find(
      (watch) =>
        watch.group === groupKey(group.name) &&
        (watch.endsMs === undefined || watch.endsMs > nowMs) &&
        (watch.watch === 'EXACT' ? watch.text === process.statementText() : process.hasDigest(watch.text)),
    );
    if (found === undefined) return;
    this.#recordRunaway(group, process, 'watch', found.action);
    if (found.action === 'KILL') throw sqlErrors.runawayQuarantined();
    this.#applyRunawayAction(found.action, found.switchTo, group, process);
  }

  #checkRunaways(): void {
    if (this.#queryLimitsByProcess.size === 0) {
      this.#runawayChecks?.close();
      this.#runawayChecks = undefined;
      return;
    }
    for (const [process, limit] of this.#queryLimitsByProcess) {
      if (process.runningMs < limit.elapsedMs) continue;
      this.#queryLimitsByProcess.delete(process);
      this.#recordRunaway(limit.of, process, 'identify', limit.action);
      if (limit.watch !== undefined) void this.#addRunawayWatch(limit, process).catch(reportIfBug);
      this.#applyRunawayAction(limit.action, limit.group, limit.of, process);
    }
  }

  #applyRunawayAction(
    action: RunawayAction,
    switchTo: string | undefined,
    group: ResourceGroup,
    process: QueryLimitedProcess,
  ): void {
    if (action === 'KILL') process.stopRunaway();
    else if (action === 'SWITCH_GROUP') process.moveTo(this.runtimeOf(switchTo ?? DEFAULT_GROUP));
    else if (action === 'COOLDOWN') {
      const { name, weight, bucket } = this.runtimeOf(group.name);
      process.moveTo(new ResourceGroupRuntime(name, weight * COOLDOWN_WEIGHT, this.#options.env.clock, bucket));
    }
  }

  #addRunawayWatch(limit: QueryLimit & { readonly of: ResourceGroup }, process: QueryLimitedProcess): Promise<number> {
    const { watch = 'EXACT', watchMs, action, group } = limit;
    const nowMs = this.#options.env.clock.nowMs();
    const entry: Omit<RunawayWatch, 'id'> = {
      group: groupKey(limit.of.name),
      startedMs: nowMs,
      endsMs: watchMs === undefined ? undefined : nowMs + watchMs,
      watch,
      text: watch === 'EXACT' ? process.statementText() : process.statementDigest(),
      action,
      switchTo: group,
      source: this.#options.address,
    };
    return this.groups.watch(entry);
  }

  #recordRunaway(
    group: ResourceGroup,
    process: QueryLimitedProcess,
    match: RunawayQuery['match'],
    action: RunawayAction,
  ): void {
    if (this.runaways.length >= MAX_RUNAWAY_QUERIES) this.runaways.shift();
    this.runaways.push({
      group: group.name,
      atMs: this.#options.env.clock.nowMs(),
      match,
      action,
      text: process.statementText(),
      digest: process.statementDigest(),
    });
  }

  // ---- several gateways -----------------------------------------------------------------------------------------------

  async #rebalanceQuotas(): Promise<void> {
    const limited = this.groups.all().filter(({ ruPerSecond }) => ruPerSecond !== undefined);
    const units: Record<string, number> = {};
    for (const { name } of limited) {
      const share = this.#runtimeStateByGroup.get(groupKey(name));
      if (share === undefined) continue;
      // If statements are waiting, assume that the demand is twice the usage.
      const taken = share.units - (this.#unitsAtLastRebalance.get(share.name) ?? 0);
      units[share.name] = share.waiting.length > 0 ? taken * 2 + 1 : taken;
      this.#unitsAtLastRebalance.set(share.name, share.units);
    }
    if (Object.keys(units).length === 0) return;
    const own: GatewayDemand = { atSeconds: Math.floor(this.#options.env.clock.nowMs() / 1000), units };
    const { thread } = this.#options;
    const address = this.#options.address + (thread ? `/${thread}` : '');
    const demands = await this.groups.exchangeDemands(address, own);
    const others = [...demands].filter(([gateway]) => gateway !== address);
    const gone = others.filter(([, { atSeconds }]) => atSeconds < own.atSeconds - 4 * DEMAND_EXPIRY_SECONDS);
    await this.groups.deleteDemands(gone.map(([gateway]) => gateway));
    for (const group of limited) {
      const share = this.#runtimeStateByGroup.get(groupKey(group.name));
      if (share !== undefined) this.#applyGroupSettings(share, group, partOf(share.name, own, [...demands.values()]));
    }
  }

  async close(): Promise<void> {
    this.#runawayChecks?.close();
    this.#quotaRebalanceTask.close();
    await this.#quotaRebalanceTask.untilIdle();
  }
}
