/** The shared dictionaries of a replica. They stay in memory, so the quota limits their growth. */

import { type ColumnId, memoized } from '../../../base/index.ts';
import { Dictionary } from './dictionary.ts';
import { MAX_DICTIONARY_ENTRIES } from './limits.ts';
import type { SavedDictionary, TableStorage } from './saved-table.ts';
import { decodeArray, encodeArray } from './segments/array-codec.ts';
import { ChunkWriter, readChunk } from './segments/segment-file.ts';

/** A dictionary that takes no new strings once it has reached a size. */
export class BoundedDictionary extends Dictionary {
  limitBytes = 0;

  override get isFull(): boolean {
    return this.count >= MAX_DICTIONARY_ENTRIES || this.bytes >= this.limitBytes;
  }

  /** Appends strings that already have their codes, whatever the limit. */
  restore(texts: readonly string[]): void {
    const { limitBytes } = this;
    this.limitBytes = Number.POSITIVE_INFINITY;
    for (const text of texts) this.codeOf(text);
    this.limitBytes = limitBytes;
  }
}

export class TableDictionaries {
  readonly #storage: TableStorage;
  readonly #dictionaries = new Map<ColumnId, BoundedDictionary>();
  readonly #savedDictionaries = new Map<ColumnId, SavedDictionary>();

  constructor(storage: TableStorage) {
    this.#storage = storage;
  }

  readonly of = (column: ColumnId): BoundedDictionary =>
    memoized(this.#dictionaries, column, () => {
      const dictionary = new BoundedDictionary();
      dictionary.limitBytes = this.#storage.dictionaryLimit();
      return dictionary;
    });

  get bytes(): number {
    let bytes = 0;
    for (const dictionary of this.#dictionaries.values()) bytes += dictionary.bytes;
    return bytes;
  }

  /** Adapts the limits to the memory that is free now. A dictionary that has been full stays so. */
  updateLimits(): void {
    const limitBytes = this.#storage.dictionaryLimit();
    for (const dictionary of this.#dictionaries.values()) if (!dictionary.isFull) dictionary.limitBytes = limitBytes;
  }

  /** Returns the files of all dictionaries. Those that have grown get a new one. */
  save(): readonly SavedDictionary[] {
    for (const [column, dictionary] of this.#dictionaries) {
      const before = this.#savedDictionaries.get(column);
      if (dictionary.count === (before?.count ?? 0)) continue;
      const texts = dictionary.textsFrom(0);
      const chunks = new ChunkWriter();
      const extent = chunks.add((writer) => encodeArray(writer, this.#storage.values.pack(texts)));
      const file = chunks.finish();
      this.#storage.addSegmentFile(file);
      if (before !== undefined) this.#storage.releaseSegmentFile(before.file);
      this.#savedDictionaries.set(column, { column, count: texts.length, file, extent });
    }
    return [...this.#savedDictionaries.values()];
  }

  /** Throws SegmentDamaged. */
  restore(saved: SavedDictionary): void {
    const packed = decodeArray(readChunk(saved.file, saved.extent, this.#storage)) as Buffer;
    this.of(saved.column).restore(this.#storage.values.unpack(packed) as string[]);
    this.#savedDictionaries.set(saved.column, saved);
  }
}
