/**
 * The sequencers that own the ordered counters of a cluster, and the calls to them. With Shoal's PD, the leader owns
 * all counters. TiKV's PD has no sequencer, so there a counter belongs to the first gateway that needs it, for as long
 * as that gateway holds its schema lease. The other gateways call it directly, as TiDB's servers call their auto-id
 * service.
 *
 * Gateways need not have a network path to each other. One that cannot reach an owner asks it through the store to give
 * the counter up, and the counter then stays without an owner for a while.
 */

import { type Key, type Logger, LruCache, physicalMsOf, reportIfBug } from '../../../base/index.ts';
import { PdError, type SequenceRequest, type SequenceResponse, Sequencer } from '../../../pd/index.ts';
import type { ConflictBackOff, Storage } from '../../../tikv-lite/index.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import type { GatewayLease } from '../membership/gateway-lease.ts';
import type { SequencerEndpoint } from '../membership/gateway-records.ts';
import type { GatewayRpc } from '../membership/gateway-rpc.ts';
import type { Membership } from '../membership/membership.ts';
import { largerId } from './id-series.ts';
import type { SequencerLink } from './sequencer-link.ts';
import { baseOfEpoch, readCounter, writeCounter } from './stored-counter.ts';

const PD_OWNER = 'pd';
/** How long a counter stays without an owner after a gateway has failed to reach one. */
const UNOWNED_MS = 20_000;
const MAX_KNOWN_GATEWAYS = 256;
const PROBE: SequenceRequest = { name: '', moves: [], releases: false };

interface ReleaseRequest {
  readonly kind: 'release-ids';
  readonly key: Key;
}

interface OwningGateway {
  readonly endpoint: SequencerEndpoint;
  /** A direct call has failed. Further ones are not waited for until a probe succeeds. */
  isUnreachable: boolean;
  isProbed: boolean;
  /** The warning about it has been logged. */
  isReported: boolean;
}

export interface CounterOwnersOptions {
  readonly storage: Storage;
  readonly membership: Membership;
  readonly lease: GatewayLease;
  readonly rpc: GatewayRpc;
  readonly link: SequencerLink | undefined;
  readonly logger: Logger | undefined;
}

export class CounterOwners {
  /** The sequencer to which this gateway gives a counter that has no owner. */
  readonly preferred: string;
  readonly #storage: Storage;
  readonly #options: CounterOwnersOptions;
  readonly #membership: Membership;
  readonly #ownSequencer = new Sequencer();
  readonly #gateways = new LruCache<string, OwningGateway>(MAX_KNOWN_GATEWAYS);
  /** The releases in flight. Moves wait for them, because a new reservation would make the unused ids a gap. */
  readonly #releases = new Map<string, Promise<void>>();
  #lastOwnEpoch = 0n;
  #isClosed = false;

