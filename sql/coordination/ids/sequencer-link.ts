/** The direct calls with which gateways on TiKV get ids from each other. `cli/roles/sequencer-port.ts` has the transport. */

import type { SequenceRequest, SequenceResponse } from '../../../pd/index.ts';
import type { SequencerEndpoint } from '../membership/gateway-records.ts';

/** Resolves to undefined to refuse the request, and never rejects. */
export type SequenceHandler = (request: SequenceRequest) => Promise<SequenceResponse | undefined>;

export interface SequencerLink {
  readonly endpoint: SequencerEndpoint;
  /** Sets the handler for the calls of other gateways. */
  serve(handler: SequenceHandler): void;
  /** Resolves to undefined after a refusal, a failure or a timeout. The request may then have been applied or not. */
  call(to: SequencerEndpoint, request: SequenceRequest): Promise<SequenceResponse | undefined>;
}
