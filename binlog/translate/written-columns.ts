/**
 * Determines the columns that a statement writes, for minimal and noblob row images. As in MySQL, a column counts even
 * if its value does not change.
 */

import { generatesIds } from '../../engine/index.ts';
import type { BinlogMetadataRecord } from '../../sql/index.ts';
import type { ChangeKind, WrittenColumnSet } from '../format/rows-event.ts';
import { isReplicated } from '../format/table-format.ts';
import type { TrackedTable } from './followed-schema.ts';

/** The column ids by table id, as in `StatementMetadata.given`. */
export type AssignedColumns = NonNullable<Extract<BinlogMetadataRecord, { readonly kind: 'statement' }>['given']>;

export class WrittenColumns {
  readonly #assignedColumns: AssignedColumns;
  readonly #isInsertStatement: boolean;
  readonly #cachedColumnSets = new Map<TrackedTable, Map<ChangeKind, ReadonlySet<number>>>();

  constructor(given: AssignedColumns, inserts: boolean) {
    this.#assignedColumns = given;
    this.#isInsertStatement = inserts;
  }

  /**
   * Returns the positions of the written columns in the table's events. A foreign key action counts as writing all
   * columns.
   */
  of(table: TrackedTable, kind: ChangeKind): WrittenColumnSet {
    const ids = this.#assignedColumns[table.info.id];
    if (ids === undefined || ids === 'all' || (this.#isInsertStatement && kind === 'update')) return 'all';
    const byKind = this.#cachedColumnSets.get(table) ?? new Map<ChangeKind, ReadonlySet<number>>();
    let written = byKind.get(kind);
    if (written === undefined) {
      written = columnsOf(table, kind, ids);
      byKind.set(kind, written);
      this.#cachedColumnSets.set(table, byKind);
    }
    return written;
  }
}

function columnsOf({ info, format }: TrackedTable, kind: ChangeKind, ids: readonly number[]): ReadonlySet<number> {
  const written = new Set(kind === 'update' ? format.alwaysWritten : []);
  for (const [i, column] of info.columns.filter(isReplicated).entries()) {
    const { id, generated, onUpdateNow, default: given } = column;
    const isMade = generatesIds(column) || generated !== undefined || given.kind === 'expression';
    if (ids.includes(id) || (kind === 'write' ? isMade : onUpdateNow)) written.add(i);
  }
  return written;
}
