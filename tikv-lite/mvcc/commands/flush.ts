/**
 * Flush and BufferBatchGet for pipelined transactions, which write their locks while still running, drop them from the
 * client's buffer, and read their own writes back from the locks.
 *
 * A flush is an optimistic prewrite with a generation number. A later generation may flush a key again and replace its
 * lock. A late or duplicate flush changes nothing.
 */

import { type Key, type KvPair, NO_TS, type Ts } from '../../../base/index.ts';
import type { KvReader } from '../../kv/kv-engine.ts';
import { lockKey } from '../keys.ts';
import { decodeLock } from '../lock.ts';
import type { PrewriteRequest } from './prewrite.ts';

export interface FlushRequest extends Pick<PrewriteRequest, 'mutations' | 'primary' | 'startTs' | 'lockTtlMs'> {
  /** Greater than 0, and greater than that of the flush before. */
  readonly generation: number;
  readonly assertionLevel: 'off' | 'fast' | 'strict';
}

/** The final size is unknown, so report one that is too large for resolving locks individually. */
const UNKNOWN_SIZE = 0xffff_ffff;
const DELETED_VALUE = new Uint8Array(0);

/** The locks get a min_commit_ts above start_ts so that readers can push it, because such transactions run for long. */
export function flushToPrewriteRequest(request: FlushRequest): PrewriteRequest {
  return {
    ...request,
    forUpdateTs: NO_TS,
    txnSize: UNKNOWN_SIZE,
    minCommitTs: (request.startTs + 1n) as Ts,
    maxCommitTs: NO_TS,
    tryOnePc: false,
  };
}

/**
 * Returns the flushed values of `keys` in key order and without duplicates. An empty value is a deletion. Keys that
 * were not flushed, or only locked, are omitted.
 */
export function readFlushed(kv: KvReader, keys: readonly Key[], startTs: Ts): readonly KvPair[] {
  const pairs: KvPair[] = [];
  for (const key of [...new Set(keys)].sort()) {
    const record = kv.get(lockKey(key));
    if (record === undefined) continue;
    const lock = decodeLock(record);
    if (lock.startTs !== startTs) continue;
    if (lock.kind === 'put') pairs.push({ key, value: lock.value ?? DELETED_VALUE });
    else if (lock.kind === 'delete') pairs.push({ key, value: DELETED_VALUE });
  }
  return pairs;
}
