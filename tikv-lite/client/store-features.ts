/**
 * The feature level of Shoal's stores. A store announces its level in the build metadata of the TiKV version that it
 * reports, as in `8.5.0+shoal.1`. Every version of PD passes that on, and version comparisons ignore it.
 */

import type { PdClient } from '../../pd/index.ts';
import { regionFailure } from './failures.ts';

/** From this level on, a store keeps the locks of a prepared transaction when its client dies. */
export const KEEPS_PREPARED_LOCKS = 1;
/** From this level on, a store has range locks. */
export const HAS_RANGE_LOCKS = 2;
/** From this level on, a store reads several ranges in one request. */
export const SCANS_RANGES = 3;
/** From this level on, a store replicates values above 6 MiB. */
export const HAS_LARGE_VALUES = 4;
/** From this level on, a store serves the command `ingest`. */
export const INGESTS = 4;
/** The level of this release. Each level includes the previous ones, and a store that announces none has level 0. */
const STORE_FEATURE_LEVEL = 4;

/** Returns the version that a store of this release reports. */
export function withFeatureLevel(tikvVersion: string): string {
  return `${tikvVersion}+shoal.${STORE_FEATURE_LEVEL}`;
}

function levelOf(version: string): number {
  return Number(/\+shoal\.(\d+)$/.exec(version)?.[1] ?? 0);
}

export class StoreFeatures {
  readonly #pd: Pick<PdClient, 'getAllStores'>;
  /** The lowest level among the stores at the last request. Stores are never downgraded, so it only grows. */
  #level = 0;

  constructor(pd: Pick<PdClient, 'getAllStores'>) {
    this.#pd = pd;
  }

  /** Like `allHave`, as of the last request. */
  allHad(level: number): boolean {
    return this.#level >= level;
  }

  /** Returns whether every store has at least this level. Throws TransactionError 'unavailable'. */
  async allHave(level: number): Promise<boolean> {
    if (this.#level >= level) return true;
    const stores = await this.#pd.getAllStores().catch((error: unknown) => {
      throw regionFailure(error);
    });
    const levels = stores.filter(({ state }) => state !== 'tombstone').map(({ version }) => levelOf(version));
    if (levels.length > 0) this.#level = Math.min(...levels);
    return this.#level >= level;
  }
}
