/** Encodes the values of a group key as 32-bit words that are equal exactly if the values are, and decodes them again. */

import type { FieldType, MemoryTracker } from '../../../../engine/index.ts';
import { NO_ID } from '../form.ts';
import type { KernelWriter } from '../kernel.ts';
import { fitsInt32, idShape, shapeOf } from '../number-rows.ts';
import type { ComputedColumn } from '../pipeline/buffers.ts';
import { type CompiledTerm, domainOf, isNull, magnitudeOf, rangeOf } from '../terms/term-code.ts';
import { type EquivalenceClasses, newEquivalenceClasses, TextClasses } from '../value-classes.ts';
import {
  emitSetupStatements,
  LIMB_BASE,
  normalizeLimbs,
  shapeOfWide,
  termToWideNumber,
  type WideNumberTerm,
} from '../wide/limb-code.ts';
import { MAX_DIVIDEND } from '../wide/long-division.ts';
import { type WideNumberLayout, WidePool } from '../wide/wide-pool.ts';

/** The words of one key column, for all groups. Word k of group g is `words[g * stride + offset + k]`. */
export interface StoredKeyEncoding {
  readonly words: Int32Array;
  readonly stride: number;
  readonly offset: number;
  readonly count: number;
  /** For a key that has `id`, that of each group's first row. */
  readonly ids: Int32Array | undefined;
}

export interface EncodedGroupKey {
  /** Statements that precede the words. They are skipped if `domain` finds the group. */
  readonly setup?: string;
  readonly words: readonly string[];
  /** Code for a small index, if the key has few possible values. */
  readonly domain?: { readonly index: string; readonly size: number } | undefined;
  /** For a key whose word is a class, code for the id of the row's own value. Classes are numbered densely. */
  readonly id?: string;
  decode(stored: StoredKeyEncoding): ComputedColumn;
}

const MAX_KEY_DOMAIN_SIZE = 1 << 24;
/** The second word of a NULL. No safe integer and no finite double has it. */
const NULL_HIGH_WORD = 0x7ff00000;
const scratchDouble = new Float64Array(1);
const scratchDoubleWords = new Int32Array(scratchDouble.buffer);

/** One column of a key, in all loops of a pipeline. */
export class KeyEncoder {
  readonly #type: FieldType;
  readonly #memory: MemoryTracker;
  #equivalenceClasses: EquivalenceClasses | undefined;

  constructor(type: FieldType, memory: MemoryTracker) {
    this.#type = type;
    this.#memory = memory;
  }

  encode(writer: KernelWriter, key: CompiledTerm | WideNumberTerm): EncodedGroupKey {
    if ('limbs' in key) return this.#encodeWideKey(writer, key);
    const { form } = key;
    if (form.kind !== 'id') return this.#encodeNumberKey(writer, key);
    if (form.values instanceof WidePool) return this.#encodeWideKey(writer, termToWideNumber(writer, key)!);
    this.#equivalenceClasses ??= newEquivalenceClasses(this.#type, this.#memory);
    const classes = this.#equivalenceClasses;
    // The strings of a block are copied, so that the result need not read the block again.
    const isCopied = classes instanceof TextClasses && form.values.size === Number.POSITIVE_INFINITY;
    const found = `${writer.constant(this, 'classes', () => classes.classCacheFor(form.values, isCopied ? 'copy' : 'class'))}.of(${key.code})`;
    if (!isCopied) {
      const size = domainOf(key, MAX_KEY_DOMAIN_SIZE)?.size;
      const domain = size === undefined ? undefined : { index: `(${key.code} + 1)`, size };
      return {
        words: [found],
        domain,
        id: key.code,
        decode: ({ ids }) => ({ shape: shapeOf(key), values: ids! }),
      };
    }
    const copy = writer.name();
    return {
      setup: `const ${copy} = ${found};`,
      words: [`${writer.constant(this, 'copies', () => classes)}.classOf(${copy})`],
      id: copy,
      decode: ({ ids }) => {
        classes.releaseIndex();
        return { shape: idShape(classes, key.nullable, classes.count), values: ids! };
      },
    };
  }

