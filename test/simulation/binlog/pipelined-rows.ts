/**
 * Writes rows as a pipelined (bulk DML) transaction does. Locks are flushed while the transaction is still running, and
 * a later flush overwrites earlier ones. After the primary is committed, the secondary locks are left for others to
 * resolve.
 */

import type { Key, Random, TableId } from '../../../base/index.ts';
import { encodeIntHandle, recordKey } from '../../../engine/index.ts';
import { isRetryable } from '../../../tikv-lite/client/failures.ts';
import { type ClusterStorage, TransactionError } from '../../../tikv-lite/index.ts';
import type { RegionService } from '../../../tikv-lite/txn/region-service.ts';

/** Rows that nobody changes: others are made copies of them. */
export const PATTERNS = 2;
const ROWS = 40;
const LOCK_TTL_MS = 1500;
const ATTEMPTS = 4;

/** Rejects with TransactionError when it does not come about, and for an outcome that is not known. */
export async function writePipelined(storage: ClusterStorage, random: Random, tableId: TableId): Promise<void> {
  const startTs = await storage.currentTs();
  const keyOf = (id: number): Key => recordKey(tableId, encodeIntHandle(id));
  const patterns: Uint8Array[] = [];
  for (let id = 0; id < PATTERNS; id++) {
    const row = await storage.snapshot(startTs).get(keyOf(id));
    if (row === undefined) throw new TransactionError('unavailable', 'the table has no patterns yet');
    patterns.push(row);
  }
  const keys = new Set<Key>();
  for (let i = 0; i < 6; i++) keys.add(keyOf(PATTERNS + random.below(ROWS)));
  const [primary, ...others] = [...keys] as [Key, ...Key[]];
  const flush = async (key: Key, generation: number, value: Uint8Array): Promise<void> => {
    const mutations = [{ op: 'put', key, value }] as const;
    const request = { mutations, primary, startTs, generation, lockTtlMs: LOCK_TTL_MS, assertionLevel: 'off' } as const;
    const reply = await called(storage, key, (region) => region.flush(request));
    if (reply.kind !== 'ok') throw new TransactionError('write-conflict', 'somebody else was there');
  };
  // The locks of an abandoned transaction are left for others to resolve.
  for (const key of keys) await flush(key, 1, patterns[0] as Uint8Array);
  for (const key of keys) if (random.below(2) === 0) await flush(key, 2, patterns[1] as Uint8Array);
  const commitTs = await storage.currentTs();
  const reply = await called(storage, primary, (region) => region.commit({ keys: [primary], startTs, commitTs }));
  if (reply.kind !== 'ok') throw new TransactionError('write-conflict', 'somebody rolled it back');
  for (const key of others)
    if (random.below(3) > 0)
      await called(storage, key, (region) => region.resolveLock({ keys: [key], startTs, commitTs }));
}

async function called<T>(
  { regions }: ClusterStorage,
  key: Key,
  call: (region: RegionService) => T | Promise<T>,
): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    const region = await regions.locate(key);
    try {
      return await call(region);
    } catch (error) {
      if (!isRetryable(error)) throw error;
      regions.onRequestFailed(region, error);
      if (attempt === ATTEMPTS) throw new TransactionError('undetermined', String(error));
    }
  }
}
