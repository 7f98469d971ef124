/**
 * Raises the feature version of an older cluster to the baseline, which keeps the gateways, binlog nodes and columnar nodes
 * of earlier releases out. That is refused while one of their gateways still runs (`base/retired-processes.ts`).
 *
 * The record of a gateway outlives it, and the data of a stopped cluster must open. A gateway therefore counts as running
 * only if it renews its lease while it is watched.
 */

import {
  BASELINE_FEATURE_VERSION,
  ConfigError,
  type Logger,
  pause,
  type Timers,
  type Ts,
  whyRetired,
} from '../../../base/index.ts';
import type { Storage, Transaction } from '../../../tikv-lite/index.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { processName, putFeatureRecord, readFeatureRecord } from './feature-record.ts';
import { type GatewayRecord, readSchemaRecords } from './gateway-records.ts';

const POLL_MS = 500;

export interface BaselineOptions {
  readonly storage: Storage;
  readonly timers: Timers;
  readonly logger?: Logger | undefined;
  /** Throws ConfigError if a process without a lease, such as a binlog node, is in the way. */
  readonly refuseOthers?: (() => Promise<void>) | undefined;
}

/** Returns the gateways whose lease is in the way. A gateway that registers meanwhile makes the transaction conflict. */
async function raiseUnlessLeased(transaction: Transaction): Promise<readonly GatewayRecord[]> {
  const record = await readFeatureRecord(transaction);
  if (record.version >= BASELINE_FEATURE_VERSION) return [];
  const { gateways } = await readSchemaRecords(transaction);
  const leased = [...gateways.values()].filter(({ leaseUntil }) => leaseUntil >= transaction.startTs);
  if (leased.length === 0) putFeatureRecord(transaction, record);
  return leased;
}

/**
 * Call it before the process writes anything else. It waits for the leases of killed gateways. Rejects with ConfigError if
 * the cluster is too new, or if it is too old and still runs.
 */
export async function adoptBaselineVersion({ storage, timers, logger, refuseOthers }: BaselineOptions): Promise<void> {
  const { version } = await readFeatureRecord(storage.snapshot(await storage.currentTs()));
  if (version >= BASELINE_FEATURE_VERSION) return;
  await refuseOthers?.();
  for (let first: ReadonlyMap<string, Ts> | undefined; ; await pause(timers, POLL_MS)) {
    const leased = await inTransaction(storage, raiseUnlessLeased);
    if (leased.length === 0) return;
    if (first === undefined)
      logger?.info({ processes: leased.map(processName) }, 'checking that the earlier release has stopped');
    const leases = (first ??= new Map(leased.map(({ gatewayId, leaseUntil }) => [gatewayId, leaseUntil])));
    const running = leased.filter(({ gatewayId, leaseUntil }) => leaseUntil !== leases.get(gatewayId));
    if (running.length > 0) throw new ConfigError(whyRetired(running.map(processName)));
  }
}
