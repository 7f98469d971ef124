/** What is known about one column of one block without reading its values. */

import type { ColumnChunk, NumericChunk, WideNumberChunk } from './column.ts';
import type { Dictionary } from './dictionary.ts';
import { resizedLimbs } from './limbs.ts';

interface CommonSummary {
  /** False only if no row is NULL. */
  readonly hasNulls: boolean;
  /** The approximate size of the decoded part. */
  readonly bytes: number;
}

/** The fields that a summary of numbers copies from its chunk, among them the bounds and the zone map. */
type NumberFields = 'kind' | 'form' | 'least' | 'greatest' | 'packs';

export interface NumbersSummary extends CommonSummary, Pick<NumericChunk, NumberFields> {
  /** True if the values are in an Int32Array. */
  readonly isNarrow: boolean;
}

export type WideNumberSummary = CommonSummary & Pick<WideNumberChunk, NumberFields | 'limbCount'>;

export interface DictionaryCodesSummary extends CommonSummary {
  readonly kind: 'codes';
  readonly dictionary: Dictionary;
}

export interface OtherSummary extends CommonSummary {
  readonly kind: Exclude<ColumnChunk['kind'], 'numbers' | 'wide' | 'codes'>;
}

/** Apart from `dictionary`, a summary is plain data, which is stored in the replica's manifest. */
export type ColumnChunkSummary = NumbersSummary | WideNumberSummary | DictionaryCodesSummary | OtherSummary;

/** Summarizes a part in constant time. */
export function summaryOf(part: ColumnChunk, bytes: number): ColumnChunkSummary {
  switch (part.kind) {
    case 'numbers': {
      const { kind, form, values, nulls, least, greatest, packs } = part;
      const isNarrow = values instanceof Int32Array;
      return { kind, form, isNarrow, least, greatest, packs, hasNulls: nulls !== undefined, bytes };
    }
    case 'wide': {
      const { kind, form, limbCount, nulls, least, greatest, packs } = part;
      return { kind, form, limbCount, least, greatest, packs, hasNulls: nulls !== undefined, bytes };
    }
    case 'codes':
      return { kind: 'codes', dictionary: part.dictionary, hasNulls: true, bytes };
    case 'texts':
      return { kind: 'texts', hasNulls: part.hasNulls, bytes };
    case 'values':
      return { kind: 'values', hasNulls: true, bytes };
  }
}

/**
 * Returns the part with each array cut to what its first `length` rows use. A segment stores every typed array among
 * the fields of this result by its element type, and the other fields as they are, so a new field needs no codec.
 */
export function trimmedColumnChunk(part: ColumnChunk, length: number): ColumnChunk {
  switch (part.kind) {
    case 'numbers':
      return { ...part, values: part.values.subarray(0, length), nulls: part.nulls?.subarray(0, length) };
    case 'wide': {
      const limbs = resizedLimbs(part, length, part.limbCount, length);
      return { ...part, limbs, nulls: part.nulls?.subarray(0, length) };
    }
    case 'codes':
      return { ...part, codes: part.codes.subarray(0, length) };
    case 'texts': {
      const ends = part.ends.subarray(0, part.count + 1);
      return { ...part, ends, bytes: part.bytes.subarray(0, ends[part.count]), codes: part.codes.subarray(0, length) };
    }
    case 'values':
      return { ...part, values: part.values.slice(0, length) };
  }
}
