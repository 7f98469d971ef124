/** Large transactions that write the same value to every key, so that a partially delivered one is detected. */

import assert from 'node:assert/strict';
import { keyOf } from '../../../base/index.ts';
import { type Storage, type Transaction, TransactionError } from '../../../tikv-lite/client/storage.ts';

const NAMES = ['A', 'z', '~'].flatMap((letter) => Array.from({ length: 1400 }, (_, i) => `${letter}-bulk-${i}`));

export class BulkWrites {
  #rounds = 0;
  /** The number of rounds that are known to have committed. */
  committed = 0;

  async write(storage: Storage): Promise<void> {
    const value = Buffer.from(`${++this.#rounds}`);
    let txn: Transaction | undefined;
    try {
      txn = storage.begin(await storage.currentTs(), { mode: 'optimistic', maxMemoryBytes: 1 << 24 });
      for (const name of NAMES) txn.put(keyOf(name), value);
      await txn.commit();
      this.committed++;
    } catch (error) {
      if (!(error instanceof TransactionError)) throw error;
      await txn?.rollback();
    }
  }
}

export function checkBulk(contents: Readonly<Record<string, string>>): void {
  const values = new Set(NAMES.map((name) => contents[name]));
  assert.equal(values.size, 1, `all keys have one value, not ${[...values].join()}`);
}
