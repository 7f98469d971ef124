/** The views that come from all processes of the cluster: its status, its graphs and its heat map. */

import { type BackupHealth, backupHealth, UNKNOWN_BACKUP_HEALTH, withBackupProblems } from '../../backup/index.ts';
import { defined, type Env, messageOf, reportIfBug } from '../../base/index.ts';
import { healthOf, type Problem, problem } from '../../pd/index.ts';
import type { DetailRequest, MemberReport, SqlLayer } from '../../sql/index.ts';
import type { HeatMap, History, Member, Status } from '../reports/api.ts';
import type { HeatSnapshot } from '../reports/heat-history.ts';
import { LastKnownValue, type RefreshResult } from '../reports/last-known.ts';
import { memberProblems, metricsOf } from '../reports/member-problems.ts';
import { groupByNode, nodesIn } from '../reports/nodes.ts';
import { PdObserver } from '../reports/pd-health.ts';
import type { MetricReport, Sample } from '../reports/samples.ts';
import { historyOf, loadOf } from './graphs.ts';
import { type HeatAccess, type HeatRequest, heatMapOf } from './heat-map.ts';
import { MemberHistories } from './member-reports.ts';
import { TtlCachedResult } from './shared-result.ts';
import { TableNames } from './table-names.ts';
import { lostGatewayReport, memberOf, placedOnNodes, roleOf } from './topology.ts';

const REPORTS_TTL_MS = 2000;
/** Longer than the time after which a request gives up on one unresponsive gateway. */
const GATEWAY_REPORTS_TIMEOUT_MS = 4000;

type ClusterStatus = Pick<Status, 'state' | 'problems' | 'problemDetails' | 'members' | 'nodes' | 'load' | 'isTikv'>;

interface ClusterSnapshot extends Pick<Status, 'members' | 'load'> {
  readonly found: readonly Problem[];
  readonly reports: readonly MemberReport[];
}

export class ClusterMonitor {
  readonly #env: Env;
  readonly #sql: SqlLayer;
  readonly #isCluster: boolean;
  readonly #samples = new MemberHistories<Sample>();
  readonly #heatMapHistories = new MemberHistories<HeatSnapshot>();
  readonly #pd: PdObserver;
  readonly #gateways: LastKnownValue<readonly MemberReport[]>;
  readonly #backupHealth: LastKnownValue<BackupHealth>;
  readonly #status: TtlCachedResult<ClusterSnapshot>;
  readonly #heatMapRefresh: TtlCachedResult<readonly MemberReport[]>;
  readonly #tableNames: TableNames;
  /** Shown while the cluster does not respond. */
  #lastMembers: Status['members'] = [];

  constructor(env: Env, sql: SqlLayer) {
    this.#env = env;
    this.#sql = sql;
    this.#isCluster = sql.upgrade !== undefined;
    this.#tableNames = new TableNames(sql.catalog);
    this.#pd = new PdObserver(defined(sql.context.cluster, 'a server with a dashboard has a PD'), env.timers);
    this.#gateways = new LastKnownValue<readonly MemberReport[]>(env.timers, GATEWAY_REPORTS_TIMEOUT_MS, []);
    this.#backupHealth = new LastKnownValue(env.timers, GATEWAY_REPORTS_TIMEOUT_MS, UNKNOWN_BACKUP_HEALTH);
    this.#status = new TtlCachedResult(env, REPORTS_TTL_MS, () => this.#collectStatus());
    this.#heatMapRefresh = new TtlCachedResult(env, REPORTS_TTL_MS, () => this.#collectHeatMapSamples());
  }

