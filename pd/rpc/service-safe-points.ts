/**
 * The client of the service safe point API of TiKV's PD 8.5 and earlier, which has no GC state API. A barrier is a
 * service safe point with a TTL. The transaction safe point is the minimum of all service safe points, including TiDB's
 * `gc_worker`. It is stored under a key in PD's embedded etcd, where TiDB and all other TiKV clients read it.
 */

import { keyFromBytes, MAX_TS, type Ts } from '../../base/index.ts';
import { etcdserverpb, type pdpb } from '../../base/rpc/index.ts';
import { GC_WORKER, SAVED_SAFE_POINT } from '../cluster/gc.ts';
import { type GcState, rejectPdRequest } from '../protocol/messages.ts';
import { CALL_TIMEOUT_MS, type LeaderFinder } from './leader-finder.ts';
import type { PdCall } from './pd-calls.ts';
import type { SafePoints } from './safe-points.ts';

/** The largest int64, which is the only TTL that PD accepts for `gc_worker`. */
const INFINITE_TTL = MAX_TS >> 1n;
const SAVED_SAFE_POINT_KEY = Buffer.from(SAVED_SAFE_POINT);

interface SavedSafePoint {
  readonly txnSafePoint: Ts;
  /** The etcd revision of the key, or 0 if it does not exist yet. */
  readonly revision: bigint;
}

export class ServiceSafePoints implements SafePoints {
  readonly #leader: LeaderFinder;
  readonly #call: PdCall;

  constructor(leader: LeaderFinder, call: PdCall) {
    this.#leader = leader;
    this.#call = call;
  }

  async state(): Promise<GcState> {
    const [{ txnSafePoint }, gcSafePoint] = await Promise.all([this.#loadSavedSafePoint(), this.#gcSafePoint()]);
    return { gcSafePoint, txnSafePoint: txnSafePoint > gcSafePoint ? txnSafePoint : gcSafePoint };
  }

  async advanceTxn(target: Ts): Promise<Ts> {
    const { minSafePoint } = await this.#updateSafePoint(GC_WORKER, target, INFINITE_TTL);
    return await this.#save(minSafePoint < target ? (minSafePoint as Ts) : target);
  }

  async advanceGc(target: Ts): Promise<Ts> {
    const { txnSafePoint } = await this.#loadSavedSafePoint();
    const safePoint = target < txnSafePoint ? target : txnSafePoint;
    return (await this.#call('updateGCSafePoint', { safePoint })).newSafePoint as Ts;
  }

  async setBarrier(name: string, ts: Ts, ttlSeconds: number): Promise<void> {
    const { minSafePoint } = await this.#updateSafePoint(name, ts, BigInt(ttlSeconds));
    if (minSafePoint > ts)
      rejectPdRequest(`cannot set a GC barrier at ${ts}: the GC safe point is already at ${minSafePoint}`);
  }

  /** Returns at most one name, because PD reports only the service with the lowest safe point. */
  async barriers(): Promise<readonly string[]> {
    const { serviceId } = await this.#updateSafePoint('', 0n as Ts, 0n);
    const name = Buffer.from(serviceId).toString();
    return name === '' || name === GC_WORKER ? [] : [name];
  }

  /** Sets the safe point of a service, unless it is below the current minimum. A TTL of 0 removes the service. */
  async #updateSafePoint(service: string, safePoint: Ts, TTL: bigint): Promise<pdpb.UpdateServiceGCSafePointResponse> {
    return await this.#call('updateServiceGCSafePoint', { serviceId: Buffer.from(service), TTL, safePoint });
  }

  async #gcSafePoint(): Promise<Ts> {
    return (await this.#call('getGCSafePoint', {})).safePoint as Ts;
  }

  async #loadSavedSafePoint(): Promise<SavedSafePoint> {
    const request = etcdserverpb.RangeRequest.create({ key: SAVED_SAFE_POINT_KEY });
    const { kvs } = await this.#leader.call(
      (_pd, options, { channel }) => channel.client(etcdserverpb.KVDefinition).range(request, options),
      CALL_TIMEOUT_MS,
    );
    const [pair] = kvs;
    if (pair === undefined) return { txnSafePoint: 0n as Ts, revision: 0n };
    const text = keyFromBytes(pair.value);
    if (!/^\d{1,20}$/.test(text)) rejectPdRequest(`${SAVED_SAFE_POINT} is not a valid timestamp`);
    return { txnSafePoint: BigInt(text) as Ts, revision: pair.modRevision };
  }

  /**
   * Advances the stored safe point with compare-and-swap, so that it never moves back under concurrent updates. Returns
   * the new value.
   */
  async #save(txnSafePoint: Ts): Promise<Ts> {
    for (;;) {
      const saved = await this.#loadSavedSafePoint();
      if (saved.txnSafePoint >= txnSafePoint) return saved.txnSafePoint;
      const value = Buffer.from(String(txnSafePoint));
      const isUnchanged = etcdserverpb.Compare.create({
        target: etcdserverpb.Compare_CompareTarget.MOD,
        key: SAVED_SAFE_POINT_KEY,
        targetUnion: { $case: 'modRevision', value: saved.revision },
      });
      const request = etcdserverpb.TxnRequest.create({
        compare: [isUnchanged],
        success: [{ request: { $case: 'requestPut', value: { key: SAVED_SAFE_POINT_KEY, value } } }],
      });
      const { succeeded } = await this.#leader.call(
        (_pd, options, { channel }) => channel.client(etcdserverpb.KVDefinition).txn(request, options),
        CALL_TIMEOUT_MS,
      );
      if (succeeded) return txnSafePoint;
    }
  }
}
