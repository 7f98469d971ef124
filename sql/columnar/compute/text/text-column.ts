/**
 * Reads a string column of a replica. An id is a dictionary entry, not a row: first come the entries of the shared
 * dictionary, then a range for the dictionary of each block. Work that is memoized by id is thus done once per entry.
 */

import type { ColumnInfo, Datum } from '../../../../engine/index.ts';
import type { Dictionary, TextEntries } from '../../storage/dictionary.ts';
import type { BlockView } from '../../storage/table-view.ts';
import { CACHED_BLOCK_COUNT, type ColumnReader, ID_BITS, IDS_PER_BLOCK, RecentBlockCache } from '../column-reader.ts';
import { NO_ID } from '../form.ts';
import { StringChunk, TextPool } from './text-pool.ts';

const EMPTY_STRING_CHUNK = StringChunk.of('');

/** Returns the first id after the shared dictionary's ranges. It holds the default value, and the blocks follow. */
function defaultValueId(dictionary: Dictionary | undefined): number {
  return Math.ceil((dictionary?.count ?? 0) / IDS_PER_BLOCK) * IDS_PER_BLOCK;
}

export class TextColumn extends TextPool {
  readonly size: number;
  readonly hasManyBlocks: boolean;
  /** The id of the first block's first entry. */
  readonly firstOwn: number;
  readonly #dictionary: Dictionary | undefined;
  readonly #defaultValueChunk: StringChunk;
  readonly #blockChunks: RecentBlockCache<StringChunk>;
  #sharedDictionaryChunk: StringChunk | undefined;
  #lastIdRange = -1;
  #lastChunk = EMPTY_STRING_CHUNK;

  /** `isShared` means that all values are in the shared dictionary. */
  constructor(column: ColumnInfo, blocks: readonly BlockView[], dictionary: Dictionary | undefined, isShared: boolean) {
    super();
    this.size = isShared ? (dictionary?.count ?? 0) : Number.POSITIVE_INFINITY;
    this.hasManyBlocks = !isShared && blocks.length > CACHED_BLOCK_COUNT;
    this.#dictionary = dictionary;
    this.firstOwn = defaultValueId(dictionary) + IDS_PER_BLOCK;
    this.#defaultValueChunk = new StringChunk(
      defaultValueId(dictionary),
      StringChunk.of((column.originDefault ?? '') as string | Uint8Array),
      false,
    );
    this.#blockChunks = new RecentBlockCache(
      (block) =>
        new StringChunk(this.firstOwn + block * IDS_PER_BLOCK, blocks[block]!.part(column.id) as TextEntries, true),
    );
  }

  chunkOf(id: number): StringChunk {
    if (id >>> ID_BITS !== this.#lastIdRange) {
      this.#lastChunk = this.#findChunk(id);
      this.#lastIdRange = id >>> ID_BITS;
    }
    return this.#lastChunk;
  }

  #findChunk(id: number): StringChunk {
    if (id >= this.firstOwn) return this.#blockChunks.get((id - this.firstOwn) >>> ID_BITS);
    if (id === this.#defaultValueChunk.first) return this.#defaultValueChunk;
    this.#sharedDictionaryChunk ??= new StringChunk(0, this.#dictionary!.entries, true);
    // The dictionary may have grown since the query began.
    this.#sharedDictionaryChunk.count = Math.min(this.#sharedDictionaryChunk.count, this.#defaultValueChunk.first);
    return this.#sharedDictionaryChunk;
  }

  override at(id: number): Datum {
    return id < this.#defaultValueChunk.first ? this.#dictionary!.textAt(id) : super.at(id);
  }
}

/** Returns undefined unless every block that has the column stores it with a dictionary. */
export function textReader(column: ColumnInfo, blocks: readonly BlockView[]): ColumnReader | undefined {
  if (column.type.class !== 'string' && column.type.class !== 'bytes') return undefined;
  const parts = blocks.map((block) => block.summary(column.id));
  if (parts.some((part) => part !== undefined && part.kind !== 'codes' && part.kind !== 'texts')) return undefined;
  const [dictionary, ...others] = new Set(parts.flatMap((part) => (part?.kind === 'codes' ? [part.dictionary] : [])));
  if (others.length > 0) return undefined;
  const value = parts.includes(undefined) ? (column.originDefault ?? null) : null;
  const missing = value === null ? NO_ID : (dictionary?.codeOf(value as string) ?? defaultValueId(dictionary));
  const isShared = missing !== defaultValueId(dictionary) && !parts.some((part) => part?.kind === 'texts');
  const values = new TextColumn(column, blocks, dictionary, isShared);
  const greatest = isShared ? values.size : values.firstOwn + blocks.length * IDS_PER_BLOCK;
  return {
    shape: { form: { kind: 'id', values }, nullable: true, least: NO_ID, greatest },
    inBlock: (block) => {
      const part = block.part(column.id);
      if (part?.kind === 'codes') return { loading: 'shared', values: part.codes };
      if (part?.kind !== 'texts') return { loading: 'missing' };
      return { loading: column.type.nullable || part.hasNulls ? 'own or null' : 'own', values: part.codes };
    },
    load: (writer, loading, arrays) => {
      if (loading === 'missing') return writer.constant(values, 'missing', () => missing);
      const code = `${arrays.values()}[i]`;
      if (loading === 'shared') return code;
      const id = `(${code} + base + ${values.firstOwn}) | 0`;
      return loading === 'own' ? id : `${code} < 0 ? ${NO_ID} : ${id}`;
    },
  };
}
