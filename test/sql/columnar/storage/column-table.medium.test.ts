/**
 * Tests columnar tables against a simple model, with random changes, reads at arbitrary timestamps and many value
 * types.
 */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SeededRandom, type Ts } from '../../../../base/index.ts';
import { DateTime, type Datum, Decimal, fieldTypes, Json } from '../../../../engine/index.ts';
import { ColumnTable, ReplicaOutdated } from '../../../../sql/columnar/storage/column-table.ts';
import type { CommittedChange } from '../../../../tikv-lite/index.ts';
import { changeOf, follow, memoryStorage, replicaOf, rowsOf, tableOf, ts } from './small-tables.ts';

const TYPES = [
  fieldTypes.int(),
  fieldTypes.bigint(),
  fieldTypes.decimal(15, 2),
  fieldTypes.date(),
  fieldTypes.datetime(3),
  fieldTypes.datetime(6),
  fieldTypes.double(),
  fieldTypes.varchar(50),
  fieldTypes.varbinary(20),
];

function randomRow(random: SeededRandom): Datum[] {
  const number = random.below(1000);
  const day = DateTime.of(1990 + random.below(20), 1 + random.below(12), 1 + random.below(28));
  const row: Datum[] = [
    number,
    random.below(10) === 0 ? 9_007_199_254_740_993n : number * 5_000_000_000,
    new Decimal(number * 7 - 2000, 2),
    day,
    day.withMicros(random.below(1000) * 1000),
    day.withMicros(random.below(1_000_000)),
    random.float() - 0.5,
    random.below(5) === 0 ? `größer ${number}` : `text ${number}`,
    Buffer.from([number & 255, 0, 200]),
  ];
  return row.map((value) => (random.below(12) === 0 ? null : value));
}

