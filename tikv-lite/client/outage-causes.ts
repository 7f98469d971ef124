/**
 * Describes why requests are being retried, so that the errors of an outage name the region, the stores or PD. The last
 * error of a request alone says little: the surviving replica of a region only reports that it does not lead.
 */

import type { Clock, StoreId } from '../../base/index.ts';
import { idsText, type Region } from '../../pd/index.ts';
import { RegionError } from '../raftstore/region-kv.ts';
import { type StoreClient, StoreUnreachableError } from '../txn/kv-service.ts';

/** A failure counts as current for this long, which is longer than the interval between retries. */
const RECENT_FAILURE_WINDOW_MS = 8000;

const descriptionsByError = new WeakMap<Error, string>();

/** Returns what a request is waiting for after this error. */
export function describeFailure(error: RegionError | StoreUnreachableError): string {
  const own = error instanceof RegionError ? `${error.kind}: ${error.message}` : error.message;
  const description = descriptionsByError.get(error);
  return description === undefined ? own : `${own} (${description})`;
}

export class OutageCauses {
  readonly #clock: Clock;
  readonly #stores: StoreClient;
  /** The time at which each store last failed to respond. */
  readonly #unreachableAtMs = new Map<StoreId, number>();
  #pdFailedAtMs = Number.NEGATIVE_INFINITY;
  #lastRegionFailure: { readonly description: string; readonly atMs: number } | undefined;

  constructor(clock: Clock, stores: StoreClient) {
    this.#clock = clock;
    this.#stores = stores;
  }

  get current(): string | undefined {
    const causes = this.#isRecentFailure(this.#pdFailedAtMs) ? ['PD is unavailable'] : [];
    if (this.#isRecentFailure(this.#lastRegionFailure?.atMs))
      causes.push(`waiting for ${this.#lastRegionFailure?.description}`);
    return causes.length === 0 ? undefined : causes.join('; ');
  }

  pdFailed(): void {
    this.#pdFailedAtMs = this.#clock.monotonicMs();
  }

  regionFailed({ regionId, peers }: Region, error: unknown): void {
    const atMs = this.#clock.monotonicMs();
    if (error instanceof StoreUnreachableError) this.#unreachableAtMs.set(error.storeId, atMs);
    else if (!(error instanceof RegionError && error.kind === 'not-leader')) return;
    const storeIds = peers.map(({ storeId }) => storeId);
    const lost = storeIds.filter((storeId) => this.#isUnreachable(storeId));
    // A redirect to the leader is no sign of an outage.
    if (lost.length === 0 && error instanceof RegionError && error.details.leader !== undefined) return;
    const cause = lost.length === 0 ? 'it has no leader' : `${idsText('store', lost)} cannot be reached`;
    const description = `region ${regionId} on ${idsText('store', storeIds)}: ${cause}`;
    descriptionsByError.set(error, description);
    this.#lastRegionFailure = { description, atMs };
  }

  #isUnreachable(storeId: StoreId): boolean {
    return this.#isRecentFailure(this.#unreachableAtMs.get(storeId)) && this.#stores.isReachable?.(storeId) !== true;
  }

  #isRecentFailure(atMs: number | undefined): boolean {
    return atMs !== undefined && this.#clock.monotonicMs() - atMs < RECENT_FAILURE_WINDOW_MS;
  }
}
