/**
 * One column of one block, stored in append-only typed arrays. Entries are written once and a full array is replaced by
 * a larger one, so the arrays that a reader holds stay valid.
 */

import { type Datum, datumBytes, decodeJson, encodeJson, type FieldType, Json } from '../../../engine/index.ts';
import { ensureCapacity } from './array-growth.ts';
import { BlockDictionary, type Dictionary, entryAt, type TextEntries } from './dictionary.ts';
import { limbCountOf, readLimbs, resizedLimbs, writeLimbs } from './limbs.ts';
import { BLOCK_ROWS, ZONE_MAP_ROWS } from './limits.ts';
import {
  fromInteger,
  fromNumber,
  hasUnsignedLimbs,
  type NumberEncoding,
  numberEncodingOf,
  toInteger,
  toNumber,
} from './number-form.ts';

/** The values of a column, indexed by row within the block. */
export type ColumnChunk =
  NumericChunk | WideNumberChunk | SharedDictionaryChunk | LocalDictionaryChunk | GenericValueChunk;

export interface NumericChunk {
  readonly kind: 'numbers';
  readonly form: NumberEncoding;
  readonly values: Int32Array | Float64Array;
  /** 1 for NULL. Undefined if no row is NULL. */
  readonly nulls: Uint8Array | undefined;
  /** The minimum and maximum, or Infinity and -Infinity if there are no values. */
  readonly least: number;
  readonly greatest: number;
  /** The zone map: the minimum and maximum of each ZONE_MAP_ROWS rows. Later rows may widen it. */
  readonly packs: Float64Array;
}

/** Numbers of which at least one is not a safe integer. */
export interface WideNumberChunk {
  readonly kind: 'wide';
  readonly form: NumberEncoding;
  /** The least significant limb of all rows, then the next one, and so on. Each has `limbs.length / limbCount` elements. */
  readonly limbs: Int32Array;
  readonly limbCount: number;
  /** True if the last limb has no sign, as in BIGINT UNSIGNED. */
  readonly isUnsigned: boolean;
  readonly nulls: Uint8Array | undefined;
  /** The bounds and the zone map are rounded to the nearest double, so only inclusive comparisons with them are safe. */
  readonly least: number;
  readonly greatest: number;
  readonly packs: Float64Array;
}

export interface SharedDictionaryChunk {
  readonly kind: 'codes';
  /** Dictionary codes, with NO_TEXT for NULL. */
  readonly codes: Int32Array;
  readonly dictionary: Dictionary;
}

/** Strings with a dictionary of the block's own. Its entries are distinct, and numbered by their first row. */
export interface LocalDictionaryChunk extends TextEntries {
  readonly kind: 'texts';
  /** The entry of each row, with NO_TEXT for NULL. */
  readonly codes: Int32Array;
  readonly hasNulls: boolean;
  /** True if the entries are JSON documents in their binary encoding. */
  readonly isJson?: boolean;
}

export interface GenericValueChunk {
  readonly kind: 'values';
  /** Values in the form that batches use, with TIMESTAMP in UTC. */
  readonly values: readonly Datum[];
}

export const NO_TEXT = -1;
const INITIAL_ROW_CAPACITY = 1024;

export class Column {
  readonly type: FieldType;
  readonly #dictionary: Dictionary;
  #chunk: ColumnChunk;
  #length = 0;
  /** The size of the values of a `values` part. */
  #valueBytes = 0;
  /** Finds the entries of a `texts` part. It exists only while rows are appended. */
  #blockDictionary: BlockDictionary | undefined;

