/** Tests the block filter (sieve) against evaluating the condition row by row. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../base/index.ts';
import { type ColumnInfo, type Datum, fieldTypes } from '../../../engine/index.ts';
import type { ColumnPredicate, RangeEndpoint } from '../../../sql/columnar/compute/column-predicates.ts';
import { RuntimeFilter } from '../../../sql/columnar/compute/runtime-filter.ts';
import { Column } from '../../../sql/columnar/storage/column.ts';
import { Dictionary } from '../../../sql/columnar/storage/dictionary.ts';
import { summaryOf } from '../../../sql/columnar/storage/part-summary.ts';
import type { BlockView } from '../../../sql/columnar/storage/table-view.ts';

const NUMBERS = { id: 1, type: fieldTypes.bigint() } as ColumnInfo;
const TEXTS = { id: 2, type: fieldTypes.varchar(10) } as ColumnInfo;
const ROWS = 203;

function blockOf(numbers: readonly Datum[], texts: readonly Datum[]): BlockView {
  const [one, other] = [NUMBERS, TEXTS].map(({ type }) => new Column(type, new Dictionary()));
  one!.append(numbers);
  other!.append(texts);
  const part = (id: number) => (id === NUMBERS.id ? one! : other!).part;
  return {
    length: numbers.length,
    rows: undefined,
    summary: (id) => summaryOf(part(id), 0),
    part,
    handles: () => null,
  };
}

function passes(predicate: ColumnPredicate, number: number | null, text: string | null): boolean {
  if (predicate.kind === 'text') return predicate.passes(text);
  if (number === null) return false;
  if (predicate.kind === 'members') return predicate.members.includes(number);
  if (predicate.kind === 'other than') return number !== predicate.number && !Number.isNaN(predicate.number);
  const { low, high } = predicate;
  const isAbove = number > low.number || (low.isIncluded && number === low.number);
  return isAbove && (number < high.number || (high.isIncluded && number === high.number));
}

test('a runtime filter built from join keys keeps every matching row and drops most others', () => {
  const random = new SeededRandom(7);
  const pick = <T>(list: readonly T[]): T => list[random.below(list.length)]!;
  let [failing, kept] = [0, 0];
  for (let round = 0; round < 2000; round++) {
    const base = pick([0, -20, 1000, 2 ** 31 - 41, -(2 ** 31), 2 ** 31 - 20]);
    const hasNulls = random.below(2) === 0;
    const numbers = Array.from({ length: ROWS }, () =>
      hasNulls && random.below(9) === 0 ? null : base + random.below(41),
    );
    const texts = Array.from({ length: ROWS }, () => pick([null, 'a', 'b', 'c']));
    const number = (): number =>
      random.below(12) === 0 ? pick([Number.NaN, -Infinity, Infinity, 2 ** 40]) : base + random.below(90) / 2 - 2;
    const bound = (): RangeEndpoint => ({ number: number(), isIncluded: random.below(2) === 0 });
    const predicates = Array.from({ length: 1 + random.below(3) }, (): ColumnPredicate => {
      const wanted = pick([null, 'a', 'd']);
      return pick<ColumnPredicate>([
        { column: NUMBERS, kind: 'range', low: bound(), high: bound() },
        { column: NUMBERS, kind: 'range', low: { number: -Infinity, isIncluded: true }, high: bound() },
        { column: NUMBERS, kind: 'members', members: Array.from({ length: 9 }, number) },
        { column: NUMBERS, kind: 'other than', number: number() },
        { column: TEXTS, kind: 'text', passes: (text) => text === wanted },
      ]);
    });
    const block = blockOf(numbers, texts);
    const [from, to] = [random.below(9), ROWS - random.below(9)];
    const range = Array.from({ length: to - from }, (_, i) => from + i);
    const present = random.below(2) === 0 ? undefined : Int32Array.from(range.filter(() => random.below(4) > 0));
    const all = [...(present ?? range)];
    const left = [...(new RuntimeFilter([block], predicates).select(block, from, to, present) ?? all)];
    const isWanted = (row: number): boolean =>
      predicates.every((predicate) => passes(predicate, numbers[row]!, texts[row]!));
    const wanted = all.filter(isWanted);
    assert.deepEqual(left.filter(isWanted), wanted, `round ${round}`);
    assert.deepEqual(
      left,
      all.filter((row) => left.includes(row)),
      `round ${round}`,
    );
    failing += all.length - wanted.length;
    kept += left.length - wanted.length;
  }
  assert.ok(kept < failing / 3, `${kept} of ${failing} rows that do not pass were kept`);
});

test('a runtime filter built from join keys keeps every matching 64-bit integer', () => {
  const random = new SeededRandom(11);
  for (const unsigned of [false, true]) {
    const column = { id: 1, type: { ...fieldTypes.bigint(), unsigned } } as ColumnInfo;
    const ids = Array.from({ length: ROWS }, (_, i) => {
      const low = [0, 2 ** 32 - 1, random.below(2 ** 31)][i % 3]!;
      return (BigInt(Math.floor(random.float() * 2 ** 32) - (unsigned ? 0 : 2 ** 31)) << 32n) + BigInt(low);
    });
    const stored = new Column(column.type, new Dictionary());
    stored.append(ids);
    const block = {
      ...blockOf(
        ids.map(() => 0),
        [],
      ),
      summary: () => summaryOf(stored.part, 0),
      part: () => stored.part,
    };
    const between = (least: bigint, greatest: bigint): number[] => {
      const [low, high] = [least, greatest].map((id) => ({ number: Number(id), isIncluded: true }));
      const filter = new RuntimeFilter([block], [{ column, kind: 'range', low: low!, high: high! }]);
      return [...(filter.select(block, 0, ROWS, undefined) ?? ids.keys())];
    };
    for (const [row, id] of ids.entries()) {
      assert.ok(between(id, id).includes(row));
      const other = ids[random.below(ROWS)]!;
      const left = between(id, other);
      for (const [at, one] of ids.entries()) assert.ok(one < id || one > other || left.includes(at));
    }
  }
});
