/**
 * Assembles committed changes from the rows of TiKV's change feed, for one registration. TiKV sends the value and the
 * old value of a key when it is prewritten, and later a commit or a rollback without them. Only one-phase commits and
 * the versions found by the incremental scan arrive complete.
 *
 * Normally a change is delivered when its commit arrives. In two cases all remaining rows of a transaction are instead
 * delivered together, when the resolved ts reaches its commit_ts:
 *
 * - The commit arrived during the incremental scan, so it may have overtaken the prewrite.
 * - The prewrites were spilled to disk, because the subscription had too many in memory.
 */

import {
  defined,
  type Key,
  NO_TS,
  partOf,
  type RecordOrder,
  readBinary,
  reportIfBug,
  SortedRuns,
  type TemporaryFiles,
  type Timers,
  type Ts,
  type ValueOrPromise,
  writeBinary,
  yieldNow,
} from '../../base/index.ts';
import type { CommittedChange } from './change-feed.ts';
import { MAX_BATCH_BYTES, MAX_BATCH_CHANGES } from './limits.ts';
import type { FeedRow } from './region-feed.ts';

type Prewrite = Pick<FeedRow, 'key' | 'value' | 'oldValue' | 'generation'>;

/** The approximate memory overhead of a prewrite. */
const ROW_OVERHEAD = 200;

/** The memory that the prewrites of all registrations of a subscription share. */
export class PrewriteMemory {
  readonly #maxBytes: number;
  readonly #files: TemporaryFiles | undefined;
  readonly #holders = new Set<PendingTransaction>();
  #bytes = 0;

  constructor(maxBytes: number, files: TemporaryFiles | undefined) {
    this.#maxBytes = maxBytes;
    this.#files = files;
  }

  /** Records that the memory use of a transaction has changed by `bytes`. */
  adjustUsage(transaction: PendingTransaction, bytes: number): void {
    this.#bytes += bytes;
    if (transaction.memoryBytes > 0) this.#holders.add(transaction);
    else this.#holders.delete(transaction);
  }

