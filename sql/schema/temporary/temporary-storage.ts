/**
 * An in-memory `Storage` for the temporary tables of one session. Writes change the tree immediately and record the old
 * value in the transaction's undo journal. There are no locks, versions or conflicts. Scans are not isolated from
 * writes, so statements must finish reading before they write.
 */

import { type Key, type KeyRange, type KvPair, NO_TS, type Ts } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import {
  type BulkWrite,
  type BulkWriteOptions,
  type Checkpoint,
  endOf,
  type KeyTree,
  type LockOptions,
  type LockResult,
  newKeyTree,
  type Reader,
  type Scanner,
  type ScanOptions,
  type Snapshot,
  type StatementOrder,
  type Storage,
  type Transaction,
  TransactionalBulkWrite,
  TransactionError,
  type TransactionOptions,
} from '../../../tikv-lite/index.ts';

/** The approximate overhead of a pair in bytes. */
const ENTRY_OVERHEAD_BYTES = 64;

/** The memory limit for the temporary tables of all sessions together (temptable_max_ram). */
export interface MemoryQuota {
  usedBytes: number;
  readonly limitBytes: () => number;
}

type Tree = KeyTree<Uint8Array>;

function sizeOf(key: Key, value: Uint8Array | undefined): number {
  return value === undefined ? 0 : ENTRY_OVERHEAD_BYTES + key.length + value.length;
}

class TreeScanner implements Scanner {
  readonly #tree: Tree;
  readonly #range: KeyRange;
  readonly #reverse: boolean;
  /** The last key returned. */
  #lastKey: Key | undefined;
  #isClosed = false;

  constructor(tree: Tree, range: KeyRange, reverse: boolean) {
    this.#tree = tree;
    this.#range = range;
    this.#reverse = reverse;
  }

