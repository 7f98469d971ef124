/** A `PairStore` in IndexedDB, with one record for each pair. The version of the IndexedDB database is the format. */

import type { Key, KeyRange, KvPair } from '../../ids.ts';
import { DiskError } from '../env.ts';
import type { PairChange, PairStore } from '../site.ts';
import { storageUnavailable } from '../unavailable.ts';

/** These are the parts of IndexedDB that this file uses, because the project is compiled without the DOM's types. */
interface Request<T> {
  readonly result: T;
  readonly error: Error | null;
  addEventListener(type: 'success' | 'error' | 'upgradeneeded', listener: () => void): void;
}

interface ObjectStore {
  put(value: ArrayBufferLike, key: Key): void;
  delete(keys: unknown): void;
  getAll(range: unknown, count: number): Request<ArrayBuffer[]>;
  getAllKeys(range: unknown, count: number): Request<Key[]>;
}

interface Transaction {
  readonly error: Error | null;
  objectStore(name: string): ObjectStore;
  commit(): void;
  abort(): void;
  addEventListener(type: 'complete' | 'abort', listener: () => void): void;
}

interface Database {
  createObjectStore(name: string): void;
  transaction(name: string, mode?: 'readwrite', options?: { readonly durability: 'strict' }): Transaction;
  close(): void;
  addEventListener(type: 'versionchange', listener: () => void): void;
}

declare const indexedDB: { open(name: string, version: number): Request<Database> };
declare const IDBKeyRange: {
  lowerBound(lower: string, isOpen?: boolean): unknown;
  bound(lower: string, upper: string, isLowerOpen: boolean, isUpperOpen: boolean): unknown;
};

const OBJECT_STORE = 'pairs';
const LOAD_PAGE_PAIRS = 4096;

function resultOf<T>(request: Request<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    request.addEventListener('success', () => resolve(request.result));
    request.addEventListener('error', () => reject(request.error));
  });
}

function diskErrorOf(error: unknown): DiskError {
  const { name, message } = Object(error) as Error;
  if (name === 'QuotaExceededError') return new DiskError('ENOSPC', "IndexedDB: the site's storage quota is used up");
  if (name === 'InvalidStateError') return new DiskError('EIO', 'IndexedDB: the database was deleted or closed');
  return new DiskError('EIO', `IndexedDB: ${name}: ${message}`);
}

function keyRangeOf({ start, end }: KeyRange): unknown {
  return end === undefined ? IDBKeyRange.lowerBound(start) : IDBKeyRange.bound(start, end, false, true);
}

function apply(store: ObjectStore, change: PairChange): void {
  // IndexedDB would store the whole buffer of a view.
  if (change.kind === 'put') store.put(new Uint8Array(change.value).buffer, change.key);
  else store.delete(change.kind === 'delete' ? change.key : keyRangeOf(change.range));
}

class IndexedDbStore implements PairStore {
  readonly #database: Database;

  constructor(database: Database) {
    this.#database = database;
    // Otherwise a page that deletes the database would wait until all tabs have closed.
    database.addEventListener('versionchange', () => database.close());
  }

  async *load(): AsyncGenerator<readonly KvPair[]> {
    for (let page = await this.#pageAfter(undefined); page.length > 0; page = await this.#pageAfter(page.at(-1)?.key))
      yield page;
  }

  async #pageAfter(last: Key | undefined): Promise<readonly KvPair[]> {
    try {
      const store = this.#database.transaction(OBJECT_STORE).objectStore(OBJECT_STORE);
      const range = IDBKeyRange.lowerBound(last ?? '', last !== undefined);
      const [keys, values] = await Promise.all([
        resultOf(store.getAllKeys(range, LOAD_PAGE_PAIRS)),
        resultOf(store.getAll(range, LOAD_PAGE_PAIRS)),
      ]);
      return keys.map((key, at) => ({ key, value: Buffer.from(values[at] as ArrayBuffer) }));
    } catch (error) {
      throw diskErrorOf(error);
    }
  }

  write(changes: readonly PairChange[]): Promise<void> {
    return new Promise<void>((resolve, reject) => {
      // The default durability does not survive a power cut.
      const transaction = this.#database.transaction(OBJECT_STORE, 'readwrite', { durability: 'strict' });
      transaction.addEventListener('complete', () => resolve());
      transaction.addEventListener('abort', () => reject(transaction.error));
      try {
        const store = transaction.objectStore(OBJECT_STORE);
        for (const change of changes) apply(store, change);
        transaction.commit();
      } catch (error) {
        reject(error);
        transaction.abort();
      }
    }).catch((error: unknown) => Promise.reject(diskErrorOf(error)));
  }

  close(): void {
    this.#database.close();
  }
}

export async function openIndexedDb(name: string, format: number): Promise<PairStore> {
  try {
    const request = indexedDB.open(name, format);
    request.addEventListener('upgradeneeded', () => request.result.createObjectStore(OBJECT_STORE));
    return new IndexedDbStore(await resultOf(request));
  } catch (error) {
    if (Object(error).name !== 'VersionError') throw storageUnavailable(`IndexedDB cannot be opened (${error})`);
    const message = `${name} was written by a newer version of Shoal (this one reads format ${format}); reload the page`;
    throw Object.assign(new Error(message), { code: 'SHOAL_NEWER_VERSION' });
  }
}
