/**
 * An unsafe recovery can lose schema changes, and the ids that they allocated, while the rows of their tables survive in
 * other regions. A new table must not get one of those ids, or it would begin with those rows.
 */

import { keyOf, prefixRange } from '../../../base/index.ts';
import { tableIdOfKey } from '../../../engine/index.ts';
import type { Transaction } from '../../../tikv-lite/index.ts';
import { encodeCounter, parseCounter } from '../../metadata/json-records.ts';
import { nextGlobalIdKey } from '../../metadata/meta-keys.ts';
import { firstPair } from '../../metadata/range-scans.ts';

const TABLE_KEYS = prefixRange(keyOf('t'));
/** Lost tables without a visible row may still have old versions, or writers on gateways that kept running. */
const SKIPPED_IDS = 1_000_000n;

/** Moves the id counter beyond every id that the cluster may have used. */
export async function skipLostIds(transaction: Transaction): Promise<void> {
  const stored = parseCounter(await transaction.get(nextGlobalIdKey));
  const last = await firstPair(transaction, TABLE_KEYS, true);
  const used = BigInt((last && tableIdOfKey(last.key)) ?? 0);
  transaction.put(nextGlobalIdKey, encodeCounter((used > stored ? used : stored) + SKIPPED_IDS));
}
