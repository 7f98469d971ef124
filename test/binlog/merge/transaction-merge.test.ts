/**
 * Tests the transaction merge with random transactions whose changes arrive fragmented, as they do from regions and
 * from disk. They must come out complete, in commit order, and with the before image of each change.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, keyOf, SeededRandom, TemporaryFiles, type Ts } from '../../../base/index.ts';
import { type CommittedTransaction, type TransactionItem, TransactionMerge } from '../../../binlog/index.ts';
import { binlogMetadataKey, encodeBinlogMetadata } from '../../../sql/index.ts';
import type { CommittedChange } from '../../../tikv-lite/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';

interface Expected {
  readonly startTs: Ts;
  readonly commitTs: Ts;
  readonly items: readonly TransactionItem[];
}

const bytes = (text: string): Uint8Array => Buffer.from(text);

/** Changes a few keys, some of them several times, and emits the changes as a store does. */
class History {
  readonly #random: SeededRandom;
  readonly #rows = new Map<Key, Uint8Array>();
  readonly expected: Expected[] = [];
  readonly changes: CommittedChange[] = [];

  constructor(random: SeededRandom) {
    this.#random = random;
  }

  commit(number: number, changeCount: number, keyCount: number): void {
    // Now and then two transactions have the same commit_ts.
    const names = { startTs: BigInt(1000 + number) as Ts, commitTs: BigInt(5000 + (number >> 1)) as Ts };
    const before = new Map(this.#rows);
    const items: TransactionItem[] = [{ kind: 'note', order: 0, note: { kind: 'transaction', serverId: number } }];
    const last = new Map<Key, Extract<TransactionItem, { kind: 'key' }>>();
    const tell = (key: Key, value: Uint8Array, order = 0): void => {
      this.changes.push({ ...names, key, value, oldValue: undefined, order });
    };
    const note = (order: number, content: Parameters<typeof encodeBinlogMetadata>[0]): void =>
      tell(binlogMetadataKey({ startTs: names.startTs, order }, content), encodeBinlogMetadata(content));
    note(0, { kind: 'transaction', serverId: number });
    for (let order = 1; order <= changeCount; order++) {
      const key = keyOf(`row ${this.#random.below(keyCount)}`);
      const known = this.#rows.get(key);
      const after = known !== undefined && this.#random.float() < 0.3 ? undefined : bytes(`${number} ${order}`);
      const item = { kind: 'key', order, key, before: known, after } as const;
      const earlier = last.get(key);
      if (earlier !== undefined) note(earlier.order, { kind: 'image', key, value: earlier.after });
      if (after === undefined) this.#rows.delete(key);
      else this.#rows.set(key, after);
      last.set(key, item);
      items.push(item);
    }
    // A transaction that leaves its rows unchanged still emits them.
    const isUndone = number % 5 === 3;
    for (const { key, order, after } of last.values()) {
      const oldValue = before.get(key);
      if (isUndone) {
        note(0, { kind: 'image', key, value: oldValue });
        note(order, { kind: 'image', key, value: after });
        if (oldValue === undefined) this.#rows.delete(key);
        else this.#rows.set(key, oldValue);
        continue;
      }
      // The store has no record of a key that was inserted and deleted in one transaction.
      if (oldValue === undefined && after === undefined) note(order, { kind: 'image', key, value: undefined });
      else this.changes.push({ ...names, key, value: after, oldValue, order });
    }
    this.expected.push({ ...names, items });
  }
}

async function itemsOf(transaction: CommittedTransaction): Promise<TransactionItem[]> {
  const items: TransactionItem[] = [];
  for (;;) {
    const page = await transaction.next();
    if (page.length === 0) break;
    for (const item of page) items.push(item);
  }
  transaction.close();
  return items;
}

function plain(items: readonly TransactionItem[]): unknown {
  const text = (value: Uint8Array | undefined): string | undefined => value && Buffer.from(value).toString();
  return items.map((item) =>
    item.kind === 'note' ? item : { ...item, before: text(item.before), after: text(item.after) },
  );
}

async function mergeAll(seed: number, maxBytes: number): Promise<{ readonly files: number }> {
  const random = new SeededRandom(seed);
  const world = new SimulatedWorld(seed);
  const { disk } = world.machine('one');
  const files = await world.settle(TemporaryFiles.open(disk, { directory: 'tmp', quotaBytes: 1 << 30 }));
  const merge = new TransactionMerge({ files, maxBytes });
  const run = async (): Promise<void> => {
    const history = new History(random);
    let seen = 0;
    for (let number = 0; number < 40; number++) {
      history.commit(number, number === 20 ? 400 : 1 + random.below(12), number === 20 ? 300 : 6);
      if (random.float() < 0.7 && number < 39) continue;
      const changes = history.changes.splice(0);
      for (let i = changes.length - 1; i > 0; i--) {
        const j = random.below(i + 1);
        [changes[i], changes[j]] = [changes[j]!, changes[i]!];
      }
      while (changes.length > 0) await merge.add(changes.splice(0, 1 + random.below(50)));
      // Another one with the same commit_ts may follow.
      const resolved = BigInt(5000 + (number === 39 ? 40 : ((number + 1) >> 1) - 1)) as Ts;
      for (;;) {
        const transaction = await merge.next(resolved);
        if (transaction === undefined) break;
        const expected = history.expected[seen++];
        assert.equal(transaction.startTs, expected?.startTs);
        assert.equal(transaction.commitTs, expected?.commitTs);
        assert.deepEqual(plain(await itemsOf(transaction)), plain(expected?.items ?? []));
      }
    }
    assert.equal(seen, 40);
    await merge.close();
  };
  await world.settle(run());
  assert.equal(files.fileCount, 0);
  return { files: files.createdCount };
}

test('committed changes are merged into complete transactions in commit order, with every intermediate row value', async () => {
  for (let seed = 1; seed <= 10; seed++) assert.equal((await mergeAll(seed, 1 << 20)).files, 0);
});

test('committed changes that wait to be merged into transactions spill to disk above the memory limit', async () => {
  for (let seed = 11; seed <= 20; seed++) assert.ok((await mergeAll(seed, 2000 * (seed - 10))).files > 0);
});
