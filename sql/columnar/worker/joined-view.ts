/**
 * One view of several partitions. Operators expect the blocks of a view to share one dictionary per column, so the
 * codes of each partition are translated to a merged dictionary when a block is read.
 */

import { type ColumnId, memoized } from '../../../base/index.ts';
import { type ColumnChunk, NO_TEXT } from '../storage/column.ts';
import { Dictionary } from '../storage/dictionary.ts';
import type { BlockView, TableView } from '../storage/table-view.ts';

/** It is bounded by the dictionaries that it merges. */
class MergedDictionary extends Dictionary {
  readonly #codeMappings = new WeakMap<Dictionary, number[]>();

  override get isFull(): boolean {
    return false;
  }

  /** Returns the merged code for each code that `source` had when it was last merged. */
  codeMappingOf(source: Dictionary): number[] {
    return this.#codeMappings.get(source) ?? [];
  }

  merge(source: Dictionary): void {
    const codes = this.codeMappingOf(source);
    this.#codeMappings.set(source, codes);
    while (codes.length < source.count) codes.push(this.codeOf(source.textAt(codes.length))!);
  }
}

/** Merged dictionaries by their first source. Later queries reuse one until the garbage collector takes it. */
const mergedDictionaryCache = new WeakMap<Dictionary, WeakRef<MergedDictionary>>();

/** Returns undefined if the blocks have at most one dictionary. */
function mergedDictionary(blocks: readonly BlockView[], column: ColumnId): MergedDictionary | undefined {
  const sources = new Set<Dictionary>();
  for (const block of blocks) {
    const summary = block.summary(column);
    if (summary?.kind === 'codes') sources.add(summary.dictionary);
  }
  const [first] = sources;
  if (first === undefined || sources.size === 1) return undefined;
  const merged = mergedDictionaryCache.get(first)?.deref() ?? new MergedDictionary();
  mergedDictionaryCache.set(first, new WeakRef(merged));
  for (const source of sources) merged.merge(source);
  return merged;
}

function remapDictionaryCodes(codes: Int32Array, length: number, translation: readonly number[]): Int32Array {
  const merged = new Int32Array(length);
  for (let row = 0; row < length; row++) merged[row] = codes[row] === NO_TEXT ? NO_TEXT : translation[codes[row]!]!;
  return merged;
}

export function combinePartitionViews(views: readonly TableView[]): TableView {
  const blocks = views.flatMap((view) => view.blocks);
  if (views.length < 2) return views[0] ?? { blocks };
  const dictionaries = new Map<ColumnId, MergedDictionary | undefined>();
  const dictionaryOf = (column: ColumnId): MergedDictionary | undefined => {
    if (!dictionaries.has(column)) dictionaries.set(column, mergedDictionary(blocks, column));
    return dictionaries.get(column);
  };
  /** A translation is kept only as long as the part that it was made from. */
  const translations = new WeakMap<ColumnChunk, ColumnChunk>();
  const joined = (block: BlockView): BlockView => ({
    length: block.length,
    get rows() {
      return block.rows;
    },
    hasWideHandles: () => block.hasWideHandles?.() === true,
    handles: (row) => block.handles(row),
    summary: (column) => {
      const summary = block.summary(column);
      if (summary?.kind !== 'codes') return summary;
      return { ...summary, dictionary: dictionaryOf(column) ?? summary.dictionary };
    },
    part: (column) => {
      const part = block.part(column);
      const dictionary = part?.kind === 'codes' ? dictionaryOf(column) : undefined;
      if (part?.kind !== 'codes' || dictionary === undefined) return part;
      return memoized(translations, part, () => {
        const codes = remapDictionaryCodes(part.codes, block.length, dictionary.codeMappingOf(part.dictionary));
        return { ...part, dictionary, codes };
      });
    },
  });
  const total = (count: 'hits' | 'misses' | 'bytes'): number =>
    views.reduce((sum, { reads }) => sum + (reads?.[count] ?? 0), 0);
  const reads = {
    get hits() {
      return total('hits');
    },
    get misses() {
      return total('misses');
    },
    get bytes() {
      return total('bytes');
    },
  };
  return { blocks: blocks.map(joined), reads };
}
