/**
 * Determines the columns that a statement writes, for minimal and noblob row images. As in MySQL, a column counts even
 * if its value does not change.
 */

import { generatesIds } from '../../engine/index.ts';
import type { BinlogNote } from '../../sql/index.ts';
import type { ChangeKind, WrittenSet } from '../format/rows-event.ts';
import { isReplicated } from '../format/table-format.ts';
import type { TrackedTable } from './followed-schema.ts';

/** The column ids by table id, as in `StatementMetadata.given`. */
export type GivenColumns = NonNullable<Extract<BinlogNote, { readonly kind: 'statement' }>['given']>;

export class WrittenColumns {
  readonly #given: GivenColumns;
  readonly #inserts: boolean;
  readonly #known = new Map<TrackedTable, Map<ChangeKind, ReadonlySet<number>>>();

  constructor(given: GivenColumns, inserts: boolean) {
    this.#given = given;
    this.#inserts = inserts;
  }

  /**
   * Returns the positions of the written columns in the table's events. A foreign key action counts as writing all
   * columns.
   */
  of(table: TrackedTable, kind: ChangeKind): WrittenSet {
    const ids = this.#given[table.info.id];
    if (ids === undefined || ids === 'all' || (this.#inserts && kind === 'update')) return 'all';
    const byKind = this.#known.get(table) ?? new Map<ChangeKind, ReadonlySet<number>>();
    let written = byKind.get(kind);
    if (written === undefined) {
      written = columnsOf(table, kind, ids);
      byKind.set(kind, written);
      this.#known.set(table, byKind);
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
