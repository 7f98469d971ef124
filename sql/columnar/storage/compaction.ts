/**
 * Compaction of sealed blocks. It rewrites those with many dead rows, and merges small ones in tiers, so that a row is
 * rewritten only a few times however early its block was sealed. A merge holds one decoded column at a time.
 */

import { assert, type ColumnId } from '../../../base/index.ts';
import type { ColumnInfo, Datum } from '../../../engine/index.ts';
import { Column, valuesIn } from './column.ts';
import type { Dictionary } from './dictionary.ts';
import { BLOCK_ROWS, MAX_DEAD_ROW_RATIO, MIN_BLOCKS_PER_MERGE, SMALL_BLOCK_RATIO } from './limits.ts';
import { summaryOf } from './part-summary.ts';
import { DeletedRowTracker, forEachRemoval, visibleRows } from './removals.ts';
import { KeyList, NO_ROW } from './row-keys.ts';
import type { TableStorage } from './saved-table.ts';
import { type EncodedSegment, type Segment, SegmentWriter } from './segments/segment.ts';

export interface SealedBlock {
  readonly segment: Segment;
  readonly removals: DeletedRowTracker;
}

interface Candidate<Block> {
  readonly block: Block;
  /** The share of a full block that the rows to keep take. */
  readonly fullness: number;
}

/** Returns the blocks to rewrite into one next, or none. Rows that were removed by `oldest` are dead. */
export function chooseMerge<Block extends SealedBlock>(
  blocks: readonly Block[],
  oldest: number,
  { blockRows, partBytes }: TableStorage,
): readonly Block[] {
  const wasteful: Candidate<Block>[] = [];
  const small: Candidate<Block>[] = [];
  for (const block of blocks) {
    const { length, largestColumnBytes } = block.segment;
    const { removals } = block;
    const dead = removals.count > length * MAX_DEAD_ROW_RATIO ? removals.countRemovedUpTo(oldest) : 0;
    const isWasteful = dead > length * MAX_DEAD_ROW_RATIO;
    const fullness = Math.max(length / blockRows, largestColumnBytes / partBytes);
    if (isWasteful) wasteful.push({ block, fullness: fullness * (1 - dead / length) });
    else if (fullness < SMALL_BLOCK_RATIO) small.push({ block, fullness });
  }
  if (wasteful.length > 0) return candidatesFittingOneBlock(wasteful, 0).blocks;
  for (const [start, first] of small.entries()) {
    const { blocks: run, fullness } = candidatesFittingOneBlock(small, start);
    if (fullness >= SMALL_BLOCK_RATIO || (run.length >= MIN_BLOCKS_PER_MERGE && 2 * first.fullness <= fullness))
      return run;
  }
  return [];
}

/** Returns a block of format 2 that stores JSON documents as objects, or none. Rewriting it makes their paths fast. */
export function chooseOldFormatBlock<Block extends SealedBlock>(
  blocks: readonly Block[],
  columns: readonly ColumnInfo[],
): readonly Block[] {
  const documents = columns.filter(({ type }) => type.class === 'json');
  const block = blocks.find(({ segment }) => documents.some(({ id }) => segment.summary(id)?.kind === 'values'));
  return block === undefined ? [] : [block];
}

/** Returns as many candidates from `start` on as fit into one block, and at least one. */
function candidatesFittingOneBlock<Block>(
  candidates: readonly Candidate<Block>[],
  start: number,
): { blocks: Block[]; fullness: number } {
  const blocks: Block[] = [];
  let fullness = 0;
  for (let at = start; at < candidates.length; at++) {
    const candidate = candidates[at]!;
    if (at > start && fullness + candidate.fullness > 1) break;
    blocks.push(candidate.block);
    fullness += candidate.fullness;
  }
  return { blocks, fullness };
}

export interface MergeOptions {
  readonly columns: readonly ColumnInfo[];
  /** No reader is older than this time. */
  readonly oldest: number;
  readonly storage: TableStorage;
  dictionaryOf(column: ColumnId): Dictionary;
}

/** Returns undefined if no row is left. Throws SegmentDamaged. */
export function mergeBlocks(
  blocks: readonly SealedBlock[],
  { columns, oldest, storage, dictionaryOf }: MergeOptions,
): { readonly encoded: EncodedSegment; readonly removals: DeletedRowTracker } | undefined {
  // 1. Choose the rows to keep. A removed row is dropped only if no reader is older than its removal.
  const sources = blocks
    .map((block) => ({ ...block, kept: visibleRows(block.segment.length, undefined, block.removals.snapshot, oldest) }))
    .filter(({ kept }) => kept.length > 0);
  const length = sources.reduce((sum, { kept }) => sum + kept.length, 0);
  const needed = blocks.reduce(
    (sum, { segment, removals }) => sum + segment.length - removals.countRemovedUpTo(oldest),
    0,
  );
  assert(length === needed, 'a merge drops exactly the rows that no reader can see');
  assert(length <= BLOCK_ROWS, 'the merged rows fit into one block');
  if (length === 0) return undefined;

  // 2. Copy the columns.
  const writer = new SegmentWriter(length, storage.values);
  for (const { id, type, originDefault = null } of columns) {
    const column = new Column(type, dictionaryOf(id));
    for (const { segment, kept } of sources) {
      const stored = segment.readWithoutCaching(id);
      // JSON documents are copied as bytes, which take far less memory than their objects.
      const part = stored?.kind === 'texts' ? { ...stored, isJson: false } : stored;
      column.append(part ? valuesIn(part, kept, 0, 0) : new Array<Datum>(kept.length).fill(originDefault));
    }
    assert(column.length === length, 'a merged column has one value for each kept row');
    writer.addColumn(id, column.part, summaryOf(column.part, column.bytes));
  }

  // 3. Copy the keys, and the times that readers can still tell apart.
  const keys = new KeyList();
  const removals = new DeletedRowTracker();
  const added = new Float64Array(length);
  let lastAdded = 0;
  for (const { segment, removals: before, kept } of sources) {
    const ownKeys = segment.keys();
    const times = segment.lastAdded > oldest ? segment.readInsertionTimes() : undefined;
    const moved = new Int32Array(segment.length).fill(NO_ROW);
    for (const row of kept) {
      moved[row] = keys.length;
      if (times !== undefined && times[row]! > oldest) added[keys.length] = times[row]!;
      lastAdded = Math.max(lastAdded, added[keys.length]!);
      keys.addFrom(ownKeys, row);
    }
    forEachRemoval(before.snapshot, (row, time) => {
      if (time <= oldest) return;
      assert(moved[row] !== NO_ROW, 'a row that a reader can see is kept');
      removals.add(moved[row]!, time);
    });
  }
  const live = blocks.reduce((sum, block) => sum + block.segment.length - block.removals.count, 0);
  assert(length - removals.count === live, 'a merge keeps the number of live rows');

  // 4. Index the keys, which asserts that each has at most one live row.
  writer.addKeys(keys, (row) => !removals.has(row));
  return { encoded: writer.finish(lastAdded > 0 ? added : undefined, lastAdded), removals };
}
