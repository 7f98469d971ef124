/** The features that a client of the stores may use, according to PD. */

import {
  type ActiveFeatures,
  BASELINE_FEATURE_VERSION,
  commonVersion,
  type Feature,
  hasFeature,
  NEWEST_FEATURE_VERSION,
} from '../../base/index.ts';
import { fetchFeatures, type PdClient, storeVersions } from '../../pd/index.ts';
import { regionFailure } from './failures.ts';

export class ClusterFeatures implements ActiveFeatures {
  readonly #pd: Pick<PdClient, 'getAllStores' | 'ask'>;
  /** The active version at the last request. */
  #version = 0;

  constructor(pd: Pick<PdClient, 'getAllStores' | 'ask'>) {
    this.#pd = pd;
  }

  /** Like `isActive`, as of the last request. */
  has(feature: Feature): boolean {
    return hasFeature(this.#version, feature);
  }

  /** Throws TransactionError 'unavailable'. */
  async isActive(feature: Feature): Promise<boolean> {
    if (!this.has(feature)) await this.refresh();
    return this.has(feature);
  }

  /** Asks PD, unless every feature is known to be active. Throws TransactionError 'unavailable'. */
  async refresh(): Promise<void> {
    if (this.#version >= NEWEST_FEATURE_VERSION) return;
    try {
      const stores = storeVersions(await this.#pd.getAllStores());
      if (stores.length === 0) return;
      // An earlier PD does not know which of the baseline's features the stores have, so that is computed here.
      const supported = commonVersion(stores);
      this.#version = supported > BASELINE_FEATURE_VERSION ? (await fetchFeatures(this.#pd)).activeVersion : supported;
    } catch (error) {
      throw regionFailure(error);
    }
  }
}