  /** `dictionary`: shared by the blocks of a table. */
  constructor(type: FieldType, dictionary: Dictionary) {
    this.type = type;
    this.#dictionary = dictionary;
    const form = numberEncodingOf(type);
    if (form !== undefined) {
      const values =
        form.kind === 'real' ? new Float64Array(INITIAL_ROW_CAPACITY) : new Int32Array(INITIAL_ROW_CAPACITY);
      this.#chunk = {
        ...{ kind: 'numbers', form, values, nulls: undefined, least: Infinity, greatest: -Infinity },
        packs: emptyZoneMap(),
      };
    } else if (type.class === 'bytes' || type.class === 'json') this.#chunk = emptyLocalDictionaryChunk('binary');
    else if (type.class !== 'string') this.#chunk = { kind: 'values', values: [] };
    else if (dictionary.isFull) this.#chunk = emptyLocalDictionaryChunk('ascii');
    else this.#chunk = { kind: 'codes', codes: new Int32Array(INITIAL_ROW_CAPACITY), dictionary };
  }

  get length(): number {
    return this.#length;
  }

  get part(): ColumnChunk {
    return this.#chunk;
  }

  /** The approximate size, without the shared dictionary. */
  get bytes(): number {
    return this.#chunk.kind === 'values' ? this.#valueBytes : bytesOf(this.#chunk);
  }

  append(added: readonly Datum[]): void {
    let rest = added;
    while (rest.length > 0) rest = this.#appendOrWiden(rest);
    if (this.#length === BLOCK_ROWS) this.#blockDictionary = undefined;
  }

  /**
   * Appends values until one does not fit the representation, then widens the representation and returns the remaining
   * values.
   */
  #appendOrWiden(added: readonly Datum[]): readonly Datum[] {
    const part = this.#chunk;
    const taken = this.#appendWhileFitting(part, added);
    this.#length += taken;
    if (taken === added.length) return [];
    this.#widenRepresentation(this.#chunk, added[taken]!);
    return added.slice(taken);
  }

  #appendWhileFitting(part: ColumnChunk, added: readonly Datum[]): number {
    switch (part.kind) {
      case 'numbers':
        return this.#appendNumbers(part, added);
      case 'wide':
        return this.#appendWideNumbers(part, added);
      case 'codes':
        return this.#appendDictionaryCodes(part, added);
      case 'texts':
        this.#appendStrings(part, added);
        return added.length;
      case 'values':
        for (const value of added) {
          (part.values as Datum[]).push(value);
          this.#valueBytes += datumBytes(value);
        }
        return added.length;
    }
  }

  /**
   * Converts to a representation that holds `value`: Int32 to Float64, numbers to limbs, the shared dictionary to the
   * block's own, and anything else to plain values.
   */
  #widenRepresentation(part: ColumnChunk, value: Datum): void {
    const length = this.#length;
    if (part.kind === 'numbers' && part.values instanceof Int32Array) {
      const values = new Float64Array(part.values.length);
      values.set(part.values.subarray(0, length));
      this.#chunk = { ...part, values };
      return;
    }
    const values = valuesIn(part, undefined, 0, length);
    if (part.kind === 'codes') this.#chunk = emptyLocalDictionaryChunk('ascii');
    else if (part.kind === 'numbers' && toInteger(part.form, value) !== undefined) {
      this.#chunk = emptyWideNumberChunk(part.form, hasUnsignedLimbs(this.type));
    } else this.#chunk = { kind: 'values', values: [] };
    this.#length = 0;
    this.append(values);
  }

  #appendNumbers(part: NumericChunk, added: readonly Datum[]): number {
    const start = this.#length;
    const values = ensureCapacity(part.values, start + added.length);
    let nulls = part.nulls && ensureCapacity(part.nulls, start + added.length);
    const { form, packs } = part;
    let { least, greatest } = part;
    const isNarrow = values instanceof Int32Array;
    let taken = 0;
    for (; taken < added.length; taken++) {
      const value = added[taken]!;
      if (value === null) {
        nulls ??= new Uint8Array(values.length);
        nulls[start + taken] = 1;
        continue;
      }
      const number = toNumber(form, value);
      if (number === undefined || (isNarrow && number !== (number | 0))) break;
      values[start + taken] = number;
      if (number < least) least = number;
      if (number > greatest) greatest = number;
      widenZoneMap(packs, start + taken, number);
    }
    this.#chunk = { kind: 'numbers', form, values, nulls, least, greatest, packs };
    return taken;
  }

  #appendWideNumbers(part: WideNumberChunk, added: readonly Datum[]): number {
    const start = this.#length;
    const { form, isUnsigned, packs } = part;
    let { limbs, limbCount, nulls, least, greatest } = part;
    let capacity = limbs.length / limbCount;
    if (start + added.length > capacity) {
      capacity = Math.min(BLOCK_ROWS, Math.max(2 * capacity, start + added.length));
      limbs = resizedLimbs(part, start, limbCount, capacity);
    }
    nulls &&= ensureCapacity(nulls, start + added.length);
    let row = start;
    for (; row < start + added.length; row++) {
      const value = added[row - start]!;
      if (value === null) {
        nulls ??= new Uint8Array(capacity);
        nulls[row] = 1;
        continue;
      }
      const integer = toInteger(form, value);
      if (integer === undefined) break;
      const needed = form.kind === 'int' ? 2 : limbCountOf(integer);
      if (needed > limbCount) {
        limbs = resizedLimbs({ limbs, limbCount }, row, needed, capacity);
        limbCount = needed;
      }
      writeLimbs(integer, limbCount, limbs, row, capacity);
      const number = Number(integer);
      if (number < least) least = number;
      if (number > greatest) greatest = number;
      widenZoneMap(packs, row, number);
    }
    this.#chunk = { kind: 'wide', form, limbs, limbCount, isUnsigned, nulls, least, greatest, packs };
    return row - start;
  }

  #appendDictionaryCodes(part: SharedDictionaryChunk, added: readonly Datum[]): number {
    const start = this.#length;
    const codes = ensureCapacity(part.codes, start + added.length);
    this.#chunk = { ...part, codes };
    for (let i = 0; i < added.length; i++) {
      const text = added[i]!;
      const code = text === null ? NO_TEXT : this.#dictionary.codeOf(text as string);
      if (code === undefined) return i;
      codes[start + i] = code;
    }
    return added.length;
  }

  #appendStrings(part: LocalDictionaryChunk, added: readonly Datum[]): void {
    const start = this.#length;
    const codes = ensureCapacity(part.codes, start + added.length);
    this.#blockDictionary ??= new BlockDictionary(part);
    let { hasNulls } = part;
    for (let i = 0; i < added.length; i++) {
      const value = added[i] as string | Uint8Array | Json | null;
      const text = value instanceof Json ? encodeJson(value) : value;
      hasNulls ||= text === null;
      codes[start + i] = text === null ? NO_TEXT : this.#blockDictionary.codeOf(text);
    }
    this.#chunk = {
      kind: 'texts',
      codes,
      hasNulls,
      isJson: this.type.class === 'json',
      ...this.#blockDictionary.entries,
    };
  }
}

