/** Finds the table that an id in a key belongs to, also after a schema change has dropped or replaced its keys. */

import { LruCache } from '../../base/index.ts';
import { keyRangeTableIds, stableTableId, type TableInfo } from '../../engine/index.ts';
import type { SqlLayer } from '../../sql/index.ts';

const MAX_FORMER_IDS = 1024;

export interface FoundTable {
  readonly database: string;
  readonly name: string;
  readonly isDropped: boolean;
  /** The last definition that had the id. */
  readonly info: TableInfo;
}

export class TableNames {
  readonly #catalog: SqlLayer['catalog'];
  readonly #former = new LruCache<string, Pick<FoundTable, 'database' | 'info'>>(MAX_FORMER_IDS);

  constructor(catalog: SqlLayer['catalog']) {
    this.#catalog = catalog;
    catalog.listeners.add(({ removed }) => {
      for (const table of removed) {
        for (const tableId of keyRangeTableIds(table.info)) {
          for (const indexId of [0, ...table.info.indexes.map(({ id }) => id)])
            if (this.#current(tableId, indexId) === undefined) this.#former.set(`${tableId} ${indexId}`, table);
        }
      }
    });
  }

  /** `tableId` may be that of a partition, and `indexId` is 0 for the rows. */
  find(tableId: number, indexId: number): FoundTable | undefined {
    const snapshot = this.#catalog.snapshot();
    const former = this.#former.get(`${tableId} ${indexId}`);
    const info = this.#current(tableId, indexId) ?? former?.info ?? snapshot.tableById(tableId);
    if (info === undefined) return undefined;
    const now = snapshot.tableByIdentity(stableTableId(info));
    const database = now === undefined ? former?.database : snapshot.databaseOf(now)?.info.name;
    return database === undefined
      ? undefined
      : { database, name: (now ?? info).name, isDropped: now === undefined, info };
  }

  #current(tableId: number, indexId: number): TableInfo | undefined {
    const info = this.#catalog.snapshot().tableById(tableId);
    return indexId === 0 || info?.indexes.some(({ id }) => id === indexId) ? info : undefined;
  }
}