  /** `ownFailure` resolves to the reason why this gateway's health check fails, if it does. */
  async status(ownFailure: Promise<string | undefined>, access: Pick<HeatAccess, 'seesTable'>): Promise<ClusterStatus> {
    const { found, reports, members, load } = await this.#status.get().catch(
      (error: unknown): ClusterSnapshot => ({
        found: [problem('server-unavailable', `The members are shown as last seen: ${messageOf(error)}`)],
        members: this.#lastMembers.map(withUnknownState),
        reports: [],
        load: null,
      }),
    );
    const failure = await ownFailure;
    const own =
      failure === undefined ? [] : [problem('server-unavailable', `This server cannot run queries: ${failure}`)];
    const shown = found.map((one) =>
      one.table === undefined || access.seesTable(one.table.database, one.table.name)
        ? one
        : problem(one.condition, 'A table that this account cannot see needs a repair'),
    );
    const { state, problems } = healthOf(groupByNode([...own, ...shown], reports));
    const isTikv = this.#sql.context.cluster?.isTikv === true;
    return {
      state,
      problems: problems.map(({ message }) => message),
      problemDetails: problems,
      members,
      nodes: nodesIn(reports),
      load,
      isTikv,
    };
  }

  /** While the cluster does not respond, the graphs end at the last samples that were collected. */
  async history(spanMs: number): Promise<History> {
    await this.#status.get().catch(reportIfBug);
    const members = this.#samples.members.map(({ type, instance, entries }) => {
      const role = roleOf(type, this.#isCluster);
      return { name: `${role} ${instance}`, hasData: role !== 'gateway' && role !== 'pd', samples: entries };
    });
    return historyOf(
      members.sort((a, b) => a.name.localeCompare(b.name)),
      this.#env.clock.nowMs(),
      spanMs,
    );
  }

  async heat(request: Omit<HeatRequest, 'nowMs'>): Promise<HeatMap> {
    const reports = (await this.#heatMapRefresh.get()).filter(({ type }) => type === 'tikv' || !this.#isCluster);
    const histories = new Map(this.#heatMapHistories.members.map(({ instance, entries }) => [instance, entries]));
    // A store that has left the cluster still has its history, but nothing more is expected of it.
    const stores = [...new Set([...reports.map(({ instance }) => instance), ...histories.keys()])].map((address) => {
      const report = reports.find(({ instance }) => instance === address);
      const state = report === undefined ? 'removed' : report.details === undefined ? 'silent' : 'current';
      return { address, state, rounds: histories.get(address) ?? [] } as const;
    });
    return heatMapOf(stores, this.#tableNames, { ...request, nowMs: this.#env.clock.nowMs() });
  }

  async #collectStatus(): Promise<ClusterSnapshot> {
    const { context } = this.#sql;
    let listError: Error | undefined;
    const collect = async (sinceMs: number): Promise<readonly MemberReport[]> => {
      const request = { topic: 'metrics', sinceMs };
      const [gateways, others = []] = await Promise.all([
        this.#gatewayReports(request),
        context.members?.others(request),
      ]);
      listError = gateways.error;
      const isListed = (address: string): boolean => gateways.value.some(({ instance }) => instance === address);
      const lost = context.gateways.lostGateways().filter((address) => !isListed(address));
      return [...gateways.value, ...lost.map(lostGatewayReport), ...others];
    };
    const [reports, pd, backup] = await Promise.all([
      this.#samples.update(this.#env.clock.nowMs(), collect, (details) => (details as MetricReport).samples),
      this.#pd.fetchHealth(),
      this.#backupHealth.refresh(() => backupHealth(context.storage)),
    ]);
    const reported = await this.#pd.addTikvProblems([...pd.problems, ...memberProblems(reports, pd, 'this gateway')]);
    const found = [...withBackupProblems(backup.value, reported)];
    const members = reports.map((report) => memberOf(report, pd.stores, this.#isCluster));
    if (listError !== undefined) {
      found.push(problem('status-incomplete', `The other gateways cannot be asked: ${listError.message}`));
      const unheard = this.#lastMembers.filter(
        ({ role, address }) =>
          role === 'gateway' && !members.some((one) => one.role === role && one.address === address),
      );
      members.push(...unheard.map(withUnknownState));
    }
    const placed = placedOnNodes(members, nodesIn(reports), this.#lastMembers);
    this.#lastMembers = placed.sort((a, b) => a.address.localeCompare(b.address));
    const load = listError === undefined ? loadOf(reports.flatMap((report) => metricsOf(report)?.current ?? [])) : null;
    return { found, reports, members: placed, load };
  }

  /** Gateways reach each other through the stores, so during an outage there is only this gateway's report. */
  async #gatewayReports(request: DetailRequest): Promise<RefreshResult<readonly MemberReport[]>> {
    const { context } = this.#sql;
    const all = await this.#gateways.refresh(() => context.gateways.reports(request));
    if (all.error === undefined) return all;
    const own = await context.members?.own(request);
    return { value: own === undefined ? [] : [{ ...own, instance: context.address }], error: all.error };
  }

  #collectHeatMapSamples(): Promise<readonly MemberReport[]> {
    const { context } = this.#sql;
    const collect = async (sinceMs: number): Promise<readonly MemberReport[]> => {
      const request = { topic: 'heat', sinceMs };
      return this.#isCluster ? ((await context.members?.others(request)) ?? []) : context.gateways.reports(request);
    };
    return this.#heatMapHistories.update(this.#env.clock.nowMs(), collect);
  }
}

function withUnknownState(member: Member): Member {
  return { ...member, state: 'Unknown', cpuCores: null, memoryBytes: null, memory: null };
}
