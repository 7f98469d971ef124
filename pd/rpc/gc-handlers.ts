/**
 * The pdpb.PD handlers for GC safe points: the current API (GC state and barriers) and the service safe point API of
 * older clients.
 */

import { MAX_TS, SECOND_MS, type Ts } from '../../base/index.ts';
import type { pdpb } from '../../base/rpc/index.ts';
import { type FullGcState, GC_WORKER, type GcBarrier } from '../cluster/gc.ts';
import type { PlacementDriver } from '../server/placement-driver.ts';
import type { PdUnaryHandlers } from './responder.ts';

/** A TTL of at least this many seconds never expires. */
const FOREVER_SECONDS = 1n << 40n;

export function gcHandlers(driver: PlacementDriver, nowMs: () => number): PdUnaryHandlers {
  return {
    getGCState: (request) => ({
      gcState: stateToProto(driver.gcState, request.excludeGcBarriers, nowMs()),
    }),
    advanceTxnSafePoint: async ({ target }) => {
      const old = driver.gcState.txnSafePoint;
      const { txnSafePoint, barriers } = await driver.advanceTxnSafePoint(target as Ts);
      const blocker = txnSafePoint < target ? barriers.find(({ ts }) => ts === txnSafePoint) : undefined;
      return {
        oldTxnSafePoint: old,
        newTxnSafePoint: txnSafePoint,
        blockerDescription: blocker === undefined ? '' : `GC barrier ${blocker.barrierId}`,
      };
    },
    advanceGCSafePoint: async ({ target }) => {
      const old = driver.gcState.gcSafePoint;
      const { gcSafePoint } = await driver.advanceGcSafePoint(target as Ts);
      return { oldGcSafePoint: old, newGcSafePoint: gcSafePoint };
    },
    setGCBarrier: async (request) => {
      const barrier = barrierOf(request.barrierId, request.barrierTs, request.ttlSeconds, nowMs());
      await driver.setGcBarrier(barrier);
      return { newBarrierInfo: barrierToProto(barrier, nowMs()) };
    },
    deleteGCBarrier: async ({ barrierId }) => {
      const barrier = driver.gcState.barriers.find((one) => one.barrierId === barrierId);
      await driver.deleteGcBarrier(barrierId);
      return barrier === undefined ? {} : { deletedBarrierInfo: barrierToProto(barrier, nowMs()) };
    },

    // The service safe point API.
    getGCSafePoint: () => ({
      safePoint: driver.gcState.gcSafePoint,
    }),
    updateGCSafePoint: async ({ safePoint }) => {
      await driver.advanceTxnSafePoint(safePoint as Ts);
      return { newSafePoint: (await driver.advanceGcSafePoint(safePoint as Ts)).gcSafePoint };
    },
    updateServiceGCSafePoint: async (request) => {
      const serviceId = Buffer.from(request.serviceId).toString();
      const ts = request.safePoint as Ts;
      if (serviceId === GC_WORKER) await driver.advanceTxnSafePoint(ts);
      else if (request.TTL <= 0n) await driver.deleteGcBarrier(serviceId);
      // A safe point that is too old is not an error. The service detects it from the minimum in the response.
      else if (ts >= driver.gcState.txnSafePoint) {
        await driver.setGcBarrier(barrierOf(serviceId, ts, request.TTL, nowMs()));
      }
      return minServiceSafePoint(driver.gcState, nowMs());
    },
  };
}

function minServiceSafePoint(
  { txnSafePoint, barriers }: FullGcState,
  nowMs: number,
): Partial<pdpb.UpdateServiceGCSafePointResponse> {
  const worker: GcBarrier = { barrierId: GC_WORKER, ts: txnSafePoint, expiresAtMs: undefined };
  const least = barriers.reduce((best, barrier) => (barrier.ts < best.ts ? barrier : best), worker);
  const { ttlSeconds } = barrierToProto(least, nowMs);
  return { serviceId: Buffer.from(least.barrierId), TTL: ttlSeconds, minSafePoint: least.ts };
}

function barrierOf(barrierId: string, ts: bigint, ttlSeconds: bigint, nowMs: number): GcBarrier {
  const expiresAtMs = ttlSeconds >= FOREVER_SECONDS ? undefined : nowMs + Number(ttlSeconds) * SECOND_MS;
  return { barrierId, ts: ts as Ts, expiresAtMs };
}

function barrierToProto({ barrierId, ts, expiresAtMs }: GcBarrier, nowMs: number): pdpb.GCBarrierInfo {
  const left = expiresAtMs === undefined ? MAX_TS >> 1n : BigInt(Math.max(0, Math.ceil((expiresAtMs - nowMs) / 1000)));
  return { barrierId, barrierTs: ts, ttlSeconds: left };
}

function stateToProto(state: FullGcState, excludesBarriers: boolean, nowMs: number): pdpb.GCState {
  return {
    keyspaceScope: undefined,
    isKeyspaceLevelGc: false,
    txnSafePoint: state.txnSafePoint,
    gcSafePoint: state.gcSafePoint,
    gcBarriers: excludesBarriers ? [] : state.barriers.map((barrier) => barrierToProto(barrier, nowMs)),
  };
}
