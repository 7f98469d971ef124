/**
 * Entries for rows that are older than an index, written beside the writers of the table, which keep the index up themselves
 * since the change before ('write-only'). No row is locked for it:
 *
 * Rows are read in windows, in the order of their keys, each window at one timestamp; its entries are written in the order of
 * theirs, by transactions that began before that timestamp. If a row of the window has changed since, its writer has written the
 * entry, too (a delete counts), and the commit meets a write conflict: then the window is read again. A writer that comes later
 * commits later (`Transaction.shareKeys`). So what is in the index is true at every timestamp, and another row's entry under a
 * unique key is a duplicate.
 */

import { type Key, keyFromBytes, keyToBytes, nextKey, type Ts, type YieldPoint } from '../../base/index.ts';
import {
  type Datum,
  type Handle,
  type IndexCodec,
  type IndexInfo,
  recordRange,
  type TableInfo,
  type TimeZone,
} from '../../engine/index.ts';
import { type Snapshot, type Storage, TransactionError } from '../../tikv-lite/index.ts';
import { TableWriter } from '../table/table-writer.ts';

const WINDOW_ROWS = 2048;
const PAGE_ROWS = 128;
/** Entries of one transaction. */
const CHUNK = 512;
const TRANSACTION_BYTES = 64 << 20;
/** Windows become smaller where rows change all the time. */
const MIN_WINDOW_ROWS = 16;

export interface FillHost {
  readonly storage: Storage;
  readonly zone: TimeZone;
  /** Between pages: gives way, throws when the statement was killed. */
  readonly yieldPoint: YieldPoint;
  /** Rows below `position` are in the index; called after each window. */
  reached(position: string, rows: number): Promise<void> | undefined;
}

interface Entry {
  readonly key: Key;
  readonly value: Uint8Array;
  readonly distinct: boolean;
  readonly index: IndexCodec;
  readonly handle: Handle;
  readonly values: readonly Datum[];
}

interface Window {
  readonly entries: readonly Entry[];
  readonly rows: number;
  /** Where the next one starts; undefined at the end. */
  readonly next: Key | undefined;
}

/** Where a fill stands that `position` was reported of; the beginning without one. */
export function positionKey(position: string | undefined): Key | undefined {
  return position === undefined ? undefined : keyFromBytes(Buffer.from(position, 'hex'));
}

/** Answers the number of rows, those below `position` not counted. Throws 1062 where a unique index has duplicates. */
export async function fillIndexes(
  host: FillHost,
  table: TableInfo,
  indexes: readonly IndexInfo[],
  position: string | undefined,
): Promise<number> {
  const filler = new IndexFiller(host, table, indexes);
  const range = recordRange(table.id);
  let rows = 0;
  const finish = async ({ start, window, isWritten }: OpenWindow): Promise<void> => {
    if (!(await isWritten)) await filler.fillAgain({ start, end: window.next ?? range.end });
    rows += window.rows;
    if (window.next !== undefined) await host.reached(keyToBytes(window.next).toString('hex'), rows);
  };
  // A window is read while the one before it becomes durable.
  let open: OpenWindow | undefined;
  let from: Key | undefined = positionKey(position) ?? range.start;
  while (from !== undefined) {
    const next: OpenWindow = await filler.fill({ start: from, end: range.end }, WINDOW_ROWS);
    if (open !== undefined) await finish(open);
    open = next;
    from = next.window.next;
  }
  if (open !== undefined) await finish(open);
  return rows;
}

/** The same for the rows of a part of the table. */
export async function fillPart(
  host: FillHost,
  table: TableInfo,
  indexes: readonly IndexInfo[],
  range: { readonly start: Key; readonly end: Key },
): Promise<void> {
  await new IndexFiller(host, table, indexes).fillAgain(range);
}

interface OpenWindow {
  readonly start: Key;
  readonly window: Window;
  /** False: somebody changed rows of the window, which has to be read again. */
  readonly isWritten: Promise<boolean>;
}

class IndexFiller {
  readonly #host: FillHost;
  readonly #table: TableInfo;
  readonly #writer: TableWriter;
  readonly #indexes: readonly IndexCodec[];
  /** Columns that the entries are made of. */
  readonly #offsets: readonly number[];

  constructor(host: FillHost, table: TableInfo, indexes: readonly IndexInfo[]) {
    this.#host = host;
    this.#table = table;
    this.#writer = new TableWriter(table);
    this.#indexes = indexes.map((index) => this.#writer.codec.indexCodec(index));
    const used = this.#indexes.flatMap(({ columnOffsets }) => columnOffsets);
    this.#offsets = [...new Set(used)].sort((left, right) => left - right);
  }

