/** The unary calls of pdpb.PD that have a request header and a response header, and the client side of those headers. */

import { type CallOptions, pdpb, type RequestOf, type ResponseOf } from '../../base/rpc/index.ts';
import { checkHeader } from './errors.ts';
import { CALL_TIMEOUT_MS, type LeaderFinder } from './leader-finder.ts';

type Methods = typeof pdpb.PDDefinition.methods;
export type PdMethod = Exclude<
  {
    [M in keyof Methods]: Methods[M] extends { requestStream: false; responseStream: false } ? M : never;
  }[keyof Methods],
  'loadGlobalConfig'
>;
export type PdRequest<M extends PdMethod> = RequestOf<Methods[M]>;
export type PdResponse<M extends PdMethod> = ResponseOf<Methods[M]>;

/** Calls the PD leader. Omitted fields have their defaults. Rejects with PdError, also for an error in the header. */
export type PdCall = <M extends PdMethod>(
  method: M,
  fields: Partial<PdRequest<M>>,
  timeoutMs?: number,
  longPollMs?: number,
) => Promise<PdResponse<M>>;

type UntypedCall = (request: object, options: CallOptions) => Promise<{ readonly header?: pdpb.ResponseHeader }>;

export function pdCallOf(leader: LeaderFinder, header: pdpb.RequestHeader): PdCall {
  return async <M extends PdMethod>(method: M, fields: object, timeoutMs = CALL_TIMEOUT_MS, longPollMs = 0) => {
    const type: { create(): object } = pdpb.PDDefinition.methods[method].requestType;
    const request = { ...type.create(), ...fields, header };
    const response = await leader.call(
      (pd, options) => (pd[method] as UntypedCall)(request, options),
      timeoutMs,
      longPollMs,
    );
    checkHeader(response.header);
    return response as PdResponse<M>;
  };
}
