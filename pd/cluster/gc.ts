/**
 * The safe points of MVCC garbage collection (GC), as pure functions. The invariant is gcSafePoint ≤ txnSafePoint ≤
 * every barrier.
 *
 * Transactions that started before the transaction safe point may no longer read. GC keeps every version that a reader
 * at or after the GC safe point needs. A barrier, set for example by a backup or a change feed, holds both safe points
 * back until it is deleted or expires. TiDB's older name for a barrier is "service safe point".
 */

import type { Ts } from '../../base/index.ts';
import type { GcState } from '../protocol/messages.ts';

/** The service id that represents the transaction safe point in the older service safe point API. */
export const GC_WORKER = 'gc_worker';
/** The key in PD's etcd from which TiKV clients read the transaction safe point. */
export const SAVED_SAFE_POINT = '/tidb/store/gcworker/saved_safe_point';

export interface GcBarrier {
  readonly barrierId: string;
  readonly ts: Ts;
  /** The wall-clock time of expiry, or undefined if the barrier never expires. */
  readonly expiresAtMs: number | undefined;
}

export interface FullGcState extends GcState {
  readonly barriers: readonly GcBarrier[];
}

export function liveBarriers({ barriers }: FullGcState, nowMs: number): readonly GcBarrier[] {
  return barriers.filter(({ expiresAtMs }) => expiresAtMs === undefined || expiresAtMs > nowMs);
}

/** Advances the transaction safe point to `target`, but not past any barrier. It never moves back. */
export function advanceTxnSafePoint(state: FullGcState, target: Ts, nowMs: number): FullGcState {
  const barriers = liveBarriers(state, nowMs);
  let reached = target;
  for (const { ts } of barriers) if (ts < reached) reached = ts;
  return { ...state, barriers, txnSafePoint: reached > state.txnSafePoint ? reached : state.txnSafePoint };
}

/** Advances the GC safe point to `target`, but not past the transaction safe point. It never moves back. */
export function advanceGcSafePoint(state: FullGcState, target: Ts): FullGcState {
  const reached = target < state.txnSafePoint ? target : state.txnSafePoint;
  return { ...state, gcSafePoint: reached > state.gcSafePoint ? reached : state.gcSafePoint };
}

/**
 * Sets a barrier. Returns undefined if it is below the transaction safe point, where it could no longer protect
 * anything.
 */
export function setBarrier(state: FullGcState, barrier: GcBarrier, nowMs: number): FullGcState | undefined {
  if (barrier.ts < state.txnSafePoint) return undefined;
  return { ...state, barriers: [...liveBarriers(withoutBarrier(state, barrier.barrierId), nowMs), barrier] };
}

export function withoutBarrier(state: FullGcState, barrierId: string): FullGcState {
  return { ...state, barriers: state.barriers.filter((barrier) => barrier.barrierId !== barrierId) };
}
