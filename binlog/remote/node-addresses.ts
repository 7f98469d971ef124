/**
 * The registry of a cluster's binlog nodes. Each node stores a record with its address, and deletes it on a clean
 * shutdown.
 */

import { type Key, type KeyRange, keyOf, keyToBytes, prefixRange } from '../../base/index.ts';
import { EVENT_FORMAT } from '../../sql/index.ts';
import type { Storage } from '../../tikv-lite/index.ts';

const PREFIX = 'mshoal:binlog:node:';
const NODES: KeyRange = prefixRange(keyOf(PREFIX));
const MAX_NODES = 64;
const RECORD_BYTES = 1 << 20;

function nodeKey(address: string): Key {
  return keyOf(`${PREFIX}${address}`);
}

export async function binlogAddresses(storage: Storage): Promise<readonly string[]> {
  return [...(await eventFormats(storage)).keys()];
}

/** Returns the newest event format that each node supports, by address. */
export async function eventFormats(storage: Storage): Promise<ReadonlyMap<string, number>> {
  const scanner = storage.snapshot(await storage.currentTs()).scan(NODES, { limit: MAX_NODES });
  try {
    const pairs = await scanner.next(MAX_NODES);
    return new Map(
      pairs.map(({ key, value }) => [keyToBytes(key).toString().slice(PREFIX.length), formatOf(Buffer.from(value))]),
    );
  } finally {
    scanner.close();
  }
}

/** Nodes of earlier versions store only their address, which means format 1. */
function formatOf(value: Buffer): number {
  const text = value.toString();
  return text.startsWith('{') ? (JSON.parse(text) as NodeRecord).eventFormat : 1;
}

interface NodeRecord {
  readonly eventFormat: number;
}

/** Registers or unregisters a node, so that gateways can find it. */
export async function announceNode(storage: Storage, address: string, isThere: boolean): Promise<void> {
  const transaction = storage.begin(await storage.currentTs(), { mode: 'optimistic', maxMemoryBytes: RECORD_BYTES });
  const record: NodeRecord = { eventFormat: EVENT_FORMAT };
  if (isThere) transaction.put(nodeKey(address), Buffer.from(JSON.stringify(record)));
  else transaction.delete(nodeKey(address));
  await transaction.commit();
}
