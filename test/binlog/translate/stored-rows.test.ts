/** Tests that transcoding stored rows directly into row events gives the same bytes as encoding their values. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ColumnId, type DatabaseId, type IndexId, SeededRandom, type TableId } from '../../../base/index.ts';
import { EventBuffer, tableFormat, writeImage } from '../../../binlog/index.ts';
import { StoredRowTranscoder } from '../../../binlog/translate/stored-rows.ts';
import {
  type ColumnInfo,
  DateTime,
  type Datum,
  Decimal,
  encodeCommonHandle,
  encodeIntHandle,
  type FieldType,
  fieldTypes,
  findCollation,
  findTimeZone,
  type IndexInfo,
  isStoredInHandle,
  Json,
  parseJsonText,
  plainColumn,
  RowEncoder,
  recordKey,
  type TableInfo,
  type TimeZone,
  tableWithDefaults,
} from '../../../engine/index.ts';

const TABLES = 200;
const ROWS = 5;
const utc = findTimeZone('UTC') as TimeZone;
const latin1 = findCollation('latin1_swedish_ci');

type Kind = readonly [FieldType, (random: SeededRandom) => Datum];

/** Often at a border between lengths. */
function whole(random: SeededRandom, bits: number, isSigned: boolean): number | bigint {
  const size = 1 + random.below(bits);
  const magnitude = (1n << BigInt(size - 1)) - BigInt(random.below(2));
  const value = isSigned && random.below(2) === 0 ? -magnitude : magnitude;
  const [least, most] = isSigned
    ? [-(1n << BigInt(bits - 1)), (1n << BigInt(bits - 1)) - 1n]
    : [0n, (1n << BigInt(bits)) - 1n];
  const fitting = value < least ? least : value > most ? most : value;
  return fitting >= Number.MIN_SAFE_INTEGER && fitting <= Number.MAX_SAFE_INTEGER ? Number(fitting) : fitting;
}

const text =
  (most: number) =>
  (random: SeededRandom): string =>
    ['a', 'é', 'x '][random.below(3)]!.repeat(random.below(most / 2)).trimEnd();
const bytes =
  (most: number) =>
  (random: SeededRandom): Uint8Array =>
    Uint8Array.from({ length: random.below(most) }, () => random.below(3) * 127);
const time =
  (scale: number) =>
  (random: SeededRandom): DateTime => {
    if (random.below(10) === 0) return DateTime.zero;
    const unit = 10 ** (6 - scale);
    const micros = Math.floor(random.below(1_000_000) / unit) * unit;
    const [month, day] = [1 + random.below(12), 1 + random.below(28)];
    return DateTime.of(
      1971 + random.below(66),
      month,
      day,
      random.below(24),
      random.below(60),
      random.below(60),
      micros,
    );
  };

const kinds: readonly Kind[] = [
  ...(['tinyint', 'smallint', 'mediumint', 'int', 'bigint'] as const).flatMap((name, i): Kind[] => {
    const bits = [8, 16, 24, 32, 64][i]!;
    return [
      [fieldTypes[name](), (random) => whole(random, bits, true)],
      [fieldTypes[name]({ unsigned: true }), (random) => whole(random, bits, false)],
    ];
  }),
  ...[1, 8, 12, 33, 64].map((size): Kind => [fieldTypes.bit(size), (random) => whole(random, size, false)]),
  [fieldTypes.year(), (random) => (random.below(5) === 0 ? 0 : 1901 + random.below(255))],
  [fieldTypes.float(), (random) => Math.fround((random.float() - 0.5) * 10 ** random.below(30))],
  [fieldTypes.double(), (random) => (random.float() - 0.5) * 10 ** random.below(300)],
  ...[
    [5, 0],
    [12, 2],
    [30, 15],
    [65, 30],
  ].map(
    ([length = 0, scale = 0]): Kind => [
      fieldTypes.decimal(length, scale),
      (random) => new Decimal((random.below(2) - 0.5) * 2 * random.below(99_999), random.below(scale + 1)).round(scale),
    ],
  ),
  [fieldTypes.date(), (random) => time(0)(random).dateOnly()],
  ...[0, 1, 2, 3, 4, 5, 6].flatMap((scale): Kind[] => [
    [fieldTypes.datetime(scale), time(scale)],
    [fieldTypes.timestamp(scale), time(scale)],
    [fieldTypes.time(scale), (random) => (random.below(2) - 0.5) * 2 * time(scale)(random).micros],
  ]),
  ...[10, 100, 400].flatMap((length): Kind[] => [
    [fieldTypes.char(length), text(length)],
    [fieldTypes.varchar(length), text(length)],
    [fieldTypes.varchar(length, latin1), text(length)],
    [fieldTypes.varbinary(length), bytes(length)],
  ]),
  [fieldTypes.binary(20), (random) => Buffer.concat([bytes(20)(random)], 20)],
  [fieldTypes.text(), text(60_000)],
  [fieldTypes.mediumblob(), bytes(2000)],
  [fieldTypes.enum(['a', 'b']), (random) => random.below(3)],
  [fieldTypes.set(Array.from({ length: 60 }, (_, i) => `${i}`)), (random) => whole(random, 60, false)],
  [
    fieldTypes.json(),
    (random) => new Json(parseJsonText(`{"a": [${random.below(70_000)}, "é"], "b": ${random.float()}}`, 1, 'json')),
  ],
];

