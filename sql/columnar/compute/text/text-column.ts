/**
 * Reads a string column of a replica. A place is a dictionary entry, not a row: first come the entries of the shared
 * dictionary, then a range for the dictionary of each block. Work that is memoized by place is thus done once per entry.
 */

import type { ColumnInfo, Datum } from '../../../../engine/index.ts';
import type { BlockView, Dictionary, TextEntries } from '../../../../tikv-lite/index.ts';
import { BLOCK_PLACES, type ColumnReader, PLACE_BITS, RECENT_BLOCKS, RecentBlocks } from '../column-reader.ts';
import { NO_PLACE } from '../form.ts';
import { TextPlaces, TextRun } from './text-places.ts';

/** The place of the default value, for blocks that are older than the column. No shared dictionary is this large. */
const MISSING_PLACE = 2 * BLOCK_PLACES;
const FIRST_BLOCK_PLACE = 3 * BLOCK_PLACES;
const NO_RUN = TextRun.of('');

export class TextColumn extends TextPlaces {
  readonly size: number;
  readonly hasManyBlocks: boolean;
  readonly #dictionary: Dictionary | undefined;
  readonly #missing: TextRun;
  readonly #runs: RecentBlocks<TextRun>;
  #shared: TextRun | undefined;
  #lastRange = -1;
  #last = NO_RUN;

  /** `isShared` means that all values are in the shared dictionary. */
  constructor(column: ColumnInfo, blocks: readonly BlockView[], dictionary: Dictionary | undefined, isShared: boolean) {
    super();
    this.size = isShared ? (dictionary?.texts.length ?? 0) : Number.POSITIVE_INFINITY;
    this.hasManyBlocks = !isShared && blocks.length > RECENT_BLOCKS;
    this.#dictionary = dictionary;
    this.#missing = new TextRun(MISSING_PLACE, TextRun.of((column.originDefault ?? '') as string | Uint8Array), false);
    this.#runs = new RecentBlocks(
      (block) =>
        new TextRun(FIRST_BLOCK_PLACE + block * BLOCK_PLACES, blocks[block]!.part(column.id) as TextEntries, true),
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
    if (place >= FIRST_BLOCK_PLACE) return this.#runs.get((place - FIRST_BLOCK_PLACE) >>> PLACE_BITS);
    if (place === MISSING_PLACE) return this.#missing;
    this.#shared ??= new TextRun(0, this.#dictionary!.entries, true);
    return this.#shared;
  }

  override at(place: number): Datum {
    return place < MISSING_PLACE ? this.#dictionary!.texts[place]! : super.at(place);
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
  const missing = value === null ? NO_PLACE : (dictionary?.codeOf(value as string) ?? MISSING_PLACE);
  const isShared = missing !== MISSING_PLACE && !parts.some((part) => part?.kind === 'texts');
  const values = new TextColumn(column, blocks, dictionary, isShared);
  const greatest = isShared ? values.size : FIRST_BLOCK_PLACE + blocks.length * BLOCK_PLACES;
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
      const place = `(${code} + base + ${FIRST_BLOCK_PLACE}) | 0`;
      return loading === 'own' ? place : `${code} < 0 ? ${NO_PLACE} : ${place}`;
    },
  };
}
