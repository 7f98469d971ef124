/** The views that come from all processes of the cluster: its status, its graphs and its heat map. */

import { type Env, reportIfBug } from '../../../base/index.ts';
import { type MemberReport, type SqlLayer, tablesById } from '../../../sql/index.ts';
import { systemRows } from '../gateway-topics.ts';
import type { HeatRound } from '../history/heat-history.ts';
import type { MetricReport, Sample } from '../history/metric-history.ts';
import type { HeatMap, History, Status } from './api.ts';
import { historyOf, loadOf } from './graphs.ts';
import { heatMapOf } from './heat-map.ts';
import { gatewayReports, MemberHistories } from './member-reports.ts';
import { SharedResult } from './shared-result.ts';
import { currentSample, memberOf, problemsOf, roleOf, STORES_QUERY, type StoreRow } from './topology.ts';

const REPORTS_LAST_MS = 2000;

type ClusterStatus = Pick<Status, 'state' | 'problems' | 'members' | 'load'>;

export class ClusterMonitor {
  readonly #env: Env;
  readonly #sql: SqlLayer;
  readonly #isCluster: boolean;
  readonly #samples = new MemberHistories<Sample>();
  readonly #heat = new MemberHistories<HeatRound>();
  readonly #status: SharedResult<ClusterStatus>;
  readonly #heatReports: SharedResult<unknown>;
  /** Shown while the cluster does not respond. */
  #lastMembers: Status['members'] = [];

  constructor(env: Env, sql: SqlLayer) {
    this.#env = env;
    this.#sql = sql;
    this.#isCluster = sql.context.gateways !== undefined;
    this.#status = new SharedResult(env, REPORTS_LAST_MS, () => this.#collectStatus());
    this.#heatReports = new SharedResult(env, REPORTS_LAST_MS, () => this.#collectHeat());
  }

  /** `ownProblem` resolves to the reason why this gateway's health check fails, if it does. */
  async status(ownProblem: Promise<string | undefined>): Promise<ClusterStatus> {
    const status = await this.#status.get().catch(
      (error: unknown): ClusterStatus => ({
        state: 'unavailable',
        problems: [`The members are shown as last seen: ${error instanceof Error ? error.message : String(error)}.`],
        members: this.#lastMembers,
        load: loadOf([]),
      }),
    );
    const problem = await ownProblem;
    if (problem === undefined) return status;
    return {
      ...status,
      state: 'unavailable',
      problems: [`This server cannot run queries: ${problem}.`, ...status.problems],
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

  async heat(spanMs: number): Promise<HeatMap> {
    await this.#heatReports.get();
    const rounds = this.#heat.members.flatMap(({ entries }) => entries);
    return heatMapOf(rounds, tablesById(this.#sql.catalog.snapshot()), this.#env.clock.nowMs(), spanMs);
  }

  async #collectStatus(): Promise<ClusterStatus> {
    const { context } = this.#sql;
    const collect = async (sinceMs: number): Promise<readonly MemberReport[]> => {
      const request = { topic: 'metrics', sinceMs };
      return (await Promise.all([gatewayReports(context, request), context.members?.others(request) ?? []])).flat();
    };
    const [reports, stores] = await Promise.all([
      this.#samples.update(this.#env.clock.nowMs(), collect, (details) => (details as MetricReport).samples),
      systemRows<StoreRow>(this.#sql, STORES_QUERY),
    ]);
    const members = reports
      .map((report) => memberOf(report, stores, this.#isCluster))
      .sort((a, b) => a.address.localeCompare(b.address));
    const samples = reports.flatMap((report) => currentSample(report) ?? []);
    const problems = problemsOf(members, samples);
    this.#lastMembers = members;
    return { state: problems.length === 0 ? 'healthy' : 'degraded', problems, members, load: loadOf(samples) };
  }

  #collectHeat(): Promise<unknown> {
    const { context } = this.#sql;
    const collect = async (sinceMs: number): Promise<readonly MemberReport[]> => {
      const request = { topic: 'heat', sinceMs };
      return this.#isCluster ? ((await context.members?.others(request)) ?? []) : gatewayReports(context, request);
    };
    return this.#heat.update(this.#env.clock.nowMs(), collect, (details) => details as readonly HeatRound[]);
  }
}
