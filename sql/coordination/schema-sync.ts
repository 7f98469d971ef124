/**
 * Follows schema versions in a cluster, as in F1 and TiDB. A gateway loads each new version that a poll finds, and then
 * acknowledges it in its record. A schema change waits until all gateways have done so or have been evicted.
 */

import type { Ts, ValueOrPromise } from '../../base/index.ts';
import type { Storage } from '../../tikv-lite/index.ts';
import { parseCounter } from '../metadata/json-records.ts';
import { schemaVersionKey } from '../metadata/meta-keys.ts';
import type { CatalogLink } from './catalog-link.ts';
import type { MetadataLocks } from './locks/metadata-locks.ts';
import type { GatewayLease } from './membership/gateway-lease.ts';
import type { GatewayRecord } from './membership/gateway-records.ts';
import type { SchemaFollower } from './membership/lease-followers.ts';
import type { Membership } from './membership/membership.ts';
import type { SchemaVersions } from './schema-versions.ts';

export interface SchemaSyncOptions {
  readonly storage: Storage;
  readonly membership: Membership;
  readonly lease: GatewayLease;
  readonly link: CatalogLink;
  readonly metadataLocks: MetadataLocks;
}

export class SchemaSync implements SchemaVersions, SchemaFollower {
  readonly #options: SchemaSyncOptions;

  constructor(options: SchemaSyncOptions) {
    this.#options = options;
  }

  get version(): number {
    return this.#options.link.schemaVersion;
  }

  olderWrites(): Readonly<Record<string, number>> {
    return this.#options.metadataLocks.staleSchemaVersionsByTable();
  }

  catchUp(): Promise<unknown> {
    return this.#options.link.catalog.reload();
  }

  async tsOfLoadedSchema(): Promise<Ts | undefined> {
    const { storage } = this.#options;
    const ts = await storage.currentTs();
    const version = Number(parseCounter(await storage.snapshot(ts).get(schemaVersionKey)));
    if (version === this.version) return ts;
    await this.catchUp();
    return undefined;
  }

  untilLoaded(version: number): Promise<void> {
    const { storage, membership, lease } = this.#options;
    lease.pollQuickly();
    storage.notices?.publish('schema');
    return membership.waitForOtherGateways(({ schemaVersion }) => schemaVersion >= version, Number.POSITIVE_INFINITY);
  }

  untilOldWritersEnd(tableId: number, version: number, keepWaiting: () => ValueOrPromise<void>): Promise<void> {
    const isDone = ({ schemaVersion, olderWrites }: GatewayRecord): boolean =>
      schemaVersion >= version && (olderWrites?.[tableId] ?? version) >= version;
    return this.#options.membership.waitForOtherGateways(isDone, Number.POSITIVE_INFINITY, keepWaiting);
  }
}
