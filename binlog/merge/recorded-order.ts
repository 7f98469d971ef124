/**
 * Restores the statement order of a transaction that was committed to TiKV, from its order records
 * (`tikv-lite/client/order-records.ts`).
 *
 * Changes from TiKV have no order, so they are sorted by key. Each order record sorts directly before the keys that it
 * covers. One pass that holds one record at a time can therefore give every change its order.
 */

import type { Key } from '../../base/index.ts';
import { decodeOrderRecord } from '../../tikv-lite/index.ts';
import { type BufferedChange, compareInTransaction } from './gathered-change.ts';
import { type ChangeSource, type SortedChanges, type SpillOptions, sortInStatementOrder } from './large-transaction.ts';

class RecordedWriteOrder {
  #writeOrderByKey: ReadonlyMap<Key, number> = new Map();

  /** Takes the changes in sorted order, and returns each with its statement order. Returns undefined for a record. */
  apply(change: BufferedChange): BufferedChange | undefined {
    if (change.isOrderRecord) {
      this.#writeOrderByKey = new Map(decodeOrderRecord(change.value as Uint8Array));
      return undefined;
    }
    const order = this.#writeOrderByKey.get(change.key);
    return order === undefined ? change : { ...change, order };
  }
}

export function inRecordedOrder(changes: readonly BufferedChange[]): BufferedChange[] {
  const recorded = new RecordedWriteOrder();
  return changes.flatMap((change) => recorded.apply(change) ?? []).sort(compareInTransaction);
}

/** Like `inRecordedOrder`, with an external sort. */
export function inRecordedOrderOnDisk(source: ChangeSource, spill: SpillOptions): Promise<SortedChanges> {
  return sortInStatementOrder(withWriteOrder(source), spill);
}

async function* withWriteOrder(source: ChangeSource): AsyncGenerator<BufferedChange> {
  const recorded = new RecordedWriteOrder();
  for (let change = await source(); change !== undefined; change = await source()) {
    const ordered = recorded.apply(change);
    if (ordered !== undefined) yield ordered;
  }
}
