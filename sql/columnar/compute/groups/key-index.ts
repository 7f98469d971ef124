/** Numbers the distinct values of several columns, for GROUP BY and for the DISTINCT of an aggregate. */

import type { FieldType, MemoryTracker } from '../../../../engine/index.ts';
import type { KernelWriter } from '../kernel.ts';
import type { ComputedColumn } from '../pipeline/buffers.ts';
import type { CompiledTerm } from '../terms/term-code.ts';
import type { WideNumberTerm } from '../wide/limb-code.ts';
import { type KeyColumn, KeyTable } from './key-table.ts';
import { type EncodedGroupKey, KeyEncoder } from './key-words.ts';

/** Keys are indexed directly, without hashing, if there are at most this many combinations in total or per expected row. */
const DIRECT_INDEX_COMBINATIONS = 65_536;
const DIRECT_SLOTS_PER_ROW = 2;
const MAX_KEY_COMBINATIONS = 1 << 24;
/** For strings, the direct index is only a cache in front of the hash table. A large one would not pay. */
const MAX_CACHED_KEY_COMBINATIONS = 1 << 20;

export class KeyIndex {
  readonly #encoders: readonly KeyEncoder[];
  readonly #memory: MemoryTracker;
  readonly #expectedRows: number;
  /** The keys and their table. They are created by the first loop, because their width depends on the encodings. */
  #keysAndTable:
    | {
        readonly table: KeyTable;
        readonly keys: readonly EncodedGroupKey[];
        readonly ids: readonly (KeyColumn<Int32Array> | undefined)[];
      }
    | undefined;

  constructor(types: readonly FieldType[], expectedRows: number, memory: MemoryTracker) {
    this.#encoders = types.map((type) => new KeyEncoder(type, memory));
    this.#expectedRows = expectedRows;
    this.#memory = memory;
  }

  /** Undefined if no loop was generated. */
  get table(): KeyTable | undefined {
    return this.#keysAndTable?.table;
  }

  /** Encodes the keys of a row. `isDecoded` must be true if `decode` will be called. */
  encode(
    writer: KernelWriter,
    values: readonly (CompiledTerm | WideNumberTerm)[],
    isDecoded: boolean,
  ): readonly EncodedGroupKey[] {
    const keys = values.map((value, k) => this.#encoders[k]!.encode(writer, value));
    if (this.#keysAndTable === undefined) {
      const table = new KeyTable(keys.flatMap(({ words }) => words).length, this.#memory);
      const ids = keys.map(({ id }) => (isDecoded && id !== undefined ? table.addColumn(Int32Array) : undefined));
      this.#keysAndTable = { table, keys, ids };
    }
    return keys;
  }

  /** Returns statements that declare the variable `number` with the number of the keys, and run `whenNew` if they are new. */
  lookup(writer: KernelWriter, keys: readonly EncodedGroupKey[], number: string, whenNew = ''): string {
    const { table, ids } = this.#keysAndTable!;
    const stores = ids.flatMap((column, k) =>
      column === undefined ? [] : [`${table.arrayVariable(writer, column)}[${number}] = ${keys[k]!.id};`],
    );
    const added = `${stores.join(' ')} ${whenNew}`;
    const codes = keys.flatMap(({ words }) => words);
    const words = codes.map(() => writer.name());
    const setup = `${keys.map((key) => key.setup ?? '').join(' ')} const ${words.map((word, k) => `${word} = ${codes[k]}`).join(', ')};`;
    const hasClasses = keys.some(({ id }) => id !== undefined);
    const size = keys.reduce((product, { domain }) => product * (domain?.size ?? Number.POSITIVE_INFINITY), 1);
    const most = Math.min(
      hasClasses ? MAX_CACHED_KEY_COMBINATIONS : MAX_KEY_COMBINATIONS,
      this.#expectedRows * DIRECT_SLOTS_PER_ROW,
    );
    const isDirect = size <= Math.max(DIRECT_INDEX_COMBINATIONS, most);
    const [only, ...others] = keys.filter(({ domain }) => domain?.size !== 1);
    let search: string;
    if (isDirect && !hasClasses) search = `${table.addKeyCode(writer, number, words)} ${added}`;
    else if (only?.id !== undefined && others.length === 0) {
      const word = words[keys.slice(0, keys.indexOf(only)).flatMap((key) => key.words).length];
      const find = `${number} = ${writer.constant(table, 'table', () => table)}.findDense(${word});`;
      search = `${find} if (${number} < 0) { ${table.addKeyCode(writer, number, words, `addDense(${word})`)} ${added} }`;
    } else search = table.lookup(writer, number, words, added);
    if (!isDirect) return `let ${number}; ${setup}\n${search}`;
    const [direct, at] = [writer.constant(table, 'direct', () => table.directIndex(size)), writer.name()];
    // The sizes change with the data. If they were part of the code, it would have to be compiled again.
    const sizeOf = (own: number, k: number): string => writer.constant(table, `size of key ${k}`, () => own);
    const index = keys
      .map(({ domain }) => domain!)
      .reduce((high, low, k) => (k === 0 ? low.index : `(${high}) * ${sizeOf(low.size, k)} + ${low.index}`), '');
    return `const ${at} = ${index}; let ${number} = ${direct}[${at}] - 1;\nif (${number} < 0) { ${setup}\n${search}\n${direct}[${at}] = ${number} + 1; }`;
  }

  /** Returns the values of each key column, by number. No lookup may follow. */
  decode(): readonly ComputedColumn[] {
    const { table, keys, ids } = this.#keysAndTable!;
    table.releaseIndex();
    let next = 0;
    return keys.map((key, k) => {
      const offset = next;
      next += key.words.length;
      const { values: words, width: stride } = table.words;
      return key.decode({ words, stride, offset, count: table.count, ids: ids[k]?.values });
    });
  }
}
