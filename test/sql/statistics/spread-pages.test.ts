import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bytesOfPairs, type Key, type KvPair } from '../../../base/index.ts';
import type { PackedRows } from '../../../engine/index.ts';
import { EvenPageSampler } from '../../../sql/schema/statistics/spread-pages.ts';

const ROWS = 40_000;
const PER_PAGE = 100;
const WANTED = 3000;

const table: readonly KvPair[] = Array.from({ length: ROWS }, (_, i) => ({
  key: `\x01k${String(i).padStart(6, '0')}` as Key,
  value: Buffer.from(`value ${i} ${'x'.repeat(i % 50)}`),
}));

/** With something between two rows that belongs to neither. */
function packed(pairs: readonly KvPair[]): PackedRows {
  const places = new Int32Array(4 * pairs.length);
  const pieces: Uint8Array[] = [];
  let at = 0;
  const put = (bytes: Uint8Array): number => {
    pieces.push(bytes);
    at += bytes.length;
    return at;
  };
  for (const [i, { key, value }] of pairs.entries()) {
    places.set([at, put(Buffer.from(key, 'latin1')), put(Buffer.from('--')), put(value)], 4 * i);
  }
  return { bytes: Buffer.concat(pieces), places, count: pairs.length };
}

test('sampled pages are spread over the whole table and include its last rows, for any batch size', () => {
  const first = table.slice(0, PER_PAGE);
  for (const takesPacked of [false, true]) {
    const size = { rows: first.length, bytes: bytesOfPairs(first) };
    const spread = new EvenPageSampler([first], size, { rows: WANTED, perPage: PER_PAGE });
    const atOnce = takesPacked ? 1024 : PER_PAGE;
    for (let from = first.length; from < ROWS; from += atOnce) {
      const rows = table.slice(from, from + atOnce);
      if (takesPacked) spread.addPacked(packed(rows));
      else spread.add(rows);
    }
    assert.equal(spread.rows, ROWS);
    assert.equal(spread.bytes, bytesOfPairs(table));
    const sample = spread.pages.flat();
    const numbers = sample.map(({ key }) => Number(key.slice(2)));
    assert.deepEqual(
      sample.map(({ key, value }) => [key, Buffer.from(value).toString()]),
      numbers.map((i) => [table[i]!.key, table[i]!.value.toString()]),
    );
    assert.ok(numbers.every((number, i) => i === 0 || number > numbers[i - 1]!));
    assert.equal(numbers.at(-1), ROWS - 1);
    assert.ok(sample.length >= WANTED / 2 && sample.length <= WANTED + 2 * PER_PAGE, `${sample.length} rows`);
    const widest = Math.max(...numbers.map((number, i) => number - (numbers[i - 1] ?? 0)));
    assert.ok(widest < ROWS / 8, `${widest} rows were passed over at once`);
  }
});
