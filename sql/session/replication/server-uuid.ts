/** @@server_uuid, which is stored in the KV. Only an unsafe recovery changes it. */

import { keyOf, type Random, randomHex } from '../../../base/index.ts';
import type { Storage, Transaction } from '../../../tikv-lite/index.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { storeInitialVersion } from '../variables/announced-version.ts';

const KEY = keyOf('mshoal:server-uuid');

function randomUuid(random: Random): string {
  const hex = randomHex(random, 16);
  // Version 4, variant 1 of RFC 9562.
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-4${hex.slice(13, 16)}-a${hex.slice(17, 20)}-${hex.slice(20)}`;
}

export function renewServerUuid(transaction: Transaction, random: Random): void {
  transaction.put(KEY, Buffer.from(randomUuid(random), 'latin1'));
}

export async function serverUuid(storage: Storage, random: Random): Promise<string> {
  const stored = await storage.snapshot(await storage.currentTs()).get(KEY);
  if (stored !== undefined) return Buffer.from(stored).toString('latin1');
  const uuid = randomUuid(random);
  // Another server that is starting at the same time may have stored one first.
  return inTransaction(storage, async (transaction) => {
    const found = await transaction.get(KEY);
    if (found !== undefined) return Buffer.from(found).toString('latin1');

    transaction.put(KEY, Buffer.from(uuid, 'latin1'));
    // Only a new database has no UUID.
    storeInitialVersion(transaction);
    return uuid;
  });
}
