/** Detects the tables that are being loaded. A collection would slow down their writers and be stale at once. */

import { type Env, pause } from '../../../base/index.ts';
import type { Catalog } from '../catalog/catalog.ts';

/** A table that changes by this fraction during a short observation is being loaded. */
const BULK_LOAD_CHANGE_FRACTION = 0.01;
const BULK_LOAD_CHECKS = 10;
const BULK_LOAD_CHECK_MS = 50;
/** The longest time that a collection is postponed during a load. */
const MAX_BULK_LOAD_WAIT_SECONDS = 60;
/**
 * Rows are counted before they are committed, so a collection during a long transaction would erase them from the count.
 * If this fraction of the table has changed, it waits for the transactions that write the table, up to the given time.
 */
const UNCOMMITTED_ROWS_FRACTION = 0.5;
const MAX_UNCOMMITTED_WAIT_SECONDS = 3_600;

/** The state of a table at the start of an observation. */
interface Observation {
  readonly tableId: number;
  readonly changes: number;
  readonly writers: ReturnType<Catalog['locks']['metadataLocks']['writersOf']>;
}

export class BulkLoadDetector {
  readonly #env: Env;
  readonly #catalog: Catalog;
  /** When a table's collection was first postponed, in seconds. */
  readonly #startTimes = new Map<number, number>();

  constructor(env: Env, catalog: Catalog) {
    this.#env = env;
    this.#catalog = catalog;
  }

  /** Observes all the tables during one short wait. */
  async observe(tableIds: readonly number[], isClosed: () => boolean): Promise<readonly Observation[]> {
    if (tableIds.length === 0) return [];
    const { statistics } = this.#catalog;
    const { metadataLocks } = this.#catalog.locks;
    const observations = tableIds.map((tableId) => ({
      tableId,
      changes: statistics.changes(tableId),
      writers: metadataLocks.writersOf(tableId),
    }));
    for (let step = 0; step < BULK_LOAD_CHECKS && !isClosed(); step++)
      await pause(this.#env.timers, BULK_LOAD_CHECK_MS);
    return observations;
  }

  isLoading({ tableId, changes, writers }: Observation, nowSeconds: number): boolean {
    const { statistics } = this.#catalog;
    const { metadataLocks } = this.#catalog.locks;
    const since = this.#startTimes.get(tableId) ?? nowSeconds;
    const rows = statistics.rows(tableId) ?? 0;
    const changed = statistics.changes(tableId) - changes;
    const isGrowing = changed > rows * BULK_LOAD_CHANGE_FRACTION && nowSeconds - since < MAX_BULK_LOAD_WAIT_SECONDS;
    const isUncommitted =
      changes > rows * UNCOMMITTED_ROWS_FRACTION &&
      nowSeconds - since < MAX_UNCOMMITTED_WAIT_SECONDS &&
      writers.some((writer) => metadataLocks.holdsSharedLock(writer, tableId));
    const isLoading = isGrowing || isUncommitted;
    if (isLoading) this.#startTimes.set(tableId, since);
    else this.forget(tableId);
    return isLoading;
  }

  forget(tableId: number): void {
    this.#startTimes.delete(tableId);
  }
}