  #encodeNumberKey(writer: KernelWriter, key: CompiledTerm): EncodedGroupKey {
    const { code, form, nullable } = key;
    const [least, greatest] = rangeOf(key);
    const orNull = (value: string, missing: string): string =>
      nullable ? `(${isNull(key)} ? ${missing} : ${value})` : value;
    if (form.kind === 'real') {
      const [bits, words] = [
        writer.constant(scratchDouble, 'double', () => scratchDouble),
        writer.constant(scratchDoubleWords, 'halves', () => scratchDoubleWords),
      ];
      // Adding 0 turns −0 into 0.
      const setup = `${bits}[0] = ${orNull(`${code} + 0`, 'Infinity')};`;
      const [low, high] = [writer.name(), writer.name()];
      return {
        setup: `${setup} const ${low} = ${words}[0], ${high} = ${words}[1];`,
        words: [low, high],
        decode: (stored) => this.#decodeKeyColumn(key, stored, decodeDoubleKey),
      };
    }
    if (greatest - least >= LIMB_BASE - 1 || magnitudeOf(key) > MAX_DIVIDEND) {
      const words = [`${code} | 0`, orNull(`Math.floor(${code} / ${LIMB_BASE}) | 0`, `${NULL_HIGH_WORD}`)];
      return { words, decode: (stored) => this.#decodeKeyColumn(key, stored, decodeIntegerKey) };
    }
    // NULL is the number after the greatest one.
    const nullCode = nullable ? writer.constant(this, 'null', () => greatest + 1) : undefined;
    const value = nullCode === undefined ? code : writer.bind(orNull(code, nullCode));
    const size = greatest - least + (nullable ? 2 : 1);
    const valueAt = (words: Int32Array, at: number): number => {
      const number = least + ((words[at]! - least) >>> 0);
      return number > greatest ? Number.NaN : number;
    };
    return {
      words: [`${value} | 0`],
      domain:
        size < MAX_KEY_DOMAIN_SIZE
          ? { index: `((${value} - ${writer.constant(this, 'least', () => least)}) | 0)`, size }
          : undefined,
      decode: (stored) =>
        stored.stride === 1 && fitsInt32(key)
          ? { shape: shapeOf(key), values: stored.words }
          : this.#decodeKeyColumn(key, stored, valueAt),
    };
  }

  #decodeKeyColumn(
    key: CompiledTerm,
    { words, stride, offset, count }: StoredKeyEncoding,
    valueAt: (words: Int32Array, at: number) => number,
  ): ComputedColumn {
    this.#memory.consume(count * (fitsInt32(key) ? 4 : 8));
    const values = fitsInt32(key) ? new Int32Array(count) : new Float64Array(count);
    for (let group = 0; group < count; group++) values[group] = valueAt(words, group * stride + offset);
    return { shape: shapeOf(key), values };
  }

  #encodeWideKey(writer: KernelWriter, key: WideNumberTerm): EncodedGroupKey {
    const wide = emitSetupStatements(writer, normalizeLimbs(writer, key, 2));
    const nullable = wide.isNull !== 'false';
    const words = wide.limbs.map(({ code }) => (nullable ? `(${wide.isNull} ? 0 : ${code} | 0)` : `${code} | 0`));
    return {
      words: nullable ? [...words, `(${wide.isNull} ? 1 : 0)`] : words,
      decode: (stored) => {
        const { count, stride, offset } = stored;
        this.#memory.consume(4 * count);
        const ids = new Int32Array(count);
        for (let group = 0; group < count; group++) {
          ids[group] = nullable && stored.words[group * stride + offset + words.length] === 1 ? NO_ID : group;
        }
        return { shape: idShape(new WideNumberKeys(shapeOfWide(wide), stored), nullable, count), values: ids };
      },
    };
  }
}

function decodeDoubleKey(words: Int32Array, at: number): number {
  scratchDoubleWords[0] = words[at]!;
  scratchDoubleWords[1] = words[at + 1]!;
  return scratchDouble[0] === Number.POSITIVE_INFINITY ? Number.NaN : scratchDouble[0]!;
}

function decodeIntegerKey(words: Int32Array, at: number): number {
  return words[at + 1] === NULL_HIGH_WORD ? Number.NaN : words[at + 1]! * LIMB_BASE + (words[at]! >>> 0);
}

/** The wide keys of a hash table, which are read where they are. An id is the number of a group. */
class WideNumberKeys extends WidePool {
  readonly #storedEncoding: StoredKeyEncoding;

  constructor(shape: WideNumberLayout, stored: StoredKeyEncoding) {
    super(shape);
    this.#storedEncoding = stored;
  }

  limb(id: number, k: number): number {
    const { words, stride, offset } = this.#storedEncoding;
    return id < 0 ? 0 : words[id * stride + offset + k]!;
  }
}
