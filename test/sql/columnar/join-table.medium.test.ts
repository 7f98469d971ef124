import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../base/index.ts';
import { type JoinIndex, JoinTable } from '../../../sql/columnar/compute/join-table.ts';

const memory = { consume: () => undefined, release: () => undefined };
const ROWS = 30_000;

function tableOf(keys: readonly number[]): JoinTable {
  const wide = { form: { kind: 'int' }, nullable: true, least: -(2 ** 52), greatest: 2 ** 52 } as const;
  const table = new JoinTable([wide], 1, memory);
  for (const key of keys) {
    if (table.count === table.capacity) table.grow();
    table.columns[0]![table.count++] = key;
  }
  return table;
}

/** The rows that a loop would look at for a key. */
function rowsAt(table: JoinTable, { heads, next, first, shift, isExact }: JoinIndex, key: number): readonly number[] {
  const hashed = table.hash.hashRows([Float64Array.of(key)], 1, memory)[0]! & (heads.length - 1);
  const place = first === undefined ? hashed : isExact ? key - first : (key - first) >> shift;
  const rows: number[] = [];
  for (let row = (heads[place] || 0) - 1; row >= 0; row = (next?.[row] ?? 0) - 1) rows.push(row);
  return rows;
}

test('the join hash table finds all rows of a key with few probes, for any key distribution', () => {
  const random = new SeededRandom(5);
  const spreads: Readonly<Record<string, readonly [expected: string, key: (i: number) => number]>> = {
    dense: ['exact', (i) => i - 500],
    'far apart': ['neighbours', (i) => i * 40 - 7 * 10 ** 5],
    'in eights of 32, twice': ['neighbours', (i) => ((i >> 4) * 32 + (i & 7)) * 16],
    'by chance': ['neighbours', () => random.below(2 ** 31 - 2)],
    'in one corner': ['hash', (i) => (i === 0 ? 2 ** 30 : i)],
    'beyond 32 bits': ['hash', (i) => i * 2 ** 21],
  };
  for (const [name, [expected, key]] of Object.entries(spreads)) {
    const keys = Array.from({ length: ROWS }, (_, i) => key(i));
    // NULL has no bucket and matches no key.
    keys[77] = Number.NaN;
    const table = tableOf(keys);
    const index = table.finish();
    assert.equal(index.isExact ? 'exact' : index.first === undefined ? 'hash' : 'neighbours', expected, name);
    let looks = 0;
    for (let i = 0; i < 50; i++) {
      const wanted = keys[random.below(ROWS)]!;
      const rows = rowsAt(table, index, wanted);
      looks += rows.length;
      const found = rows.filter((row) => keys[row] === wanted);
      const same = Number.isNaN(wanted) ? [] : keys.flatMap((other, row) => (other === wanted ? [row] : []));
      assert.deepEqual(found, same, `${name}: ${wanted}`);
    }
    assert.ok(looks < 50 * 6, `${name}: ${looks} rows for 50 keys`);
  }
});
