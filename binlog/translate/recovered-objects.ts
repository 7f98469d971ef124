/**
 * Produces the binlog entries for objects that a schema change has recovered, as FLASHBACK TABLE does. The change
 * commits a list of steps (`sql/execution/ddl/recovery/logged-objects.ts`), each of which is a statement or the rows of a table.
 *
 * There may be any number of rows, so they are divided into transactions of limited size, and each entry is produced
 * only when the previous one has been appended. Checkpoints lie between commits, so a restart repeats all of them.
 */

import type { DdlMetadataRecord, RecoveredRowsRecord } from '../../sql/index.ts';
import { BULK_LOAD_WRITE_ORDER, insertionOf, type RowSource, readSnapshotRows } from './filled-table.ts';
import type { TrackedTable } from './followed-schema.ts';
import type { LogEntry } from './log-entry.ts';
import type { TransactionEvents } from './transaction-events.ts';

/** A transaction ends with the row that brings its stored size to this. Changing it needs a new event format. */
const TRANSACTION_BYTES = 1 << 20;

export type RecoveryStep = DdlMetadataRecord | RecoveredRowsRecord;

/** Builds the entries of the transaction that is being translated. */
export interface EntryBuilder {
  /** Returns undefined if this binlog omits the statement. */
  statement(note: DdlMetadataRecord): LogEntry | undefined;
  /** Returns undefined if the table's rows belong to another stream. */
  table(id: number): TrackedTable | undefined;
  begin(): TransactionEvents;
  end(events: TransactionEvents): LogEntry;
}

/** The GTID that the client chose, if any, can be used only once. The last entry gets it. */
export async function* recoveryEntries(
  steps: readonly RecoveryStep[],
  builder: EntryBuilder,
  source: RowSource,
): AsyncGenerator<LogEntry> {
  let held: LogEntry | undefined;
  try {
    for (const step of steps) {
      const entries = step.kind === 'rows' ? rowEntries(step.tableId, builder, source) : [builder.statement(step)];
      for await (const entry of entries) {
        if (entry === undefined) continue;
        const previous = held;
        held = entry;
        if (previous !== undefined) yield { ...previous, gtid: undefined };
      }
      await source.task.yieldIfDue();
    }
    const last = held;
    held = undefined;
    if (last !== undefined) yield last;
  } finally {
    held?.close();
  }
}

async function* rowEntries(tableId: number, builder: EntryBuilder, source: RowSource): AsyncGenerator<LogEntry> {
  const table = builder.table(tableId);
  if (table === undefined) return;
  let events: TransactionEvents | undefined;
  let bytes = 0;
  for await (const page of readSnapshotRows(table, source)) {
    for (const row of page) {
      if (events === undefined) {
        events = builder.begin();
        events.setStatementSettings(BULK_LOAD_WRITE_ORDER, { skipsForeignKeys: true });
      }
      events.addRowChange(BULK_LOAD_WRITE_ORDER, table, insertionOf(row));
      bytes += row.key.length + row.value.length;
      if (bytes < TRANSACTION_BYTES) continue;
      yield builder.end(events);
      [events, bytes] = [undefined, 0];
    }
    await source.task.yieldIfDue();
  }
  if (events !== undefined) yield builder.end(events);
}
