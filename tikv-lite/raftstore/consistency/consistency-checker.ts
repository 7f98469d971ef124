/**
 * The consistency check, which compares the replicas of a region, as in TiKV.
 *
 * 1. The leader proposes `compute-hash`. Each replica takes an engine snapshot when it applies that entry, hashes the
 *    region in the background at a limited rate, and sends the hash to the proposer.
 * 2. If some hashes differ from those of a majority, the leader proposes `mark-diverged`. The replicas that it names stop
 *    serving when they apply it (`diverged-replicas.ts`).
 *
 * Every change of a region's data goes through its log, garbage collection included, so replicas are identical at one
 * index. A replica whose engine is not exactly at that index sends no hash, which never counts as a difference.
 */

import { type PeerId, type RegionId, reportIfBug, withTimeout } from '../../../base/index.ts';
import type { Region } from '../../../pd/index.ts';
import type { KvSnapshot } from '../../kv/kv-engine.ts';
import type { ComputeHashCommand } from '../admin-codec.ts';
import {
  CONSISTENCY_CHECK_TIMEOUT_MS,
  HASH_BYTES_PER_SECOND,
  MAX_RUNNING_CHECKS,
  MAX_RUNNING_HASHES,
  MIN_STRAGGLER_HASH_WAIT_MS,
} from '../limits.ts';
import type { Peer } from '../peer/peer.ts';
import { RegionError } from '../region-kv.ts';
import { ByteRateLimiter } from '../snapshot/rate-limiter.ts';
import type { StoreContext } from '../store-context.ts';
import { newSignalMessage, type RegionMessage } from '../transport.ts';
import { hashRegion } from './region-hash.ts';
import { CHECK_RESULTS, type CheckResult, type Verdict, verdictOf } from './verdict.ts';

/** A check whose hashes this store is collecting. */
class RunningCheck {
  readonly hashes = new Map<PeerId, string | undefined>();
  readonly region: Region;
  #wake: (() => void) | undefined;

  constructor(region: Region) {
    this.region = region;
  }

  add(peerId: PeerId, hash: string | undefined): void {
    if (this.region.peers.some((peer) => peer.peerId === peerId)) this.hashes.set(peerId, hash);
    this.#wake?.();
  }

  /** Resolves when `count` replicas have responded. Only the latest call resolves. */
  waitForResponses(count: number): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = () => {
        if (this.hashes.size >= count) resolve();
      };
      this.#wake();
    });
  }
}

export class ConsistencyChecker {
  /** The number of checks that this store has led since startup, by result. */
  readonly results = new Map<CheckResult, number>(CHECK_RESULTS.map((result) => [result, 0]));
  readonly #host: StoreContext;
  readonly #limiter: ByteRateLimiter;
  readonly #runningChecks = new Map<number, RunningCheck>();
  #runningHashes = 0;

  constructor(host: StoreContext) {
    this.#host = host;
    this.#limiter = new ByteRateLimiter(host.env.clock, host.env.timers, HASH_BYTES_PER_SECOND);
  }

  /** Compares the replicas of a region that this store leads, and marks those that differ. Rejects with RegionError. */
  async check(regionId: RegionId): Promise<Verdict> {
    const refuse = (kind: RegionError['kind'], message: string): RegionError =>
      new RegionError(kind, regionId, message);
    const leader = this.#host.peers.get(regionId);
    if (leader === undefined) throw refuse('region-not-found', 'the store has no replica of the region');
    if (this.#runningChecks.size >= MAX_RUNNING_CHECKS) throw refuse('server-is-busy', 'too many checks are running');
    const { region } = leader;
    const header = { epochVersion: region.epoch.version, confVer: region.epoch.confVer };
    const checkId = this.#host.env.random.below(2 ** 47);
    const round = new RunningCheck(region);
    this.#runningChecks.set(checkId, round);
    try {
      await leader.proposals.change({ kind: 'compute-hash', ...header, checkId, proposer: leader.peer });
      await this.#collectHashes(round);
    } finally {
      this.#runningChecks.delete(checkId);
    }
    const verdict = verdictOf(region.peers, round.hashes);
    this.#reportVerdict(regionId, verdict);
    if (verdict.result === 'diverged') {
      const peerIds = verdict.differing.map(({ peerId }) => peerId);
      await leader.proposals.change({ kind: 'mark-diverged', ...header, peerIds });
    }
    return verdict;
  }

  /** Waits for half of the replicas, and then gives the others some multiple of the time that those took. */
  async #collectHashes(round: RunningCheck): Promise<void> {
    const { clock, timers } = this.#host.env;
    const { length } = round.region.peers;
    const startMs = clock.monotonicMs();
    await withTimeout(timers, CONSISTENCY_CHECK_TIMEOUT_MS, round.waitForResponses(Math.ceil(length / 2)));
    const stragglerWaitMs = MIN_STRAGGLER_HASH_WAIT_MS + MAX_RUNNING_HASHES * (clock.monotonicMs() - startMs);
    await withTimeout(timers, Math.min(CONSISTENCY_CHECK_TIMEOUT_MS, stragglerWaitMs), round.waitForResponses(length));
  }

  #reportVerdict(regionId: RegionId, { result, differing }: Verdict): void {
    this.results.set(result, (this.results.get(result) ?? 0) + 1);
    const details = { regionId, stores: differing.map(({ storeId }) => storeId) };
    if (result === 'diverged')
      this.#host.logger?.error(details, 'replicas differ from the majority of their region; they will be rebuilt');
    else if (result === 'undecided')
      this.#host.logger?.error(details, 'the replicas of a region differ and no majority agrees; all keep serving');
  }

  /** Called when `peer` applies the command. `isExact` says whether the engine has exactly the entries before it. */
  computeHash(peer: Peer, region: Region, { checkId, proposer }: ComputeHashCommand, isExact: boolean): void {
    const { engine } = this.#host;
    const respond = (digest: string | undefined): void => {
      if (proposer.peerId === peer.peer.peerId) this.#runningChecks.get(checkId)?.add(proposer.peerId, digest);
      else if (!this.#host.isStopped())
        this.#host.transport.send([
          { ...newSignalMessage(region, peer.peer, proposer, 'replica-hash'), hash: { checkId, digest } },
        ]);
    };
    if (!isExact || engine.state !== 'open' || this.#runningHashes >= MAX_RUNNING_HASHES) respond(undefined);
    else this.#hash(peer, region, engine.snapshot()).then(respond).catch(reportIfBug);
  }

  async #hash(peer: Peer, region: Region, snapshot: KvSnapshot): Promise<string | undefined> {
    const isWanted = (): boolean => !peer.isRemoved && !this.#host.isStopped() && this.#host.engine.state === 'open';
    this.#runningHashes++;
    try {
      return await hashRegion(snapshot, region.range, (bytes) => this.#limiter.take(bytes).then(isWanted));
    } catch (error) {
      reportIfBug(error);
      if (isWanted())
        this.#host.logger?.warn(
          { regionId: region.regionId, err: error },
          'failed to hash a replica; it is not compared',
        );
      return undefined;
    } finally {
      this.#runningHashes--;
      snapshot.release();
    }
  }

  /** Takes a 'replica-hash' message. */
  receive({ from, hash }: RegionMessage): void {
    if (hash !== undefined) this.#runningChecks.get(hash.checkId)?.add(from.peerId, hash.digest);
  }

  /** Ends the running checks, so that their timers do not outlive the store. */
  close(): void {
    for (const round of this.#runningChecks.values())
      for (const { peerId } of round.region.peers) round.add(peerId, round.hashes.get(peerId));
  }
}
