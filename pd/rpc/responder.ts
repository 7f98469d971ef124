/**
 * The common part of all unary pdpb.PD handlers: checking the request's cluster id, and returning errors in the
 * response header.
 */

import type { ValueOrPromise } from '../../base/index.ts';
import { type Handlers, type IdentityGuard, pdpb, RpcError, type UnaryCall } from '../../base/rpc/index.ts';
import { errorToProto } from './errors.ts';
import type { PdMethod, PdRequest, PdResponse } from './pd-calls.ts';

interface Request {
  readonly header?: pdpb.RequestHeader | undefined;
}

/** Unary handlers that return only the fields that they set, and may throw PdError. */
export type PdUnaryHandlers = {
  readonly [M in PdMethod]?: (request: PdRequest<M>) => ValueOrPromise<Partial<PdResponse<M>>>;
};

export class PdResponseBuilder {
  readonly clusterId: bigint;
  readonly #guard: IdentityGuard | undefined;

  /** `guard` logs the requests of other clusters. */
  constructor(clusterId: bigint, guard?: IdentityGuard) {
    this.#guard = guard;
    this.clusterId = clusterId;
  }

  get header(): pdpb.ResponseHeader {
    return { clusterId: this.clusterId };
  }

  /** Throws RpcError if the request is for another cluster. */
  checkCluster(header: pdpb.RequestHeader | undefined, peer = 'unknown'): void {
    if (header?.clusterId === this.clusterId) return;
    const got = header?.clusterId ?? 0n;
    throw (
      this.#guard?.checkClusterId(got, peer) ??
      new RpcError('failed-precondition', `mismatch cluster id, need ${this.clusterId} but got ${got}`)
    );
  }

  /** Returns handlers that add the response header, and that report a thrown PdError in that header. */
  handlersOf(replies: PdUnaryHandlers): Handlers<typeof pdpb.PDDefinition> {
    return Object.fromEntries(
      Object.entries(replies).map(([method, reply]) => [method, this.#handler(method as PdMethod, reply)]),
    );
  }

  #handler(
    method: PdMethod,
    reply: (request: never) => ValueOrPromise<object>,
  ): (request: Request, call?: UnaryCall) => Promise<object> {
    const type: { create(): object } = pdpb.PDDefinition.methods[method].responseType;
    return async (request, call) => {
      this.checkCluster(request.header, call?.peer);
      const empty = type.create();
      try {
        return { ...empty, ...(await reply(request as never)), header: this.header };
      } catch (error) {
        return { ...empty, header: { ...this.header, error: errorToProto(error) } };
      }
    };
  }
}
