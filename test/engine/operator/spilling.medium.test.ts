/**
 * Tests that operators which spill to disk return the same results as in memory, delete their files and release all
 * memory.
 */

import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { realEnv, SeededRandom, TemporaryFiles } from '../../../base/index.ts';
import {
  Apply,
  bigintType,
  bytesType,
  type CompiledExpression,
  compileExpression,
  compilePredicate,
  compileWindowFunction,
  DateTime,
  type Datum,
  Decimal,
  Distinct,
  datetimeType,
  decimalType,
  defaultCollation,
  doubleType,
  type EvaluationContext,
  type FieldType,
  findCollation,
  HashAggregation,
  HashJoin,
  type JoinKind,
  Json,
  jsonType,
  makeWindow,
  type Operator,
  RecursiveUnion,
  resolveWindowFunction,
  rowAt,
  SetOperation,
  Sort,
  Spool,
  SqlError,
  stringType,
  TopN,
  UnionAll,
  Values,
  Window,
} from '../../../engine/index.ts';
import { testContext } from '../expression/context.ts';
import { aggregate, call, column, resolveOptions } from './harness.ts';

const types: readonly FieldType[] = [
  bigintType(),
  stringType(40, defaultCollation),
  decimalType(20, 4),
  doubleType(),
  datetimeType(6),
  bytesType(100),
  jsonType(),
  stringType(40, findCollation('latin1_swedish_ci')!),
];

const random = new SeededRandom(20_261);

function pick<T>(...values: readonly T[]): T {
  return values[random.below(values.length)]!;
}

const words = [
  '',
  'a',
  'A',
  'á',
  'tea',
  'Tea ',
  'customer#0001',
  'customer#0002',
  'customer#00021',
  'ß',
  '日本語',
  '😀',
];

function randomRow(row: number): Datum[] {
  return [
    pick<Datum>(null, random.below(40), random.below(40) - 20, 2n ** 63n - BigInt(random.below(3))),
    pick<Datum>(null, pick(...words), `customer#${random.below(50)}`),
    pick<Datum>(null, new Decimal(random.below(1000), 2), new Decimal(-(10n ** 25n) - BigInt(random.below(2)), 4)),
    pick<Datum>(null, random.float(), -0, 1e300, -1e300),
    pick<Datum>(null, DateTime.of(2024, 1 + random.below(12), 3, 4, 5, 6, random.below(2))),
    pick<Datum>(null, new Uint8Array(random.below(5)).fill(random.below(256))),
    pick<Datum>(null, new Json([BigInt(row % 7), 'x', null]), new Json(1.5)),
    pick<Datum>(null, 'ab', 'AB', 'ab ', `${row % 11}`),
  ];
}

const rows = Array.from({ length: 1000 }, (_, row) => randomRow(row));

/** Some of the rows, in small batches. */
function table(from = 0, to = rows.length): Operator {
  const batches: Operator[] = [];
  for (let at = from; at < to; at += 50) batches.push(new Values(types, rows.slice(at, Math.min(at + 50, to))));
  return new UnionAll(batches, types);
}

const key = (index: number): CompiledExpression => compileExpression(column(index, types[index]!));

let directory: string;
let files: TemporaryFiles;
let held = 0;

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'shoal-spilling-'));
  files = await TemporaryFiles.open(realEnv.disk, { directory: join(directory, 'tmp'), quotaBytes: 1 << 30 });
});

after(() => rm(directory, { recursive: true, force: true }));

const memory = {
  consume: (bytes: number) => {
    held += bytes;
  },
  release: (bytes: number) => {
    held -= bytes;
  },
};

function tight(limitBytes: number): EvaluationContext {
  return testContext({
    memory,
    spill: { shouldSpill: (_use, heldBytes, more) => heldBytes + more > limitBytes, create: () => files.create() },
  });
}

