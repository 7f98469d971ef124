/** Implements `StoreClient` over gRPC, with one route to each store, opened on first use. */

import type { StoreId } from '../../base/index.ts';
import { TIKV_DIALECT } from '../coprocessor/tikv/dag.ts';
import {
  type CallLimits,
  type RegionArguments,
  type RegionMethod,
  type RegionReply,
  type RequestContext,
  type StoreClient,
  StoreUnreachableError,
} from '../txn/kv-service.ts';
import type { LinkState } from './call-link.ts';
import { fromWireResponse, toWireRequest, type WireResponse } from './convert/calls.ts';
import { DEFAULT_CALL_TIMEOUT_MS } from './limits.ts';
import type { StoreConnections } from './store-addresses.ts';
import { StoreRoute } from './store-route.ts';

export class GrpcStoreClient implements StoreClient {
  readonly tikvDialect = TIKV_DIALECT;
  readonly #options: StoreConnections;
  readonly #routes = new Map<StoreId, StoreRoute>();
  #isClosed = false;

  constructor(options: StoreConnections) {
    this.#options = options;
  }

  call<M extends RegionMethod>(
    storeId: StoreId,
    context: RequestContext,
    method: M,
    args: RegionArguments<M>,
    options?: CallLimits,
  ): Promise<RegionReply<M>> {
    if (this.#isClosed) return Promise.reject(new StoreUnreachableError(storeId, 'the client is closed', false));
    const { tracer } = this.#options;
    if (tracer?.carried() === undefined) return this.#send(storeId, context, method, args, options);
    const attributes = () => ({ 'shoal.store': storeId, 'shoal.region': context.regionId });
    const send = (): Promise<RegionReply<M>> =>
      this.#send(storeId, { ...context, traceParent: tracer.carried() }, method, args, options);
    return Promise.resolve(tracer.span(`kv.${method}`, { kind: 'client', attributes }, send));
  }

  #send<M extends RegionMethod>(
    storeId: StoreId,
    context: RequestContext,
    method: M,
    args: RegionArguments<M>,
    options?: CallLimits,
  ): Promise<RegionReply<M>> {
    return new Promise((resolve, reject) => {
      const { timeoutMs = DEFAULT_CALL_TIMEOUT_MS, maxReplyBytes } = options ?? {};
      const request = toWireRequest(method, context, args, { timeoutMs, clusterId: this.#options.pd.clusterId });
      const route = this.#route(storeId);
      const answered = (response: WireResponse): void => {
        try {
          resolve(fromWireResponse(method, response, args, context.regionId));
        } catch (error) {
          reject(error);
        }
      };
      const isBounded = maxReplyBytes !== undefined && (request.$case === 'scan' || request.$case === 'batchGet');
      const bounded = isBounded ? route.sendBounded(request, timeoutMs, maxReplyBytes) : undefined;
      if (bounded === undefined) route.choose().send(request, timeoutMs, { answered, failed: reject });
      else bounded.then(answered, reject);
    });
  }

  isReachable(storeId: StoreId): boolean {
    return this.#routes.get(storeId)?.choose().isReachable() === true;
  }

  /**
   * Returns the state of the direct connection to each store, and the total number of calls that it has failed immediately.
   */
  links(): ReadonlyMap<StoreId, { readonly state: LinkState; readonly isRefusing: boolean; readonly refused: number }> {
    return new Map([...this.#routes].map(([storeId, { direct }]) => [storeId, direct]));
  }

  sendKeepAlive(): boolean {
    let broke = false;
    for (const route of this.#routes.values()) broke = route.sendKeepAlive() || broke;
    return broke;
  }

  close(): Promise<void> {
    this.#isClosed = true;
    for (const route of this.#routes.values()) route.close();
    this.#routes.clear();
    return Promise.resolve();
  }

  #route(storeId: StoreId): StoreRoute {
    let route = this.#routes.get(storeId);
    if (route === undefined) {
      const proxies = () => [...this.#routes.values()].flatMap(({ direct }) => direct.asProxy ?? []);
      route = new StoreRoute(storeId, this.#options, proxies);
      this.#routes.set(storeId, route);
    }
    return route;
  }
}
