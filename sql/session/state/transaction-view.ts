/** What the consistent reads of one transaction see: a snapshot of the rows, and the schema of that time. */

import type { Ts } from '../../../base/index.ts';
import type { Reader, Transaction } from '../../../tikv-lite/index.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import type { IndexRepairReader } from '../../schema/table/repaired-view.ts';
import type { OlderSnapshotTransaction } from './statement-planner.ts';

export class TransactionView {
  /** The equivalent of InnoDB's read view, which all consistent reads of the transaction use. */
  reader: Reader | undefined;
  /** Replaces the view once the transaction has written indexed rows after opening it. */
  repaired: IndexRepairReader | undefined;
  /** The view's timestamp, if it is not the transaction's start timestamp. */
  ts: Ts | undefined;
  /** The schema at the view's timestamp, or at the transaction's start if there is no view yet. */
  pinned: CatalogSnapshot | undefined;
  /** Ids of the tables that were read in the view. */
  #readTables: Set<number> | undefined;

  noteReads(tables: readonly number[]): void {
    this.#readTables ??= new Set();
    for (const table of tables) this.#readTables.add(table);
  }

  /** Describes `owner` to the planner if the view is open, and predates the latest schema or has duplicates in a unique index. */
  asOlderSnapshotTransaction(latest: CatalogSnapshot, owner: Transaction): OlderSnapshotTransaction | undefined {
    const { pinned } = this;
    if (pinned === undefined || this.reader === undefined) return undefined;
    const duplicates = this.repaired?.duplicates;
    if (pinned.version === latest.version && (duplicates?.size ?? 0) === 0) return undefined;
    return { pinned, owner, duplicates, hasRead: (tableId) => this.#readTables?.has(tableId) === true };
  }

  close(): void {
    this.reader = undefined;
    this.repaired = undefined;
    this.ts = undefined;
    this.pinned = undefined;
    this.#readTables = undefined;
  }
}
