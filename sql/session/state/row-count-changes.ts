/** The changes that a transaction has made to the estimated row counts of tables, which a rollback undoes. */

import type { RowCounts } from '../../statement/statement-context.ts';

interface Change {
  readonly statistics: RowCounts;
  readonly rows: number;
}

/** The net changes at one moment, by table id. */
export type RowCountSnapshot = ReadonlyMap<number, Change>;

export class RowCountChanges {
  readonly #changes = new Map<number, Change>();

  note(statistics: RowCounts, tableId: number, rows: number): void {
    this.#changes.set(tableId, { statistics, rows: rows + (this.#changes.get(tableId)?.rows ?? 0) });
  }

  mark(): RowCountSnapshot {
    return new Map(this.#changes);
  }

  /** Undoes the changes since `mark`, or all of them. */
  undo(mark?: RowCountSnapshot): void {
    for (const [tableId, { statistics, rows }] of this.#changes) {
      const kept = mark?.get(tableId)?.rows ?? 0;
      statistics.add(tableId, kept - rows);
      this.#changes.set(tableId, { statistics, rows: kept });
    }
  }
}
