/**
 * Encodes a row's entries in a FULLTEXT index: one per word, with its number of occurrences. They are encoded as an
 * ordinary index over two synthetic columns, the word's key and the count.
 */

import { type Key, type KeyRange, prefixNextKey, runToCompletion, type Steps } from '../../../base/index.ts';
import {
  type ColumnInfo,
  type Datum,
  type FulltextTokenizer,
  fieldTypes,
  type Handle,
  IndexCodec,
  type IndexInfo,
  type TableInfo,
  type TimeZone,
  tokenizerFor,
} from '../../../engine/index.ts';
import type { Transaction } from '../../../tikv-lite/index.ts';
import type { StoredRow } from './stored-row.ts';

/** A placeholder value, because the entry's key holds all its information. */
export const PLACEHOLDER_ENTRY_VALUE = Buffer.of(0x30);
const MAX_WORD_OCCURRENCES = 0xffff;
const KEYS_PER_STEP = 128;
const MAX_KEY_BYTES = 3072;

export class FulltextIndex {
  readonly index: IndexInfo;
  readonly words: FulltextTokenizer;
  readonly #codec: IndexCodec;
  readonly #columnOffsets: readonly number[];
  readonly #wordColumnOffset: number;

  constructor(table: TableInfo, index: IndexInfo) {
    this.index = index;
    this.words = tokenizerOfIndex(table, index);
    this.#columnOffsets = index.columns.map(({ columnOffset }) => columnOffset);
    this.#wordColumnOffset = table.columns.length;
    const word = columnAt(table, this.#wordColumnOffset, { ...fieldTypes.varbinary(MAX_KEY_BYTES), nullable: false });
    const count = columnAt(table, this.#wordColumnOffset + 1, { ...fieldTypes.int(), nullable: false });
    const parts = [word, count].map(({ offset }) => ({ columnOffset: offset, prefixLength: -1, descending: false }));
    this.#codec = new IndexCodec({ ...table, columns: [...table.columns, word, count] }, { ...index, columns: parts });
  }

  keys(values: readonly Datum[], handle: Handle, zone: TimeZone): Key[] {
    const keys: Key[] = [];
    runToCompletion(this.#forEachKey({ values, handle }, zone, (key) => keys.push(key)));
    return keys;
  }

  /** Replaces the entries of `before` with those of `after`, except where the word and its count are the same. */
  *write(
    transaction: Transaction,
    before: StoredRow | undefined,
    after: StoredRow | undefined,
    zone: TimeZone,
  ): Steps<void> {
    if (
      before !== undefined &&
      before.handle === after?.handle &&
      !this.#hasChangedColumns(before.values, after.values)
    )
      return;
    const gone = new Set<Key>();
    if (before !== undefined) yield* this.#forEachKey(before, zone, (key) => gone.add(key));
    if (after !== undefined) {
      yield* this.#forEachKey(after, zone, (key) => {
        if (gone.size === 0 || !gone.delete(key)) transaction.put(key, PLACEHOLDER_ENTRY_VALUE);
      });
    }
    let deleted = 0;
    for (const key of gone) {
      transaction.delete(key);
      if (++deleted % KEYS_PER_STEP === 0) yield;
    }
  }

  *#forEachKey({ values, handle }: StoredRow, zone: TimeZone, visit: (key: Key) => void): Steps<void> {
    const counts = new Map<string, number>();
    for (const offset of this.#columnOffsets) yield* this.words.countWords((values[offset] ?? '') as string, counts);
    const entry: Datum[] = [];
    let visited = 0;
    for (const [word, count] of counts) {
      entry[this.#wordColumnOffset] = Buffer.from(word, 'latin1');
      entry[this.#wordColumnOffset + 1] = Math.min(count, MAX_WORD_OCCURRENCES);
      visit(this.#codec.encodeKey(entry, handle, zone));
      if (++visited % KEYS_PER_STEP === 0) yield;
    }
  }

  #hasChangedColumns(before: readonly Datum[], after: readonly Datum[]): boolean {
    return this.#columnOffsets.some((offset) => (before[offset] ?? null) !== (after[offset] ?? null));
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
    return this.#codec.decodeHandle(key, PLACEHOLDER_ENTRY_VALUE);
  }
}

/** Returns the index's tokenizer, which uses the collation of its first column. */
export function tokenizerOfIndex(table: TableInfo, index: IndexInfo): FulltextTokenizer {
  const { type } = table.columns[index.columns[0]?.columnOffset ?? 0] as ColumnInfo;
  return tokenizerFor(type.collation, index.parser, index.hasStopwords);
}

function columnAt(table: TableInfo, offset: number, type: ColumnInfo['type']): ColumnInfo {
  const [like] = table.columns as readonly [ColumnInfo];
  return { ...like, offset, type, default: { kind: 'none' }, originDefault: undefined, generated: undefined };
}
