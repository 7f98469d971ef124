/**
 * The record of the feature version that is active among gateways, columnar nodes and binlog nodes
 * (`base/feature-versions.ts`). It is in the KV store, because a cluster on TiKV has no PD of Shoal's.
 *
 * The record also holds the last allocated server id. Every registration of a gateway therefore writes it, and conflicts
 * with a concurrent activation. Releases up to 0.8.0 keep that id in a counter instead. It is replaced with a sentence, on
 * which those releases fail when they register.
 */

import {
  BASELINE_FEATURE_VERSION,
  ConfigError,
  commonVersion,
  type Key,
  keyOf,
  type ProcessVersion,
  type Ts,
  whyTooNew,
} from '../../../base/index.ts';
import type { Reader, Storage, Transaction } from '../../../tikv-lite/index.ts';
import { encodeRecord, parseCounter, readRecord } from '../../metadata/json-records.ts';
import { type GatewayRecord, readSchemaRecords } from './gateway-records.ts';

export const featureRecordKey: Key = keyOf('mshoal:gateway-features');
export const serverIdCounterKey: Key = keyOf('mshoal:gateway-server-id');
const UPGRADE_REQUIRED_TEXT = '"this cluster was upgraded and needs Shoal 0.9.0 or later"';

export interface FeatureRecord {
  /** It is 0 if there is no record. */
  readonly version: number;
  readonly lastServerId: number;
}

export async function readStoredVersion(reader: Reader): Promise<number> {
  return (await readRecord<FeatureRecord>(reader, featureRecordKey))?.version ?? 0;
}

/** Throws ConfigError if the cluster is newer than this release. */
export async function readFeatureRecord(reader: Reader): Promise<FeatureRecord> {
  const record = await readRecord<FeatureRecord>(reader, featureRecordKey);
  refuseNewerCluster(record?.version);
  if (record !== undefined) return record;
  const lastServerId = Number(parseCounter(await reader.get(serverIdCounterKey)));
  return { version: 0, lastServerId };
}

/** Raises an older record to the baseline. */
export function putFeatureRecord(transaction: Transaction, record: FeatureRecord): void {
  const version = Math.max(record.version, BASELINE_FEATURE_VERSION);
  transaction.put(featureRecordKey, encodeRecord({ ...record, version }));
  transaction.put(serverIdCounterKey, Buffer.from(UPGRADE_REQUIRED_TEXT));
}

/** Throws ConfigError if this release does not support the cluster's active version. */
export function refuseNewerCluster(version: number | undefined): void {
  const tooNew = whyTooNew('the cluster', version);
  if (tooNew !== undefined) throw new ConfigError(tooNew);
}

export function processName({ address, hasClients }: GatewayRecord): string {
  return `${hasClients === false ? 'columnar node' : 'gateway'} ${address}`;
}

export function gatewayVersions(gateways: Iterable<GatewayRecord>): readonly ProcessVersion[] {
  return Array.from(gateways, (one) => ({ process: processName(one), version: one.featureVersion }));
}

/** Returns the active version, given the stored one. The record of a stopped gateway may be older than the baseline. */
export function activeVersion(storedVersion: number, gateways: Iterable<GatewayRecord>): number {
  return Math.max(BASELINE_FEATURE_VERSION, Math.min(storedVersion, commonVersion(gatewayVersions(gateways))));
}

/**
 * Returns the active version and the running gateways, for a process that does not register as a gateway. Throws
 * ConfigError if the cluster is newer than this release.
 */
export async function readActiveVersion(
  storage: Storage,
): Promise<{ readonly version: number; readonly gateways: readonly GatewayRecord[] }> {
  const ts: Ts = await storage.currentTs();
  const reader = storage.snapshot(ts);
  const [record, records] = await Promise.all([readFeatureRecord(reader), readSchemaRecords(reader)]);
  const gateways = [...records.gateways.values()].filter(({ leaseUntil }) => leaseUntil >= ts);
  return { version: activeVersion(record.version, gateways), gateways };
}
