/**
 * Checks that a call has reached the cluster and the store that it is meant for. Addresses are reused, and all clusters
 * number their stores and regions alike, so nothing else in a request would reveal the mistake.
 *
 * A client sends the ids as headers of each call. Earlier versions of Shoal and TiKV's clients send none. A
 * direct stream has no headers, so the gRPC call that negotiates it is checked in its place.
 */

import type { Clock } from '../env/env.ts';
import type { Logger } from '../log.ts';
import { RpcError } from './rpc-error.ts';
import type { UnaryCall } from './service.ts';

const CLUSTER_HEADER = 'shoal-cluster-id';
const PD_HEADER = 'shoal-pd';
const STORE_HEADER = 'shoal-store-id';
/** A refused client retries several times a second, so at most one refusal is logged in this time. */
const LOG_INTERVAL_MS = 10_000;
const MAX_SHOWN_ID_LENGTH = 24;

export interface RpcIdentity {
  readonly clusterId?: bigint | undefined;
  readonly storeId?: number | undefined;
  /** The calls are for PD, which checks the cluster id in their messages. On a node, PD shares its port with a store. */
  readonly isPd?: boolean | undefined;
}

export function identityHeaders({ clusterId, storeId, isPd }: RpcIdentity): Readonly<Record<string, string>> {
  return {
    ...(clusterId !== undefined && { [CLUSTER_HEADER]: String(clusterId) }),
    ...(storeId !== undefined && { [STORE_HEADER]: String(storeId) }),
    ...(isPd === true && { [PD_HEADER]: '1' }),
  };
}

export interface IdentityGuardOptions {
  /** Returns the ids of this process, as far as it knows them yet. */
  readonly own: () => RpcIdentity;
  /** Returns whether a call of the method with this path is refused if it names no cluster. */
  readonly isRequired?: ((path: string) => boolean) | undefined;
  readonly clock: Clock;
  readonly logger?: Logger | undefined;
}

/** The server side. Its methods return the error with which to refuse a call, or undefined. */
export class IdentityGuard {
  /** The number of requests from other clusters so far. */
  foreignRequests = 0;
  /** A caller that took this process for a member of its cluster while the process had none. */
  expectedBy: string | undefined;
  readonly #options: IdentityGuardOptions;
  #loggedAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: IdentityGuardOptions) {
    this.#options = options;
  }

  checkCall(call: UnaryCall, path: string): RpcError | undefined {
    const { clusterId, storeId } = this.#options.own();
    const cluster = call.header(CLUSTER_HEADER);
    // A PD client that has no cluster yet only asks for the members.
    if (clusterId === undefined && (cluster ?? call.header(PD_HEADER)) !== undefined && !path.endsWith('/GetMembers'))
      this.expectedBy = call.peer;
    if (cluster === undefined && call.header(PD_HEADER) === undefined && this.#options.isRequired?.(path) === true)
      return this.#wrongClusterError(call.peer, 'one that runs an earlier version of Shoal');
    if (cluster !== undefined && clusterId !== undefined && cluster !== String(clusterId))
      return this.#wrongClusterError(call.peer, cluster.slice(0, MAX_SHOWN_ID_LENGTH));
    const store = call.header(STORE_HEADER);
    if (store === undefined || storeId === undefined || store === String(storeId)) return undefined;
    return new RpcError('failed-precondition', `this is store ${storeId}, not ${store.slice(0, MAX_SHOWN_ID_LENGTH)}`);
  }

  /** Checks a cluster id that a message carries. 0 stands for none. */
  checkClusterId(clusterId: bigint, peer: string): RpcError | undefined {
    if (clusterId === 0n) return undefined;
    const own = this.#options.own().clusterId;
    return own === undefined || own === clusterId ? undefined : this.#wrongClusterError(peer, String(clusterId));
  }

  #wrongClusterError(peer: string, theirs: string): RpcError {
    const { own, clock, logger } = this.#options;
    const clusterId = String(own().clusterId);
    this.foreignRequests++;
    if (clock.monotonicMs() - this.#loggedAtMs >= LOG_INTERVAL_MS) {
      this.#loggedAtMs = clock.monotonicMs();
      logger?.warn(
        { peer, clusterId, peerCluster: theirs },
        'refused a request from another cluster (cluster id mismatch); stop that process or correct its addresses',
      );
    }
    return new RpcError('failed-precondition', `mismatch cluster id, need ${clusterId} but got ${theirs}`);
  }
}
