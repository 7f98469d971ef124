import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TableId } from '../../../base/index.ts';
import {
  type Datum,
  encodeHandleValues,
  encodeIntHandle,
  fieldTypes,
  IndexCodec,
  indexAppender,
  packedAppender,
  RowEncoder,
  recordAppender,
  recordKey,
} from '../../../engine/index.ts';
import { column, index, table, utc } from './fixtures.ts';

/** Packs the pairs consecutively, with filler bytes between them. */
function packed(pairs: readonly (readonly [string, Uint8Array])[]) {
  const parts: Buffer[] = [];
  const places: number[] = [];
  let at = 0;
  for (const [key, value] of pairs) {
    parts.push(Buffer.from(key, 'latin1'), Buffer.from('--'), Buffer.from(value), Buffer.from('-'));
    places.push(at, at + key.length, at + key.length + 2, at + key.length + 2 + value.length);
    at += key.length + value.length + 3;
  }
  return { bytes: Buffer.concat(parts), places: Int32Array.from(places), count: pairs.length };
}

const id = column(0, 'id', fieldTypes.bigint());
const name = column(1, 'name', fieldTypes.varchar(20));
const small = column(2, 'small', fieldTypes.int());
const later = column(3, 'later', fieldTypes.int(), { originDefault: 7 });
const columns = [id, name, small, later];
const ids = [-9007199254740993n, -5, 0, 7, 2 ** 40, Number.MAX_SAFE_INTEGER, 9223372036854775807n];
const rowsOf = (offsets: readonly number[]): Datum[][] =>
  ids.map((value, i) => {
    const row: Datum[] = [value, i % 3 === 0 ? null : `name ${'x'.repeat(i * 3)}`, i % 2 === 0 ? -i : null, i];
    return offsets.map((offset) => row[offset] as Datum);
  });

for (const offsets of [[0], [3, 2, 1, 0], [-1, 1], []]) {
  test(`decoding rows in a batch equals decoding them one by one: columns ${offsets}`, () => {
    const primary = index(1, [0], { primary: true, unique: true });
    const schemas = [
      { schema: table(columns, [primary], { pkIsHandle: true }), stored: [name, small] },
      { schema: table(columns, []), stored: columns },
      { schema: table(columns, [primary], { isCommonHandle: true }), stored: [name, small, later] },
    ];
    for (const { schema, stored } of schemas) {
      if (schema.isCommonHandle && offsets.includes(-1)) continue;
      const encoder = new RowEncoder(stored);
      const rows = rowsOf(stored.map(({ offset }) => offset));
      const pairs = ids.map((value, i) => {
        const handle = schema.isCommonHandle ? encodeHandleValues(schema, [value], utc) : encodeIntHandle(value);
        return [recordKey(5 as TableId, handle), Buffer.from(encoder.encode(rows[i] as Datum[], utc))] as const;
      });
      const one: Datum[][] = offsets.map(() => []);
      for (const [key, value] of pairs) recordAppender(schema, offsets)(one, key, value, utc);
      const all: Datum[][] = offsets.map(() => []);
      packedAppender(schema, undefined, offsets)(all, packed(pairs), utc);
      assert.deepEqual(all, one);
    }
  });
}

test('decoding index entries in a batch equals decoding them one by one', () => {
  const byName = index(2, [2, 0]);
  const schema = table(columns, [index(1, [0], { primary: true, unique: true }), byName], { pkIsHandle: true });
  const codec = new IndexCodec(schema, byName);
  const pairs = rowsOf([0, 1, 2, 3]).map((row) => {
    const { key, value } = codec.encode(row, encodeIntHandle(row[0] as number), utc);
    return [key, value] as const;
  });
  const one: Datum[][] = [[], []];
  for (const [key, value] of pairs) indexAppender(schema, byName, [2, 0])(one, key, value, utc);
  const all: Datum[][] = [[], []];
  packedAppender(schema, byName, [2, 0])(all, packed(pairs), utc);
  assert.deepEqual(all, one);
});

test('batch decoding is correct when NULLs and large rows interrupt rows of the same layout', () => {
  const rows = Array.from({ length: 200 }, (_, i): Datum[] => [
    i % 31 === 30 ? null : ids[i % ids.length]!,
    i % 13 === 12 ? null : 'x'.repeat(i % 50 === 49 ? 70_000 : 3 * i),
    i % 17 === 16 ? null : (-i) ** 3 + 1,
    i,
  ]);
  const encoder = new RowEncoder(columns);
  const pairs = rows.map((row, i) => [recordKey(5 as TableId, encodeIntHandle(i)), encoder.encode(row, utc)] as const);
  const all: Datum[][] = [[], [], [], []];
  packedAppender(table(columns, []), undefined, [0, 1, 2, 3])(all, packed(pairs), utc);
  assert.deepEqual(
    all,
    [0, 1, 2, 3].map((offset) => rows.map((row) => row[offset])),
  );
});