interface Made {
  readonly table: TableInfo;
  readonly values: (random: SeededRandom) => Datum[];
}

function makeTable(random: SeededRandom): Made {
  const chosen = Array.from({ length: 1 + random.below(20) }, () => kinds[random.below(kinds.length)] as Kind);
  const keys = ['hidden', 'whole', 'common'] as const;
  const key = keys[random.below(3)]!;
  if (key === 'whole') chosen[0] = kinds[random.below(10)] as Kind;
  const parts = { hidden: 0, whole: 1, common: Math.min(chosen.length, 1 + random.below(4)) }[key];
  for (let i = 0; key === 'common' && i < parts; i++)
    chosen[i] = random.below(4) === 0 ? [fieldTypes.varbinary(9), bytes(9)] : (kinds[random.below(10)] as Kind);
  const farIds = random.below(4) === 0 ? 300 : 0;
  const columns = chosen.map(
    ([type], i): ColumnInfo => ({ ...plainColumn(i, `c${i}`, type), id: (i + 1 + farIds) as ColumnId }),
  );
  const primary: IndexInfo = {
    id: 1 as IndexId,
    name: 'PRIMARY',
    columns: Array.from({ length: parts }, (_, columnOffset) => ({
      columnOffset,
      prefixLength: -1,
      descending: false,
    })),
    unique: true,
    primary: true,
    invisible: false,
    kind: 'btree',
    comment: '',
    state: 'public',
  };
  const names = { name: 't', charset: 'utf8mb4', collation: 'utf8mb4_0900_ai_ci' };
  const plain = tableWithDefaults({ id: 7 as TableId, databaseId: 1 as DatabaseId, ...names, columns });
  const table = {
    ...plain,
    indexes: key === 'hidden' ? [] : [primary],
    pkIsHandle: key === 'whole',
    isCommonHandle: key === 'common',
  };
  const values = (from: SeededRandom): Datum[] =>
    chosen.map(([, value], i) => (from.below(5) === 0 && i >= parts ? null : value(from)));
  return { table, values };
}

test('row images built from stored records equal those built from decoded values, for random tables', () => {
  for (let seed = 1; seed <= TABLES; seed++) {
    const random = new SeededRandom(seed);
    const { table, values } = makeTable(random);
    // Some columns are younger than the rows.
    const lastKeyColumn = table.indexes[0]?.columns.at(-1)?.columnOffset ?? 0;
    const young = Math.max(lastKeyColumn, random.below(3) === 0 ? random.below(table.columns.length) : Infinity);
    const added: TableInfo = {
      ...table,
      columns: table.columns.map((column, i) =>
        i > young ? { ...column, originDefault: random.below(2) === 0 ? undefined : values(random)[i] } : column,
      ),
    };
    const stored = table.columns.filter((column) => column.offset <= young && !isStoredInHandle(table, column));
    const encoder = new RowEncoder(stored);
    const format = tableFormat('d', added);
    const rows = new StoredRowTranscoder(added, format);
    const all = format.columns.map((_, i) => i);
    for (let row = 0; row < ROWS; row++) {
      const made = values(random);
      const handle = table.isCommonHandle
        ? encodeCommonHandle(table, made, utc)
        : encodeIntHandle(table.pkIsHandle ? (made[0] as number) : row);
      const key = recordKey(table.id, handle);
      const record = encoder.encode(
        stored.map(({ offset }) => made[offset] ?? null),
        utc,
      );
      const [copied, written] = [new EventBuffer(16), new EventBuffer(16)];
      rows.write(copied, key, record);
      writeImage(written, format, all, rows.read(key, record));
      assert.equal(
        copied.view.toString('hex'),
        written.view.toString('hex'),
        `seed ${seed}, row ${row}: ${table.columns.map(({ type }) => type.name).join()}`,
      );
    }
  }
});
