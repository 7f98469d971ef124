/**
 * Restores the statement order of a transaction that was committed to TiKV, from its order records
 * (`tikv-lite/client/order-records.ts`).
 *
 * Changes from TiKV have no order, so they are sorted by key. Each order record sorts directly before the keys that it
 * covers. One pass that holds one record at a time can therefore give every change its order.
 */

import type { Key, TemporaryFiles } from '../../base/index.ts';
import { decodeOrderRecord } from '../../tikv-lite/index.ts';
import { compareInTransaction, type GatheredChange } from './gathered-change.ts';
import { type ChangeSource, type SortedChanges, sortInStatementOrder } from './large-transaction.ts';

class RecordedOrder {
  #orders: ReadonlyMap<Key, number> = new Map();

  /** Takes the changes in sorted order, and returns each with its statement order. Returns undefined for a record. */
  apply(change: GatheredChange): GatheredChange | undefined {
    if (change.isOrderRecord) {
      this.#orders = new Map(decodeOrderRecord(change.value as Uint8Array));
      return undefined;
    }
    const order = this.#orders.get(change.key);
    return order === undefined ? change : { ...change, order };
  }
}

export function inRecordedOrder(changes: readonly GatheredChange[]): GatheredChange[] {
  const recorded = new RecordedOrder();
  return changes.flatMap((change) => recorded.apply(change) ?? []).sort(compareInTransaction);
}

/** Like `inRecordedOrder`, with an external sort. */
export function inRecordedOrderOnDisk(
  source: ChangeSource,
  files: TemporaryFiles,
  pieceBytes: number,
): Promise<SortedChanges> {
  return sortInStatementOrder(withOrders(source), files, pieceBytes);
}

async function* withOrders(source: ChangeSource): AsyncGenerator<GatheredChange> {
  const recorded = new RecordedOrder();
  for (let change = await source(); change !== undefined; change = await source()) {
    const ordered = recorded.apply(change);
    if (ordered !== undefined) yield ordered;
  }
}
