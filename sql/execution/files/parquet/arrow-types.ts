/**
 * Parquet has no type for durations or for the periods of pandas. Arrow-based writers store them as INT64, and describe them in the
 * metadata entry ARROW:schema.
 */

import type { FileMetaData } from 'hyparquet';

const PERIOD = 'pandas.period';
/** By Arrow's TimeUnit. */
const DURATION_UNITS = ['seconds', 'milliseconds', 'microseconds', 'nanoseconds'] as const;
export type DurationUnit = (typeof DURATION_UNITS)[number];

export type ArrowType =
  { readonly kind: 'duration'; readonly unit: DurationUnit } | { readonly kind: 'period'; readonly frequency: string };

/** Returns the types by the columns' names. Arrow's library takes long to load, so durations are only looked for on request. */
export async function arrowTypes(
  metadata: FileMetaData,
  needsDurations: boolean,
): Promise<ReadonlyMap<string, ArrowType>> {
  const types = new Map<string, ArrowType>();
  const encoded = Buffer.from(
    metadata.key_value_metadata?.find(({ key }) => key === 'ARROW:schema')?.value ?? '',
    'base64',
  );
  if (encoded.length === 0 || !(needsDurations || encoded.includes(PERIOD))) return types;
  const { DataType, RecordBatchReader } = await import('apache-arrow');
  const { schema } = RecordBatchReader.from(new Uint8Array(encoded)).open();
  for (const { name, type, metadata: extension } of schema.fields) {
    const values = DataType.isDictionary(type) ? type.dictionary : type;
    if (DataType.isDuration(values)) types.set(name, { kind: 'duration', unit: DURATION_UNITS[values.unit]! });
    if (extension.get('ARROW:extension:name') !== PERIOD) continue;
    const { freq } = JSON.parse(extension.get('ARROW:extension:metadata') ?? '{}') as { readonly freq?: unknown };
    types.set(name, { kind: 'period', frequency: String(freq) });
  }
  return types;
}
