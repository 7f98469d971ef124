/** Reads the rows that a table has now, for DDL that depends on them. */

import type { TableId, ValueOrPromise } from '../../../base/index.ts';
import { type ColumnInfo, type Datum, physicalIds, recordRange, type TableInfo } from '../../../engine/index.ts';
import { RangesScanner, type Reader, type ScanOptions } from '../../../tikv-lite/index.ts';
import { pagesOf } from '../../metadata/range-scans.ts';
import { tableCodec } from '../../schema/table/table-codec.ts';
import { eachPage, scanRecords } from '../../schema/table/table-scan.ts';
import type { DdlContext } from './ddl-context.ts';

/** Visits the values of `columns` page by page. `visit` also receives the snapshot that they are read from. */
export async function scanRows(
  { catalog: { storage }, statement: { evaluation } }: DdlContext,
  table: TableInfo,
  columns: readonly ColumnInfo[],
  visit: (rows: readonly (readonly Datum[])[], reader: Reader) => ValueOrPromise<void>,
  options: ScanOptions = {},
): Promise<void> {
  const reader = storage.snapshot(await storage.currentTs());
  const codec = tableCodec(table);
  const decoder = codec.decoder(columns.map(({ offset }) => offset));
  await eachPage(scanRecords(reader, table, options), evaluation, (page) => {
    const rows = page.map(({ key, value }) => decoder.decode(codec.handleOf(key), value, evaluation.timeZone));
    return visit(rows, reader);
  });
}

/** Counts the rows of the table, or of its partitions `ids`. */
export async function hasFewerRowsThan(
  { catalog: { storage } }: DdlContext,
  table: TableInfo,
  limit: number,
  ids: readonly TableId[] = physicalIds(table),
): Promise<boolean> {
  const scanner = new RangesScanner(storage.snapshot(await storage.currentTs()), ids.map(recordRange), { limit });
  let rows = 0;
  for await (const page of pagesOf(scanner, limit)) {
    rows += page.length;
    if (rows >= limit) return false;
  }
  return true;
}