  constructor(options: CounterOwnersOptions) {
    const { storage, membership, lease, rpc, link } = options;
    this.#storage = storage;
    this.#options = options;
    this.#membership = membership;
    this.preferred = storage.sequencer === undefined ? membership.gatewayId : PD_OWNER;
    lease.onLeaseLost(() => {
      this.#ownSequencer.clear();
      return false;
    });
    rpc.setHandlerForKind('release-ids', async (body) => {
      await this.#releaseDirectly(membership.gatewayId, (body as ReleaseRequest).key, UNOWNED_MS);
      return [];
    });
    link?.serve((request) => this.#serve(request));
  }

  /** Once it is closed, this gateway moves counters in the store. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Returns undefined if the owner is another gateway that does not respond. Rejects with TransactionError. */
  async send(owner: string, request: SequenceRequest): Promise<SequenceResponse | undefined> {
    while (this.#releases.has(request.name)) await this.#releases.get(request.name);
    return this.#sendNow(owner, request);
  }

  async #sendNow(owner: string, request: SequenceRequest): Promise<SequenceResponse | undefined> {
    if (owner === PD_OWNER) return this.#sendToPd(request);
    if (owner !== this.#membership.gatewayId) return this.#sendToGateway(owner, request);
    // Another gateway may have taken over the counters of an evicted one.
    const { lease } = this.#options;
    if (!lease.isLeaseValid()) await lease.extendLease(await this.#storage.currentTs());
    return this.#ownSequencer.handle(request, ++this.#lastOwnEpoch);
  }

  async #sendToPd(request: SequenceRequest): Promise<SequenceResponse | undefined> {
    for (let backOff: ConflictBackOff | undefined; ;) {
      try {
        return await this.#storage.sequencer?.sequence(request);
      } catch (error) {
        backOff ??= this.#storage.newBackOff?.();
        if (!(error instanceof PdError) || backOff === undefined) throw error;
        await backOff.wait('placement-driver', `an AUTO_INCREMENT value from PD: ${error.message}`);
      }
    }
  }

  async #sendToGateway(gatewayId: string, request: SequenceRequest): Promise<SequenceResponse | undefined> {
    const { link } = this.#options;
    const gateway = link && (this.#gateways.get(gatewayId) ?? (await this.#findGateway(gatewayId)));
    if (link === undefined || gateway === undefined) return undefined;
    const response = gateway.isUnreachable ? undefined : await link.call(gateway.endpoint, request);
    if (response === undefined && !gateway.isProbed) void this.#probe(link, gateway);
    return response;
  }

  async #findGateway(id: string): Promise<OwningGateway | undefined> {
    const endpoint = (await this.#membership.gateways()).find(({ gatewayId }) => gatewayId === id)?.sequencer;
    if (endpoint === undefined) return undefined;
    const gateway = { endpoint, isUnreachable: false, isProbed: false, isReported: false };
    this.#gateways.set(id, gateway);
    return gateway;
  }

  async #probe(link: SequencerLink, gateway: OwningGateway): Promise<void> {
    gateway.isProbed = true;
    gateway.isUnreachable = true;
    gateway.isUnreachable = (await link.call(gateway.endpoint, PROBE)) === undefined;
    gateway.isProbed = false;
    gateway.isReported &&= gateway.isUnreachable;
  }

  /** Handles the call of another gateway. Once this one is closing, the caller finds the counter released. */
  async #serve(request: SequenceRequest): Promise<SequenceResponse | undefined> {
    try {
      if (!this.#isClosed) return await this.send(this.#membership.gatewayId, request);
      await this.#releaseDirectly(this.#membership.gatewayId, request.name as Key);
    } catch (error) {
      reportIfBug(error);
    }
    return undefined;
  }

  /** Makes an owner forget a counter, and returns its unused ids to the store. Waits for a dead gateway's eviction. */
  async release(owner: string, key: Key): Promise<void> {
    if (!(await this.#releaseDirectly(owner, key))) await this.releaseThroughStore(owner, key);
  }

  /** Like `release`, for an owner that has not responded to a direct call. */
  async releaseThroughStore(owner: string, key: Key): Promise<void> {
    const request: ReleaseRequest = { kind: 'release-ids', key };
    if ((await this.#options.rpc.askUntilEvicted(owner, request)) === undefined) return;
    const gateway = this.#gateways.get(owner);
    if (gateway === undefined || gateway.isReported) return;
    gateway.isReported = true;
    this.#options.logger?.warn(
      { address: gateway.endpoint.address },
      'failed to get AUTO_INCREMENT values from another gateway; inserts need an extra commit until it is reachable',
    );
  }

  /** Returns false if the owner does not respond. */
  async #releaseDirectly(owner: string, key: Key, unownedMs?: number): Promise<boolean> {
    while (this.#releases.has(key)) await this.#releases.get(key);
    const released = this.#returnUnusedIds(owner, key, unownedMs).finally(() => this.#releases.delete(key));
    this.#releases.set(
      key,
      released.then(() => undefined, reportIfBug),
    );
    return released;
  }

  async #returnUnusedIds(owner: string, key: Key, unownedMs: number | undefined): Promise<boolean> {
    const response = await this.#sendNow(owner, { name: key, moves: [], releases: true });
    if (response === undefined) return false;
    if (response.epoch === 0n && unownedMs === undefined) return true;
    await inTransaction(this.#storage, async (transaction) => {
      const counter = await readCounter(transaction, key);
      const base = baseOfEpoch(counter, owner, response.epoch);
      if (counter.record?.owner !== owner || (base === undefined && unownedMs === undefined)) return;
      const stored = base === undefined ? counter.stored : largerId(base, response.position);
      const unownedUntilMs = unownedMs && physicalMsOf(transaction.startTs) + unownedMs;
      const record = { epoch: '', base: `${stored}`, last: `${stored}`, unownedUntilMs };
      writeCounter(transaction, key, counter, { stored, record: unownedMs === undefined ? undefined : record });
    });
    return true;
  }

  /** Releases this gateway's counters, or those that it has `used` from PD, which may be stopping too. */
  async close(used: readonly Key[]): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    try {
      for (const key of this.preferred === PD_OWNER ? used : this.#ownSequencer.names())
        await this.#releaseDirectly(this.preferred, key as Key);
    } catch (error) {
      // A failure only leaves gaps.
      reportIfBug(error);
    }
  }
}
