/** Collects the cluster id, highest ids, timestamps and safe points from the stores, to rebuild a PD that was lost. */

import { retry, type StoreId, type Ts } from '../../base/index.ts';
import { callOnce, debugpb, type RpcContext, rpcErrorOf } from '../../base/rpc/index.ts';
import { PdError, rejectPdRequest } from '../protocol/messages.ts';
import type { StoreRebuildReport } from '../replica/rebuild.ts';

const TIMEOUT_MS = 10_000;
/** How long to wait for a store that may still be starting. */
const RETRY_DEADLINE_MS = 60_000;
const RETRY_MS = 500;
/** The version of the placeholder that stands for a store until it registers again. */
const TIKV_VERSION = '8.5.0';

/** Rejects with PdError 'invalid-value' if a store is unreachable for a minute or is still connected to a PD. */
export function fetchRebuildReports(
  addresses: readonly string[],
  options: RpcContext,
): Promise<readonly StoreRebuildReport[]> {
  return Promise.all(addresses.map((address) => fetchReportWithRetries(address, options)));
}

async function fetchReportWithRetries(address: string, options: RpcContext): Promise<StoreRebuildReport> {
  const { clock, timers, logger } = options;
  const endMs = clock.monotonicMs() + RETRY_DEADLINE_MS;
  try {
    return await retry(() => fetchRebuildReport(address, options), {
      timers,
      intervalMs: RETRY_MS,
      shouldRetry: (error) =>
        !(error instanceof PdError) && rpcErrorOf(error).code === 'unavailable' && clock.monotonicMs() <= endMs,
      onFirstFailure: (err) =>
        logger?.warn({ address, err }, 'failed to reach a store while rebuilding PD; will retry'),
    });
  } catch (error) {
    if (error instanceof PdError) throw error;
    return rejectPdRequest(`the store at ${address} does not answer: ${rpcErrorOf(error).message}`);
  }
}

async function fetchRebuildReport(address: string, { clock, security }: RpcContext): Promise<StoreRebuildReport> {
  return await callOnce({ address, clock, security }, debugpb.DebugDefinition, async (debug) => {
    const { clusterId } = await debug.getClusterInfo({}, { timeoutMs: TIMEOUT_MS });
    const info = await debug.getStoreInfo({}, { timeoutMs: TIMEOUT_MS });
    if (info.hasDriver)
      rejectPdRequest(
        `the store at ${address} is still connected to a PD; use --join with that PD instead of --recover-from`,
      );
    return rebuildReportFromProto(clusterId, info);
  });
}

function rebuildReportFromProto(clusterId: bigint, info: debugpb.GetStoreInfoResponse): StoreRebuildReport {
  return {
    clusterId,
    store: {
      storeId: Number(info.storeId) as StoreId,
      address: info.address,
      statusAddress: '',
      state: 'up',
      version: TIKV_VERSION,
      labels: [],
      startedAtMs: 0,
      lastHeartbeatMs: 0,
    },
    maxId: Number(info.maxId),
    maxTs: info.maxTs as Ts,
    gcSafePoint: info.gcSafePoint as Ts,
  };
}
