/**
 * Committed keys come in any order and from many regions; whole transactions leave, by (commit_ts, start_ts), as far as the
 * feed says that nothing is missing. What is much waits on disk: one large transaction as well as many small ones that a
 * region holds up.
 */

import { PassingMap, type TemporaryFiles, type Ts, type ValueOrPromise } from '../../base/index.ts';
import { isBinlogImage } from '../../sql/index.ts';
import type { CommittedChange } from '../../tikv-lite/index.ts';
import type { CommittedTransaction, TransactionItem } from './committed-transaction.ts';
import {
  compareChanges,
  compareInTransaction,
  compareTransactions,
  decodeGathered,
  encodeGathered,
  type GatheredChange,
  gathered,
  type TransactionName,
} from './gathered-change.ts';
import { unfold } from './images.ts';
import { type ChangeSource, LargeTransaction, sizeOf, unfoldLarge } from './large-transaction.ts';
import { SortedRuns } from './sorted-runs.ts';
import { TransactionQueue } from './transaction-queue.ts';

export interface MergeOptions {
  readonly files: TemporaryFiles;
  /** What may wait in memory. */
  readonly maxBytes: number;
}

/** The changes of a transaction that are in memory. */
export interface Gathering extends TransactionName {
  readonly changes: GatheredChange[];
  hasImages: boolean;
}

export class TransactionMerge {
  readonly #options: MergeOptions;
  readonly #queue = new TransactionQueue<Gathering>(compareTransactions);
  readonly #open = new PassingMap<Ts, Gathering>();
  readonly #runs: SortedRuns<GatheredChange>;
  /** Transactions on disk that changed a row more than once. */
  readonly #withImages = new Set<Ts>();
  #bytes = 0;
  #diskWork: Promise<void> = Promise.resolve();
  /** What was in memory is neither there nor on disk yet. */
  #isPuttingAside = false;

  constructor(options: MergeOptions) {
    this.#options = options;
    this.#runs = new SortedRuns(options.files, {
      compare: compareChanges,
      encode: encodeGathered,
      decode: decodeGathered,
    });
  }

  /** A promise while memory is made free: nothing else is to be added then. */
  add(changes: readonly CommittedChange[]): ValueOrPromise<void> {
    for (const committed of changes) {
      const change = gathered(committed);
      const transaction = this.#transactionOf(change);
      transaction.changes.push(change);
      if (change.isNote && isBinlogImage(change.key)) transaction.hasImages = true;
      this.#bytes += sizeOf(change);
    }
    return this.#bytes > this.#options.maxBytes ? this.#putAside() : undefined;
  }

  /**
   * The next transaction committed at or below `ts`, of which every change was added; undefined when there is none. It is
   * read to its end before the next one is asked for.
   */
  next(ts: Ts): ValueOrPromise<CommittedTransaction | undefined> {
    if (this.#isPuttingAside) return this.#onDisk(() => undefined).then(() => this.next(ts));
    const { first } = this.#queue;
    const { head } = this.#runs;
    if (head !== undefined && (first === undefined || compareTransactions(head, first) <= 0))
      return head.commitTs > ts ? undefined : this.#fromDisk(head);
    if (first === undefined || first.commitTs > ts) return undefined;
    return new SmallTransaction(first, this.#takeFirst(first), first.hasImages);
  }

  close(): Promise<void> {
    this.#open.clear();
    return this.#onDisk(() => this.#runs.close());
  }

  #transactionOf({ startTs, commitTs }: TransactionName): Gathering {
    const known = this.#open.get(startTs);
    if (known !== undefined) return known;
    const transaction: Gathering = { startTs, commitTs, changes: [], hasImages: false };
    this.#open.set(startTs, transaction);
    this.#queue.add(transaction);
    return transaction;
  }

  /** Its changes by order. */
  #takeFirst(transaction: Gathering): GatheredChange[] {
    this.#queue.shift();
    this.#open.delete(transaction.startTs);
    for (const change of transaction.changes) this.#bytes -= sizeOf(change);
    return transaction.changes.sort(compareInTransaction);
  }

  #putAside(): Promise<void> {
    const changes: GatheredChange[] = [];
    for (let { first } = this.#queue; first !== undefined; { first } = this.#queue) {
      if (first.hasImages) this.#withImages.add(first.startTs);
      for (const change of this.#takeFirst(first)) changes.push(change);
    }
    this.#isPuttingAside = true;
    return this.#onDisk(async () => {
      await this.#runs.add(changes);
      this.#isPuttingAside = false;
    });
  }

  /** The runs are used by one at a time: a transaction is read while others are put aside. */
  #onDisk<R>(work: () => ValueOrPromise<R>): Promise<R> {
    const done = this.#diskWork.then(work);
    this.#diskWork = done.then(
      () => undefined,
      () => undefined,
    );
    return done;
  }

  /** A transaction of which some, or all, lies on disk; the rest goes there, too. */
  async #fromDisk({ startTs, commitTs }: TransactionName): Promise<CommittedTransaction> {
    const { first: rest } = this.#queue;
    if (rest?.startTs === startTs) {
      if (rest.hasImages) this.#withImages.add(startTs);
      const changes = this.#takeFirst(rest);
      await this.#onDisk(() => this.#runs.add(changes));
    }
    const hasImages = this.#withImages.delete(startTs);
    const nextChange = (): Promise<GatheredChange | undefined> =>
      this.#onDisk(async () => {
        const { head } = this.#runs;
        if (head?.startTs !== startTs) return undefined;
        await this.#runs.shift();
        return head;
      });
    const { files, maxBytes } = this.#options;
    const known: GatheredChange[] = [];
    let bytes = 0;
    for (let change = await nextChange(); change !== undefined; change = await nextChange()) {
      known.push(change);
      bytes += sizeOf(change);
      if (bytes <= maxBytes / 4) continue;
      const first = known.values();
      const source: ChangeSource = () => first.next().value ?? nextChange();
      if (!hasImages) return new LargeTransaction({ startTs, commitTs }, source);
      const unfolded = await unfoldLarge(source, files, maxBytes / 4);
      return new LargeTransaction({ startTs, commitTs }, unfolded.source, unfolded.close);
    }
    return new SmallTransaction({ startTs, commitTs }, known, hasImages);
  }
}

/** Changes that are unfolded at once: whoever reads them gives others their turn in between. */
const PAGE = 1024;

class SmallTransaction implements CommittedTransaction {
  readonly startTs: Ts;
  readonly commitTs: Ts;
  /** By order. */
  #changes: readonly GatheredChange[];
  readonly #hasImages: boolean;
  #next = 0;

  constructor({ startTs, commitTs }: TransactionName, changes: readonly GatheredChange[], hasImages: boolean) {
    this.startTs = startTs;
    this.commitTs = commitTs;
    this.#changes = changes;
    this.#hasImages = hasImages;
  }

  next(): readonly TransactionItem[] {
    const changes = this.#changes;
    while (this.#next < changes.length) {
      const first = this.#next;
      // Images tell what later changes of the same rows begin with.
      this.#next = this.#hasImages ? changes.length : first + PAGE;
      const isWhole = first === 0 && this.#next >= changes.length;
      const items = unfold(isWhole ? changes : changes.slice(first, this.#next), this.#hasImages);
      if (items.length > 0) return items;
    }
    return [];
  }

  close(): void {
    this.#changes = [];
  }
}