async function textsOf(operator: Operator): Promise<string[]> {
  const texts: string[] = [];
  await operator.open();
  for (let batch = await operator.next(); batch !== null; batch = await operator.next()) {
    assert.ok(batch.length > 0, 'no batch is empty');
    for (let i = 0; i < batch.length; i++) texts.push(rowAt(batch, i).map(textOf).join('|'));
  }
  await operator.close();
  return texts;
}

function textOf(value: Datum): string {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('hex');
  return Object.is(value, -0) ? '-0' : String(value);
}

/** `isOrdered`: the rows come in one order only. */
async function check(make: (context: EvaluationContext) => Operator, isOrdered = false): Promise<void> {
  const expected = await textsOf(make(testContext()));
  const made = files.createdCount;
  const found = await textsOf(make(tight(5000)));
  assert.ok(files.createdCount > made, 'something went to disk');
  assert.deepEqual(isOrdered ? found : found.sort(), isOrdered ? expected : expected.sort());
  assert.equal(held, 0, 'memory was given back');
  assert.equal(files.fileCount, 0, 'files were closed');
  assert.deepEqual(await readdir(join(directory, 'tmp')).catch(() => []), []);
}

test('a sort that spills returns the same rows as in memory, for each type and for several keys', async () => {
  for (const [index] of types.entries()) {
    for (const descending of [false, true]) {
      await check((context) => new Sort(table(), [{ expression: key(index), descending }], context), true);
    }
  }
  const items = [1, 0, 2].map((index) => ({ expression: key(index), descending: index === 0 }));
  await check((context) => new Sort(table(), items, context), true);
  const sum = compileExpression(call('+', column(0), column(2, types[2]!)));
  await check((context) => new Sort(table(), [{ expression: sum, descending: false }], context), true);
});

test('top-N with an offset returns the correct rows, also when they exceed the memory limit', async () => {
  const items = [{ expression: key(1), descending: true }];
  for (const options of [
    { count: 10, offset: 5 },
    { count: 500, offset: 100 },
    { count: 100_000, offset: 990 },
  ]) {
    const expected = await textsOf(new TopN(table(), items, options, testContext()));
    const sorted = await textsOf(new Sort(table(), items, testContext()));
    assert.deepEqual(expected, sorted.slice(options.offset, options.offset + options.count));
    assert.deepEqual(await textsOf(new TopN(table(), items, options, tight(5000))), expected);
    assert.equal(held, 0);
    assert.equal(files.fileCount, 0);
  }
});

test('hash aggregation that spills returns the same groups as in memory', async () => {
  const aggregates = [
    aggregate('count', []),
    aggregate('sum', [column(2, types[2]!)]),
    aggregate('max', [column(4, types[4]!)]),
    aggregate('count', [column(3, types[3]!)], { distinct: true }),
    aggregate('group_concat', [column(7, types[7]!)], {
      separator: ',',
      orderBy: [{ expression: column(7, types[7]!), descending: false }],
    }),
  ];
  for (const by of [[1], [0, 1], [5, 4, 0], [6, 3], [2, 1]]) {
    await check((context) => new HashAggregation(table(), by.map(key), aggregates, context));
  }
});

test('DISTINCT aggregates that spill return the same results as in memory', async () => {
  const aggregates = [
    aggregate('count', [column(1, types[1]!)], { distinct: true }),
    aggregate('sum', [column(2, types[2]!)], { distinct: true }),
    aggregate('count', [column(5, types[5]!), column(4, types[4]!)], { distinct: true }),
  ];
  for (const by of [[], [7]]) {
    await check((context) => new HashAggregation(table(), by.map(key), aggregates, context));
  }
});

test('DISTINCT, INTERSECT and EXCEPT that spill return the same rows as in memory', async () => {
  await check((context) => new Distinct(table(), context));
  for (const kind of ['intersect', 'except'] as const) {
    for (const all of [false, true]) {
      await check((context) => new SetOperation(table(0, 1000), table(500), { kind, all }, context));
    }
  }
});

