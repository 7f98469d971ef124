/** Asks PD for the stores and for the problems that it sees. If PD does not respond, that is the problem. */

import type { Timers } from '../../base/index.ts';
import { PdError, type Problem, problem, type StoreResponse } from '../../pd/index.ts';
import type { ClusterView } from '../../tikv-lite/index.ts';
import { LastKnownValue } from './last-known.ts';
import { lostQuorums, withTikvRemedy } from './tikv-problems.ts';

/** Longer than the timeout of a call to PD, whose own error says more. */
const PD_TIMEOUT_MS = 4000;

export type StoreSummary = Pick<
  StoreResponse,
  'storeId' | 'address' | 'state' | 'version' | 'labels' | 'regionCount' | 'leaderCount'
> & {
  /** Set for TiKV's stores, which send no report of their own. */
  readonly disk?: { readonly freeBytes: number; readonly capacityBytes: number };
};

export interface PdHealth {
  /** Without tombstones. While PD does not respond, these are the stores that it listed last. */
  readonly stores: readonly StoreSummary[];
  readonly problems: readonly Problem[];
  /** False if PD does not respond, or cannot report problems because it is TiKV's. */
  readonly isAssessed: boolean;
}

export class PdObserver {
  readonly #cluster: ClusterView;
  readonly #lastKnownHealth: LastKnownValue<PdHealth>;
  readonly #quorumProblems: LastKnownValue<readonly Problem[]>;

  constructor(cluster: ClusterView, timers: Timers) {
    this.#cluster = cluster;
    this.#lastKnownHealth = new LastKnownValue<PdHealth>(timers, PD_TIMEOUT_MS, {
      stores: [],
      problems: [],
      isAssessed: false,
    });
    this.#quorumProblems = new LastKnownValue<readonly Problem[]>(timers, PD_TIMEOUT_MS, []);
  }

  async fetchHealth(): Promise<PdHealth> {
    const { value, error } = await this.#lastKnownHealth.refresh(() => this.#load());
    return error === undefined ? value : { stores: value.stores, problems: [problemOf(error)], isAssessed: false };
  }

  /** On TiKV, adds the lost quorums that follow from the stores that are down, and gives the remedies for TiKV. */
  async addTikvProblems(found: readonly Problem[]): Promise<readonly Problem[]> {
    const cluster = this.#cluster;
    if (cluster.isTikv !== true) return found;
    const down = new Set(
      found.flatMap(({ condition, storeId }) => (condition === 'store-down' ? (storeId ?? []) : [])),
    );
    const quorums = down.size === 0 ? [] : (await this.#quorumProblems.refresh(() => lostQuorums(cluster, down))).value;
    return [...found, ...quorums].map(withTikvRemedy);
  }

  async #load(): Promise<PdHealth> {
    const cluster = this.#cluster;
    const [health, listed] = await Promise.all([
      cluster.ask({ kind: 'health' }).catch(ignoreUnsupported),
      cluster.ask({ kind: 'stores' }).catch(ignoreUnsupported),
    ]);
    const stores: readonly StoreSummary[] =
      listed ??
      (await cluster.stores()).map(({ store, report, condition, figures }) => ({
        ...store,
        state: condition,
        regionCount: figures?.regions.count ?? report?.regionCount ?? 0,
        leaderCount: figures?.leaders.count ?? report?.leaderCount ?? 0,
        ...(figures &&
          report &&
          report.capacityBytes > 0 && {
            disk: { freeBytes: report.availableBytes, capacityBytes: report.capacityBytes },
          }),
      }));
    return {
      stores: stores.filter(({ state }) => state !== 'tombstone'),
      problems: health?.problems ?? [],
      isAssessed: health !== undefined,
    };
  }
}

/** TiKV's PD has no administration API. */
function ignoreUnsupported(error: unknown): undefined {
  if (error instanceof PdError && error.kind === 'unsupported') return undefined;
  throw error;
}

function problemOf(error: Error): Problem {
  if (error instanceof PdError && (error.kind === 'cluster-mismatch' || error.kind === 'not-bootstrapped'))
    return problem('pd-wrong-cluster', `PD has no data of this cluster: ${error.message}`);
  return problem('pd-unavailable', `PD is unavailable, so no transaction can start: ${error.message}`);
}
