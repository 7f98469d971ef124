/** Recognizes the data of TiDB. TiDB uses the same keys as Shoal, so each would overwrite the other's schema and rows. */

import { keyOf, prefixRange } from '../../../base/index.ts';
import type { Snapshot } from '../../../tikv-lite/index.ts';
import { tidbBootstrapKeys } from '../../metadata/meta-keys.ts';
import { firstPair } from '../../metadata/range-scans.ts';

/** Every version of Shoal writes keys with this prefix when it first starts, and TiDB has none. */
const SHOAL_RECORDS = prefixRange(keyOf('mshoal:'));

export async function hasTidbData(snapshot: Snapshot): Promise<boolean> {
  const values = await Promise.all(tidbBootstrapKeys.map(async (key) => snapshot.get(key)));
  return values.some((value) => value !== undefined);
}

export async function hasShoalData(snapshot: Snapshot): Promise<boolean> {
  return (await firstPair(snapshot, SHOAL_RECORDS)) !== undefined;
}
