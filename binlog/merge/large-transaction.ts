/** Reads a transaction that does not fit in memory from spill files, in statement order. */

import { type Key, type RecordOrder, SortedRuns, type TemporaryFiles, type ValueOrPromise } from '../../base/index.ts';
import type { CommittedTransaction, TransactionItem } from './committed-transaction.ts';
import {
  type BufferedChange,
  compareInTransaction,
  decodeBufferedChange,
  encodeBufferedChange,
  type TransactionTimestamps,
} from './gathered-change.ts';
import { type DecodedChange, decodeChange, isPreTransactionImage, toTransactionItem } from './images.ts';

const ITEMS_PER_PAGE = 1024;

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
      const change = await source();
      if (change === undefined) break;
      const item = toTransactionItem(decodeChange(change), undefined);
      if (item !== undefined) items.push(item);
    }
    return items;
  };
  return { ...name, next, close };
}

/** Orders by key. The final change of a key comes first, because it carries the value from before the transaction. */
const byKey: RecordOrder<BufferedChange> = {
  compare(left, right) {
    const [one, other] = [decodeChange(left), decodeChange(right)];
    if (one.subject !== other.subject) return one.subject < other.subject ? -1 : 1;
    if (left.isNote !== right.isNote) return left.isNote ? 1 : -1;
    return left.order - right.order;
  },
  encode: encodeBufferedChange,
  decode: decodeBufferedChange,
};

const byWriteOrder: RecordOrder<BufferedChange> = {
  compare: compareInTransaction,
  encode: encodeBufferedChange,
  decode: decodeBufferedChange,
};

/**
 * Gives each change its previous value, like `unfold` but with two external sorts: by key, and then back into statement
 * order.
 */
export async function expandLargeTransaction(
  source: ChangeSource,
  files: TemporaryFiles,
  pieceBytes: number,
): Promise<SortedChanges> {
  const chains = new ChangeSorter(files, byKey, pieceBytes);
  for (let change = await source(); change !== undefined; change = await source()) await chains.add(change);
  return sortInStatementOrder(withPreviousValues(chains.read()), files, pieceBytes);
}

/** Gives changes that are sorted by key their previous values. */
async function* withPreviousValues(changes: AsyncIterable<BufferedChange>): AsyncGenerator<BufferedChange> {
  let chain: KeyHistory | undefined;
  for await (const change of changes) {
    const reading = decodeChange(change);
    if (chain?.key !== reading.subject) {
      yield* chain?.end() ?? [];
      chain = new KeyHistory(reading);
      if (!change.isNote) continue;
    }
    const followed = chain.follow(reading);
    if (followed !== undefined) yield followed;
  }
  yield* chain?.end() ?? [];
}

export async function sortInStatementOrder(
  unsorted: AsyncIterable<BufferedChange>,
  files: TemporaryFiles,
  pieceBytes: number,
): Promise<SortedChanges> {
  const sorted = new ChangeSorter(files, byWriteOrder, pieceBytes);
  for await (const change of unsorted) await sorted.add(change);
  const changes = sorted.read();
  return {
    source: async () => (await changes.next()).value ?? undefined,
    close: () => void changes.return(undefined),
  };
}

/** The successive values of one key. Its final change is read first and emitted last. */
class KeyHistory {
  readonly key: Key;
  readonly #finalChange: BufferedChange | undefined;
  #currentValue: Uint8Array | undefined;

  constructor({ change, subject }: DecodedChange) {
    this.key = subject;
    this.#finalChange = change.isNote ? undefined : change;
    this.#currentValue = this.#finalChange?.oldValue;
  }

  /**
   * Converts an image note to the change that it represents, and returns other notes unchanged. Returns undefined for
   * an original value.
   */
  follow({ change, note }: DecodedChange): BufferedChange | undefined {
    if (note?.kind !== 'image') return change;
    const { value } = note;
    if (isPreTransactionImage(change)) {
      this.#currentValue = value;
      return undefined;
    }
    const unfolded = { ...change, isNote: false, key: this.key, value, oldValue: this.#currentValue };
    this.#currentValue = value;
    return unfolded;
  }

  end(): readonly BufferedChange[] {
    return this.#finalChange === undefined ? [] : [{ ...this.#finalChange, oldValue: this.#currentValue }];
  }
}

/** An external sort that keeps at most `pieceBytes` of changes in memory. */
class ChangeSorter {
  readonly #runs: SortedRuns<BufferedChange>;
  readonly #order: RecordOrder<BufferedChange>;
  readonly #batchBytes: number;
  #batch: BufferedChange[] = [];
  #bytes = 0;

  constructor(files: TemporaryFiles, order: RecordOrder<BufferedChange>, pieceBytes: number) {
    this.#runs = new SortedRuns(files, order);
    this.#order = order;
    this.#batchBytes = pieceBytes;
  }

  add(change: BufferedChange): Promise<void> | undefined {
    this.#batch.push(change);
    this.#bytes += sizeOf(change);
    return this.#bytes < this.#batchBytes ? undefined : this.#spillBatch();
  }

  async *read(): AsyncGenerator<BufferedChange, void> {
    try {
      await this.#spillBatch();
      for (let { head } = this.#runs; head !== undefined; { head } = this.#runs) {
        yield head;
        await this.#runs.shift();
      }
    } finally {
      await this.#runs.close();
    }
  }

  async #spillBatch(): Promise<void> {
    const piece = this.#batch.sort((left, right) => this.#order.compare(left, right));
    this.#batch = [];
    this.#bytes = 0;
    await this.#runs.add(piece);
  }
}

/** Returns the approximate memory size of a change. */
export function sizeOf({ key, value, oldValue }: BufferedChange): number {
  return 160 + key.length + (value?.length ?? 0) + (oldValue?.length ?? 0);
}
