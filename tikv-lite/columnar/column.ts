/**
 * One column of one block, stored in append-only typed arrays. Entries are written once and a full array is replaced by
 * a larger one, so the arrays that a reader holds stay valid.
 */

import type { Datum, FieldType } from '../../engine/index.ts';
import { ensureCapacity, largerBytes } from './array-growth.ts';
import type { Dictionary } from './dictionary.ts';
import { BLOCK_ROWS, PACK_ROWS } from './limits.ts';
import { fromNumber, type NumberForm, numberFormOf, toNumber } from './number-form.ts';

/** The values of a column, indexed by row within the block. */
export type ColumnPart = NumbersPart | CodesPart | TextsPart | ValuesPart;

export interface NumbersPart {
  readonly kind: 'numbers';
  readonly form: NumberForm;
  readonly values: Int32Array | Float64Array;
  /** 1 for NULL. Undefined if no row is NULL. */
  readonly nulls: Uint8Array | undefined;
  /** The minimum and maximum, or Infinity and -Infinity if there are no values. */
  readonly least: number;
  readonly greatest: number;
  /** The zone map: the minimum and maximum of each PACK_ROWS rows. Later rows may widen it. */
  readonly packs: Float64Array;
}

export interface CodesPart {
  readonly kind: 'codes';
  /** Dictionary codes, with NO_TEXT for NULL. */
  readonly codes: Int32Array;
  readonly dictionary: Dictionary;
}

export interface TextsPart {
  readonly kind: 'texts';
  /** The concatenated UTF-8 strings. */
  readonly bytes: Buffer;
  /** Entry i + 1 is where text i ends, and the next one starts. */
  readonly ends: Uint32Array;
  readonly nulls: Uint8Array | undefined;
  /** True if every character is one byte. */
  readonly isAscii: boolean;
}

export interface ValuesPart {
  readonly kind: 'values';
  /** Values in the form that batches use, with TIMESTAMP in UTC. */
  readonly values: readonly Datum[];
}

export const NO_TEXT = -1;
const FIRST_ROWS = 1024;
const FIRST_BYTES = 16_384;
/** The assumed size of a value that is an object. */
const VALUE_BYTES = 80;

export class Column {
  readonly type: FieldType;
  readonly #dictionary: Dictionary;
  #part: ColumnPart;
  #length = 0;

  /** `dictionary`: shared by the blocks of a table. */
  constructor(type: FieldType, dictionary: Dictionary) {
    this.type = type;
    this.#dictionary = dictionary;
    const form = numberFormOf(type);
    if (form !== undefined) {
      const values = form.kind === 'real' ? new Float64Array(FIRST_ROWS) : new Int32Array(FIRST_ROWS);
      this.#part = {
        ...{ kind: 'numbers', form, values, nulls: undefined, least: Infinity, greatest: -Infinity },
        packs: noPacks(),
      };
    } else if (type.class !== 'string') this.#part = { kind: 'values', values: [] };
    else if (dictionary.isFull) this.#part = noTexts();
    else this.#part = { kind: 'codes', codes: new Int32Array(FIRST_ROWS), dictionary };
  }

  /** Creates a column from the first `length` values of `part`. */
  static of(type: FieldType, dictionary: Dictionary, part: ColumnPart, length: number): Column {
    const column = new Column(type, dictionary);
    column.#part = part;
    column.#length = length;
    return column;
  }

  get part(): ColumnPart {
    return this.#part;
  }

  /** The approximate size, without the shared dictionary. */
  get bytes(): number {
    return bytesOf(this.#part);
  }

  append(added: readonly Datum[]): void {
    let rest = added;
    while (rest.length > 0) rest = this.#take(rest);
  }

  /**
   * Appends values until one does not fit the representation, then widens the representation and returns the remaining
   * values.
   */
  #take(added: readonly Datum[]): readonly Datum[] {
    const part = this.#part;
    const taken = this.#takeInto(part, added);
    this.#length += taken;
    if (taken === added.length) return [];
    this.#change(this.#part);
    return added.slice(taken);
  }

  #takeInto(part: ColumnPart, added: readonly Datum[]): number {
    switch (part.kind) {
      case 'numbers':
        return this.#takeNumbers(part, added);
      case 'codes':
        return this.#takeCodes(part, added);
      case 'texts':
        this.#takeTexts(part, added);
        return added.length;
      case 'values':
        for (const value of added) (part.values as Datum[]).push(value);
        return added.length;
    }
  }

  /**
   * Converts to a wider representation: Int32 to Float64, dictionary codes to strings, and anything else to plain
   * values.
   */
  #change(part: ColumnPart): void {
    const length = this.#length;
    if (part.kind === 'numbers' && part.values instanceof Int32Array) {
      const values = new Float64Array(part.values.length);
      values.set(part.values.subarray(0, length));
      this.#part = { ...part, values };
      return;
    }
    const values = valuesIn(part, undefined, 0, length);
    if (part.kind !== 'codes') {
      this.#part = { kind: 'values', values };
      return;
    }
    const texts = noTexts();
    this.#part = texts;
    this.#length = 0;
    this.#takeTexts(texts, values);
    this.#length = length;
  }

  #takeNumbers(part: NumbersPart, added: readonly Datum[]): number {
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
      widen(packs, start + taken, number);
    }
    this.#part = { kind: 'numbers', form, values, nulls, least, greatest, packs };
    return taken;
  }

  #takeCodes(part: CodesPart, added: readonly Datum[]): number {
    const start = this.#length;
    const codes = ensureCapacity(part.codes, start + added.length);
    this.#part = { ...part, codes };
    for (let i = 0; i < added.length; i++) {
      const text = added[i]!;
      const code = text === null ? NO_TEXT : this.#dictionary.codeOf(text as string);
      if (code === undefined) return i;
      codes[start + i] = code;
    }
    return added.length;
  }

  #takeTexts(part: TextsPart, added: readonly Datum[]): void {
    const start = this.#length;
    const ends = ensureCapacity(part.ends, start + added.length + 1);
    let { bytes, nulls, isAscii } = part;
    nulls &&= ensureCapacity(nulls, start + added.length);
    let at = ends[start]!;
    for (let i = 0; i < added.length; i++) {
      const text = added[i] as string | null;
      if (text === null) {
        nulls ??= new Uint8Array(ends.length);
        nulls[start + i] = 1;
      } else {
        if (at + text.length * 3 > bytes.length) bytes = largerBytes(bytes, at, text.length * 3);
        const length = bytes.write(text, at, 'utf8');
        isAscii &&= length === text.length;
        at += length;
      }
      ends[start + i + 1] = at;
    }
    this.#part = { kind: 'texts', bytes, ends, nulls, isAscii };
  }
}

