/**
 * Reassembles transactions from the change feed (CDC), in which committed keys arrive in any order and from many
 * regions. Complete transactions are returned in (commit_ts, start_ts) order, up to the resolved ts.
 *
 * Above a memory limit, buffered changes spill to disk. That happens for a large transaction, and also when a lagging
 * region delays many small ones.
 */

import {
  GcFriendlyMap,
  Heap,
  isPromise,
  type OpenRun,
  reportIfBug,
  type SortedRuns,
  SPILL_BLOCK_BYTES,
  type Ts,
  type ValueOrPromise,
} from '../../base/index.ts';
import { isRowImageKey } from '../../sql/index.ts';
import type { CommittedChange } from '../../tikv-lite/index.ts';
import type { CommittedTransaction, TransactionItem } from './committed-transaction.ts';
import {
  type BufferedChange,
  compareChanges,
  compareInTransaction,
  compareTransactions,
  createSortedChangeRuns,
  type TransactionTimestamps,
  toBufferedChange,
} from './gathered-change.ts';
import { expandChanges } from './images.ts';
import {
  type ChangeSource,
  expandLargeTransaction,
  largeTransaction,
  type SortedChanges,
  type SpillOptions,
  sizeOf,
} from './large-transaction.ts';
import { inRecordedOrder, inRecordedOrderOnDisk } from './recorded-order.ts';

/** With this many changes in memory, a transaction streams the following ones to disk as far as they arrive in order. */
const STREAMING_THRESHOLD = 8192;

/** Most large transactions change their rows in key order. Their changes need no sort, and so need not stay in the heap. */
interface StreamedChanges {
  readonly run: OpenRun<readonly BufferedChange[]>;
  readonly unwritten: BufferedChange[];
  last: BufferedChange;
}

/** The changes of a transaction that are buffered in memory. */
export interface PendingTransaction extends TransactionTimestamps {
  readonly changes: BufferedChange[];
  hasImages: boolean;
  hasOrderRecords: boolean;
  streamed: StreamedChanges | undefined;
}

export class TransactionMerge {
  readonly #options: SpillOptions;
  readonly #queue = new Heap<PendingTransaction>((left, right) => compareTransactions(left, right) < 0);
  readonly #pendingTransactions = new GcFriendlyMap<Ts, PendingTransaction>();
  readonly #runs: SortedRuns<BufferedChange>;
  /** The spilled transactions that changed a row more than once. */
  readonly #transactionsWithRowImages = new Set<Ts>();
  readonly #transactionsWithWriteOrder = new Set<Ts>();
  #bufferedBytes = 0;
  #diskWork: Promise<void> = Promise.resolve();
  /** True while changes are being spilled and are readable neither in memory nor on disk. */
  #isSpilling = false;

  constructor(options: SpillOptions) {
    this.#options = options;
    this.#runs = createSortedChangeRuns(options.files, compareChanges);
  }

  /** Buffers changes. If it returns a promise, a spill is running, and the caller must wait before adding more. */
  add(changes: readonly CommittedChange[]): ValueOrPromise<void> {
    let extended: StreamedChanges[] | undefined;
    for (const committed of changes) {
      const change = toBufferedChange(committed);
      if (change === undefined) continue;
      const transaction = this.#transactionOf(change);
      if (change.isNote && isRowImageKey(change.key)) transaction.hasImages = true;
      if (change.isOrderRecord) transaction.hasOrderRecords = true;
      const { streamed } = transaction;
      if (streamed !== undefined && compareInTransaction(streamed.last, change) < 0) {
        streamed.last = change;
        if (streamed.unwritten.push(change) === 1) extended = [...(extended ?? []), streamed];
        continue;
      }
      this.#bufferedBytes += sizeOf(change);
      if (transaction.changes.push(change) === STREAMING_THRESHOLD)
        transaction.streamed = { run: this.#runs.openRun(), unwritten: [], last: change };
    }
    const written = extended?.flatMap(({ run, unwritten }) => run.append(unwritten.splice(0)) ?? []) ?? [];
    if (this.#bufferedBytes > this.#options.maxBytes) written.push(this.#spill());
    return written.length === 0 ? undefined : Promise.all(written).then(() => undefined);
  }

  /**
   * Returns the next transaction committed at or before `ts`, or undefined if there is none. All changes up to `ts`
   * must have been added. The caller must read a transaction to its end before requesting the next.
   */
  next(ts: Ts): ValueOrPromise<CommittedTransaction | undefined> {
    if (this.#isSpilling) return this.#enqueueDiskWork(() => undefined).then(() => this.next(ts));
    const { first } = this.#queue;
    const { head } = this.#runs;
    if (head !== undefined && (first === undefined || compareTransactions(head, first) <= 0))
      return head.commitTs > ts ? undefined : this.#readSpilledTransaction(head);
    if (first === undefined || first.commitTs > ts) return undefined;
    if (first.streamed !== undefined) return this.#readSpilledTransaction(first);
    const changes = this.#dequeueFirstTransaction(first);
    return new SmallTransaction(first, first.hasOrderRecords ? inRecordedOrder(changes) : changes, first.hasImages);
  }

  close(): Promise<void> {
    this.#pendingTransactions.clear();
    return this.#enqueueDiskWork(() => this.#runs.close());
  }

  #transactionOf({ startTs, commitTs }: TransactionTimestamps): PendingTransaction {
    const known = this.#pendingTransactions.get(startTs);
    if (known !== undefined) return known;
    const transaction: PendingTransaction = {
      startTs,
      commitTs,
      changes: [],
      hasImages: false,
      hasOrderRecords: false,
      streamed: undefined,
    };
    this.#pendingTransactions.set(startTs, transaction);
    this.#queue.add(transaction);
    return transaction;
  }

  /** Removes the first transaction from the queue and returns its changes in order. */
  #dequeueFirstTransaction(transaction: PendingTransaction): BufferedChange[] {
    this.#queue.shift();
    this.#pendingTransactions.delete(transaction.startTs);
    for (const change of transaction.changes) this.#bufferedBytes -= sizeOf(change);
    return transaction.changes.sort(compareInTransaction);
  }

  /** Like `#dequeueFirstTransaction`, for changes that are about to be spilled. */
  #takeForSpill(transaction: PendingTransaction): BufferedChange[] {
    const { streamed } = transaction;
    if (streamed !== undefined) void this.#enqueueDiskWork(() => streamed.run.finish());
    if (transaction.hasImages) this.#transactionsWithRowImages.add(transaction.startTs);
    if (transaction.hasOrderRecords) this.#transactionsWithWriteOrder.add(transaction.startTs);
    return this.#dequeueFirstTransaction(transaction);
  }

