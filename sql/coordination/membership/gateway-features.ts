/** The features that the SQL layer may use (`base/feature-versions.ts`). */

import {
  type ActiveFeatures,
  BASELINE_FEATURE_VERSION,
  type Feature,
  featuresAt,
  hasFeature,
  NEWEST_FEATURE_VERSION,
} from '../../../base/index.ts';
import type { Reader } from '../../../tikv-lite/index.ts';
import { activeVersion, readStoredVersion } from './feature-record.ts';
import type { GatewayRecord } from './gateway-records.ts';

/** `version` and `has` are as of the last poll of the gateways' records. */
export interface GatewayFeatures extends ActiveFeatures {
  readonly version: number;
  /** Reads the records again. Rejects with TransactionError. */
  read(): Promise<ActiveFeatures>;
  /** Like `read`, for one feature. */
  isActive(feature: Feature): Promise<boolean>;
}

/** Returns the features of a single server, which are fixed when it starts. */
export function fixedFeatures(version = NEWEST_FEATURE_VERSION): GatewayFeatures {
  return {
    version,
    has: (feature) => hasFeature(version, feature),
    read: async () => featuresAt(version),
    isActive: async (feature) => hasFeature(version, feature),
  };
}

/** The features of a gateway in a cluster. */
export class ClusterGatewayFeatures implements GatewayFeatures {
  readonly #readGateways: () => Promise<readonly GatewayRecord[]>;
  #storedVersion = BASELINE_FEATURE_VERSION;
  #version = BASELINE_FEATURE_VERSION;

  /** `readGateways` must call `refresh`. */
  constructor(readGateways: () => Promise<readonly GatewayRecord[]>) {
    this.#readGateways = readGateways;
  }

  get version(): number {
    return this.#version;
  }

  has(feature: Feature): boolean {
    return hasFeature(this.#version, feature);
  }

  async read(): Promise<ActiveFeatures> {
    const gateways = await this.#readGateways();
    return featuresAt(activeVersion(this.#storedVersion, gateways));
  }

  async isActive(feature: Feature): Promise<boolean> {
    return (await this.read()).has(feature);
  }

  /** Updates the version from a snapshot and the gateways that are registered in it. */
  async refresh(reader: Reader, gateways: Iterable<GatewayRecord>): Promise<void> {
    if (this.#storedVersion < NEWEST_FEATURE_VERSION) {
      const stored = await readStoredVersion(reader);
      this.#storedVersion = Math.max(this.#storedVersion, stored);
    }
    this.#version = activeVersion(this.#storedVersion, gateways);
  }
}
