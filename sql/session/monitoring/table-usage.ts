/** The reads and writes of each table and index on this server, for performance_schema's table I/O summaries. */

import { stableTableId, type TableInfo } from '../../../engine/index.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import type { ChangedObjects } from '../../schema/catalog/versions/databases.ts';

export class IndexUsage {
  rows = 0;
  scans = 0;

  /** As in MySQL, a search that finds nothing also counts, so that its index does not appear to be unused. */
  get fetches(): number {
    return Math.max(this.rows, this.scans);
  }
}

export class TableUsage {
  insert = 0;
  update = 0;
  delete = 0;
  /** By index name. Full table scans are under null. */
  readonly indexes = new Map<string | null, IndexUsage>();

  index(name: string | null): IndexUsage {
    let usage = this.indexes.get(name);
    if (usage === undefined) {
      usage = new IndexUsage();
      this.indexes.set(name, usage);
    }
    return usage;
  }

  keepIndexesOf(table: TableInfo): void {
    for (const name of this.indexes.keys())
      if (name !== null && !table.indexes.some((index) => index.name === name)) this.indexes.delete(name);
  }
}

export class TableUsages {
  /** By `stableTableId`, so the counts survive a rename, a rebuild and TRUNCATE TABLE. */
  readonly #tables = new Map<number, TableUsage>();
  /** The tables first used since the last schema change. A query on an older snapshot may use one that is gone. */
  readonly #unverifiedIds = new Set<number>();

  get entries(): ReadonlyMap<number, TableUsage> {
    return this.#tables;
  }

  of(tableId: number): TableUsage {
    let usage = this.#tables.get(tableId);
    if (usage === undefined) {
      usage = new TableUsage();
      this.#tables.set(tableId, usage);
      this.#unverifiedIds.add(tableId);
    }
    return usage;
  }

  find(table: TableInfo): TableUsage | undefined {
    return this.#tables.get(stableTableId(table));
  }

  /** Deletes the counters of the tables and indexes that a schema change has dropped. */
  followSchema({ removed }: ChangedObjects<TableInfo>, after: CatalogSnapshot): void {
    for (const id of [...removed.map(({ info }) => stableTableId(info)), ...this.#unverifiedIds]) {
      const table = after.tableByIdentity(id);
      if (table === undefined) this.#tables.delete(id);
      else this.#tables.get(id)?.keepIndexesOf(table);
    }
    this.#unverifiedIds.clear();
  }

  clear(): void {
    this.#tables.clear();
  }
}
