/**
 * Encodes a block as an Arrow IPC file. Columns are named by their ids. Numbers are stored as they are in memory,
 * strings as UTF-8 or with a dictionary, and other values in Shoal's own binary encoding. Extra columns hold each row's
 * key and the time at which it was added.
 */

import type { Datum } from '../../../engine/index.ts';
import {
  type ColumnPart,
  type Dictionary,
  valuesIn as decodedValues,
  NO_TEXT,
  packsOf,
  type SavedBlock,
  type SavedKeys,
} from '../../../tikv-lite/index.ts';
import { pack, unpack } from '../../offload/packing.ts';
import {
  type Arrow,
  type ArrowData,
  bitmapOf,
  bytesColumn,
  type Column,
  nullsOf,
  textsData,
  valuesIn,
} from './arrow-data.ts';

const KEY_HIGH = 'key high';
const KEY_LOW = 'key low';
const KEY = 'key';
const ADDED = 'added';

export function encodeBlock(arrow: Arrow, { length, columns, keys, added }: SavedBlock): Uint8Array {
  const all: Column[] = columns.map(({ id, part }) => columnOf(arrow, String(id), part, length));
  const plain = (
    name: string,
    type: InstanceType<Arrow['Int32'] | Arrow['Float64']>,
    data: Int32Array | Float64Array,
  ): void => {
    all.push([new arrow.Field(name, type, false), arrow.makeData({ type, length, nullCount: 0, data } as never)]);
  };
  if ('highs' in keys) {
    plain(KEY_HIGH, new arrow.Int32(), keys.highs.subarray(0, length));
    plain(KEY_LOW, new arrow.Int32(), keys.lows.subarray(0, length));
  } else {
    const type = new arrow.Binary();
    const handles = {
      valueOffsets: keys.ends.subarray(0, length + 1),
      data: keys.bytes.subarray(0, keys.ends[length]),
    };
    all.push([new arrow.Field(KEY, type, true), arrow.makeData({ type, length, nullCount: 0, ...handles } as never)]);
  }
  if (added !== undefined) plain(ADDED, new arrow.Float64(), added.subarray(0, length));
  const schema = new arrow.Schema(all.map(([field]) => field));
  const children = all.map(([, data]) => data);
  const data = arrow.makeData({ type: new arrow.Struct(schema.fields), length, nullCount: 0, children } as never);
  return arrow.tableToIPC(new arrow.Table(schema, [new arrow.RecordBatch(schema, data as never)]), 'file');
}

function columnOf(arrow: Arrow, name: string, part: ColumnPart, length: number): Column {
  const meta = (more: Readonly<Record<string, string>> = {}): Map<string, string> =>
    new Map(Object.entries({ kind: part.kind, ...more }));
  switch (part.kind) {
    case 'numbers': {
      const { values, nulls, form, least, greatest } = part;
      const type = values instanceof Int32Array ? new arrow.Int32() : new arrow.Float64();
      const bitmap = nulls === undefined ? { nullCount: 0 } : bitmapOf(length, (row) => nulls[row] === 1);
      const data = arrow.makeData({ type, length, data: values.subarray(0, length), ...bitmap } as never);
      const known = meta({ form: JSON.stringify(form), least: String(least), greatest: String(greatest) });
      return [new arrow.Field(name, type, true, known), data];
    }
    case 'codes': {
      const places = new Map<number, number>();
      const codes = new Int32Array(length);
      for (let row = 0; row < length; row++) {
        const code = part.codes[row]!;
        if (code === NO_TEXT) continue;
        let place = places.get(code);
        if (place === undefined) {
          place = places.size;
          places.set(code, place);
        }
        codes[row] = place;
      }
      const texts = [...places.keys()].map((code) => part.dictionary.texts[code]!);
      const type = new arrow.Dictionary(new arrow.Utf8(), new arrow.Int32(), undefined, false);
      const dictionary = new arrow.Vector([textsData(arrow, texts) as never]);
      const bitmap = bitmapOf(length, (row) => part.codes[row] === NO_TEXT);
      const data = arrow.makeData({ type, length, data: codes, dictionary, ...bitmap } as never);
      return [new arrow.Field(name, type, true, meta()), data];
    }
    default:
      return bytesColumn(
        arrow,
        name,
        decodedValues(part, undefined, 0, length).map((value) => (value === null ? null : pack(value))),
        meta({ kind: 'values' }),
      );
  }
}

