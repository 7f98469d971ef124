/** The calls from coordination to the catalog, which is in a higher layer and is created later. */

import { defined } from '../../base/index.ts';
import type { HeldTableLock } from './locks/metadata-locks.ts';

export interface CoordinatedCatalog {
  /** Returns the schema that new statements are planned with. */
  snapshot(): { readonly version: number };
  /** Loads the newest schema. */
  reload(): Promise<unknown>;
  /** Drops the cached id ranges of a table to which another gateway had exclusive access. */
  dropCachedIdRanges(tableId: number): void;
  /** Resolves when no prepared XA transaction holds a conflicting table. `keepWaiting` aborts the wait by throwing. */
  untilXaEnds(conflicts: (table: HeldTableLock) => boolean, keepWaiting: () => void): Promise<void>;
}

/** The services are created with this link, and `Coordination.start` attaches the catalog to it. */
export class CatalogLink {
  #catalog: CoordinatedCatalog | undefined;

  attach(catalog: CoordinatedCatalog): void {
    this.#catalog = catalog;
  }

  get catalog(): CoordinatedCatalog {
    return defined(this.#catalog, 'coordination has started');
  }

  get schemaVersion(): number {
    return this.catalog.snapshot().version;
  }
}