function emptyZoneMap(): Float64Array {
  const packs = new Float64Array((2 * BLOCK_ROWS) / ZONE_MAP_ROWS);
  for (let i = 0; i < packs.length; i++) packs[i] = i % 2 === 0 ? Infinity : -Infinity;
  return packs;
}

function widenZoneMap(packs: Float64Array, row: number, number: number): void {
  const at = 2 * Math.floor(row / ZONE_MAP_ROWS);
  if (number < packs[at]!) packs[at] = number;
  if (number > packs[at + 1]!) packs[at + 1] = number;
}

function bytesOf(part: Exclude<ColumnChunk, GenericValueChunk>): number {
  switch (part.kind) {
    case 'numbers':
      return part.values.byteLength + (part.nulls?.byteLength ?? 0);
    case 'wide':
      return part.limbs.byteLength + (part.nulls?.byteLength ?? 0);
    case 'codes':
      return part.codes.byteLength;
    case 'texts':
      return part.bytes.length + part.ends.byteLength + part.codes.byteLength;
  }
}

function emptyLocalDictionaryChunk(encoding: TextEntries['encoding']): LocalDictionaryChunk {
  const entries = { count: 0, bytes: Buffer.alloc(0), ends: new Uint32Array(1), encoding };
  return { kind: 'texts', codes: new Int32Array(INITIAL_ROW_CAPACITY), hasNulls: false, ...entries };
}

function emptyWideNumberChunk(form: NumberEncoding, isUnsigned: boolean): WideNumberChunk {
  const bounds = { least: Infinity, greatest: -Infinity, packs: emptyZoneMap() };
  const limbs = new Int32Array(2 * INITIAL_ROW_CAPACITY);
  return { kind: 'wide', form, limbs, limbCount: 2, isUnsigned, nulls: undefined, ...bounds };
}

/** Decodes the values at `rows`, or those from `from` to `to`, into the form that batches use. */
export function valuesIn(part: ColumnChunk, rows: Int32Array | undefined, from: number, to: number): Datum[] {
  const length = rows?.length ?? to - from;
  const found = new Array<Datum>(length);
  switch (part.kind) {
    case 'values':
      for (let i = 0; i < length; i++) found[i] = part.values[rows === undefined ? from + i : rows[i]!]!;
      return found;
    case 'codes': {
      const { dictionary } = part;
      for (let i = 0; i < length; i++) {
        const code = part.codes[rows === undefined ? from + i : rows[i]!]!;
        found[i] = code === NO_TEXT ? null : dictionary.textAt(code);
      }
      return found;
    }
    case 'texts':
      for (let i = 0; i < length; i++) {
        const code = part.codes[rows === undefined ? from + i : rows[i]!]!;
        if (code === NO_TEXT) found[i] = null;
        else if (part.isJson === true) found[i] = decodeJson(part.bytes.subarray(part.ends[code], part.ends[code + 1]));
        else found[i] = entryAt(part, code);
      }
      return found;
    case 'wide': {
      const { limbs, nulls } = part;
      const stride = limbs.length / part.limbCount;
      const toValue = fromInteger(part.form);
      for (let i = 0; i < length; i++) {
        const row = rows === undefined ? from + i : rows[i]!;
        found[i] = nulls !== undefined && nulls[row] === 1 ? null : toValue(readLimbs(part, limbs, row, stride));
      }
      return found;
    }
    case 'numbers': {
      const { values, nulls, form } = part;
      const isPlain = form.kind === 'int' || form.kind === 'real';
      const toValue = fromNumber(form);
      for (let i = 0; i < length; i++) {
        const row = rows === undefined ? from + i : rows[i]!;
        if (nulls !== undefined && nulls[row] === 1) found[i] = null;
        else found[i] = isPlain ? values[row]! : toValue(values[row]!);
      }
      return found;
    }
  }
}

/** A decoded JSON document is about this many times as large as its binary encoding. */
const JSON_EXPANSION = 8;

/** Estimates the heap size of a row's string or JSON document without decoding it. Returns 0 for other values. */
export function decodedBytesAt(part: ColumnChunk, row: number): number {
  if (part.kind !== 'codes' && part.kind !== 'texts') return 0;
  const code = part.codes[row]!;
  if (code === NO_TEXT) return 0;
  const { ends } = part.kind === 'codes' ? part.dictionary.entries : part;
  return (ends[code + 1]! - ends[code]!) * (part.kind === 'texts' && part.isJson === true ? JSON_EXPANSION : 1);
}