  next(maxPairs: number): readonly KvPair[] {
    const pairs: KvPair[] = [];
    if (this.#isClosed) return pairs;
    for (const [key, value] of this.#remainingEntries()) {
      if (!this.#isInRange(key)) break;
      if (key === this.#lastKey) continue;
      pairs.push({ key, value });
      if (pairs.length >= maxPairs) break;
    }
    this.#lastKey = pairs.at(-1)?.key ?? this.#lastKey;
    return pairs;
  }

  /** Returns the entries from the last key on, including that key if it still exists. */
  #remainingEntries(): Iterable<[Key, Uint8Array]> {
    if (!this.#reverse) return this.#tree.entries(this.#lastKey ?? this.#range.start);
    return this.#tree.entriesReversed(this.#lastKey ?? endOf(this.#range), undefined, true);
  }

  #isInRange(key: Key): boolean {
    return this.#reverse ? key >= this.#range.start : key < endOf(this.#range);
  }

  close(): void {
    this.#isClosed = true;
  }
}

class TreeReader implements Reader {
  readonly #tree: Tree;

  constructor(tree: Tree) {
    this.#tree = tree;
  }

  get(key: Key): Uint8Array | undefined {
    return this.#tree.get(key);
  }

  batchGet(keys: readonly Key[]): Map<Key, Uint8Array> {
    const found = new Map<Key, Uint8Array>();
    for (const key of keys) {
      const value = this.#tree.get(key);
      if (value !== undefined) found.set(key, value);
    }
    return found;
  }

  scan(range: KeyRange, { reverse = false }: ScanOptions): Scanner {
    return new TreeScanner(this.#tree, range, reverse);
  }
}

export class TemporaryStorage implements Storage {
  readonly #tree: Tree = newKeyTree<Uint8Array>();
  readonly #quota: MemoryQuota;
  /** The table that a key belongs to, for messages. */
  nameOf: (key: Key) => string = () => '';
  #usedBytes = 0;
  #ts = NO_TS as bigint;

  constructor(quota: MemoryQuota) {
    this.#quota = quota;
  }

  currentTs(): Ts {
    this.#ts += 1n;
    return this.#ts as Ts;
  }

  snapshot(ts: Ts): Snapshot {
    return Object.assign(new TreeReader(this.#tree), { ts, hold: () => () => undefined });
  }

  begin(startTs: Ts, { mode }: Pick<TransactionOptions, 'mode'>): TemporaryTransaction {
    return new TemporaryTransaction(this, this.#tree, startTs, mode);
  }

  getLatest(key: Key): Uint8Array | undefined {
    return this.#tree.get(key);
  }

  beginBulkWrite(ts: Ts, options?: BulkWriteOptions): BulkWrite {
    return new TransactionalBulkWrite(this, ts, options);
  }

  async destroyRange(range: KeyRange): Promise<void> {
    for (const key of [...this.#keys(range)]) this.replace(key, undefined);
  }

  count(range: KeyRange): number {
    let count = 0;
    for (const _ of this.#keys(range)) count++;
    return count;
  }

  *#keys(range: KeyRange): Generator<Key> {
    for (const [key] of this.#tree.entries(range.start)) {
      if (key >= endOf(range)) return;
      yield key;
    }
  }

  async close(): Promise<void> {
    this.#tree.clear();
    this.#quota.usedBytes -= this.#usedBytes;
    this.#usedBytes = 0;
  }

  /** Sets or deletes a key and returns its previous value. Throws 1114 if the quota is exceeded. */
  replace(key: Key, value: Uint8Array | undefined): Uint8Array | undefined {
    const before = this.#tree.get(key);
    const grownBytes = sizeOf(key, value) - sizeOf(key, before);
    if (grownBytes > 0 && this.#quota.usedBytes + grownBytes > this.#quota.limitBytes())
      throw sqlErrors.recordFileFull(this.nameOf(key));
    this.#set(key, value, grownBytes);
    return before;
  }

  /** Restores a previous value, regardless of the quota. */
  restore(key: Key, before: Uint8Array | undefined): void {
    this.#set(key, before, sizeOf(key, before) - sizeOf(key, this.#tree.get(key)));
  }

  #set(key: Key, value: Uint8Array | undefined, grownBytes: number): void {
    if (value === undefined) this.#tree.delete(key);
    else this.#tree.set(key, value);
    this.#usedBytes += grownBytes;
    this.#quota.usedBytes += grownBytes;
  }
}

interface UndoEntry {
  readonly key: Key;
  readonly before: Uint8Array | undefined;
}

export class TemporaryTransaction extends TreeReader implements Transaction {
  readonly startTs: Ts;
  readonly mode: Transaction['mode'];
  readonly #storage: TemporaryStorage;
  #undoLog: UndoEntry[] = [];

  constructor(storage: TemporaryStorage, tree: Tree, startTs: Ts, mode: Transaction['mode']) {
    super(tree);
    this.#storage = storage;
    this.startTs = startTs;
    this.mode = mode;
  }

  get isDirty(): boolean {
    return this.#undoLog.length > 0;
  }

  get sizeBytes(): number {
    return this.#undoLog.reduce((sum, { key, before }) => sum + key.length + (before?.length ?? 0), 0);
  }

  currentReader(): Reader {
    return this;
  }

  /** The order is irrelevant, because these changes are not written to the binlog. */
  beginStatement(): StatementOrder {
    return 0;
  }

  nextWriteSequence(): StatementOrder {
    return 0;
  }

  put(key: Key, value: Uint8Array): undefined {
    this.#undoLog.push({ key, before: this.#storage.replace(key, value) });
  }

  insert(key: Key, value: Uint8Array): void {
    if (this.#storage.getLatest(key) !== undefined) throw keyExistsError(key);
    this.put(key, value);
  }

  delete(key: Key): undefined {
    this.#undoLog.push({ key, before: this.#storage.replace(key, undefined) });
  }

  /** Nothing is buffered, because writes are applied immediately. */
  buffered(): undefined {
    return undefined;
  }

  lockKeys(keys: readonly Key[], { shouldNotExist, returnValues, onlyIfExists }: LockOptions): LockResult {
    const values = new Map<Key, Uint8Array>();
    for (const key of keys) {
      const value = this.#storage.getLatest(key);
      if (value === undefined) continue;
      if (shouldNotExist === true) throw keyExistsError(key);
      if (returnValues === true) values.set(key, value);
    }
    return { locked: onlyIfExists === true ? keys.filter((key) => values.has(key)) : keys, values };
  }

  checkpoint(): Checkpoint {
    return this.#undoLog.length as Checkpoint;
  }

  rollbackTo(checkpoint: Checkpoint): void {
    for (const { key, before } of this.#undoLog.splice(checkpoint).reverse()) this.#storage.restore(key, before);
  }

  commit(): { readonly commitTs: Ts } {
    this.#undoLog = [];
    return { commitTs: this.#storage.currentTs() };
  }

  rollback(): void {
    this.rollbackTo(0 as Checkpoint);
  }
}

function keyExistsError(key: Key): TransactionError {
  return new TransactionError('key-exists', 'the key exists', key);
}
