/** Tests scans over tombstones: their results, and the number of records that they examine. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type KeyRange, type KvPair, keyOf, nextKey, SeededRandom, viewOf } from '../../../base/index.ts';
import type { KvReader } from '../../../tikv-lite/kv/kv-engine.ts';
import { PackedPairs } from '../../../tikv-lite/kv/packed-pairs.ts';
import { TombstoneRanges } from '../../../tikv-lite/kv/tombstone-ranges.ts';
import { type PackedScanPage, readPackedPage } from '../../../tikv-lite/mvcc/packed-page.ts';
import { readPage, readTsOf } from '../../../tikv-lite/mvcc/read.ts';
import { KeySpace, ts } from './key-space.ts';

function name(row: number): string {
  return `row${String(row).padStart(5, '0')}`;
}

function packedPairs(pairs: readonly KvPair[]): PackedPairs {
  const packed = new PackedPairs();
  for (const { key, value } of pairs) {
    const bytes = Buffer.concat([Buffer.from(key, 'latin1'), value]);
    const at = packed.append(viewOf(bytes), 0, bytes.length);
    const place = packed.extend(1);
    packed.places.set([at, at + key.length, at + key.length, at + bytes.length], place);
  }
  return packed;
}

class Table {
  readonly space = new KeySpace();
  now = 10;
  /** The number of records that scans have read. */
  looked = 0;
  /** Happens after the engine has made a page, before the scan gets it. */
  meanwhile: (() => void) | undefined;
  readonly #reader: KvReader = {
    tombstones: this.space.cached.tombstones,
    get: (key) => this.space.cached.get(key),
    scan: async (range, limit, reverse) => {
      const made = this.space.cached.scan(range, limit, reverse);
      const page = await made;
      this.looked += page.length;
      this.meanwhile?.();
      return page;
    },
    scanPacked: async (range, limit) => {
      const page = await this.#reader.scan(range, limit, false);
      const last = page[limit - 1];
      return { pairs: packedPairs(page), next: last && nextKey(last.key) };
    },
  };

  write(row: number, op: 'put' | 'delete'): void {
    this.space.put(name(row), this.now + 1, this.now + 2, { op });
    this.now += 2;
  }

  writeAll(from: number, to: number, op: 'put' | 'delete'): void {
    for (let row = from; row < to; row++) this.write(row, op);
  }

  async first(count: number, reverse: boolean, at = this.now, range: KeyRange = { start: keyOf('') }) {
    const keys: string[] = [];
    for (let rest: KeyRange | undefined = range; rest !== undefined && keys.length < count;) {
      const page = await readPage(this.#reader, rest, readTsOf(ts(at)), count - keys.length, reverse);
      keys.push(...page.pairs.map(({ key }) => key));
      rest = page.rest;
    }
    return keys;
  }

  /** Counts the rows by reading packed pages. */
  async count(at = this.now, range: KeyRange = { start: keyOf('') }): Promise<number> {
    let count = 0;
    for (let rest: KeyRange | undefined = range; rest !== undefined;) {
      const page: PackedScanPage | undefined = await readPackedPage(this.#reader, rest, readTsOf(ts(at)), 100);
      assert.ok(page !== undefined);
      count += page.rows.count;
      rest = page.rest;
    }
    return count;
  }
}

for (const reverse of [false, true]) {
  test(`reading the ${reverse ? 'last' : 'first'} row of a queue examines few records, however many were deleted`, async () => {
    const table = new Table();
    const row = (place: number): number => (reverse ? 30_000 - place : place);
    for (let place = 0; place < 25_000; place++) table.write(row(place), 'put');
    for (let place = 0; place < 5000; place++) table.write(row(place), 'delete');
    assert.deepEqual(await table.first(1, reverse), [name(row(5000))]);
    for (let place = 5000; place < 24_999; place++) {
      const before = table.now;
      table.write(row(place), 'delete');
      table.looked = 0;
      assert.deepEqual(await table.first(1, reverse), [name(row(place + 1))]);
      assert.ok(place < 5003 || table.looked <= 20, `${table.looked} records at ${place}`);
      if (place % 997 !== 0) continue;
      assert.deepEqual(await table.first(1, reverse, before), [name(row(place))]);
      assert.ok(table.looked <= 1000, `${table.looked} records for a reader that is a little older`);
    }
  });
}

test('counting a repeatedly emptied table does not rescan its old tombstones', async () => {
  const table = new Table();
  for (let from = 0; from < 2000; from += 40) {
    table.writeAll(from, from + 40, 'put');
    table.looked = 0;
    assert.equal(await table.count(), 40);
    assert.ok(table.looked <= 80, `${table.looked} records`);
    table.writeAll(from, from + 40, 'delete');
  }
});

for (const reverse of [false, true]) {
  test(`rows that were reinserted and deleted again cost later ${reverse ? 'reverse ' : ''}scans nothing`, async () => {
    for (const rows of [4000, 16_000]) {
      const table = new Table();
      const scan = async (): Promise<void> =>
        assert.deepEqual((await table.first(256, reverse)).sort(), [name(0), name(rows)]);
      table.writeAll(0, rows + 1, 'put');
      table.writeAll(1, rows, 'delete');
      for (let row = 150; row < rows - 150; row += 150) {
        await scan();
        table.write(row, 'put');
        table.write(row, 'delete');
      }
      await scan();
      table.looked = 0;
      await scan();
      assert.ok(table.looked <= 10, `${table.looked} records for ${rows} rows`);
    }
  });
}

test('a row reinserted among tombstones is found, even if it was written during a scan over them', async () => {
  const table = new Table();
  table.writeAll(0, 1000, 'put');
  table.writeAll(0, 999, 'delete');
  let pages = 0;
  table.meanwhile = () => {
    if (++pages === 3) table.write(100, 'put');
  };
  assert.deepEqual(await table.first(1, false), [name(999)]);
  assert.deepEqual(await table.first(2, false), [name(100), name(999)]);
  table.write(700, 'put');
  assert.deepEqual(await table.first(3, false), [name(100), name(700), name(999)]);
});

for (const seed of [1, 2]) {
  test(`scans over tombstones match a model at any timestamp, range and direction, seed ${seed}`, async () => {
    const ROWS = 6000;
    const random = new SeededRandom(seed);
    const table = new Table();
    /** For each row, the alternating times at which it was inserted and deleted. */
    const changes: number[][] = Array.from({ length: ROWS }, () => []);
    const set = (row: number, isThere: boolean): void => {
      const times = changes[row] as number[];
      if (times.length % 2 === (isThere ? 1 : 0)) return;
      table.write(row, isThere ? 'put' : 'delete');
      times.push(table.now);
    };
    for (let row = 0; row < ROWS; row++) set(row, true);
    table.meanwhile = () => {
      if (random.below(12) === 0) set(random.below(ROWS), true);
    };
    for (let round = 0; round < 600; round++) {
      const from = random.below(ROWS);
      if (random.below(4) === 0) for (let row = from; row < Math.min(ROWS, from + 300); row++) set(row, false);
      const [start = 0, end = 0] = [random.below(ROWS), random.below(ROWS)].sort((a, b) => a - b);
      const [count, reverse] = [1 + random.below(round % 2 === 0 ? 5 : 500), random.below(2) === 0];
      const at = table.now - (random.below(3) === 0 ? random.below(2000) : 0);
      const there = changes.flatMap((times, row) =>
        row >= start && row < end && times.filter((time) => time <= at).length % 2 === 1 ? [name(row)] : [],
      );
      const range = { start: keyOf(name(start)), end: keyOf(name(end)) };
      if (round % 4 === 0) assert.equal(await table.count(at, range), there.length, `round ${round}`);
      const expected = (reverse ? there.reverse() : there).slice(0, count);
      assert.deepEqual(await table.first(count, reverse, at, range), expected, `round ${round}`);
    }
  });
}

for (const reverse of [false, true]) {
  test(`a ${reverse ? 'reverse' : 'forward'} scan skips the tombstones between many live rows`, async () => {
    const table = new Table();
    for (let row = 0; row < 12_000; row++) table.write(row, row % 100 === 0 ? 'put' : 'delete');
    const live = await table.first(1000, reverse);
    assert.equal(live.length, 120);
    table.looked = 0;
    assert.deepEqual(await table.first(1000, reverse), live);
    assert.ok(table.looked <= 500, `${table.looked} records`);
    table.write(5050, 'put');
    assert.deepEqual((await table.first(1000, reverse)).sort(), [...live, name(5050)].sort());
  });
}

test('the cache of tombstone ranges is bounded in bytes, and keeps the ranges that are in use', () => {
  const cache = new TombstoneRanges();
  const rangeAt = (row: number) => ({ start: keyOf(name(row)), end: keyOf(name(row).padEnd(3000, 'x')) });
  for (let row = 0; row < 1000; row++) {
    cache.beginScan(rangeAt(row), false).end({ edge: rangeAt(row).end, since: ts(1), pairs: 100 });
    assert.equal(cache.skipCached(rangeAt(0), ts(1), false).start, rangeAt(0).end);
    assert.ok(cache.sizeBytes <= 1 << 20);
  }
  assert.deepEqual(cache.skipCached(rangeAt(1), ts(1), false), rangeAt(1));
});
