/**
 * Copies the rows of a table into another key range while they are written. Writers note in a third range which rows they
 * change; the copier catches up from these notes. So a row that does not fit the new form fails the copy, never its writer.
 *
 * A page of rows is read at one timestamp, of the time at which it is copied, and so it has all that was noted before. To catch
 * up, all noted rows that were copied already are taken out of the copy, then put in again as they are at the timestamp at which
 * the notes were read: then the copy is the table as of that time, and two rows with one key are duplicates indeed.
 */

import {
  type Key,
  type KeyRange,
  type KvPair,
  keyFromBytes,
  keyToBytes,
  nextKey,
  type TableId,
  type Ts,
  type YieldPoint,
} from '../../base/index.ts';
import {
  type Datum,
  type Handle,
  recordPrefix,
  recordRange,
  SqlError,
  sqlErrors,
  type TableInfo,
  type TimeZone,
} from '../../engine/index.ts';
import type { Snapshot, Storage, Transaction } from '../../tikv-lite/index.ts';
import { notedHandle, type TableCodec, tableCodec } from '../table/table-codec.ts';
import { TableWriter } from '../table/table-writer.ts';

const PAGE = 512;
const PAGE_BYTES = 8 << 20;
const TRANSACTION_BYTES = 256 << 20;
const MAX_OPEN = 3;
/** Pages after which all is committed and the position is told. */
const GROUP = 16;
const DUPLICATE = sqlErrors.dupEntry('', '').errno;

export interface CopyOptions {
  readonly storage: Storage;
  /** The table as writers have it, with `notesId`. */
  readonly from: TableInfo;
  readonly to: TableInfo;
  /** Where the handles of copied rows are kept, by their old ones; undefined: they keep them. */
  readonly handlesId: TableId | undefined;
  /** For rows that get hidden handles. */
  readonly firstRowId: bigint;
  readonly zone: TimeZone;
  /** `number`: of a row that was not copied before, whose warnings are told; else undefined. */
  map(row: readonly Datum[], number: number | undefined): Datum[];
  readonly yieldPoint: YieldPoint;
}

export class TableCopier {
  readonly #options: CopyOptions;
  readonly #source: TableCodec;
  readonly #target: TableWriter;
  readonly #notesId: TableId;
  /** Commits under way. */
  readonly #open = new Map<Transaction, Promise<void>>();
  #failure: { readonly error: unknown } | undefined;
  /** Rows below it are in the copy; undefined: all of them. */
  #position: Key | undefined;
  #rows = 0;
  #lastRowId: bigint;
  /** An earlier copier may have copied rows beyond the position that it told last. */
  readonly #isResumed: boolean;

  /** `position`: as `reached` told an earlier copier of the same rows; null: there was one, and it told nothing. */
  constructor(options: CopyOptions, position: string | null | undefined) {
    const { from, to } = options;
    if (from.notesId === undefined) throw new Error(`writers of ${from.name} note nothing`);
    this.#options = options;
    this.#source = tableCodec(from);
    this.#target = new TableWriter(to);
    this.#notesId = from.notesId;
    this.#lastRowId = options.firstRowId;
    this.#isResumed = position !== undefined;
    this.#position =
      typeof position === 'string' ? keyFromBytes(Buffer.from(position, 'hex')) : recordRange(from.id).start;
  }

  get rows(): number {
    return this.#rows;
  }

  get lastRowId(): bigint {
    return this.#lastRowId;
  }

