/** Tests that values are unchanged when they are encoded as Arrow and decoded again as parameters. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as arrow from 'apache-arrow';
import {
  type Batch,
  DateTime,
  type Datum,
  Decimal,
  type FieldType,
  fieldTypes,
  parseVector,
  vectorType,
} from '../../../engine/index.ts';
import { resultMessages } from '../../../sql/protocol/flight/arrow-messages.ts';
import { parameterRows, readArrow } from '../../../sql/protocol/flight/arrow-parameters.ts';

async function* sent<T>(items: readonly T[]): AsyncGenerator<T> {
  yield* items;
}

async function thereAndBack(type: FieldType, values: Datum[]): Promise<Datum[]> {
  const batch: Batch = { length: values.length, columns: [{ kind: 'plain', type, values }] };
  const rows = await readArrow(arrow, resultMessages(arrow, [{ name: 'value', type }], sent([batch])));
  const back: Datum[] = [];
  for await (const batch of rows!.batches) back.push(...parameterRows(arrow, batch).map(([value]) => value!.value));
  return back;
}

const cases: readonly (readonly [string, FieldType, Datum[]])[] = [
  ['TINYINT', fieldTypes.tinyint(), [-128, null, 127]],
  ['BIGINT', fieldTypes.bigint(), [-(2n ** 63n), null, 5, 2n ** 63n - 1n]],
  ['BIGINT UNSIGNED', fieldTypes.bigint({ unsigned: true }), [0, 2n ** 64n - 1n]],
  ['DOUBLE', fieldTypes.double(), [0.1, null, -1e300]],
  ['DECIMAL', fieldTypes.decimal(38, 2), [new Decimal(-5, 2), null, new Decimal(10n ** 38n - 1n, 2)]],
  ['a long DECIMAL', fieldTypes.decimal(65, 30), [new Decimal(1n - 10n ** 65n, 30), new Decimal(7, 30)]],
  ['DATE', fieldTypes.date(), [DateTime.of(1, 1, 1), null, DateTime.of(9999, 12, 31)]],
  [
    'DATETIME',
    fieldTypes.datetime(6),
    [DateTime.of(1, 1, 1, 0, 0, 0, 1), DateTime.of(9999, 12, 31, 23, 59, 59, 999_999)],
  ],
  ['TIME', fieldTypes.time(6), [-3_020_399_000_001, null, 5]],
  ['VARCHAR', fieldTypes.varchar(9), ['', null, 'Täglich 🐟']],
  ['BLOB', fieldTypes.blob(), [Uint8Array.of(0, 255), null, new Uint8Array()]],
];

for (const [name, type, values] of cases) {
  it(`values survive a round trip through Arrow: ${name}`, async () =>
    assert.deepEqual(await thereAndBack(type, values), values));
}

it('invalid dates become NULL in Arrow', async () => {
  const days = [DateTime.zero, DateTime.of(2024, 2, 0), DateTime.of(2023, 2, 29), DateTime.of(2024, 2, 29)];
  assert.deepEqual(await thereAndBack(fieldTypes.date(), days), [null, null, null, days[3]]);
});

it('ENUM values become Arrow strings', async () => {
  assert.deepEqual(await thereAndBack(fieldTypes.enum(['x', 'y']), [2, null, 1]), ['y', null, 'x']);
});

it('a VECTOR becomes a list of floats, and such a list is converted back to a vector literal', async () => {
  const texts = ['[1,-2.5]', null, '[]', '[3]'];
  assert.deepEqual(
    await thereAndBack(
      vectorType(),
      texts.map((text) => text && parseVector(text)),
    ),
    texts,
  );
});
