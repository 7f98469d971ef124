/** The client of PD's GC state API, which reads and advances the GC safe points and sets barriers. */

import type { Ts } from '../../base/index.ts';
import { pdpb } from '../../base/rpc/index.ts';
import type { GcState } from '../protocol/messages.ts';
import { checkHeader } from './errors.ts';
import { CALL_TIMEOUT_MS, type LeaderFinder } from './leader-finder.ts';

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

export class GcStates implements SafePoints {
  readonly #leader: LeaderFinder;
  readonly #header: pdpb.RequestHeader;

  constructor(leader: LeaderFinder, header: pdpb.RequestHeader) {
    this.#leader = leader;
    this.#header = header;
  }

  async state(): Promise<GcState> {
    const gcState = await this.#state(true);
    return { gcSafePoint: (gcState?.gcSafePoint ?? 0n) as Ts, txnSafePoint: (gcState?.txnSafePoint ?? 0n) as Ts };
  }

  async barriers(): Promise<readonly string[]> {
    return ((await this.#state(false))?.gcBarriers ?? []).map(({ barrierId }) => barrierId);
  }

  async advanceTxn(target: Ts): Promise<Ts> {
    const request = pdpb.AdvanceTxnSafePointRequest.create({ header: this.#header, target });
    const answer = await this.#leader.call((pd, options) => pd.advanceTxnSafePoint(request, options), CALL_TIMEOUT_MS);
    checkHeader(answer.header);
    return answer.newTxnSafePoint as Ts;
  }

  async advanceGc(target: Ts): Promise<Ts> {
    const request = pdpb.AdvanceGCSafePointRequest.create({ header: this.#header, target });
    const answer = await this.#leader.call((pd, options) => pd.advanceGCSafePoint(request, options), CALL_TIMEOUT_MS);
    checkHeader(answer.header);
    return answer.newGcSafePoint as Ts;
  }

  async setBarrier(barrierId: string, barrierTs: Ts, ttlSeconds: number): Promise<void> {
    const fields = { header: this.#header, barrierId, barrierTs, ttlSeconds: BigInt(ttlSeconds) };
    const request = pdpb.SetGCBarrierRequest.create(fields);
    const answer = await this.#leader.call((pd, options) => pd.setGCBarrier(request, options), CALL_TIMEOUT_MS);
    checkHeader(answer.header);
  }

  async #state(excludeGcBarriers: boolean): Promise<pdpb.GCState | undefined> {
    const request = pdpb.GetGCStateRequest.create({ header: this.#header, excludeGcBarriers });
    const answer = await this.#leader.call((pd, options) => pd.getGCState(request, options), CALL_TIMEOUT_MS);
    checkHeader(answer.header);
    return answer.gcState;
  }
}
