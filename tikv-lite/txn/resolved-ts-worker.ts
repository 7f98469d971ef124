/**
 * Advances the resolved ts of the regions that this store leads, and sends it to the other replicas as their safe ts
 * for stale reads.
 *
 * Each round gets a fresh timestamp and asks each region which transactions can still commit at or below it. Only
 * transactions that already hold locks can, because all others will get a higher commit_ts.
 *
 * The result is valid only if this store was still the region's leader after the timestamp was issued, because a later
 * leader gets its own fresh timestamp before it serves. If the leader holds a lease, that is proof enough, and the
 * result is sent in the same round. Otherwise a quorum confirms the leadership through CheckLeader, which does not wake
 * hibernated regions, and the result is sent in the next round.
 *
 * Rounds are frequent only while this store or one of its followers gets stale reads. Until then, the leader serves those
 * that are too recent. The change feed does not wait for a round, but asks for a proof when it needs one.
 */

import {
  appendTo,
  type Logger,
  NO_TS,
  PeriodicTask,
  type RegionId,
  type StoreId,
  type Timers,
  type Ts,
} from '../../base/index.ts';
import type { PdClient, PeerDescriptor } from '../../pd/index.ts';
import type { RegionReplica } from '../raftstore/region-kv.ts';
import { isQuorum, type LeaderCheckClient, type LeaderClaim, type ReadState } from './leader-check.ts';
import type { RegionHost } from './region-host.ts';
import type { SafeTimestamps } from './safe-timestamps.ts';

export interface ResolvedTsOptions {
  readonly storeId: StoreId;
  readonly store: { region(regionId: RegionId): RegionReplica | undefined };
  readonly host: RegionHost;
  readonly safe: SafeTimestamps;
  readonly oracle: Pick<PdClient, 'getTs'>;
  readonly client: LeaderCheckClient;
  readonly timers: Timers;
  /** The interval between rounds while there are stale reads: TiKV's resolved-ts.advance-ts-interval, which is 20 s there. */
  readonly intervalMs?: number | undefined;
  readonly logger?: Logger | undefined;
  /** Called when a quorum has confirmed the leadership of a region without a lease. */
  readonly proved?: (() => void) | undefined;
}

const DEFAULT_INTERVAL_MS = 1000;
/** Without stale reads, the interval is this many times as long. */
const IDLE_INTERVAL_MULTIPLIER = 10;
/** The maximum number of regions in one message. */
const MAX_CHECKED_REGIONS = 4096;
/** The number of rounds for which a store with an outstanding request is skipped. */
const MAX_UNANSWERED_LEADER_CHECKS = 3;

/** A region's read state in one round, which is valid if its leadership is confirmed. */
interface ResolvedTsCandidate {
  readonly replica: RegionReplica;
  readonly claim: LeaderClaim;
  readonly state: ReadState;
  readonly agreeing: Set<StoreId>;
  isProved: boolean;
}

interface ConfirmedState {
  readonly version: number;
  readonly term: number;
  readonly state: ReadState;
}

export class ResolvedTsWorker {
  readonly #options: ResolvedTsOptions;
  /** Read states that are confirmed but not yet sent. A change of the region's range invalidates them. */
  #confirmed = new Map<RegionId, ConfirmedState>();
  /** Stores with an outstanding request, and the number of rounds since it was sent. */
  readonly #unansweredRounds = new Map<StoreId, number>();
  readonly #periodicTask: PeriodicTask;

