/**
 * A disk-based priority queue of records, built on the external merge sort. The caller adds sorted runs,
 * and can add more while it reads the records in order.
 */

import { viewOf } from '../codec/bytes.ts';
import { SPILL_BLOCK_BYTES, type SpillBlock, SpillFile } from '../spill/spill-file.ts';
import type { TemporaryFiles } from '../spill/temporary-files.ts';
import type { ValueOrPromise } from '../value-or-promise.ts';
import { ExternalSort, type OpenRun } from './external-sort.ts';
import { arrayOrder, type KWayMerge } from './k-way-merge.ts';

export interface RecordOrder<T> {
  compare(left: T, right: T): number;
  encodedSize(record: T): number;
  /** Writes the record at `at`. `view` covers the same bytes. */
  encode(record: T, bytes: Buffer, view: DataView, at: number): void;
  decode(bytes: Uint8Array, view: DataView, at: number, end: number): T;
}

/** Within a block, each record is preceded by its length. */
const LENGTH_BYTES = 4;
/** The number of records that are written between two checks for backpressure from the disk. */
const BATCH_RECORDS = 256;

export class SortedRuns<T> {
  readonly #sort: ExternalSort<readonly T[], SpillFile>;
  #merge: KWayMerge<readonly T[]> | undefined;

  /** See `ExternalSortOptions` for `isContinuous`. */
  constructor(files: TemporaryFiles, order: RecordOrder<T>, { isContinuous } = { isContinuous: true }) {
    this.#sort = new ExternalSort({
      order: arrayOrder(order.compare),
      gather: (batches, batchOf, rows, length) => Array.from({ length }, (_, i) => batches[batchOf[i]!]![rows[i]!]!),
      write: (file, records, blocks) => writeRecords(order, file, records, blocks),
      decode: (block) => readRecords(order, block),
      createFile: () => new SpillFile(files),
      isContinuous,
    });
  }

  /** The smallest record, or undefined if the queue is empty. Do not read it while `add` or `shift` is in progress. */
  get head(): T | undefined {
    const first = this.#merge?.first;
    return first?.batch[first.row];
  }

  /** Adds a run of records that are already sorted. They may sort before the current `head`. */
  async add(records: readonly T[]): Promise<void> {
    await this.write(records);
    this.#merge = await this.#sort.merge();
  }

  /** Like `add`, but nothing is read back, and the records are not visible until the next `add`. */
  write(records: readonly T[]): Promise<void> {
    let end = 0;
    const next = (): readonly T[] | null => {
      const start = end;
      end += BATCH_RECORDS;
      return start < records.length ? records.slice(start, end) : null;
    };
    return this.#sort.addRun({ next });
  }

  /** A finished run becomes visible with the next `add`. */
  openRun(): OpenRun<readonly T[]> {
    return this.#sort.openRun();
  }

  /** Removes `head`, which must exist. */
  shift(): ValueOrPromise<void> {
    return this.#merge?.advance();
  }

  close(): Promise<void> {
    this.#merge = undefined;
    return this.#sort.close();
  }
}

function writeRecords<T>(order: RecordOrder<T>, file: SpillFile, records: readonly T[], blocks: SpillBlock[]): void {
  for (let first = 0, end = 0; first < records.length; first = end) {
    let size = 0;
    while (end < records.length && size < SPILL_BLOCK_BYTES) size += LENGTH_BYTES + order.encodedSize(records[end++]!);
    const bytes = Buffer.allocUnsafeSlow(size);
    const view = viewOf(bytes);
    for (let i = first, at = 0; i < end; i++) {
      const length = order.encodedSize(records[i]!);
      view.setUint32(at, length);
      order.encode(records[i]!, bytes, view, at + LENGTH_BYTES);
      at += LENGTH_BYTES + length;
    }
    blocks.push(file.append(bytes));
  }
}

function readRecords<T>(order: RecordOrder<T>, block: Uint8Array): readonly T[] {
  const view = viewOf(block);
  const records: T[] = [];
  for (let at = 0, end = 0; at < block.length; at = end) {
    end = at + LENGTH_BYTES + view.getUint32(at);
    records.push(order.decode(block, view, at + LENGTH_BYTES, end));
  }
  return records;
}
