/** Extracts the stored rows of one target table from the rows of an UPDATE or DELETE plan. */

import { type Datum, nullRow } from '../../../engine/index.ts';
import type { BoundTarget } from '../../planning/binder/bind-write.ts';
import type { RowChanger, RowChangers } from '../../schema/table/row-changer.ts';
import type { StoredRow } from '../../schema/table/stored-row.ts';
import type { WriteSession } from '../../schema/table/write-session.ts';

export class TargetRows {
  readonly changer: RowChanger;
  readonly #target: BoundTarget;
  /** The position of the hidden row id or of a primary key column, which is NULL if an outer join found no row. */
  readonly #keyPosition: number;
  readonly #allNullRow: readonly Datum[];
  /** The statement itself may have changed a row before that row is processed. */
  readonly #mayChangeAfterRead: boolean;

  constructor(target: BoundTarget, targets: readonly BoundTarget[], changers: RowChangers) {
    const { table, positions, rowIdPosition } = target;
    this.changer = changers.of(target);
    this.#target = target;
    const primary = table.indexes.find((index) => index.primary);
    this.#keyPosition = rowIdPosition >= 0 ? rowIdPosition : (positions[primary?.columns[0]?.columnOffset ?? -1] ?? -1);
    this.#allNullRow = nullRow(positions.length);
    const isNamedTwice = targets.some((other) => other !== target && other.table.id === table.id);
    this.#mayChangeAfterRead = isNamedTwice || this.changer.isReachedByCascades;
  }

  /** Returns undefined if an outer join found no row, or if the statement has already deleted it. */
  find(session: WriteSession, row: readonly Datum[]): StoredRow | undefined {
    const found = this.#readStoredRow(session, row);
    return found !== undefined && this.#mayChangeAfterRead ? this.changer.writer.currentRow(session, found) : found;
  }

  /** Copies a row's new values into a row of the plan. */
  copyIntoPlanRow(row: Datum[], values: readonly Datum[]): void {
    for (const [offset, position] of this.#target.positions.entries()) {
      if (position >= 0) row[position] = values[offset] ?? null;
    }
  }

  #readStoredRow(session: WriteSession, row: readonly Datum[]): StoredRow | undefined {
    const { positions, rowIdPosition } = this.#target;
    if ((row[this.#keyPosition] ?? null) === null) return undefined;
    const values = this.#allNullRow.slice();
    for (let i = 0; i < values.length; i++) if (positions[i]! >= 0) values[i] = row[positions[i]!] ?? null;
    const rowId = rowIdPosition < 0 ? 0n : (row[rowIdPosition] as number | bigint);
    return { handle: this.changer.writer.codec.handle(values, rowId, session.zone), values };
  }
}
