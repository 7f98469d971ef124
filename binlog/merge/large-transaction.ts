/** Reads a transaction that does not fit in memory from spill files, in statement order. */

import { isPromise, type Key, type TemporaryFiles, type ValueOrPromise } from '../../base/index.ts';
import type { CommittedTransaction, TransactionItem } from './committed-transaction.ts';
import {
  type BufferedChange,
  compareInTransaction,
  createSortedChangeRuns,
  type TransactionTimestamps,
} from './gathered-change.ts';
import { decodeChange, isPreTransactionImage, toTransactionItem } from './images.ts';

const ITEMS_PER_PAGE = 1024;

export interface SpillOptions {
  readonly files: TemporaryFiles;
  /** The memory limit for buffered changes. */
  readonly maxBytes: number;
}

/** Returns the next change of a transaction, or undefined at the end. */
export type ChangeSource = () => ValueOrPromise<BufferedChange | undefined>;

/** The result of an external sort. `close` deletes its files. */
export interface SortedChanges {
  readonly source: ChangeSource;
  readonly close: () => void;
}

/** `source` must return the changes in order, each with its previous value. */
export function largeTransaction(name: TransactionTimestamps, { source, close }: SortedChanges): CommittedTransaction {
  const next = async (): Promise<readonly TransactionItem[]> => {
    const items: TransactionItem[] = [];
    while (items.length < ITEMS_PER_PAGE) {
      const read = source();
      const change = isPromise(read) ? await read : read;
      if (change === undefined) break;
      const item = toTransactionItem(decodeChange(change), undefined);
      if (item !== undefined) items.push(item);
    }
    return items;
  };
  return { ...name, next, close };
}

/** Orders by key. The final change of a key comes first, because it carries the value from before the transaction. */
function compareByKey(left: BufferedChange, right: BufferedChange): number {
  const [one, other] = [decodeChange(left), decodeChange(right)];
  if (one.subject !== other.subject) return one.subject < other.subject ? -1 : 1;
  if (left.isNote !== right.isNote) return left.isNote ? 1 : -1;
  return left.order - right.order;
}

/**
 * Gives each change its previous value, like `expandChanges` but with two external sorts: by key, and then back into statement
 * order.
 */
export async function expandLargeTransaction(source: ChangeSource, spill: SpillOptions): Promise<SortedChanges> {
  const byKey = await sortOnDisk(changesOf(source), compareByKey, spill);
  return sortInStatementOrder(withPreviousValues(byKey), spill);
}

async function* changesOf(source: ChangeSource): AsyncGenerator<BufferedChange> {
  for (let change = await source(); change !== undefined; change = await source()) yield change;
}

/** Gives changes that are sorted by key their previous values. */
async function* withPreviousValues(changes: AsyncIterable<BufferedChange>): AsyncGenerator<BufferedChange> {
  let key: Key | undefined;
  // The final change of a key is read first and emitted last.
  let finalChange: BufferedChange | undefined;
  let oldValue: Uint8Array | undefined;
  for await (const change of changes) {
    const { subject, note } = decodeChange(change);
    if (subject !== key) {
      if (finalChange !== undefined) yield { ...finalChange, oldValue };
      key = subject;
      finalChange = change.isNote ? undefined : change;
      oldValue = finalChange?.oldValue;
      if (!change.isNote) continue;
    }
    if (note?.kind === 'image') {
      // An image represents a change, unless it holds the original value.
      if (!isPreTransactionImage(change)) yield { ...change, isNote: false, key, value: note.value, oldValue };
      oldValue = note.value;
    } else yield change;
  }
  if (finalChange !== undefined) yield { ...finalChange, oldValue };
}

export async function sortInStatementOrder(
  unsorted: AsyncIterable<BufferedChange>,
  spill: SpillOptions,
): Promise<SortedChanges> {
  const changes = await sortOnDisk(unsorted, compareInTransaction, spill);
  return {
    source: async () => (await changes.next()).value ?? undefined,
    close: () => void changes.return(undefined),
  };
}

/** An external sort that keeps at most `maxBytes` of changes in memory. */
async function sortOnDisk(
  changes: AsyncIterable<BufferedChange>,
  compare: typeof compareInTransaction,
  { files, maxBytes }: SpillOptions,
): Promise<AsyncGenerator<BufferedChange, void>> {
  const runs = createSortedChangeRuns(files, compare);
  const batch: BufferedChange[] = [];
  let bytes = 0;
  for await (const change of changes) {
    batch.push(change);
    bytes += sizeOf(change);
    if (bytes < maxBytes) continue;
    await runs.add(batch.splice(0).sort(compare));
    bytes = 0;
  }
  async function* merged(): AsyncGenerator<BufferedChange, void> {
    try {
      await runs.add(batch.splice(0).sort(compare));
      for (let { head } = runs; head !== undefined; { head } = runs) {
        yield head;
        await runs.shift();
      }
    } finally {
      await runs.close();
    }
  }
  return merged();
}

/** Returns the approximate memory size of a change. */
export function sizeOf({ key, value, oldValue }: BufferedChange): number {
  return 160 + key.length + (value?.length ?? 0) + (oldValue?.length ?? 0);
}