  /** Above the limit, spills the largest transactions until half of the memory is free, and returns the writes. */
  spillIfFull(): readonly Promise<void>[] {
    if (this.#bytes <= this.#maxBytes) return [];
    if (this.#files === undefined)
      throw new Error(`uncommitted changes exceed ${this.#maxBytes} bytes, and there is no directory to spill them to`);
    const writes: Promise<void>[] = [];
    for (const transaction of [...this.#holders].sort((a, b) => b.memoryBytes - a.memoryBytes)) {
      writes.push(transaction.spill(this.#files));
      if (this.#bytes <= this.#maxBytes / 2) break;
    }
    return writes;
  }
}

export class PendingRows {
  readonly #memory: PrewriteMemory;
  readonly #transactions = new Map<Ts, PendingTransaction>();
  #isInitialized = false;

  constructor(memory: PrewriteMemory) {
    this.#memory = memory;
  }

  /** The largest start_ts among the transactions with undelivered rows, or NO_TS. */
  get newestStartTs(): Ts {
    let newest = NO_TS;
    for (const startTs of this.#transactions.keys()) if (startTs > newest) newest = startTs;
    return newest;
  }

  /** Returns the change that the row completes, if any. Throws if a commit has no prewrite. */
  take(row: FeedRow): CommittedChange | undefined {
    switch (row.type) {
      case 'committed':
        return row;
      case 'prewrite':
        this.#transactionOf(row).add(row);
        return undefined;
      case 'commit':
        return this.#commit(row);
      case 'rollback':
        this.#rollBack(row);
        return undefined;
    }
  }

  /** Called at the end of the incremental scan. No prewrite arrives after its commit or rollback from now on. */
  markInitialized(): void {
    this.#isInitialized = true;
    for (const transaction of this.#transactions.values()) this.#dropIfFinished(transaction);
  }

  /** Yields the transactions committed at or below `ts` that have undelivered rows. The caller delivers and closes them. */
  *takeCommitted(ts: Ts): Generator<PendingTransaction> {
    for (const [startTs, transaction] of this.#transactions) {
      if (transaction.commitTs === undefined || transaction.commitTs > ts) continue;
      this.#transactions.delete(startTs);
      transaction.excludeFromSpilling();
      yield transaction;
    }
  }

  close(): void {
    for (const transaction of this.#transactions.values()) transaction.close();
    this.#transactions.clear();
  }

  #transactionOf({ startTs }: FeedRow): PendingTransaction {
    let transaction = this.#transactions.get(startTs);
    if (transaction === undefined) {
      transaction = new PendingTransaction(startTs, this.#memory);
      this.#transactions.set(startTs, transaction);
    }
    return transaction;
  }

  #commit(row: FeedRow): CommittedChange | undefined {
    const transaction = this.#transactionOf(row);
    if (!this.#isInitialized || transaction.isSpilled) {
      transaction.commitTs = row.commitTs;
      if (this.#isInitialized) transaction.spilledCommits++;
      return undefined;
    }
    const prewrite = transaction.remove(row.key);
    if (prewrite === undefined) throw missingPrewriteError(row.startTs);
    this.#dropIfFinished(transaction);
    return toCommittedChange(prewrite, row);
  }

  /**
   * A single key cannot be removed from a spill file or from a scan that is still running, so there a rollback counts
   * for the whole transaction. If that transaction commits nevertheless, the missing prewrites are detected.
   */
  #rollBack(row: FeedRow): void {
    const transaction = this.#transactionOf(row);
    if (this.#isInitialized && !transaction.isSpilled) transaction.remove(row.key);
    else transaction.isRolledBack = true;
    if (this.#isInitialized) this.#dropIfFinished(transaction);
  }

  #dropIfFinished(transaction: PendingTransaction): void {
    const isEmpty = transaction.memoryBytes === 0 && !transaction.isSpilled;
    if (!isEmpty && !(transaction.isRolledBack && transaction.commitTs === undefined)) return;
    this.#transactions.delete(transaction.startTs);
    transaction.close();
  }
}

/** The undelivered prewrites of one transaction in one region. */
export class PendingTransaction {
  readonly startTs: Ts;
  /** Set by a commit that could not be matched at once. The remaining rows are then due at this timestamp. */
  commitTs: Ts | undefined;
  isRolledBack = false;
  /** The number of commits that arrived for spilled prewrites. */
  spilledCommits = 0;
  memoryBytes = 0;
  readonly #memory: PrewriteMemory;
  readonly #prewrites = new Map<Key, Prewrite>();
  #spilled: SortedRuns<Prewrite> | undefined;
  #spillWrite: Promise<void> = Promise.resolve();

  constructor(startTs: Ts, memory: PrewriteMemory) {
    this.startTs = startTs;
    this.#memory = memory;
  }

  get isSpilled(): boolean {
    return this.#spilled !== undefined;
  }

  add({ key, value, oldValue, generation }: Prewrite): void {
    // The bytes are copied, so that they do not keep the whole message in memory.
    const prewrite = {
      key,
      value: value && Buffer.from(value),
      oldValue: oldValue && Buffer.from(oldValue),
      generation,
    };
    const kept = choosePrewrite(this.remove(key), prewrite);
    this.#prewrites.set(key, kept);
    this.#addMemoryUsage(sizeOf(kept));
  }

  remove(key: Key): Prewrite | undefined {
    const prewrite = this.#prewrites.get(key);
    if (prewrite === undefined) return undefined;
    this.#prewrites.delete(key);
    this.#addMemoryUsage(-sizeOf(prewrite));
    return prewrite;
  }

  spill(files: TemporaryFiles): Promise<void> {
    this.#spilled ??= new SortedRuns(files, PREWRITE_KEY_ORDER, { isContinuous: false });
    const spilled = this.#spilled;
    const run = this.#sortedPrewrites();
    this.#prewrites.clear();
    this.excludeFromSpilling();
    this.#spillWrite = this.#spillWrite.then(() => spilled.write(run));
    return this.#spillWrite;
  }

  /** Stops counting the prewrites in memory, so that they are not spilled. */
  excludeFromSpilling(): void {
    this.#addMemoryUsage(-this.memoryBytes);
  }

  /** Delivers each key once. `commitTs` must be known. Rejects if a commit had no prewrite. */
  async deliver(take: (changes: readonly CommittedChange[]) => ValueOrPromise<void>, timers: Timers): Promise<void> {
    const times = { startTs: this.startTs, commitTs: defined(this.commitTs, 'only committed changes are delivered') };
    let page: CommittedChange[] = [];
    let pageBytes = 0;
    let count = 0;
    for await (const prewrite of this.#spilled === undefined
      ? this.#sortedPrewrites()
      : this.#mergeWithSpilled(this.#spilled)) {
      count++;
      page.push(toCommittedChange(prewrite, times));
      pageBytes += sizeOf(prewrite);
      if (page.length < MAX_BATCH_CHANGES && pageBytes < MAX_BATCH_BYTES) continue;
      await take(page);
      await yieldNow(timers);
      [page, pageBytes] = [[], 0];
    }
    if (count < this.spilledCommits) throw missingPrewriteError(this.startTs);
    if (page.length > 0) await take(page);
  }

  close(): void {
    this.#prewrites.clear();
    this.excludeFromSpilling();
    const spilled = this.#spilled;
    if (spilled === undefined) return;
    // A failed write has been reported by `spill`, and a file that cannot be removed is deleted at the next start.
    this.#spillWrite
      .catch(reportIfBug)
      .then(() => spilled.close())
      .catch(reportIfBug);
  }

  async *#mergeWithSpilled(spilled: SortedRuns<Prewrite>): AsyncGenerator<Prewrite> {
    await this.#spillWrite;
    await spilled.add(this.#sortedPrewrites());
    let last: Prewrite | undefined;
    for (let { head } = spilled; head !== undefined; { head } = spilled) {
      if (last !== undefined && last.key !== head.key) yield last;
      last = choosePrewrite(last?.key === head.key ? last : undefined, head);
      await spilled.shift();
    }
    if (last !== undefined) yield last;
  }

  #sortedPrewrites(): Prewrite[] {
    return [...this.#prewrites.values()].sort(PREWRITE_KEY_ORDER.compare);
  }

  #addMemoryUsage(bytes: number): void {
    this.memoryBytes += bytes;
    this.#memory.adjustUsage(this, bytes);
  }
}

/**
 * Chooses between two prewrites of one key. A pipelined transaction may write a key again with a higher generation. A
 * heartbeat rewrites the primary lock, which TiKV may send as a prewrite without the value.
 */
function choosePrewrite(earlier: Prewrite | undefined, later: Prewrite): Prewrite {
  if (earlier === undefined) return later;
  if (earlier.generation !== later.generation) return earlier.generation > later.generation ? earlier : later;
  return earlier.value?.length === 0 ? later : earlier;
}

function toCommittedChange(
  { key, value, oldValue }: Prewrite,
  { startTs, commitTs }: Pick<CommittedChange, 'startTs' | 'commitTs'>,
): CommittedChange {
  return { key, startTs, commitTs, value, oldValue, order: undefined };
}

function missingPrewriteError(startTs: Ts): Error {
  return new Error(`the change feed sent a commit of transaction ${startTs} without its prewrite`);
}

function sizeOf({ key, value, oldValue }: Prewrite): number {
  return ROW_OVERHEAD + key.length + (value?.length ?? 0) + (oldValue?.length ?? 0);
}

/** generation(8), key length(4), value length plus one or 0 for a deletion(4), key, value, old value */
const SPILL_HEADER_BYTES = 16;

const PREWRITE_KEY_ORDER: RecordOrder<Prewrite> = {
  compare: ({ key: left }, { key: right }) => (left < right ? -1 : Number(left > right)),
  encodedSize: ({ key, value, oldValue }) =>
    SPILL_HEADER_BYTES + key.length + (value?.length ?? 0) + (oldValue?.length ?? 0),
  encode({ key, value, oldValue, generation }, bytes, view, at) {
    view.setFloat64(at, generation);
    view.setUint32(at + 8, key.length);
    view.setUint32(at + 12, value === undefined ? 0 : value.length + 1);
    const keyEnd = at + SPILL_HEADER_BYTES + writeBinary(bytes, at + SPILL_HEADER_BYTES, key);
    if (value !== undefined) bytes.set(value, keyEnd);
    if (oldValue !== undefined) bytes.set(oldValue, keyEnd + (value?.length ?? 0));
  },
  decode(bytes, view, at, end) {
    const keyEnd = at + SPILL_HEADER_BYTES + view.getUint32(at + 8);
    const valueLength = view.getUint32(at + 12);
    const valueEnd = keyEnd + Math.max(0, valueLength - 1);
    return {
      generation: view.getFloat64(at),
      key: readBinary(bytes, at + SPILL_HEADER_BYTES, keyEnd) as Key,
      value: valueLength === 0 ? undefined : partOf(bytes, keyEnd, valueEnd),
      // TiKV does not distinguish an empty old value from a missing one.
      oldValue: valueEnd === end ? undefined : partOf(bytes, valueEnd, end),
    };
  },
};
