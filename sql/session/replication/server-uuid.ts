/** @@server_uuid, which is generated once and stored in the KV. */

import { keyOf, type Random } from '../../../base/index.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import { inTransaction } from '../../schema/catalog/metadata-transaction.ts';
import { storeInitialVersion } from '../variables/announced-version.ts';

const KEY = keyOf('mshoal:server-uuid');

export async function serverUuid(storage: Storage, random: Random): Promise<string> {
  const stored = await storage.snapshot(await storage.currentTs()).get(KEY);
  if (stored !== undefined) return Buffer.from(stored).toString('latin1');
  const hex = Buffer.from(random.bytes(16)).toString('hex');
  // Version 4, variant 1 of RFC 9562.
  const uuid = `${hex.slice(0, 8)}-${hex.slice(8, 12)}-4${hex.slice(13, 16)}-a${hex.slice(17, 20)}-${hex.slice(20)}`;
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
