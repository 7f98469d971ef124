/**
 * The registry of a cluster's binlog nodes. Each node stores a record with its address, and deletes it on a clean
 * shutdown.
 */

import { type Key, type KeyRange, keyOf, keyToBytes, NEWEST_FEATURE_VERSION, prefixRange } from '../../base/index.ts';
import { scanLatest } from '../../sql/index.ts';
import type { Storage } from '../../tikv-lite/index.ts';

const PREFIX = 'mshoal:binlog:node:';
const NODE_KEY_RANGE: KeyRange = prefixRange(keyOf(PREFIX));
const RECORD_BYTES = 1 << 20;

function nodeKey(address: string): Key {
  return keyOf(`${PREFIX}${address}`);
}

export async function binlogAddresses(storage: Storage): Promise<readonly string[]> {
  return [...(await nodeVersions(storage)).keys()];
}

/** Returns the newest feature version that each node supports, by address. */
export async function nodeVersions(storage: Storage): Promise<ReadonlyMap<string, number>> {
  const pairs = await scanLatest(storage, NODE_KEY_RANGE);
  return new Map(
    pairs.map(({ key, value }) => [keyToBytes(key).toString().slice(PREFIX.length), versionOf(Buffer.from(value))]),
  );
}

/** Nodes up to 0.8.0 store no version, and some of them only their address. */
function versionOf(value: Buffer): number {
  const text = value.toString();
  return (text.startsWith('{') ? (JSON.parse(text) as Partial<NodeRecord>).featureVersion : undefined) ?? 0;
}

interface NodeRecord {
  readonly featureVersion: number;
}

/** Registers or unregisters a node, so that gateways can find it. */
export async function announceNode(storage: Storage, address: string, isThere: boolean): Promise<void> {
  const transaction = storage.begin(await storage.currentTs(), { mode: 'optimistic', maxMemoryBytes: RECORD_BYTES });
  const record: NodeRecord = { featureVersion: NEWEST_FEATURE_VERSION };
  if (isThere) transaction.put(nodeKey(address), Buffer.from(JSON.stringify(record)));
  else transaction.delete(nodeKey(address));
  await transaction.commit();
}
