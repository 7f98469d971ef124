/**
 * Keeps explicit AUTO_INCREMENT values out of the ranges of other gateways. Before a gateway stores an explicit id that
 * another one may have reserved, it asks the others to skip that id. They respond with the ids that they still hold, so
 * most later explicit ids need no request.
 *
 * A gateway that does not respond is waited for until it is evicted. It drops its ranges when it registers again.
 */

import { type Clock, hasFeature, type Key } from '../../../base/index.ts';
import { type Storage, TransactionError } from '../../../tikv-lite/index.ts';
import type { IdInterval, IdPeers, IdRangeOwner } from './id-allocator.ts';
import { OrderedCounters } from './ordered-counters.ts';
import type { GatewayRecord } from './schema-records.ts';
import type { SchemaSync } from './schema-sync.ts';

const RESPONSE_TIMEOUT_MS = 3000;
/** This is longer than the schema lease, after which a dead gateway is evicted. */
const MAX_WAIT_MS = 30_000;

interface SkipIdsRequest {
  readonly kind: 'skip-id';
  readonly key: Key;
  /** In decimal. */
  readonly id: string;
}

interface ReleaseIdsRequest {
  readonly kind: 'release-ids';
  readonly key: Key;
}

export class PeerIdRanges implements IdPeers {
  readonly counters: OrderedCounters;
  readonly #sync: SchemaSync;
  readonly #clock: Clock;

  constructor(storage: Storage, sync: SchemaSync, clock: Clock) {
    this.#sync = sync;
    this.#clock = clock;
    this.counters = new OrderedCounters(storage, sync, this);
  }

  /** Handles the requests of other gateways. */
  registerHandlers(owner: IdRangeOwner): void {
    this.#sync.onLeaseLost(() => {
      owner.dropAllCachedRanges();
      return false;
    });
    this.#sync.rpc.setHandlerForKind('skip-id', async (body) => {
      const { key, id } = body as SkipIdsRequest;
      const { first, last } = await owner.skip(key, BigInt(id));
      return [`${first}`, `${last}`];
    });
  }

  /** Returns the other gateways that allocate ids and understand the request. */
  async peers(): Promise<readonly GatewayRecord[]> {
    return (await this.#sync.gateways()).filter(
      ({ gatewayId, hasClients, featureVersion }) =>
        gatewayId !== this.#sync.gatewayId && hasClients !== false && hasFeature(featureVersion, 'skipped-ids'),
    );
  }

  /** Makes all other gateways skip `id`, and returns the ids that they may still generate from their ranges. */
  async skip(key: Key, id: bigint): Promise<readonly IdInterval[]> {
    const request: SkipIdsRequest = { kind: 'skip-id', key, id: `${id}` };
    const responses = await Promise.all((await this.peers()).map((peer) => this.#send(peer, request)));
    return responses.flatMap((ids) =>
      ids === undefined ? [] : [{ first: BigInt(ids[0] ?? 1), last: BigInt(ids[1] ?? 0) }],
    );
  }

  onReleaseRequest(release: (key: Key) => Promise<void>): void {
    this.#sync.rpc.setHandlerForKind('release-ids', (body) => release((body as ReleaseIdsRequest).key).then(() => []));
  }

  /** Makes a gateway give up an ordered counter (`ordered-counters.ts`). Returns false if it has left the cluster. */
  async release(gatewayId: string, key: Key): Promise<boolean> {
    const owner = (await this.peers()).find((peer) => peer.gatewayId === gatewayId);
    return owner !== undefined && (await this.#send(owner, { kind: 'release-ids', key })) !== undefined;
  }

  /** Returns undefined if the gateway has left the cluster. */
  async #send(
    { gatewayId, address }: GatewayRecord,
    request: SkipIdsRequest | ReleaseIdsRequest,
  ): Promise<readonly string[] | undefined> {
    const deadlineMs = this.#clock.monotonicMs() + MAX_WAIT_MS;
    while (this.#clock.monotonicMs() < deadlineMs) {
      const response = await this.#sync.rpc.sendRequest(gatewayId, request, RESPONSE_TIMEOUT_MS);
      if (Array.isArray(response)) return response;
      if (!(await this.peers()).some((peer) => peer.gatewayId === gatewayId)) return undefined;
    }
    throw new TransactionError('unavailable', `gateway ${address} did not release an AUTO_INCREMENT value`);
  }
}
