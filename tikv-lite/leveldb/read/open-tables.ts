/** The SSTables that a thread has open for reading, with their block cache. A table is closed when no version has it. */

import { reportIfBug } from '../../../base/index.ts';
import { BlockCache } from './block-cache.ts';
import { allReads, type ListedTable, SstableReader, type TableContext, type TableMetadata } from './table.ts';
import type { OpenTable } from './table-files.ts';
import { Version } from './version.ts';

export interface OpenTablesOptions extends Pick<TableContext, 'latency'> {
  /** The memory for cached blocks, indexes and Bloom filters. */
  readonly cacheBytes: number;
}

/** Filters may take memory from cached blocks until indexes and filters have this share. */
const METADATA_CACHE_SHARE = 3 / 4;
/** The shares that remain for filters and for blocks if the indexes are large. */
const MIN_CACHE_SHARE = 1 / 8;

/**
 * Each read takes an event-loop iteration. With fewer tables at a time, verification falls behind the compactions of a busy
 * server, and a flush cannot release its memtable until verification has caught up.
 */
const PARALLEL_TABLES = 8;

export async function forEachTable<Table>(
  tables: readonly Table[],
  read: (table: Table) => Promise<void>,
): Promise<void> {
  for (let at = 0; at < tables.length; at += PARALLEL_TABLES)
    await allReads(tables.slice(at, at + PARALLEL_TABLES).map(read));
}

export abstract class OpenTables {
  readonly cache: BlockCache;
  protected readonly openSstables = new Map<string, SstableReader>();
  readonly #options: OpenTablesOptions;
  /** The current version, and older ones that readers still hold. */
  readonly #versions = new Set<Version>();
  #cacheBytes: number;
  #metadataBytes = 0;
  #serialWorkQueue: Promise<unknown> = Promise.resolve();

  constructor(options: OpenTablesOptions) {
    this.#options = options;
    this.#cacheBytes = options.cacheBytes;
    this.cache = new BlockCache(options.cacheBytes);
  }

  /** The memory of the indexes and the loaded Bloom filters. */
  get metadataBytes(): number {
    return this.#metadataBytes;
  }

  resizeCache(cacheBytes: number, current: () => Version): Promise<void> {
    this.#cacheBytes = cacheBytes;
    return this.runSerially(async () => {
      await this.divideCacheBudget(current().levels.flat());
      if (this.cache.sizeBytes > this.cache.capacityBytes) this.cache.clear();
    });
  }

  /** Closes all files, also those that snapshots still hold. */
  close(): Promise<void> {
    return this.runSerially(async () => {
      this.#versions.clear();
      this.cache.clear();
      await this.#closeUnused();
    });
  }

  protected runSerially<Result>(work: () => Promise<Result>): Promise<Result> {
    const done = this.#serialWorkQueue.then(work);
    this.#serialWorkQueue = done.then(undefined, () => undefined);
    return done;
  }

  protected async open(file: OpenTable, table: ListedTable, known?: TableMetadata): Promise<void> {
    const context = { cache: this.cache, latency: this.#options.latency };
    this.openSstables.set(table.name, await SstableReader.open(file, table, context, known));
  }

  /** `tables` begin with the newest level. Its filters are worth the most, because most lookups do not end there. */
  protected async divideCacheBudget(tables: readonly SstableReader[]): Promise<void> {
    const cacheBytes = this.#cacheBytes;
    let usedBytes = tables.reduce((sum, { indexBytes }) => sum + indexBytes, 0);
    const limitBytes = Math.max(cacheBytes * METADATA_CACHE_SHARE, usedBytes + cacheBytes * MIN_CACHE_SHARE);
    const changed: SstableReader[] = [];
    for (const table of tables) {
      const fits = usedBytes + table.filterBytes <= limitBytes;
      if (fits !== table.hasFilter) changed.push(table);
      if (fits) usedBytes += table.filterBytes;
    }
    await forEachTable(changed, (table) => table.useFilter(!table.hasFilter));
    this.#metadataBytes = usedBytes;
    this.cache.capacityBytes = Math.max(cacheBytes - usedBytes, cacheBytes * MIN_CACHE_SHARE);
  }

  /** The caller holds the result. `onUnused` is called after its last release. */
  protected newVersion(levels: Version['levels'], onUnused?: () => void): Version {
    const version = new Version(levels, (unused) => {
      this.#versions.delete(unused);
      onUnused?.();
      this.runSerially(() => this.#closeUnused()).catch(reportIfBug);
    });
    this.#versions.add(version);
    return version;
  }

  protected usedTables(): ReadonlySet<SstableReader> {
    return new Set([...this.#versions].flatMap((version) => version.levels.flat()));
  }

  async #closeUnused(): Promise<void> {
    const used = this.usedTables();
    for (const table of [...this.openSstables.values()]) {
      if (used.has(table)) continue;
      this.openSstables.delete(table.name);
      await table.close().catch(reportIfBug);
    }
  }
}