  /**
   * Copies what is not copied yet. `reached` is called with what may be passed to a later copier. Throws what does not fit, 1062
   * among it.
   */
  async copy(reached: (position: string, rows: number) => Promise<void>): Promise<void> {
    const { end } = recordRange(this.#options.from.id);
    try {
      for (let pages = 1; this.#position !== undefined; pages++) {
        await this.#copyPage({ start: this.#position, end });
        await this.#options.yieldPoint();
        if (pages % GROUP !== 0 || this.#position === undefined) continue;
        await this.#settle();
        await reached(keyToBytes(this.#position).toString('hex'), this.#rows);
      }
    } finally {
      await Promise.all(this.#open.values());
    }
    await this.#settle();
  }

  async #copyPage(range: KeyRange): Promise<void> {
    // Before the timestamp: what commits in between is not there as of it.
    const behind = [...this.#open.keys()];
    const ts = await this.#options.storage.currentTs();
    const scanner = this.#options.storage.snapshot(ts).scan(range, { limit: PAGE });
    const page = firstOf(await scanner.next(PAGE));
    scanner.close();
    const last = page.at(-1);
    if (last === undefined) {
      this.#position = undefined;
      return;
    }
    const isCopied = !this.#isResumed && (await this.#append(ts, behind, page));
    this.#position = nextKey(last.key);
    if (!isCopied) {
      await this.#settle();
      await this.catchUp(page.map(({ key }) => this.#source.handleOf(key)));
    }
    this.#rows += page.length;
  }

  /** Writes rows that are not in the copy. False: a key of theirs is taken, perhaps by a row that has given it up since. */
  async #append(ts: Ts, behind: readonly Transaction[], page: readonly KvPair[]): Promise<boolean> {
    const transaction = this.#options.storage.begin(ts, {
      mode: 'optimistic',
      maxMemoryBytes: TRANSACTION_BYTES,
      behind,
    });
    try {
      let number = this.#rows;
      for (const { key, value } of page) await this.#put(transaction, this.#source.handleOf(key), value, ++number);
    } catch (error) {
      await transaction.rollback();
      if (error instanceof SqlError && error.errno === DUPLICATE) return false;
      throw error;
    }
    const committed = Promise.resolve(transaction.commit()).then(
      () => void this.#open.delete(transaction),
      (error: unknown) => {
        this.#failure ??= { error };
        this.#open.delete(transaction);
      },
    );
    this.#open.set(transaction, committed);
    while (this.#open.size > MAX_OPEN) await this.#open.values().next().value;
    return true;
  }

  /** `number`: of a row that was not copied before, whose warnings are told; else undefined. */
  async #put(transaction: Transaction, handle: Handle, value: Uint8Array, number: number | undefined): Promise<void> {
    const { map, zone, from, to, handlesId } = this.#options;
    const values = map(this.#source.rowDecoder().decode(handle, value, zone), number);
    const keepsRowId = isHidden(from) && isHidden(to);
    if (!keepsRowId && isHidden(to)) this.#lastRowId++;
    const copied = keepsRowId ? handle : this.#target.codec.handle(values, this.#lastRowId, zone);
    await this.#target.copy(transaction, { handle: copied, values }, zone);
    if (handlesId !== undefined) transaction.put(handleKey(handlesId, handle), Buffer.from(copied, 'latin1'));
  }

  async #settle(): Promise<void> {
    await Promise.all(this.#open.values());
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  /**
   * Makes the copied part the table as of now, with the rows `more` in it. Answers how many notes there were. Throws 1062 for
   * duplicates.
   */
  async catchUp(more: readonly Handle[] = []): Promise<number> {
    const snapshot = this.#options.storage.snapshot(await this.#options.storage.currentTs());
    for (let i = 0; i < more.length; i += PAGE) await this.#erase(more.slice(i, i + PAGE));
    for await (const { handles } of this.#noted(snapshot)) await this.#erase(handles);
    let notes = 0;
    for await (const { handles, keys } of this.#noted(snapshot)) {
      notes += keys.length;
      await this.#putAgain(snapshot, handles, keys);
    }
    // Those that were noted, too, are there by now, and are found so.
    for (let i = 0; i < more.length; i += PAGE) {
      await this.#erase(more.slice(i, i + PAGE));
      await this.#putAgain(snapshot, more.slice(i, i + PAGE), []);
    }
    return notes;
  }

  /** Rows of the copied part that have changed, in the order of their handles, with the notes of them and of others. */
  async *#noted(
    snapshot: Snapshot,
  ): AsyncGenerator<{ readonly handles: readonly Handle[]; readonly keys: readonly Key[] }> {
    const scanner = snapshot.scan(recordRange(this.#notesId), {});
    let last: Handle | undefined;
    try {
      for (;;) {
        const page = await scanner.next(PAGE);
        if (page.length === 0) return;
        const handles: Handle[] = [];
        for (const { key } of page) {
          const handle = notedHandle(this.#notesId, key);
          const isBelow = this.#position === undefined || this.#source.recordKey(handle) < this.#position;
          const isCopied = isBelow || this.#isResumed;
          if (isCopied && handle !== last) handles.push(handle);
          last = handle;
        }
        yield { handles, keys: page.map(({ key }) => key) };
        await this.#options.yieldPoint();
      }
    } finally {
      scanner.close();
    }
  }

  async #erase(handles: readonly Handle[]): Promise<void> {
    const { handlesId, zone } = this.#options;
    const { codec } = this.#target;
    await this.#transact(async (transaction) => {
      let copied: readonly Handle[] = handles;
      if (handlesId !== undefined) {
        const found = await transaction.batchGet(handles.map((handle) => handleKey(handlesId, handle)));
        copied = [...found.values()].map((value) => Buffer.from(value).toString('latin1'));
        for (const key of found.keys()) transaction.delete(key);
      }
      const rows = await transaction.batchGet(copied.map((handle) => codec.recordKey(handle)));
      for (const [key, value] of rows) {
        const handle = codec.handleOf(key);
        this.#target.erase(transaction, { handle, values: codec.rowDecoder().decode(handle, value, zone) }, zone);
      }
    });
  }

  /** As they are in `snapshot`; `keys` are notes that are done with it. */
  async #putAgain(snapshot: Snapshot, handles: readonly Handle[], keys: readonly Key[]): Promise<void> {
    const rows = await snapshot.batchGet(handles.map((handle) => this.#source.recordKey(handle)));
    await this.#transact(async (transaction) => {
      for (const handle of handles) {
        const value = rows.get(this.#source.recordKey(handle));
        if (value !== undefined) await this.#put(transaction, handle, value, undefined);
      }
      for (const key of keys) transaction.delete(key);
    });
  }

  async #transact(edit: (transaction: Transaction) => Promise<void>): Promise<void> {
    const { storage } = this.#options;
    const ts = await storage.currentTs();
    const transaction = storage.begin(ts, { mode: 'optimistic', maxMemoryBytes: TRANSACTION_BYTES });
    try {
      await edit(transaction);
      await transaction.commit();
    } catch (error) {
      await transaction.rollback();
      throw error;
    }
  }
}

/** As many as go into one transaction, one at least. */
function firstOf(page: readonly KvPair[]): readonly KvPair[] {
  let bytes = 0;
  const count = page.findIndex(({ value }, i) => {
    bytes += value.length;
    return i > 0 && bytes > PAGE_BYTES;
  });
  return count < 0 ? page : page.slice(0, count);
}

function handleKey(handlesId: TableId, handle: Handle): Key {
  return (recordPrefix(handlesId) + handle) as Key;
}

function isHidden(table: TableInfo): boolean {
  return !table.pkIsHandle && !table.isCommonHandle;
}
