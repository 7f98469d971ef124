/**
 * The common part of all unary pdpb.PD handlers: checking the request's cluster id, and returning errors in the
 * response header.
 */

import { type IdentityGuard, type pdpb, RpcError, type UnaryCall } from '../../base/rpc/index.ts';
import { errorToProto } from './errors.ts';

interface Request {
  readonly header?: pdpb.RequestHeader | undefined;
}

interface ResponseType<Response> {
  create(fields: Record<never, never>): Response;
}

export class Responder {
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

  /** Wraps `answer` in a handler that adds the response header, and that reports a thrown PdError in that header. */
  respond<In extends Request, Out extends object>(
    type: ResponseType<Out>,
    answer: (request: In) => Promise<Partial<Out>> | Partial<Out>,
  ): (request: In, call?: UnaryCall) => Promise<Out> {
    return async (request, call) => {
      this.checkCluster(request.header, call?.peer);
      const empty = type.create({});
      try {
        return { ...empty, ...(await answer(request)), header: this.header };
      } catch (error) {
        return { ...empty, header: { ...this.header, error: errorToProto(error) } };
      }
    };
  }
}
