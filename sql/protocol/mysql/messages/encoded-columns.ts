/**
 * Caches the encoded definitions and value writers of a column array, by identity. A cached plan returns the same array
 * each time, so its definitions are encoded only once.
 */

import type { FieldType } from '../../../../engine/index.ts';
import type { ResultColumn } from '../../../statement/result.ts';
import { PacketBuffer } from '../wire/packet-buffer.ts';
import { binaryWriter } from './binary-row.ts';
import { writeColumnDefinition } from './column-definition.ts';
import type { ResultCharset } from './result-charset.ts';
import { textEncoderOf, textWriter, type ValueWriter } from './text-row.ts';

export interface EncodedColumns {
  readonly results: ResultCharset | undefined;
  /** All definition packets with headers; their sequence ids are set when they are copied. */
  readonly bytes: Buffer;
  readonly textWriters: readonly ValueWriter[];
  readonly binaryWriters: readonly ValueWriter[];
}

const cache = new WeakMap<readonly ResultColumn[], EncodedColumns>();

export function encodedColumns(columns: readonly ResultColumn[], results: ResultCharset | undefined): EncodedColumns {
  const known = cache.get(columns);
  if (known !== undefined && known.results === results) return known;
  const types = columns.map(displayType);
  const encoders = types.map((type) => textEncoderOf(type, results));
  const encoded: EncodedColumns = {
    results,
    bytes: encodeDefinitions(columns, results),
    textWriters: types.map((type, i) => textWriter(type, encoders[i])),
    binaryWriters: types.map((type, i) => binaryWriter(type, encoders[i])),
  };
  cache.set(columns, encoded);
  return encoded;
}

/** ZEROFILL applies only to table columns and variables. Computed values, even MIN and MAX, are plain numbers. */
function displayType({ type, table, isVariable }: ResultColumn): FieldType {
  return type.zerofill && table === '' && isVariable !== true && type.name !== 'year'
    ? { ...type, zerofill: false }
    : type;
}

function encodeDefinitions(columns: readonly ResultColumn[], results: ResultCharset | undefined): Buffer {
  const out = new PacketBuffer();
  for (const column of columns) {
    out.begin();
    writeColumnDefinition(out, column, results);
    out.end();
  }
  return out.takeCopy();
}