/** The contents of a block file. Deletions are stored in the manifest instead. */
export type StoredBlock = Omit<SavedBlock, 'owner' | 'removed'>;

/** Copies the handles into new arrays, because more may be appended. */
function handlesIn({ values, valueOffsets }: ArrowData, length: number): SavedKeys {
  return { bytes: Buffer.from(values.subarray(0, valueOffsets[length])), ends: valueOffsets.slice(0, length + 1) };
}

/** `dictionaryOf` returns a column's dictionary, which all blocks of the table share. */
export function decodeBlock(arrow: Arrow, file: Uint8Array, dictionaryOf: (column: number) => Dictionary): StoredBlock {
  const table = arrow.tableFromIPC(file);
  const [batch] = table.batches;
  if (batch === undefined) throw new Error('the block file contains no record batch');
  const length = batch.numRows;
  const dataOf = (name: string): ArrowData | undefined => {
    const at = table.schema.fields.findIndex((field) => field.name === name);
    return at < 0 ? undefined : (batch.data.children[at] as unknown as ArrowData);
  };
  const [highs, lows, texts] = [dataOf(KEY_HIGH)?.values, dataOf(KEY_LOW)?.values, dataOf(KEY)];
  const added = dataOf(ADDED)?.values;
  const columns = table.schema.fields.flatMap(({ name, metadata }) => {
    const kind = metadata.get('kind');
    if (kind === undefined) return [];
    return [
      { id: Number(name), part: partOf(kind, metadata, dataOf(name)!, length, () => dictionaryOf(Number(name))) },
    ];
  });
  const keys = highs instanceof Int32Array && lows instanceof Int32Array ? { highs, lows } : handlesIn(texts!, length);
  return { length, columns, keys, added: added instanceof Float64Array ? added : undefined };
}

function partOf(
  kind: string,
  metadata: ReadonlyMap<string, string>,
  data: ArrowData,
  length: number,
  dictionaryOf: () => Dictionary,
): ColumnPart {
  const nulls = nullsOf(data.nullBitmap, data.nullCount, length);
  switch (kind) {
    case 'numbers': {
      const values = data.values as Int32Array | Float64Array;
      return {
        kind,
        form: JSON.parse(metadata.get('form') ?? '') as Extract<ColumnPart, { kind: 'numbers' }>['form'],
        values,
        nulls,
        least: Number(metadata.get('least')),
        greatest: Number(metadata.get('greatest')),
        packs: packsOf({ values, nulls }, length),
      };
    }
    case 'codes': {
      const dictionary = dictionaryOf();
      const known = Array.from({ length: data.dictionary?.length ?? 0 }, (_, i) => {
        const code = dictionary.codeOf(data.dictionary!.get(i));
        if (code === undefined) throw new Error('the column dictionary is full');
        return code;
      });
      const codes = new Int32Array(length);
      for (let row = 0; row < length; row++) codes[row] = nulls?.[row] === 1 ? NO_TEXT : known[data.values[row]!]!;
      return { kind, codes, dictionary };
    }
    case 'texts':
      return { kind: 'values', values: valuesIn(data, length).map((bytes) => bytes && Buffer.from(bytes).toString()) };
    default:
      return {
        kind: 'values',
        values: valuesIn(data, length).map((bytes): Datum => (bytes === null ? null : unpack(bytes))),
      };
  }
}
