/**
 * The schema at an earlier time, for a statement that writes the present while it reads some tables AS OF that time.
 * Each table carries the snapshot that it must be read from, so one plan can read both versions of the same table.
 */

import type { TableInfo } from '../../../../engine/index.ts';
import type { Snapshot } from '../../../../tikv-lite/index.ts';
import { CatalogSnapshot } from '../catalog-snapshot.ts';

interface HistoricalTable extends TableInfo {
  readonly pastReader: Snapshot;
}

export class HistoricalSchema extends CatalogSnapshot {
  readonly reader: Snapshot;
  readonly #tables = new Map<TableInfo, HistoricalTable>();

  /** `schema` is the one at the timestamp of `reader`. */
  constructor(schema: CatalogSnapshot, reader: Snapshot) {
    super(schema.version, schema.since, schema.databases, schema.virtualSchemas, schema);
    this.reader = reader;
  }

  override table(database: string, name: string): TableInfo | undefined {
    const table = super.table(database, name);
    if (table === undefined) return undefined;
    const past = this.#tables.get(table) ?? { ...table, pastReader: this.reader };
    this.#tables.set(table, past);
    return past;
  }
}

/** Returns the snapshot for a table of a `HistoricalSchema`, and undefined for a table that the statement's reader serves. */
export function historicalSnapshotOf(table: TableInfo): Snapshot | undefined {
  return (table as Partial<HistoricalTable>).pastReader;
}
