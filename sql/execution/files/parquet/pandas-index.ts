/**
 * Finds the index of a pandas data frame in a Parquet file. pandas gives an unnamed index a generated column name, and describes an index
 * of evenly spaced integers only in the metadata entry `pandas`.
 */

import type { FileMetaData } from 'hyparquet';

export interface RangeIndex {
  readonly name: string;
  readonly start: number;
  readonly step: number;
}

export function isUnnamedIndex(name: string): boolean {
  return /^__index_level_\d+__$/.test(name);
}

/** Returns undefined for the default index, which only numbers the rows, and for metadata that does not describe this file's rows. */
export function rangeIndex(metadata: FileMetaData): RangeIndex | undefined {
  const { kind, name = null, start, stop, step } = firstIndex(metadata) ?? {};
  if (kind !== 'range' || !isInteger(start) || !isInteger(stop) || !isInteger(step)) return undefined;
  if (Math.ceil((stop - start) / step) !== Number(metadata.num_rows)) return undefined;
  if (name === null && start === 0 && step === 1) return undefined;
  return { name: String(name ?? '__index_level_0__'), start, step };
}

function isInteger(value: unknown): value is number {
  return Number.isSafeInteger(value);
}

function firstIndex(metadata: FileMetaData): Readonly<Record<string, unknown>> | undefined {
  const text = metadata.key_value_metadata?.find(({ key }) => key === 'pandas')?.value ?? '';
  // The entry as a whole need not be valid JSON, because Python writes NaN as a bare word.
  const index = /"index_columns":\s*\[(\{(?:[^"{}]|"(?:[^"\\]|\\.)*")*\})/.exec(text)?.[1];
  return index === undefined ? undefined : (JSON.parse(index) as Record<string, unknown>);
}
