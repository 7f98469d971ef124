/**
 * The client's route to one store. If the direct connection fails for longer than a moment, calls are forwarded through
 * another store that the client does reach (`forwarding.ts`), until the direct connection works again.
 */

import type { StoreId } from '../../base/index.ts';
import { tikvpb } from '../../base/rpc/index.ts';
import { StoreUnreachableError } from '../txn/kv-service.ts';
import { type BoundedRequest, SizeLimitedReads } from './bounded-reads.ts';
import { type PendingCall, type ProxyStore, StoreRpcConnection } from './call-link.ts';
import type { WireResponse } from './convert/calls.ts';
import { USE_PROXY_AFTER_MS } from './limits.ts';
import type { StoreConnections } from './store-addresses.ts';

const PING = { $case: 'empty', value: tikvpb.BatchCommandsEmptyRequest.create() } as const;
const NO_OP_CALLBACKS: PendingCall = { answered: () => undefined, failed: () => undefined };

export class StoreRoute {
  readonly direct: StoreRpcConnection;
  readonly #storeId: StoreId;
  readonly #options: StoreConnections;
  readonly #proxies: () => readonly ProxyStore[];
  #proxiedConnection: StoreRpcConnection | undefined;
  #sizeLimitedReads: SizeLimitedReads | undefined;
  #proxyAttempts = 0;
  #isForwarding = false;
  /** Whether a forwarded connection was closed since the last `sendKeepAlive`. */
  #hasSwitched = false;

  /** `proxies` returns the stores to which the client has a direct connection. */
  constructor(storeId: StoreId, options: StoreConnections, proxies: () => readonly ProxyStore[]) {
    this.direct = new StoreRpcConnection(storeId, options);
    this.#storeId = storeId;
    this.#options = options;
    this.#proxies = proxies;
  }

  /** Returns the link for the next call, and probes those that are down. */
  choose(): StoreRpcConnection {
    const { direct } = this;
    if (direct.isReachable()) {
      if (this.#proxiedConnection !== undefined) this.#stopForwarding(this.#proxiedConnection);
      return direct;
    }
    if (direct.unreachableMs < USE_PROXY_AFTER_MS) return direct;
    this.#proxiedConnection ??= new StoreRpcConnection(this.#storeId, this.#options, () => {
      const proxies = this.#proxies();
      return proxies[this.#proxyAttempts++ % proxies.length];
    });
    if (!this.#proxiedConnection.isReachable()) return direct;
    if (!this.#isForwarding) {
      this.#isForwarding = true;
      this.#options.logger?.warn(
        { storeId: this.#storeId },
        'cannot reach a store directly; forwarding its requests through another store',
      );
    }
    return this.#proxiedConnection;
  }

  /**
   * Sends a read whose response is limited in size. The limit must be the same in all calls. Returns undefined while the
   * direct connection is down, so that the caller uses `choose`.
   */
  sendBounded(request: BoundedRequest, timeoutMs: number, maxReplyBytes: number): Promise<WireResponse> | undefined {
    if (this.direct.isRefusing) return undefined;
    this.#sizeLimitedReads ??= new SizeLimitedReads(this.#storeId, this.#options, maxReplyBytes);
    return this.#sizeLimitedReads.send(request, timeoutMs).catch((error: unknown) => {
      // The link decides about forwarding and reachability, and notices a failure only while it has calls.
      if (error instanceof StoreUnreachableError) this.direct.send(PING, timeoutMs, NO_OP_CALLBACKS);
      throw error;
    });
  }

  /** See StoreRpcConnection. */
  sendKeepAlive(): boolean {
    const broke = [this.direct.sendKeepAlive(), this.#proxiedConnection?.sendKeepAlive(), this.#hasSwitched].includes(
      true,
    );
    this.#hasSwitched = false;
    return broke;
  }

  close(): void {
    this.direct.close();
    this.#proxiedConnection?.close();
    this.#sizeLimitedReads?.disconnect();
  }

  /** Calls that are under way on the forwarded connection may finish first. */
  #stopForwarding(forwarded: StoreRpcConnection): void {
    if (forwarded.hasCalls) return;
    forwarded.close();
    this.#proxiedConnection = undefined;
    if (!this.#isForwarding) return;
    this.#isForwarding = false;
    this.#hasSwitched = true;
    this.#options.logger?.info({ storeId: this.#storeId }, 'a store is directly reachable again');
  }
}
