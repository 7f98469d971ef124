/** Parquet has no type for durations. Arrow-based writers store them as INT64, and name the unit in the metadata entry ARROW:schema. */

import type { FileMetaData } from 'hyparquet';

/** By Arrow's TimeUnit. */
const NANOS_PER_UNIT = [1_000_000_000n, 1_000_000n, 1000n, 1n];

/** Returns the unit of each duration column in nanoseconds, by the column's name. */
export async function durationUnits(metadata: FileMetaData): Promise<ReadonlyMap<string, bigint>> {
  const units = new Map<string, bigint>();
  const encoded = metadata.key_value_metadata?.find(({ key }) => key === 'ARROW:schema')?.value;
  if (encoded === undefined) return units;
  const { DataType, RecordBatchReader } = await import('apache-arrow');
  const { schema } = RecordBatchReader.from(new Uint8Array(Buffer.from(encoded, 'base64'))).open();
  for (const { name, type } of schema.fields) {
    const values = DataType.isDictionary(type) ? type.dictionary : type;
    if (DataType.isDuration(values)) units.set(name, NANOS_PER_UNIT[values.unit]!);
  }
  return units;
}
