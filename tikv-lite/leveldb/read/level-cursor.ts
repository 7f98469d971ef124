/**
 * A cursor over the SSTables of one level. It reads ahead by twice as many blocks each time, so a short scan reads little
 * more than it needs, and a long one makes few system calls. Blocks are decoded only when the scan reaches them.
 */

import { ENTRY_OFFSETS, findEntry, gallopToKey, type KeySlice } from '../../kv/entries.ts';
import type { ReadLatency } from '../read-latency.ts';
import type { Slab } from './block-cache.ts';
import { Cursor, type PairSink, type ScanRequest } from './cursor.ts';
import { releaseBlocks, type SstableReader, type StoredBlocks } from './table.ts';
import type { Level, TableSpan } from './version.ts';

const MAX_READ_BYTES = 256 << 10;
/** Larger reads go to the thread pool, which also lets other sessions run during a long scan. */
const MAX_SYNCHRONOUS_BYTES = 48 << 10;
/** A scan for so many pairs fills its page, so it begins with a large read. */
const FULL_PAGE_PAIRS = 4096;
const FULL_PAGE_READ_BLOCKS = 32;

export class LevelCursor extends Cursor {
  readonly #level: Level;
  readonly #latency: ReadLatency;
  /** The tables that overlap the range, and the current one. */
  readonly #firstTable: number;
  readonly #lastTable: number;
  #sstableIndex: number;
  /** The blocks of the current table that overlap the range, and the current one. */
  #firstBlock = 0;
  #lastBlock = 0;
  #blockIndex = 0;
  /** The entries of the current block that are in the range, and the current one. */
  #slab: Slab | undefined;
  #firstEntry = 0;
  #endEntry = 0;
  #entryIndex = 0;
  #readAhead: StoredBlocks | undefined;
  #readAheadBlocks = this.request.limit >= FULL_PAGE_PAIRS ? FULL_PAGE_READ_BLOCKS : 1;

  constructor(request: ScanRequest, age: number, { level, first, last }: TableSpan, latency: ReadLatency) {
    super(request, age);
    this.#level = level;
    this.#latency = latency;
    this.#firstTable = first;
    this.#lastTable = last;
    this.#sstableIndex = request.step > 0 ? first : last;
    this.#enterTable();
  }

  load(): Promise<void> | undefined {
    while (this.state === 'unloaded') {
      const table = this.#level[this.#sstableIndex]!;
      const block = this.#blockIndex;
      const slab = table.cachedSlab(block);
      const ahead = this.#readAhead;
      if (slab !== undefined) this.#enterBlock(table, slab);
      else if (ahead !== undefined && block >= ahead.first && block < ahead.end)
        this.#enterBlock(table, table.load(ahead, block, this.request.isLarge));
      else {
        const reading = this.#readBlocks(table);
        if (reading !== undefined) return reading;
      }
    }
    return undefined;
  }

  next(): void {
    this.#moveToEntry(this.#entryIndex + this.request.step);
  }

  take(sink: PairSink, other: KeySlice | undefined, pairs: number): number {
    const slab = this.#slab!;
    const { step, shared } = this.request;
    const from = this.#entryIndex;
    let to = step > 0 ? Math.min(this.#endEntry, from + pairs) : from + 1;
    if (other !== undefined) to = gallopToKey(slab, other, from, to, shared);
    const takenBytes = slab.places[ENTRY_OFFSETS * to - 1]! - slab.places[ENTRY_OFFSETS * from]!;
    sink.addEntries(slab, from, to);
    this.#moveToEntry(step > 0 ? to : from - 1);
    return takenBytes;
  }

  override close(): void {
    super.close();
    this.#setSlab(undefined);
    this.#setReadAhead(undefined);
  }

  #enterTable(): void {
    this.#setReadAhead(undefined);
    if (this.#sstableIndex < this.#firstTable || this.#sstableIndex > this.#lastTable) {
      this.state = 'end';
      return;
    }
    const table = this.#level[this.#sstableIndex]!;
    const { start, startSlice, end, endSlice, step } = this.request;
    this.#firstBlock = table.blockOf(start, startSlice);
    this.#lastBlock =
      end === undefined || endSlice === undefined
        ? table.index.blocks - 1
        : table.blockOf(end, endSlice, this.#firstBlock);
    this.#blockIndex = step > 0 ? this.#firstBlock : this.#lastBlock;
  }

  #enterBlock(table: SstableReader, cached: Slab): void {
    const { step } = this.request;
    const block = this.#blockIndex;
    const startSlice = block === this.#firstBlock ? this.request.startSlice : undefined;
    const endSlice = block === this.#lastBlock ? this.request.endSlice : undefined;
    let { slab, first, end } = table.entries(block, cached, startSlice, endSlice);
    // The previous table may end with a newer version of the first key.
    const followsTable = block === 0 && this.#sstableIndex > this.#firstTable;
    if (followsTable && this.#level[this.#sstableIndex - 1]!.largestKey === table.smallestKey) first++;
    if (startSlice !== undefined) first = findEntry(slab, startSlice, first, end);
    if (endSlice !== undefined) end = findEntry(slab, endSlice, first, end);
    this.#setSlab(slab);
    this.#firstEntry = first;
    this.#endEntry = end;
    this.#moveToEntry(step > 0 ? first : end - 1);
  }

  #moveToEntry(entry: number): void {
    this.#entryIndex = entry;
    if (entry >= this.#firstEntry && entry < this.#endEntry) {
      this.positionAt(this.#slab!, entry);
      return;
    }
    this.state = 'unloaded';
    this.#blockIndex += this.request.step;
    if (this.#blockIndex >= this.#firstBlock && this.#blockIndex <= this.#lastBlock) return;
    this.#sstableIndex += this.request.step;
    this.#enterTable();
  }

  /** Reads the current block, and the following ones that are in the range and not cached. */
  #readBlocks(table: SstableReader): Promise<void> | undefined {
    const { index } = table;
    const { step } = this.request;
    let [first, end] = [this.#blockIndex, this.#blockIndex + 1];
    for (let block = first + step; block >= this.#firstBlock && block <= this.#lastBlock; block += step) {
      const [low, high] = step > 0 ? [first, block + 1] : [block, end];
      if (high - low > this.#readAheadBlocks || index.offsetOf(high) - index.offsetOf(low) > MAX_READ_BYTES) break;
      if (table.cachedSlab(block) !== undefined) break;
      [first, end] = [low, high];
    }
    this.#readAheadBlocks = 2 * (end - first);
    if (this.#latency.isSlow || index.offsetOf(end) - index.offsetOf(first) > MAX_SYNCHRONOUS_BYTES)
      return table.read(first, end).then((blocks) => this.#setReadAhead(blocks));
    this.#setReadAhead(table.readNow(first, end));
    return undefined;
  }

  #setSlab(slab: Slab | undefined): void {
    slab?.hold();
    this.#slab?.release();
    this.#slab = slab;
  }

  #setReadAhead(blocks: StoredBlocks | undefined): void {
    if (this.#readAhead !== undefined) releaseBlocks(this.#readAhead);
    this.#readAhead = blocks;
  }
}
