/**
 * Keeps explicit AUTO_INCREMENT values out of the ranges of other gateways. Before a gateway stores an explicit id that
 * another one may have reserved, it asks the others to skip that id. They respond with the ids that they still hold, so
 * most later explicit ids need no request.
 *
 * A gateway that does not respond is waited for until it is evicted. It drops its ranges when it registers again.
 */

import { type Clock, hasFeature, type Key } from '../../../base/index.ts';
import { TransactionError } from '../../../tikv-lite/index.ts';
import type { GatewayRecord } from './schema-records.ts';
import type { SchemaSync } from './schema-sync.ts';

const RESPONSE_TIMEOUT_MS = 3000;
/** This is longer than the schema lease, after which a dead gateway is evicted. */
const MAX_WAIT_MS = 30_000;

/** The ids from `first` to `last`, both included. It is empty if `first` is greater. */
export interface IdInterval {
  readonly first: bigint;
  readonly last: bigint;
}

export interface IdRangeOwner {
  /** Ensures that `id` is not generated from now on, and returns the reserved ids that remain. */
  skip(key: Key, id: bigint): Promise<IdInterval>;
  dropAllCachedRanges(): void;
}

interface SkipIdsRequest {
  readonly kind: 'skip-id';
  readonly key: Key;
  /** In decimal. */
  readonly id: string;
}

export class PeerIdRanges {
  readonly #sync: SchemaSync;
  readonly #clock: Clock;

  constructor(sync: SchemaSync, clock: Clock) {
    this.#sync = sync;
    this.#clock = clock;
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
    const responses = await Promise.all((await this.peers()).map((peer) => this.#sendSkipRequest(peer, request)));
    return responses.filter((interval) => interval !== undefined);
  }

  /** Returns undefined if the gateway has left the cluster. */
  async #sendSkipRequest(
    { gatewayId, address }: GatewayRecord,
    request: SkipIdsRequest,
  ): Promise<IdInterval | undefined> {
    const deadlineMs = this.#clock.monotonicMs() + MAX_WAIT_MS;
    while (this.#clock.monotonicMs() < deadlineMs) {
      const response = await this.#sync.rpc.sendRequest(gatewayId, request, RESPONSE_TIMEOUT_MS);
      if (Array.isArray(response)) return { first: BigInt(response[0]), last: BigInt(response[1]) };
      if (!(await this.peers()).some((peer) => peer.gatewayId === gatewayId)) return undefined;
    }
    throw new TransactionError('unavailable', `gateway ${address} did not release an AUTO_INCREMENT value`);
  }
}
