/**
 * The stored form of one column of a block. The typed arrays among the fields of a part are compressed into the
 * segment's file, and its other fields go into the manifest.
 */

import type { Datum } from '../../../../engine/index.ts';
import type { ColumnChunk } from '../column.ts';
import type { Dictionary } from '../dictionary.ts';
import { decodeArray, encodeArray, isStoredArray } from './array-codec.ts';
import type { ChunkReader } from './chunk-reader.ts';
import type { WordWriter } from './word-writer.ts';

/** Serializes the values that have no typed array, such as the JSON documents of format 2. */
export interface ValueCodec {
  pack(values: readonly Datum[]): Buffer;
  unpack(bytes: Uint8Array): Datum[];
}

export interface ColumnChunkLayout {
  /** The fields of the part. Arrays and the dictionary are undefined here. */
  readonly fields: Readonly<Record<string, unknown>>;
  /** The names of the arrays, in the order in which they are stored. */
  readonly arrays: readonly string[];
}

/** `part` must be trimmed to the rows of its block. */
export function encodeColumnChunk(writer: WordWriter, part: ColumnChunk, codec: ValueCodec): ColumnChunkLayout {
  const fields: Record<string, unknown> = { ...part };
  if (part.kind === 'values') fields['values'] = codec.pack(part.values);
  if (part.kind === 'codes') fields['dictionary'] = undefined;
  const arrays: string[] = [];
  for (const [name, value] of Object.entries(fields)) {
    if (!isStoredArray(value)) continue;
    encodeArray(writer, value);
    arrays.push(name);
    fields[name] = undefined;
  }
  return { fields, arrays };
}

export function decodeColumnChunk(
  reader: ChunkReader,
  layout: ColumnChunkLayout,
  dictionary: Dictionary | undefined,
  codec: ValueCodec,
): ColumnChunk {
  const fields = { ...layout.fields };
  for (const name of layout.arrays) fields[name] = decodeArray(reader);
  if (fields['kind'] === 'values') fields['values'] = codec.unpack(fields['values'] as Buffer);
  if (fields['kind'] === 'codes') fields['dictionary'] = dictionary;
  return fields as unknown as ColumnChunk;
}