  constructor(options: ResolvedTsOptions) {
    this.#options = options;
    this.#periodicTask = new PeriodicTask({
      timers: options.timers,
      intervalMs: () => (options.safe.hasStaleReads ? this.#intervalMs : this.#intervalMs * IDLE_INTERVAL_MULTIPLIER),
      round: () => this.#startAdvance(),
      failed: (error) =>
        options.logger?.debug({ error: String(error) }, 'failed to advance the resolved ts; will retry'),
    });
    this.#periodicTask.start();
  }

  get #intervalMs(): number {
    return this.#options.intervalMs ?? DEFAULT_INTERVAL_MS;
  }

  close(): void {
    this.#periodicTask.close();
  }

  /** Resolves once the requests are sent. */
  async #startAdvance(): Promise<void> {
    this.#options.safe.noteRound();
    if (this.#options.host.regions.length === 0) return;
    const freshTs = await this.#options.oracle.getTs();
    if (this.#periodicTask.isClosed) return;
    this.#sendLeaderChecks(this.#collectCandidates(freshTs));
  }

  /** Confirms the leadership of hibernated regions between two rounds, for a caller that is waiting. */
  async confirmLeadership(regionIds: readonly RegionId[]): Promise<void> {
    const freshTs = await this.#options.oracle.getTs();
    if (this.#periodicTask.isClosed) return;
    this.#sendLeaderChecks(regionIds.flatMap((id) => this.#candidateForRegion(id, freshTs) ?? []));
  }

  #sendLeaderChecks(candidates: readonly ResolvedTsCandidate[]): void {
    const byStore = new Map<StoreId, ResolvedTsCandidate[]>();
    for (const candidate of candidates) {
      for (const { storeId } of candidate.replica.region.peers) {
        if (storeId !== this.#options.storeId) appendTo(byStore, storeId, candidate);
      }
    }
    for (const [storeId, group] of byStore) this.#checkLeader(storeId, group);
  }

  #collectCandidates(freshTs: Ts): readonly ResolvedTsCandidate[] {
    const proved = this.#confirmed;
    this.#confirmed = new Map();
    const { regions } = this.#options.host;
    return regions.flatMap(({ regionId }) => this.#candidateForRegion(regionId, freshTs, proved.get(regionId)) ?? []);
  }

  /**
   * Returns undefined if the region is not led here or does not serve yet. `before` is its confirmed but unsent state.
   */
  #candidateForRegion(regionId: RegionId, freshTs: Ts, before?: ConfirmedState): ResolvedTsCandidate | undefined {
    const { host, store, safe } = this.#options;
    const replica = store.region(regionId);
    if (replica === undefined || !replica.isLeader || replica.isMerging) return undefined;
    const safeTs = host.resolvedTs(regionId, freshTs);
    if (safeTs === NO_TS) return undefined;
    const { epoch, term, peer, appliedIndex, hasLease } = replica;
    const state: ReadState = { appliedIndex, safeTs };
    const known = before?.version === epoch.version && before.term === term ? before.state : undefined;
    const claim: LeaderClaim = { regionId, epoch, leader: peer.peerId, term, readState: hasLease ? state : known };
    if (hasLease) safe.note(replica, state);
    return { replica, claim, state, agreeing: new Set(), isProved: hasLease };
  }

  #checkLeader(storeId: StoreId, candidates: readonly ResolvedTsCandidate[]): void {
    const silentRounds = this.#unansweredRounds.get(storeId);
    if (silentRounds !== undefined && silentRounds < MAX_UNANSWERED_LEADER_CHECKS) {
      this.#unansweredRounds.set(storeId, silentRounds + 1);
      return;
    }
    this.#unansweredRounds.set(storeId, 0);
    for (let at = 0; at < candidates.length; at += MAX_CHECKED_REGIONS) {
      const part = candidates.slice(at, at + MAX_CHECKED_REGIONS);
      const claims = part.map(({ claim }) => claim);
      this.#options.client.checkLeaders(storeId, claims).then(
        ({ agreed, hasStaleReads }) => {
          if (hasStaleReads) this.#periodicTask.wake(this.#intervalMs);
          this.#onLeaderCheckReply(storeId, part, new Set(agreed));
        },
        (error: unknown) => {
          this.#unansweredRounds.delete(storeId);
          this.#options.logger?.debug(
            { storeId, error: String(error) },
            'CheckLeader request to a store failed; will retry',
          );
        },
      );
    }
  }

  #onLeaderCheckReply(
    storeId: StoreId,
    candidates: readonly ResolvedTsCandidate[],
    agreed: ReadonlySet<RegionId>,
  ): void {
    this.#unansweredRounds.delete(storeId);
    for (const candidate of candidates) {
      if (candidate.isProved || !agreed.has(candidate.claim.regionId)) continue;
      candidate.agreeing.add(storeId);
      if (this.#isStillLeader(candidate)) this.#confirmResolvedTs(candidate);
    }
  }

  #isStillLeader({ replica, claim, agreeing }: ResolvedTsCandidate): boolean {
    const { epoch, term, regionId } = claim;
    if (this.#options.store.region(regionId) !== replica || !replica.isLeader || replica.term !== term) return false;
    if (replica.epoch.version !== epoch.version || replica.epoch.confVer !== epoch.confVer) return false;
    const agrees = (peer: PeerDescriptor): boolean => agreeing.has(peer.storeId) || peer.peerId === claim.leader;
    return isQuorum(replica.region, agrees);
  }

  #confirmResolvedTs(candidate: ResolvedTsCandidate): void {
    const { replica, claim, state } = candidate;
    candidate.isProved = true;
    this.#options.safe.note(replica, state);
    this.#options.proved?.();
    const known = this.#confirmed.get(claim.regionId);
    if (known !== undefined && known.term === claim.term && known.state.safeTs >= state.safeTs) return;
    this.#confirmed.set(claim.regionId, { version: claim.epoch.version, term: claim.term, state });
  }
}
