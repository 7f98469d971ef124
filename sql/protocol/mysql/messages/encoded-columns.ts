/**
 * Caches the encoded definitions and value writers of a column array, by identity. A cached plan returns the same array
 * each time, so its definitions are encoded only once.
 */

import type { FieldType } from '../../../../engine/index.ts';
import type { ResultColumn } from '../../../statement/result.ts';
import { PacketBuffer } from '../wire/packet-buffer.ts';
import { writeColumnDefinition } from './column-definition.ts';
import type { ResultCharset, TextEncoder } from './result-charset.ts';
import { textEncoderOf, type ValueWriter } from './text-row.ts';

export interface EncodedColumns {
  readonly results: ResultCharset | undefined;
  /** All definition packets with headers; their sequence ids are set when they are copied. */
  readonly bytes: Buffer;
  /** Offset of the sequence id of each definition in `bytes`. */
  readonly sequenceOffsets: readonly number[];
  readonly textWriters: readonly ValueWriter[];
  readonly binaryWriters: readonly ValueWriter[];
}

type WriterFactory = (type: FieldType, encoder: TextEncoder) => ValueWriter;

const cache = new WeakMap<readonly ResultColumn[], EncodedColumns>();

export function encodedColumns(
  columns: readonly ResultColumn[],
  results: ResultCharset | undefined,
  text: WriterFactory,
  binary: WriterFactory,
): EncodedColumns {
  const known = cache.get(columns);
  if (known !== undefined && known.results === results) return known;
  const types = columns.map(shownType);
  const encoders = types.map((type) => textEncoderOf(type, results));
  const encoded: EncodedColumns = {
    results,
    ...encodeDefinitions(columns, results),
    textWriters: types.map((type, i) => text(type, encoders[i])),
    binaryWriters: types.map((type, i) => binary(type, encoders[i])),
  };
  cache.set(columns, encoded);
  return encoded;
}

/** ZEROFILL applies only to table columns. Computed values, even MIN and MAX, are plain numbers. */
function shownType({ type, table }: ResultColumn): FieldType {
  return type.zerofill && table === '' && type.name !== 'year' ? { ...type, zerofill: false } : type;
}

function encodeDefinitions(
  columns: readonly ResultColumn[],
  results: ResultCharset | undefined,
): Pick<EncodedColumns, 'bytes' | 'sequenceOffsets'> {
  const out = new PacketBuffer();
  const sequenceOffsets: number[] = [];
  for (const column of columns) {
    sequenceOffsets.push(out.position + 3);
    out.begin();
    writeColumnDefinition(out, column, results);
    out.end();
  }
  const bytes = Buffer.from(out.built());
  out.release();
  return { bytes, sequenceOffsets };
}

/** Appends the definitions, continuing the sequence of `out`. */
export function writeColumns(out: PacketBuffer, encoded: EncodedColumns): void {
  const base = out.position;
  out.bytes(encoded.bytes);
  for (const offset of encoded.sequenceOffsets) {
    out.buffer[base + offset] = out.sequence;
    out.sequence = (out.sequence + 1) & 0xff;
  }
}