  #spill(): Promise<void> {
    const changes: BufferedChange[] = [];
    for (let { first } = this.#queue; first !== undefined; { first } = this.#queue) {
      for (const change of this.#takeForSpill(first)) changes.push(change);
    }
    this.#isSpilling = true;
    return this.#enqueueDiskWork(async () => {
      await this.#runs.add(changes);
      this.#isSpilling = false;
    });
  }

  /** Serializes access to the spill files, because one transaction may be read while others are being spilled. */
  #enqueueDiskWork<R>(work: () => ValueOrPromise<R>): Promise<R> {
    const done = this.#diskWork.then(work);
    this.#diskWork = done.then(() => undefined, reportIfBug);
    return done;
  }

  #spilledChangesOf(startTs: Ts): ChangeSource {
    let page: BufferedChange[] = [];
    let at = 0;
    const readPage = async (): Promise<BufferedChange | undefined> => {
      [page, at] = [[], 0];
      for (
        let { head } = this.#runs, bytes = 0;
        head?.startTs === startTs && bytes < SPILL_BLOCK_BYTES;
        { head } = this.#runs
      ) {
        page.push(head);
        bytes += sizeOf(head);
        const shifted = this.#runs.shift();
        if (isPromise(shifted)) await shifted;
      }
      return page[at++];
    };
    return () => (at < page.length ? page[at++] : this.#enqueueDiskWork(readPage));
  }

  /** Reads a transaction that is partly or wholly on disk. Any part still in memory is spilled first. */
  async #readSpilledTransaction({ startTs, commitTs }: TransactionTimestamps): Promise<CommittedTransaction> {
    const { first: rest } = this.#queue;
    if (rest?.startTs === startTs) {
      const changes = this.#takeForSpill(rest);
      await this.#enqueueDiskWork(() => this.#runs.add(changes));
    }
    const hasImages = this.#transactionsWithRowImages.delete(startTs);
    const hasOrderRecords = this.#transactionsWithWriteOrder.delete(startTs);
    const nextChange = this.#spilledChangesOf(startTs);
    const spill = { files: this.#options.files, maxBytes: this.#options.maxBytes / 4 };
    const known: BufferedChange[] = [];
    let bytes = 0;
    for (let change = await nextChange(); change !== undefined; change = await nextChange()) {
      known.push(change);
      bytes += sizeOf(change);
      if (bytes <= spill.maxBytes && (hasImages || hasOrderRecords || known.length < ITEMS_PER_PAGE)) continue;
      const first = known.values();
      let sorted: SortedChanges = { source: () => first.next().value ?? nextChange(), close: () => undefined };
      if (hasOrderRecords) sorted = await inRecordedOrderOnDisk(sorted.source, spill);
      if (hasImages) sorted = await expandLargeTransaction(sorted.source, spill);
      return largeTransaction({ startTs, commitTs }, sorted);
    }
    return new SmallTransaction({ startTs, commitTs }, hasOrderRecords ? inRecordedOrder(known) : known, hasImages);
  }
}

/** The number of changes converted per call, so that the caller can yield in between. */
const ITEMS_PER_PAGE = 1024;

class SmallTransaction implements CommittedTransaction {
  readonly startTs: Ts;
  readonly commitTs: Ts;
  /** The changes in statement order. */
  #changes: readonly BufferedChange[];
  readonly #hasRowImages: boolean;
  #nextIndex = 0;

  constructor({ startTs, commitTs }: TransactionTimestamps, changes: readonly BufferedChange[], hasImages: boolean) {
    this.startTs = startTs;
    this.commitTs = commitTs;
    this.#changes = changes;
    this.#hasRowImages = hasImages;
  }

  next(): readonly TransactionItem[] {
    const changes = this.#changes;
    while (this.#nextIndex < changes.length) {
      const first = this.#nextIndex;
      // With images, later changes depend on earlier ones, so all are converted at once.
      this.#nextIndex = this.#hasRowImages ? changes.length : first + ITEMS_PER_PAGE;
      const isWhole = first === 0 && this.#nextIndex >= changes.length;
      const items = expandChanges(isWhole ? changes : changes.slice(first, this.#nextIndex), this.#hasRowImages);
      if (items.length > 0) return items;
    }
    return [];
  }

  close(): void {
    this.#changes = [];
  }
}