  /** Fills a part in ever smaller windows, until nobody changes one in between. */
  async fillAgain(range: { readonly start: Key; readonly end: Key | undefined }): Promise<void> {
    let size = WINDOW_ROWS >> 1;
    for (let from: Key | undefined = range.start; from !== undefined; ) {
      const { window, isWritten }: OpenWindow = await this.fill({ start: from, end: range.end }, size);
      if (await isWritten) from = window.next;
      else size = Math.max(MIN_WINDOW_ROWS, size >> 1);
    }
  }

  /** Reads a window and begins to write its entries. */
  async fill(range: { readonly start: Key; readonly end: Key | undefined }, size: number): Promise<OpenWindow> {
    const { storage } = this.#host;
    const starts: Ts[] = [];
    const chunks = Math.ceil((size * this.#indexes.length) / CHUNK);
    for (let i = 0; i < chunks; i++) starts.push(await storage.currentTs());
    const snapshot = storage.snapshot(await storage.currentTs());
    const window = await this.#read(snapshot, range, size);
    await this.#refuseDuplicates(snapshot, window.entries);
    const commits: Promise<boolean>[] = [];
    try {
      for (let i = 0; i * CHUNK < window.entries.length; i++) {
        await this.#host.yieldPoint();
        const written = this.#write(starts[i] as Ts, window.entries.slice(i * CHUNK, (i + 1) * CHUNK));
        // It may fail while the next one is prepared; all of them are asked below.
        written.catch(() => undefined);
        commits.push(written);
      }
    } catch (error) {
      await Promise.allSettled(commits);
      throw error;
    }
    const isWritten = Promise.all(commits).then((written) => written.every(Boolean));
    // Whoever gives up before asking for it has a reason of its own.
    isWritten.catch(() => undefined);
    return { start: range.start, window, isWritten };
  }

  async #read(
    snapshot: Snapshot,
    range: { readonly start: Key; readonly end: Key | undefined },
    size: number,
  ): Promise<Window> {
    const { codec } = this.#writer;
    const decoder = codec.decoder(this.#offsets);
    const scanner = snapshot.scan(range, { limit: size });
    const entries: Entry[] = [];
    let rows = 0;
    let last: Key | undefined;
    let isOver = false;
    try {
      while (rows < size && !isOver) {
        const page = await scanner.next(Math.min(PAGE_ROWS, size - rows));
        isOver = page.length === 0;
        for (const { key, value } of page) {
          const handle = codec.handleOf(key);
          const read = decoder.decode(handle, value, this.#host.zone);
          const values: Datum[] = new Array(this.#table.columns.length).fill(null);
          for (let i = 0; i < this.#offsets.length; i++) values[this.#offsets[i] as number] = read[i] ?? null;
          for (const index of this.#indexes) {
            const entry = index.encode(values, handle, this.#host.zone);
            entries.push({ key: entry.key, value: entry.value, distinct: entry.distinct, index, handle, values });
          }
          last = key;
        }
        rows += page.length;
        await this.#host.yieldPoint();
      }
    } finally {
      scanner.close();
    }
    entries.sort((left, right) => (left.key < right.key ? -1 : left.key > right.key ? 1 : 0));
    return { entries, rows, next: isOver || last === undefined ? undefined : nextKey(last) };
  }

  async #refuseDuplicates(snapshot: Snapshot, entries: readonly Entry[]): Promise<void> {
    const distinct = entries.filter((entry) => entry.distinct);
    if (distinct.length === 0) return;
    for (let i = 1; i < distinct.length; i++) {
      if (distinct[i]?.key === distinct[i - 1]?.key) throw this.#duplicate(distinct[i] as Entry);
    }
    for (let i = 0; i < distinct.length; i += PAGE_ROWS) {
      const page = distinct.slice(i, i + PAGE_ROWS);
      const taken = await snapshot.batchGet(page.map(({ key }) => key));
      for (const entry of taken.size === 0 ? [] : page) {
        const value = taken.get(entry.key);
        if (value !== undefined && entry.index.decodeHandle(entry.key, value) !== entry.handle)
          throw this.#duplicate(entry);
      }
      await this.#host.yieldPoint();
    }
  }

  #duplicate({ handle, values, index }: Entry): Error {
    return this.#writer.dupEntry({ handle, values }, index);
  }

  /** False: somebody was faster. */
  async #write(startTs: Ts, entries: readonly Entry[]): Promise<boolean> {
    const transaction = this.#host.storage.begin(startTs, { mode: 'optimistic', maxMemoryBytes: TRANSACTION_BYTES });
    for (const { key, value } of entries) transaction.put(key, value);
    try {
      await transaction.commit();
      return true;
    } catch (error) {
      await transaction.rollback();
      if (error instanceof TransactionError && error.kind === 'write-conflict') return false;
      throw error;
    }
  }
}
