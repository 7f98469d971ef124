/** The client stub of a region of a cluster. It forwards each call to the presumed leader, which may be on this node. */

import {
  defined,
  isPromise,
  type Key,
  type KeyRange,
  type StoreId,
  type Ts,
  type ValueOrPromise,
} from '../../base/index.ts';
import type { PeerDescriptor, Region } from '../../pd/index.ts';
import type { BypassedLocks, ReadTs } from '../mvcc/read.ts';
import type { RegionArguments, RegionMethod, RegionReply, StoreClient } from '../txn/kv-service.ts';
import type { GcCursor, RegionFastPaths, RegionService } from '../txn/region-service.ts';

export const CALL_TIMEOUT_MS = 5000;
/** The timeout for calls that process much data. */
const LONG_TIMEOUT_MS = 60_000;

export type RegionCaller = Pick<StoreClient, 'call' | 'fastPathsOf'>;

export class RemoteRegion implements RegionService {
  readonly range: KeyRange;
  readonly region: Region;
  readonly #stores: RegionCaller;
  /** The replicas that can become leader. */
  readonly #candidates: readonly PeerDescriptor[];
  #leader: PeerDescriptor;
  /** The number of replicas tried since the last successful call. */
  #triedReplicaCount = 0;

  /** `range` is in user keys. */
  constructor(stores: RegionCaller, region: Region, range: KeyRange, leader: PeerDescriptor | undefined) {
    this.#stores = stores;
    this.range = range;
    this.region = region;
    const voters = region.peers.filter(({ role }) => role !== 'learner');
    this.#candidates = voters.length > 0 ? voters : region.peers;
    const known = this.#candidates.find(({ peerId }) => peerId === leader?.peerId);
    this.#leader = known ?? defined(this.#candidates[0], 'a region has replicas');
  }

  get leader(): PeerDescriptor {
    return this.#leader;
  }

  get leaderStoreId(): StoreId {
    return this.#leader.storeId;
  }

