/**
 * Writes a large sorted run of index entries to stores that cannot ingest, such as TiKV. Each batch commits as a
 * transaction of its own. Its keys are adjacent, so it usually lies in one region, and batches commit concurrently.
 *
 * A transaction detects the changes after its start_ts, and no two may share one. The timestamps are therefore reserved
 * before the rows are read. A batch that conflicts, or finds none left, is derived again from the current rows.
 */

import type { Key, KvPair, Ts, ValueOrPromise } from '../../../base/index.ts';
import { FixedWidthPairs } from '../../../engine/index.ts';
import { type BulkWrite, type Reader, type Storage, TransactionError } from '../../../tikv-lite/index.ts';

/** A timestamp is reserved for this many entries. A batch of short entries has four times as many. */
const ENTRIES_PER_TIMESTAMP = 256;
/** A batch of this size that conflicts is left to the caller, who writes it row by row. */
const MIN_BATCH_ENTRIES = 4;

/** Returns those of the entries that their rows still have, as `reader` sees them, in the same order. */
export type EntryRefresher = (entries: readonly KvPair[], reader: Reader) => Promise<readonly KvPair[]>;

export class SortedRunWrite implements BulkWrite {
  readonly preferredPairs: number;
  /** The timestamp at which the caller reads the rows. */
  readonly readTs: Ts;
  readonly abort: () => void;
  readonly #storage: Storage;
  readonly #reserved: Ts[];
  readonly #refresh: EntryRefresher;

  static async begin(storage: Storage, entryCount: number, refresh: EntryRefresher): Promise<SortedRunWrite> {
    const length = Math.ceil(entryCount / ENTRIES_PER_TIMESTAMP);
    const reserved = await Promise.all(Array.from({ length }, async () => await storage.currentTs()));
    return new SortedRunWrite(storage, reserved, await storage.currentTs(), refresh);
  }

  private constructor(storage: Storage, reserved: Ts[], readTs: Ts, refresh: EntryRefresher) {
    this.readTs = readTs;
    this.preferredPairs = reserved.length * ENTRIES_PER_TIMESTAMP;
    this.#storage = storage;
    this.#reserved = reserved;
    this.#refresh = refresh;
    this.abort = storage.snapshot(reserved.reduce((least, ts) => (ts < least ? ts : least))).hold();
  }

  async write(given: readonly KvPair[] | FixedWidthPairs, areUnique: boolean): Promise<readonly Key[]> {
    const entries = given instanceof FixedWidthPairs ? given.toPairs() : given;
    const ts = this.#reserved.pop();
    const rejected = ts === undefined ? undefined : await this.#tryCommit(ts, entries, areUnique);
    return rejected ?? this.#writeRefreshed(entries, areUnique);
  }

  /** Halves the batch after each conflict. */
  async #writeRefreshed(outdated: readonly KvPair[], areUnique: boolean): Promise<readonly Key[]> {
    if (outdated.length <= MIN_BATCH_ENTRIES) return outdated.map(({ key }) => key);
    const ts = await this.#storage.currentTs();
    const entries = await this.#refresh(outdated, this.#storage.snapshot(ts));
    const rejected = await this.#tryCommit(ts, entries, areUnique);
    if (rejected !== undefined) return rejected;
    const half = entries.length >> 1;
    const first = await this.#writeRefreshed(entries.slice(0, half), areUnique);
    return first.concat(await this.#writeRefreshed(entries.slice(half), areUnique));
  }

  /** Returns the rejected keys, or undefined after a write conflict. */
  async #tryCommit(ts: Ts, entries: readonly KvPair[], areUnique: boolean): Promise<readonly Key[] | undefined> {
    const bulk = this.#storage.beginBulkWrite(ts);
    try {
      const rejected = await bulk.write(entries, areUnique);
      return (await commitsWithoutConflict(bulk.commit())) ? rejected : undefined;
    } finally {
      await bulk.abort();
    }
  }

  async commit(): Promise<void> {
    this.abort();
  }
}

/** Returns false if the commit met a write conflict. */
export async function commitsWithoutConflict(commit: ValueOrPromise<unknown>): Promise<boolean> {
  try {
    await commit;
    return true;
  } catch (error) {
    if (error instanceof TransactionError && error.kind === 'write-conflict') return false;
    throw error;
  }
}
