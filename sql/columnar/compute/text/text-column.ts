/**
 * Reads a string column of a replica. A place is a dictionary entry, not a row: first come the entries of the shared
 * dictionary, then a range for the dictionary of each block. Work that is memoized by place is thus done once per entry.
 */

import type { ColumnInfo, Datum } from '../../../../engine/index.ts';
import type { Dictionary, TextEntries } from '../../storage/dictionary.ts';
import type { BlockView } from '../../storage/table-view.ts';
import { BLOCK_PLACES, type ColumnReader, PLACE_BITS, RECENT_BLOCKS, RecentBlocks } from '../column-reader.ts';
import { NO_PLACE } from '../form.ts';
import { TextPlaces, TextRun } from './text-places.ts';

const NO_RUN = TextRun.of('');

/** Returns the first place after the shared dictionary's ranges. It holds the default value, and the blocks follow. */
function missingPlaceAfter(dictionary: Dictionary | undefined): number {
  return Math.ceil((dictionary?.count ?? 0) / BLOCK_PLACES) * BLOCK_PLACES;
}

export class TextColumn extends TextPlaces {
  readonly size: number;
  readonly hasManyBlocks: boolean;
  /** The place of the first block's first entry. */
  readonly firstOwn: number;
  readonly #dictionary: Dictionary | undefined;
  readonly #missing: TextRun;
  readonly #runs: RecentBlocks<TextRun>;
  #shared: TextRun | undefined;
  #lastRange = -1;
  #last = NO_RUN;

  /** `isShared` means that all values are in the shared dictionary. */
  constructor(column: ColumnInfo, blocks: readonly BlockView[], dictionary: Dictionary | undefined, isShared: boolean) {
    super();
    this.size = isShared ? (dictionary?.count ?? 0) : Number.POSITIVE_INFINITY;
    this.hasManyBlocks = !isShared && blocks.length > RECENT_BLOCKS;
    this.#dictionary = dictionary;
    this.firstOwn = missingPlaceAfter(dictionary) + BLOCK_PLACES;
    this.#missing = new TextRun(
      missingPlaceAfter(dictionary),
      TextRun.of((column.originDefault ?? '') as string | Uint8Array),
      false,
    );
    this.#runs = new RecentBlocks(
      (block) => new TextRun(this.firstOwn + block * BLOCK_PLACES, blocks[block]!.part(column.id) as TextEntries, true),
    );
  }

  runOf(place: number): TextRun {
    if (place >>> PLACE_BITS !== this.#lastRange) {
      this.#last = this.#find(place);
      this.#lastRange = place >>> PLACE_BITS;
    }
    return this.#last;
  }

  #find(place: number): TextRun {
    if (place >= this.firstOwn) return this.#runs.get((place - this.firstOwn) >>> PLACE_BITS);
    if (place === this.#missing.first) return this.#missing;
    this.#shared ??= new TextRun(0, this.#dictionary!.entries, true);
    // The dictionary may have grown since the query began.
    this.#shared.count = Math.min(this.#shared.count, this.#missing.first);
    return this.#shared;
  }

  override at(place: number): Datum {
    return place < this.#missing.first ? this.#dictionary!.textAt(place) : super.at(place);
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
  const missing = value === null ? NO_PLACE : (dictionary?.codeOf(value as string) ?? missingPlaceAfter(dictionary));
  const isShared = missing !== missingPlaceAfter(dictionary) && !parts.some((part) => part?.kind === 'texts');
  const values = new TextColumn(column, blocks, dictionary, isShared);
  const greatest = isShared ? values.size : values.firstOwn + blocks.length * BLOCK_PLACES;
  return {
    shape: { form: { kind: 'place', values }, nullable: true, least: NO_PLACE, greatest },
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
      const place = `(${code} + base + ${values.firstOwn}) | 0`;
      return loading === 'own' ? place : `${code} < 0 ? ${NO_PLACE} : ${place}`;
    },
  };
}
