/** The features that a client of the stores may use, according to PD. */

import {
  type ActiveFeatures,
  BASELINE_FEATURE_VERSION,
  type Feature,
  hasFeature,
  NEWEST_FEATURE_VERSION,
} from '../../base/index.ts';
import { fetchFeatures, type PdClient } from '../../pd/index.ts';
import { regionFailure } from './failures.ts';

export class ClusterFeatures implements ActiveFeatures {
  readonly #pd: Pick<PdClient, 'ask'>;
  /** The active version at the last request. */
  #version = BASELINE_FEATURE_VERSION;

  constructor(pd: Pick<PdClient, 'ask'>) {
    this.#pd = pd;
  }

  /** Returns whether the feature was active at the last `refresh`. */
  has(feature: Feature): boolean {
    return hasFeature(this.#version, feature);
  }

  /** Asks PD, unless every feature is known to be active. Throws TransactionError 'unavailable'. */
  async refresh(): Promise<void> {
    if (this.#version >= NEWEST_FEATURE_VERSION) return;
    try {
      this.#version = (await fetchFeatures(this.#pd)).activeVersion;
    } catch (error) {
      throw regionFailure(error);
    }
  }
}