function noPacks(): Float64Array {
  const packs = new Float64Array((2 * BLOCK_ROWS) / PACK_ROWS);
  for (let i = 0; i < packs.length; i++) packs[i] = i % 2 === 0 ? Infinity : -Infinity;
  return packs;
}

function widen(packs: Float64Array, place: number, number: number): void {
  const at = 2 * Math.floor(place / PACK_ROWS);
  if (number < packs[at]!) packs[at] = number;
  if (number > packs[at + 1]!) packs[at + 1] = number;
}

/** Builds the zone map of existing values. */
export function packsOf({ values, nulls }: Pick<NumbersPart, 'values' | 'nulls'>, length: number): Float64Array {
  const packs = noPacks();
  for (let place = 0; place < length; place++) {
    if (nulls === undefined || nulls[place] === 0) widen(packs, place, values[place]!);
  }
  return packs;
}

function bytesOf(part: ColumnPart): number {
  switch (part.kind) {
    case 'numbers':
      return part.values.byteLength + (part.nulls?.byteLength ?? 0);
    case 'codes':
      return part.codes.byteLength;
    case 'texts':
      return part.bytes.length + part.ends.byteLength + (part.nulls?.byteLength ?? 0);
    case 'values':
      return part.values.length * VALUE_BYTES;
  }
}

function noTexts(): TextsPart {
  const ends = new Uint32Array(FIRST_ROWS);
  return { kind: 'texts', bytes: Buffer.allocUnsafeSlow(FIRST_BYTES), ends, nulls: undefined, isAscii: true };
}

/** Decodes the values at `rows`, or those from `from` to `to`, into the form that batches use. */
export function valuesIn(part: ColumnPart, rows: Int32Array | undefined, from: number, to: number): Datum[] {
  const length = rows?.length ?? to - from;
  const found = new Array<Datum>(length);
  switch (part.kind) {
    case 'values':
      for (let i = 0; i < length; i++) found[i] = part.values[rows === undefined ? from + i : rows[i]!]!;
      return found;
    case 'codes': {
      const { texts } = part.dictionary;
      for (let i = 0; i < length; i++) {
        const code = part.codes[rows === undefined ? from + i : rows[i]!]!;
        found[i] = code === NO_TEXT ? null : texts[code]!;
      }
      return found;
    }
    case 'texts': {
      const { bytes, ends, nulls, isAscii } = part;
      const encoding = isAscii ? 'latin1' : 'utf8';
      for (let i = 0; i < length; i++) {
        const row = rows === undefined ? from + i : rows[i]!;
        found[i] = nulls !== undefined && nulls[row] === 1 ? null : bytes.toString(encoding, ends[row], ends[row + 1]);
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
