/** Values in row images, byte for byte as a MySQL server writes them, and read back. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ByteReader, type DatabaseId, type TableId } from '../../../base/index.ts';
import {
  assignEventPositions,
  beginRows,
  EventBuffer,
  HEADER_BYTES,
  readEvents,
  readRows,
  readTableMap,
  tableFormat,
  tableMap,
  writeImage,
} from '../../../binlog/index.ts';
import {
  DateTime,
  type Datum,
  Decimal,
  type FieldType,
  fieldTypes,
  findCollation,
  Json,
  parseJsonText,
  plainColumn,
  tableWithDefaults,
} from '../../../engine/index.ts';

const MINUS_ONE_SECOND_AND_A_TENTH = -1_100_000;
const latin1 = findCollation('latin1_swedish_ci');
const json = documentOf('{"a":[1,-2,3.5,true,null,"s"],"bb":{"c":12345678901,"d":18446744073709551615},"e":"é"}');

function documentOf(text: string): Json {
  return new Json(parseJsonText(text, 1, 'json'));
}

/** Each case has a column type, a value, and its bytes in the row image. */
const VALUES: readonly (readonly [FieldType, Datum, string])[] = [
  [fieldTypes.tinyint(), -1, 'ff'],
  [fieldTypes.smallint({ unsigned: true }), 65_535, 'ffff'],
  [fieldTypes.mediumint(), -8_388_608, '000080'],
  [fieldTypes.int({ unsigned: true }), 4_294_967_295, 'ffffffff'],
  [fieldTypes.bigint(), -(2n ** 63n), '0000000000000080'],
  [fieldTypes.bigint(), -2, 'feffffffffffffff'],
  [fieldTypes.float(), 1.5, '0000c03f'],
  [fieldTypes.double(), -2.25, '00000000000002c0'],
  [fieldTypes.decimal(20, 6), Decimal.parse('-12345678901234.567890') ?? null, '7fcfc6d788ca0df755ad'],
  [fieldTypes.bit(10), 0b1000000001, '0201'],
  [fieldTypes.year(), 2024, '7c'],
  [fieldTypes.date(), DateTime.of(2024, 2, 29), '5dd00f'],
  [fieldTypes.time(), -((838 * 60 + 59) * 60 + 59) * 1_000_000, '4b9105'],
  [fieldTypes.time(1), MINUS_ONE_SECOND_AND_A_TENTH, '7ffffef6'],
  [fieldTypes.time(3), ((12 * 60 + 34) * 60 + 56) * 1_000_000 + 789_000, '80c8b81ed2'],
  [fieldTypes.time(6), -1, '7fffffffffff'],
  [fieldTypes.datetime(), DateTime.of(2024, 2, 29, 12, 34, 56), '99b2bac8b8'],
  [fieldTypes.datetime(2), DateTime.of(9999, 12, 31, 23, 59, 59, 990_000), 'fef3ff7efb63'],
  [fieldTypes.datetime(6), DateTime.of(1, 1, 1, 0, 0, 0, 123_456), '800382000001e240'],
  [fieldTypes.timestamp(), DateTime.of(1970, 1, 1, 0, 0, 1), '00000001'],
  [fieldTypes.timestamp(5), DateTime.of(2038, 1, 19, 3, 14, 7, 999_990), '7fffffff0f4236'],
  [fieldTypes.char(200), 'héllo', '060068c3a96c6c6f'],
  [fieldTypes.binary(5), Uint8Array.of(0x61, 0x62, 0, 0, 0), '026162'],
  [fieldTypes.varchar(300), 'v', '010076'],
  [fieldTypes.varchar(10, latin1), 'é', '01e9'],
  [fieldTypes.text(), 'text', '040074657874'],
  [
    fieldTypes.varchar(30),
    'ein Text, länger als das, was einzeln geht'.slice(0, 30),
    '1f65696e20546578742c206cc3a46e67657220616c73206461732c2077617320',
  ],
  [fieldTypes.enum(['a', 'b', 'c']), 3, '03'],
  [fieldTypes.set(['x', 'y', 'z']), 5, '05'],
  [
    fieldTypes.json(),
    json,
    '65000000000300640019000100' +
      '1a0001001b000200021d000c3d000040006165626206002000050100' +
      '05feff0b1600040100040000' +
      '0c1e000000000000000c40017302c3a902002400120001001300' +
      '01000a14000a1c006364351cdcdf02000000ffffffffffffffff',
  ],
];

test('values in row images are encoded as in MySQL', () => {
  const columns = VALUES.map(([type], i) => plainColumn(i, `c${i}`, type));
  const id = { id: 1 as TableId, databaseId: 1 as DatabaseId, name: 't' };
  const table = tableFormat(
    'd',
    tableWithDefaults({ ...id, charset: 'utf8mb4', collation: 'utf8mb4_0900_ai_ci', columns }),
  );
  const origin = { seconds: 1, serverId: 1 };
  const all = VALUES.map((_, i) => i);
  for (const [i, [type, value, expected]] of VALUES.entries()) {
    const out = new EventBuffer();
    writeImage(
      out,
      table,
      [i],
      VALUES.map(([, each]) => each),
    );
    assert.equal(out.view.toString('hex', 1), expected, `${type.name}: ${String(value)}`);
  }
  const out = new EventBuffer();
  tableMap(out, origin, 7, table, 'full');
  beginRows(out, origin, 'write', 7, table, { before: all, after: all }, 1);
  writeImage(
    out,
    table,
    all,
    VALUES.map(([, value]) => value),
  );
  writeImage(
    out,
    table,
    all,
    VALUES.map(() => null),
  );
  out.end();
  assignEventPositions(out.view, 4);
  const [map, rows] = [...readEvents(out.view, 0)];
  assert.ok(map !== undefined && rows !== undefined);
  const read = readRows(rows.type, rows.body, readTableMap(map.body));
  assert.deepEqual(
    read.rows[0]?.after,
    VALUES.map(([, value]) => value),
  );
  assert.deepEqual(
    read.rows[1]?.after,
    VALUES.map(() => null),
  );
  assert.equal(new ByteReader(out.view, 13).u32le(), 4 + map.body.length + HEADER_BYTES + 4);
});