describe('columnar replicas', () => {
  it('columnar replicas return the correct rows at any timestamp since their creation', () => {
    for (let seed = 1; seed <= 2; seed++) {
      const random = new SeededRandom(seed);
      const table = tableOf(TYPES);
      const copy = replicaOf(table, ts(0), seed === 1 ? {} : { blockRows: 16, cacheBytes: 20_000 });
      const model = new Map<number, Datum[]>();
      const history: { readonly at: Ts; readonly rows: Datum[][] }[] = [];
      const told: CommittedChange[] = [];
      for (let at = 1; at < 120; at++) {
        const handles = new Set(Array.from({ length: 1 + random.below(8) }, () => random.below(60) - 5));
        for (const handle of handles) {
          const row = random.below(4) === 0 ? undefined : randomRow(random);
          if (row === undefined) model.delete(handle);
          else model.set(handle, row);
          told.push(changeOf(table, handle, row, ts(at)));
        }
        history.push({ at: ts(at), rows: [...model].map(([handle, row]) => [handle, ...row]) });
        if (random.below(5) > 0) continue;
        // In any order, and some of them late.
        const ready = told.splice(0).sort(() => random.float() - 0.5);
        follow(copy, ready);
        if (seed > 1 && random.below(2) === 0) copy.flush();
        copy.advanceResolvedTs(ts(at));
        copy.compact();
      }
      follow(copy, told);
      copy.advanceResolvedTs(ts(120));
      for (const { at, rows } of history.filter((_, i) => i % 7 === 0)) {
        const expected = rows.sort((one, other) => Number(one[0]) - Number(other[0]));
        assert.deepEqual(rowsOf(copy.view(at), table), expected, `seed ${seed}`);
      }
      assert.equal(copy.rows, model.size);
    }
  });

  it('columnar replicas serve no read older than their initial load or newer than the changes they have applied', () => {
    const table = tableOf([fieldTypes.int()]);
    const copy = replicaOf(table, ts(10));
    follow(copy, [changeOf(table, 1, [1], ts(12))]);
    assert.equal(copy.view(ts(9)), undefined);
    assert.equal(copy.view(ts(12)), undefined);
    copy.advanceResolvedTs(ts(12));
    assert.deepEqual(rowsOf(copy.view(ts(12)), table), [[1, 1]]);
    assert.deepEqual(rowsOf(copy.view(ts(11)), table), []);
  });

  it('columnar replicas reclaim old versions, and keep those that are still readable', () => {
    const table = tableOf([fieldTypes.int(), fieldTypes.varchar(20)]);
    const copy = replicaOf(table, ts(0));
    const rows = 3000;
    for (let round = 0; round < 50; round++) {
      const at = ts((round + 1) * 5000);
      follow(
        copy,
        Array.from({ length: rows }, (_, handle) => changeOf(table, handle, [round, `${handle}`], at)),
      );
      copy.advanceResolvedTs(at);
    }
    const early = ts(49 * 5000);
    while (copy.compact());
    const { blocks } = copy.view(ts(250_000))!;
    assert.ok(blocks.reduce((sum, { length }) => sum + length, 0) < 100_000, 'most of 150,000 versions are gone');
    for (const [at, round] of [
      [early, 48],
      [ts(250_000), 49],
    ] as const) {
      const seen = rowsOf(copy.view(at), table);
      assert.equal(seen.length, rows);
      assert.ok(seen.every(([handle, number, text], i) => handle === i && number === round && text === `${i}`));
    }
    assert.equal(copy.view(ts(5000)), undefined);
    follow(copy, [changeOf(table, 7, undefined, ts(260_000)), changeOf(table, 8, [-1, 'new'], ts(260_000))]);
    copy.advanceResolvedTs(ts(260_000));
    const last = rowsOf(copy.view(ts(260_000)), table);
    assert.equal(last.length, rows - 1);
    assert.deepEqual(last[7], [8, -1, 'new']);
  });

  it('columnar replicas merge small immutable blocks without changing historical reads', () => {
    const first = tableOf([fieldTypes.int()]);
    const copy = replicaOf(first, ts(0));
    const types = [fieldTypes.int()];
    for (let round = 1; round <= 6; round++) {
      types.push(fieldTypes.varchar(9));
      const table = tableOf(
        types,
        types.map((_, i) => (i === 0 ? undefined : `since ${i}`)),
      );
      copy.updateSchema(table);
      follow(copy, [changeOf(table, round, [round], ts(round)), changeOf(table, 100, [round], ts(round))]);
      copy.advanceResolvedTs(ts(round));
    }
    const table = tableOf(
      types,
      types.map((_, i) => (i === 0 ? undefined : `since ${i}`)),
    );
    const seen = [3, 6].map((at) => rowsOf(copy.view(ts(at)), table));
    assert.equal(copy.view(ts(6))!.blocks.length, 6);
    while (copy.compact());
    assert.equal(copy.view(ts(6))!.blocks.length, 2, 'one sealed block, and the open one');
    assert.deepEqual(
      [3, 6].map((at) => rowsOf(copy.view(ts(at)), table)),
      seen,
    );
    follow(copy, [changeOf(table, 1, undefined, ts(7)), changeOf(table, 2, [0], ts(7))]);
    copy.advanceResolvedTs(ts(7));
    assert.deepEqual(
      rowsOf(copy.view(ts(7)), table).map(([handle, value]) => [handle, value]),
      [2, 3, 4, 5, 6, 100].map((handle) => [handle, handle === 2 ? 0 : Math.min(handle, 6)]),
    );
  });

  it('columnar replicas start a new block early if large JSON documents fill the current one', () => {
    const table = tableOf([fieldTypes.json()]);
    const copy = new ColumnTable(table, ts(0), { ...memoryStorage(), partBytes: 100_000 });
    const document = (handle: number): Json => new Json(new Map([['lines', [handle, 'x'.repeat(30_000)]]]));
    // One transaction arrives in many batches.
    for (let handle = 0; handle < 20; handle++) follow(copy, [changeOf(table, handle, [document(handle)], ts(1))]);
    copy.advanceResolvedTs(ts(1));
    assert.deepEqual(
      copy.view(ts(1))?.blocks.map(({ length }) => length),
      [4, 4, 4, 4, 4],
    );
  });

  it('columnar replicas accept added columns, and fail as outdated on an unknown column or a changed type', () => {
    const before = tableOf([fieldTypes.int()]);
    const after = tableOf([fieldTypes.int(), fieldTypes.varchar(9)], [undefined, 'origin']);
    const copy = replicaOf(before, ts(0));
    follow(copy, [changeOf(before, 1, [1], ts(1))]);
    copy.advanceResolvedTs(ts(1));
    copy.updateSchema(after);
    follow(copy, [changeOf(after, 2, [2, 'two'], ts(2))]);
    copy.advanceResolvedTs(ts(2));
    assert.deepEqual(rowsOf(copy.view(ts(2)), after), [
      [1, 1, 'origin'],
      [2, 2, 'two'],
    ]);
    const late = replicaOf(before, ts(0));
    follow(late, [changeOf(after, 2, [2, 'two'], ts(2))]);
    assert.throws(() => late.advanceResolvedTs(ts(2)), ReplicaOutdated);
    assert.throws(() => late.updateSchema(tableOf([fieldTypes.double()])), ReplicaOutdated);
  });
});
