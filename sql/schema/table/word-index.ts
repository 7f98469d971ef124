/**
 * Encodes a row's entries in a FULLTEXT index: one per word, with its number of occurrences. They are encoded as an
 * ordinary index over two synthetic columns, the word's key and the count.
 */

import { type Key, type KeyRange, prefixNextKey } from '../../../base/index.ts';
import {
  type ColumnInfo,
  type Datum,
  fieldTypes,
  type Handle,
  IndexCodec,
  type IndexInfo,
  SearchedRow,
  type TableInfo,
  type TimeZone,
  type Words,
  wordsOf,
} from '../../../engine/index.ts';

/** A placeholder value, because the entry's key holds all its information. */
export const WORD_VALUE = Buffer.of(0x30);
const MAX_COUNT = 0xffff;
const KEY_BYTES = 3072;

export class WordIndex {
  readonly index: IndexInfo;
  readonly words: Words;
  readonly #codec: IndexCodec;
  readonly #offsets: readonly number[];
  readonly #at: number;

  constructor(table: TableInfo, index: IndexInfo) {
    this.index = index;
    this.words = searchedWords(table, index);
    this.#offsets = index.columns.map(({ columnOffset }) => columnOffset);
    this.#at = table.columns.length;
    const word = columnAt(table, this.#at, { ...fieldTypes.varbinary(KEY_BYTES), nullable: false });
    const count = columnAt(table, this.#at + 1, { ...fieldTypes.int(), nullable: false });
    const parts = [word, count].map(({ offset }) => ({ columnOffset: offset, prefixLength: -1, descending: false }));
    this.#codec = new IndexCodec({ ...table, columns: [...table.columns, word, count] }, { ...index, columns: parts });
  }

  keys(values: readonly Datum[], handle: Handle, zone: TimeZone): Key[] {
    const texts = this.#offsets.map((offset) => (values[offset] ?? null) as string | null);
    const keys: Key[] = [];
    const entry: Datum[] = [];
    for (const [word, count] of new SearchedRow(texts, this.words).counts) {
      entry[this.#at] = Buffer.from(word, 'latin1');
      entry[this.#at + 1] = Math.min(count, MAX_COUNT);
      keys.push(this.#codec.encodeKey(entry, handle, zone));
    }
    return keys;
  }

  touches(before: readonly Datum[], after: readonly Datum[]): boolean {
    return this.#offsets.some((offset) => (before[offset] ?? null) !== (after[offset] ?? null));
  }

  /** Returns the key range for a word, or for all words with that prefix. */
  range(word: string, isPrefix: boolean, zone: TimeZone): KeyRange {
    const start = this.#codec.encodePrefix([Buffer.from(word, 'latin1')], zone);
    if (!isPrefix) return { start, end: prefixNextKey(start) };
    const next = prefixNextKey(word as Key);
    const end = next === undefined ? prefixNextKey(this.#codec.prefix) : undefined;
    return { start, end: end ?? this.#codec.encodePrefix([Buffer.from(next as string, 'latin1')], zone) };
  }

  handleOf(key: Key): Handle {
    return this.#codec.decodeHandle(key, WORD_VALUE);
  }
}

/** Returns the index's tokenizer, which uses the collation of its first column. */
export function searchedWords(table: TableInfo, index: IndexInfo): Words {
  const { type } = table.columns[index.columns[0]?.columnOffset ?? 0] as ColumnInfo;
  return wordsOf(type.collation, index.parser, index.hasStopwords);
}

function columnAt(table: TableInfo, offset: number, type: ColumnInfo['type']): ColumnInfo {
  const [like] = table.columns as readonly [ColumnInfo];
  return { ...like, offset, type, default: { kind: 'none' }, originDefault: undefined, generated: undefined };
}