  /** Follows a store's leader hint. Returns false if the replica is unknown or too many were tried. */
  followLeaderHint(leader: PeerDescriptor): boolean {
    const known = this.#candidates.find(({ peerId }) => peerId === leader.peerId);
    if (known === undefined) return false;
    if (known === this.#leader) return this.tryNextPeer();
    this.#triedReplicaCount++;
    this.#leader = known;
    return this.#triedReplicaCount <= 2 * this.#candidates.length;
  }

  /** Moves on after a replica did not respond or knew no leader. Returns false if all replicas were tried. */
  tryNextPeer(): boolean {
    this.#triedReplicaCount++;
    if (this.#triedReplicaCount >= this.#candidates.length) return false;
    const at = this.#candidates.indexOf(this.#leader);
    this.#leader = this.#candidates[(at + 1) % this.#candidates.length]!;
    return true;
  }

  /** Switches to the next replica in turn that satisfies `suits`, if there is one, so that retries reach them all. */
  switchToMatchingPeer(suits: (peer: PeerDescriptor) => boolean): void {
    const later = this.#candidates.slice(this.#candidates.indexOf(this.#leader));
    this.#leader = later.find(suits) ?? this.#candidates.find(suits) ?? this.#leader;
  }

  get shortcuts(): RegionFastPaths | undefined {
    const { regionId, epoch } = this.region;
    return this.#stores.fastPathsOf?.({ regionId, epoch, peer: this.#leader });
  }

  #call<M extends RegionMethod>(
    method: M,
    args: RegionArguments<M>,
    timeoutMs = CALL_TIMEOUT_MS,
  ): ValueOrPromise<RegionReply<M>> {
    const { regionId, epoch } = this.region;
    const peer = this.#leader;
    const reply = this.#stores.call(peer.storeId, { regionId, epoch, peer }, method, args, { timeoutMs });
    return isPromise(reply) ? reply.then((late) => this.#onReply(late)) : this.#onReply(reply);
  }

  #onReply<T>(reply: T): T {
    this.#triedReplicaCount = 0;
    return reply;
  }

  get(key: Key, at: ReadTs, bypass: BypassedLocks) {
    return this.#call('get', [key, at, bypass]);
  }

  batchGet(keys: readonly Key[], at: ReadTs, bypass: BypassedLocks) {
    return this.#call('batchGet', [keys, at, bypass]);
  }

  getLatest(key: Key) {
    return this.#call('getLatest', [key]);
  }

  scan(range: KeyRange, at: ReadTs, limit: number, reverse: boolean, bypass: BypassedLocks) {
    return this.#call('scan', [range, at, limit, reverse, bypass]);
  }

  async scanRanges(...args: RegionArguments<'scanRanges'>) {
    return this.#call('scanRanges', args);
  }

  coprocessor(...args: RegionArguments<'coprocessor'>) {
    return this.#call('coprocessor', args, LONG_TIMEOUT_MS);
  }

  reserveCommit(...args: RegionArguments<'reserveCommit'>): ValueOrPromise<Ts> {
    return this.#call('reserveCommit', args);
  }

  prewrite(...args: RegionArguments<'prewrite'>) {
    return this.#call('prewrite', args);
  }

  ingest(...args: RegionArguments<'ingest'>) {
    return this.#call('ingest', args);
  }

  commit(...args: RegionArguments<'commit'>) {
    return this.#call('commit', args);
  }

  batchRollback(...args: RegionArguments<'batchRollback'>) {
    return this.#call('batchRollback', args);
  }

  cleanup(...args: RegionArguments<'cleanup'>) {
    return this.#call('cleanup', args);
  }

  checkTxnStatus(...args: RegionArguments<'checkTxnStatus'>) {
    return this.#call('checkTxnStatus', args);
  }

  checkSecondaryLocks(...args: RegionArguments<'checkSecondaryLocks'>) {
    return this.#call('checkSecondaryLocks', args);
  }

  resolveLock(...args: RegionArguments<'resolveLock'>) {
    return this.#call('resolveLock', args, args[0].keys.length === 0 ? LONG_TIMEOUT_MS : CALL_TIMEOUT_MS);
  }

  pessimisticLock(...args: RegionArguments<'pessimisticLock'>) {
    return this.#call('pessimisticLock', args, CALL_TIMEOUT_MS + Math.max(0, args[1]));
  }

  pessimisticLockAll(...args: RegionArguments<'pessimisticLockAll'>) {
    return this.#call('pessimisticLockAll', args);
  }

  pessimisticRollback(...args: RegionArguments<'pessimisticRollback'>) {
    return this.#call('pessimisticRollback', args);
  }

  lockRanges(...args: RegionArguments<'lockRanges'>) {
    return this.#call('lockRanges', args, CALL_TIMEOUT_MS + Math.max(0, args[1]));
  }

  async checkRanges(...args: RegionArguments<'checkRanges'>) {
    return this.#call('checkRanges', args, LONG_TIMEOUT_MS);
  }

  releaseRanges(...args: RegionArguments<'releaseRanges'>) {
    return this.#call('releaseRanges', args);
  }

  txnHeartBeat(...args: RegionArguments<'txnHeartBeat'>) {
    return this.#call('txnHeartBeat', args);
  }

  lockFreeRanges(...args: RegionArguments<'lockFreeRanges'>) {
    return this.#call('lockFreeRanges', args);
  }

  scanLocks(...args: RegionArguments<'scanLocks'>) {
    return this.#call('scanLocks', args);
  }

  collectGarbage(safePoint: Ts, cursor: GcCursor) {
    return this.#call('collectGarbage', [safePoint, cursor], LONG_TIMEOUT_MS);
  }

  async destroyRange(...args: RegionArguments<'destroyRange'>) {
    return this.#call('destroyRange', args, LONG_TIMEOUT_MS);
  }
}