test('joins of every kind that spill return the same rows as in memory, with and without keys', async () => {
  const kinds: readonly JoinKind[] = ['inner', 'left', 'semi', 'anti', 'null-aware anti', 'mark'];
  const width = types.length;
  const residual = compilePredicate(call('>', column(0), { ...column(0), index: width } as ReturnType<typeof column>));
  for (const kind of kinds) {
    const options = { kind, markType: bigintType() };
    const keys = { leftKeys: [key(1), key(7)], rightKeys: [key(1), key(7)] };
    await check((context) => new HashJoin(table(0, 500), table(300, 900), { ...options, ...keys }, context));
    const none = { leftKeys: [], rightKeys: [], residual };
    await check((context) => new HashJoin(table(0, 60), table(60, 400), { ...options, ...none }, context));
  }
  const skewed = { kind: 'inner', leftKeys: [compileExpression(call('isnull', column(0)))] } as const;
  await check(
    (context) =>
      new HashJoin(table(0, 100), table(0, 600), { ...skewed, rightKeys: [...skewed.leftKeys], residual }, context),
  );
});

test('materialized subqueries and recursive unions that spill to disk return the same rows as in memory', async () => {
  await check((context) => {
    const spool = new Spool(table(), context);
    const outer = new Values([bigintType()], [[1], [2]]);
    const apply = new Apply(
      outer,
      { kind: 'inner', inner: () => spool.reader(), innerOutput: types, bindings: [], parameters: [] },
      context,
    );
    return {
      output: apply.output,
      open: () => apply.open(),
      next: () => apply.next(),
      close: async () => {
        await apply.close();
        await spool.close();
      },
    };
  });
  let rounds = 0;
  await check((context) => {
    rounds = 0;
    return new RecursiveUnion(
      table(),
      types,
      {
        distinct: false,
        maxDepth: 10,
        step: (working) => (++rounds < 3 ? working() : new Values(types, [])),
      },
      context,
    );
  });
});

test('window functions return the same rows under a tight memory limit, and release memory and files', async () => {
  const functions = [
    compileWindowFunction(resolveWindowFunction('row_number', [], {}, resolveOptions)),
    compileWindowFunction(resolveWindowFunction('dense_rank', [], {}, resolveOptions)),
    compileWindowFunction(resolveWindowFunction('sum', [column(2, types[2]!)], {}, resolveOptions)),
  ];
  for (const [partitionBy, orderBy] of [
    [[], []],
    [[7], []],
    [[7], [1, 0]],
    [[], [7]],
  ] as const) {
    const items = [...partitionBy, ...orderBy].map((index) => ({ expression: key(index), descending: false }));
    const options = { partitionBy: partitionBy.map(key), orderBy: items.slice(partitionBy.length), functions };
    const sorted = (context: EvaluationContext): Operator =>
      items.length === 0 ? table() : new Sort(table(), items, context);
    const expected = await textsOf(new Window(sorted(testContext()), options, testContext()));
    assert.deepEqual(await textsOf(makeWindow(sorted(tight(5000)), options, tight(5000))), expected);
    assert.equal(held, 0);
    assert.equal(files.fileCount, 0);
  }
});

test('exceeding the spill quota fails the statement with error 1114 and removes its files', async () => {
  const small = await TemporaryFiles.open(realEnv.disk, { directory: join(directory, 'small'), quotaBytes: 20_000 });
  const context = testContext({
    memory,
    spill: { shouldSpill: (_use, bytes) => bytes > 10_000, create: () => small.create() },
  });
  for (const operator of [
    new Sort(table(), [{ expression: key(1), descending: false }], context),
    new Distinct(table(), context),
    new HashJoin(table(), table(), { kind: 'inner', leftKeys: [key(1)], rightKeys: [key(1)] }, context),
  ]) {
    await assert.rejects(textsOf(operator), (error) => error instanceof SqlError && error.errno === 1114);
    await operator.close();
    assert.equal(small.fileCount, 0);
    assert.equal(held, 0);
  }
});
