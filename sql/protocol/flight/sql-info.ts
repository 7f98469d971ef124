/** The result of Flight SQL's GetSqlInfo: numbered server properties with values of a union type. */

import type { Schema } from 'apache-arrow';
import type { Arrow } from './arrow-columns.ts';
import { type ArrowMessage, batchMessage } from './arrow-messages.ts';
import { SESSION_IDLE_MS } from './limits.ts';

type SqlInfoValue = string | boolean | number;

/** The type ids of the union's members. */
const [TEXT, BOOL, LONG, BITS] = [0, 1, 2, 3];
const TRANSACTIONS_AND_SAVEPOINTS = 2;
const CASE_INSENSITIVE = 1;
const NULLS_AT_START = 2;

/** By the numbers of `SqlInfo` in the protocol. */
function sqlInfoValues(version: string): ReadonlyMap<number, SqlInfoValue> {
  return new Map<number, SqlInfoValue>([
    [0, 'Shoal'],
    [1, version],
    [2, '21'],
    [3, false],
    [4, true],
    [5, false],
    [8, TRANSACTIONS_AND_SAVEPOINTS],
    [9, true],
    [100, SESSION_IDLE_MS],
    [101, SESSION_IDLE_MS],
    [500, false],
    [501, true],
    [502, true],
    [503, CASE_INSENSITIVE],
    [504, '`'],
    [505, CASE_INSENSITIVE],
    [506, true],
    [507, NULLS_AT_START],
    [513, '\\'],
    [515, true],
    [516, true],
    [529, 'database'],
    [531, 'catalog'],
  ]);
}

function sqlInfoUnionType(arrow: Arrow): InstanceType<Arrow['DenseUnion']> {
  const { Field, Int32 } = arrow;
  const list = new arrow.List(new Field('item', new arrow.Utf8(), true));
  const entry = new arrow.Struct([
    new Field('key', new Int32(), false),
    new Field('value', new arrow.List(new Field('item', new Int32(), true)), true),
  ]);
  const fields = [
    new Field('string_value', new arrow.Utf8(), true),
    new Field('bool_value', new arrow.Bool(), true),
    new Field('bigint_value', new arrow.Int64(), true),
    new Field('int32_bitmask', new Int32(), true),
    new Field('string_list', list, true),
    new Field('int32_to_int32_list_map', new arrow.Map_(new Field('entries', entry, false) as never), true),
  ];
  return new arrow.DenseUnion(
    fields.map((_, i) => i),
    fields,
  );
}

export function sqlInfoSchema(arrow: Arrow): Schema {
  return new arrow.Schema([
    new arrow.Field('info_name', new arrow.Uint32(), false),
    new arrow.Field('value', sqlInfoUnionType(arrow), false),
  ]);
}

function unionChildIndex(fact: SqlInfoValue): number {
  if (typeof fact === 'string') return TEXT;
  if (typeof fact === 'boolean') return BOOL;
  return Number.isInteger(fact) ? BITS : LONG;
}

/** `wanted` lists the `SqlInfo` numbers to return. Empty means all. */
export function sqlInfoMessage(arrow: Arrow, version: string, wanted: readonly number[]): ArrowMessage {
  const facts = [...sqlInfoValues(version)].filter(([name]) => wanted.length === 0 || wanted.includes(name));
  const values: SqlInfoValue[][] = Array.from({ length: 6 }, () => []);
  const typeIds = new Int8Array(facts.length);
  const valueOffsets = new Int32Array(facts.length);
  for (const [row, [, fact]] of facts.entries()) {
    const place = unionChildIndex(fact);
    typeIds[row] = place;
    valueOffsets[row] = values[place]!.length;
    values[place]!.push(fact);
  }
  const schema = sqlInfoSchema(arrow);
  const [nameField, valueField] = schema.fields;
  const type = valueField!.type as InstanceType<Arrow['DenseUnion']>;
  const children = type.children.map((child, place) => {
    const found = values[place]!;
    return arrow.vectorFromArray(found as never[], child.type as never).data[0] ?? arrow.makeData({ type: child.type });
  });
  const names = Uint32Array.from(facts, ([name]) => name);
  const columns = [
    arrow.makeData({ type: nameField!.type, length: facts.length, nullCount: 0, data: names } as never),
    arrow.makeData({ type, length: facts.length, nullCount: 0, typeIds, valueOffsets, children } as never),
  ];
  return batchMessage(arrow, schema, columns, facts.length);
}
