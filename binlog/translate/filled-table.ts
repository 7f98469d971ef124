/**
 * Writes the binlog events for tables that were filled by a bulk load. There are two cases. LOAD DATA into an empty
 * table fills a hidden table that then replaces the empty one. CREATE TABLE … SELECT writes the rows before the table
 * exists.
 *
 * The rows are read from a snapshot at the commit timestamp of the schema change, and appear in the binlog as the
 * inserts of one transaction. The rows of an ALTER TABLE whose values a replica cannot compute are read in the same way,
 * and usually appear as updates.
 */

import type { KvPair, Task, Ts } from '../../base/index.ts';
import { implicitDefault, recordRanges } from '../../engine/index.ts';
import type { BinlogRewrite, DdlJob } from '../../sql/index.ts';
import { ChangesCollectedError, type Storage } from '../../tikv-lite/index.ts';
import { isReplicated } from '../format/table-format.ts';
import type { SchemaRecordChange, TrackedSchema, TrackedTable } from './followed-schema.ts';
import type { StoredChange, TransactionEvents } from './transaction-events.ts';

const PAGE_ROWS = 1024;
/** The rows are logged as if they belonged to the transaction's first statement. */
export const BULK_LOAD_WRITE_ORDER = 2 ** 28;

/** Returns the bulk-filled table that `definitions` create or swap in, if any. `schema` must already include them. */
export function findBulkLoadedTable(
  definitions: readonly SchemaRecordChange[],
  schema: TrackedSchema,
  job: DdlJob | undefined,
): TrackedTable | undefined {
  for (const { definition, value, isKnown } of definitions) {
    if (definition.kind !== 'table' || value === undefined || isKnown) continue;
    const table = schema.table(definition.id);
    const emptied = table?.info.filledFrom;
    if (emptied === 0 && job?.type === 'create table') return table;
    const isInItsPlace = definitions.some(
      (other) => other.definition.kind === 'table' && other.value === undefined && other.definition.id === emptied,
    );
    if (emptied !== undefined && isInItsPlace) return table;
  }
  return undefined;
}

/** Where the rows that exist at a commit are read. */
export interface RowSource {
  readonly storage: Pick<Storage, 'snapshot' | 'garbage'>;
  readonly task: Task;
  readonly commitTs: Ts;
}

/** Yields the table's rows in pages. Throws ChangesCollectedError instead of a page that garbage collection may have changed. */
export async function* readSnapshotRows(
  table: TrackedTable,
  { storage, commitTs }: RowSource,
  ranges = recordRanges(table.info),
): AsyncGenerator<readonly KvPair[]> {
  for (const range of ranges) {
    const scanner = storage.snapshot(commitTs, { isWaitedFor: true }).scan(range, {});
    try {
      for (;;) {
        const page = await scanner.next(PAGE_ROWS);
        const safePoint = await storage.garbage?.safePoint();
        if (safePoint !== undefined && safePoint > commitTs)
          throw new ChangesCollectedError(
            `the rows loaded at ${commitTs} are gone: garbage was collected up to ${safePoint}`,
          );
        if (page.length === 0) break;
        yield page;
      }
    } finally {
      scanner.close();
    }
  }
}

export async function writeRows(
  events: TransactionEvents,
  table: TrackedTable,
  source: RowSource,
  updates?: BinlogRewrite['updates'],
): Promise<void> {
  const changeOf = updates === undefined ? insertionOf : updaterOf(table, updates);
  for await (const page of readSnapshotRows(table, source)) {
    for (const row of page) events.addRowChange(BULK_LOAD_WRITE_ORDER, table, changeOf(row));
    await (events.whenWritten() ?? source.task.yieldIfDue());
  }
}

/** A replica finds the row by its key. Where its old value is unknown, the before image has the new one. */
function updaterOf(
  { info, rows }: TrackedTable,
  { nullColumns, zeroColumns }: NonNullable<BinlogRewrite['updates']>,
): (row: KvPair) => StoredChange {
  const blanks = info.columns.filter(isReplicated).flatMap(({ id, type }, position) => {
    if (nullColumns.includes(id)) return { position, blank: null };
    return zeroColumns.includes(id) ? { position, blank: implicitDefault(type) } : [];
  });
  return ({ key, value }) => {
    const beforeValues = rows.read(key, value);
    for (const { position, blank } of blanks) beforeValues[position] = blank;
    return { beforeKey: key, before: value, beforeValues, afterKey: key, after: value };
  };
}

export function insertionOf({ key, value }: KvPair): StoredChange {
  return { beforeKey: key, before: undefined, afterKey: key, after: value };
}
