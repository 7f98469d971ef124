/** The client of PD's GC state API, which reads and advances the GC safe points and sets barriers. */

import type { Ts } from '../../base/index.ts';
import type { GcState } from '../protocol/messages.ts';
import type { PdCall } from './pd-calls.ts';

/**
 * Each method rejects with PdError like its counterpart in PdClient. The kind is 'unsupported' if PD does not have this
 * API.
 */
export interface SafePoints {
  state(): Promise<GcState>;
  advanceTxn(target: Ts): Promise<Ts>;
  advanceGc(target: Ts): Promise<Ts>;
  setBarrier(name: string, ts: Ts, ttlSeconds: number): Promise<void>;
  /** Returns the names of the GC barriers. */
  barriers(): Promise<readonly string[]>;
}

export class GcStateApiClient implements SafePoints {
  readonly #call: PdCall;

  constructor(call: PdCall) {
    this.#call = call;
  }

  async state(): Promise<GcState> {
    const { gcState } = await this.#call('getGCState', { excludeGcBarriers: true });
    return { gcSafePoint: (gcState?.gcSafePoint ?? 0n) as Ts, txnSafePoint: (gcState?.txnSafePoint ?? 0n) as Ts };
  }

  async barriers(): Promise<readonly string[]> {
    const { gcState } = await this.#call('getGCState', {});
    return (gcState?.gcBarriers ?? []).map(({ barrierId }) => barrierId);
  }

  async advanceTxn(target: Ts): Promise<Ts> {
    return (await this.#call('advanceTxnSafePoint', { target })).newTxnSafePoint as Ts;
  }

  async advanceGc(target: Ts): Promise<Ts> {
    return (await this.#call('advanceGCSafePoint', { target })).newGcSafePoint as Ts;
  }

  async setBarrier(barrierId: string, barrierTs: Ts, ttlSeconds: number): Promise<void> {
    await this.#call('setGCBarrier', { barrierId, barrierTs, ttlSeconds: BigInt(ttlSeconds) });
  }
}
