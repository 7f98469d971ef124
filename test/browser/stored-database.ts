/** Copies the records of a browser database out of IndexedDB and back, for the fixtures in `stored/`. */

import { join } from 'node:path';
import type { Page } from 'playwright-core';

export const STORED = join(import.meta.dirname, '..', '..', '..', 'test', 'browser', 'stored');

/** The version of the IndexedDB database, and its records with their values as strings of one character for each byte. */
export interface StoredDatabase {
  readonly version: number;
  readonly pairs: readonly (readonly [key: string, value: string])[];
  /** The result of `CHECKSUM` in the version that wrote it. */
  readonly checksum: unknown;
}

const DONE = `const done = (request) => new Promise((resolve, reject) => {
  request.onsuccess = request.oncomplete = () => resolve(request.result);
  request.onerror = () => reject(request.error);
});`;

/** Runs the statements in the database `idb://old`, and returns the rows of each. */
export function runInPage(page: Page, statements: readonly string[]): Promise<unknown[][]> {
  return page.evaluate(`(async () => {
    const db = await (await import('/browser.mjs')).Shoal.create('idb://old');
    const results = [];
    for (const sql of ${JSON.stringify(statements)}) results.push((await db.query(sql, [], { rowMode: 'array' })).rows);
    await db.close();
    return results;
  })()`);
}

/** The records with numeric keys only reserve space. */
export function readDatabase(page: Page): Promise<Omit<StoredDatabase, 'checksum'>> {
  return page.evaluate(`(async () => { ${DONE}
    const database = await done(indexedDB.open('shoal/old'));
    const store = database.transaction('pairs').objectStore('pairs');
    const range = IDBKeyRange.lowerBound('');
    const [keys, values] = await Promise.all([done(store.getAllKeys(range)), done(store.getAll(range))]);
    database.close();
    const text = (value) => Array.from(new Uint8Array(value), (byte) => String.fromCharCode(byte)).join('');
    return { version: database.version, pairs: keys.map((key, at) => [key, text(values[at])]) };
  })()`);
}

export function writeDatabase(page: Page, { version, pairs }: StoredDatabase): Promise<void> {
  return page.evaluate(`(async () => { ${DONE}
    const opening = indexedDB.open('shoal/old', ${version});
    opening.onupgradeneeded = () => opening.result.createObjectStore('pairs');
    const database = await done(opening);
    const transaction = database.transaction('pairs', 'readwrite');
    for (const [key, value] of ${JSON.stringify(pairs)})
      transaction.objectStore('pairs').put(Uint8Array.from(value, (byte) => byte.charCodeAt(0)).buffer, key);
    await done(transaction);
    database.close();
  })()`);
}

export const CHECKSUM = 'CHECKSUM TABLE names, kana';
