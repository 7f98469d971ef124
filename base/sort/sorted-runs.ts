/**
 * A disk-based priority queue of records, built on the external merge sort. The caller adds sorted runs,
 * and can add more while it reads the records in order.
 */

import { SPILL_BLOCK_BYTES, type SpillBlock, SpillFile } from '../spill/spill-file.ts';
import type { TemporaryFiles } from '../spill/temporary-files.ts';
import type { ValueOrPromise } from '../value-or-promise.ts';
import { ExternalSort } from './external-sort.ts';
import { arrayOrder, type KWayMerge } from './k-way-merge.ts';

export interface RecordOrder<T> {
  compare(left: T, right: T): number;
  encode(record: T): Buffer;
  decode(bytes: Uint8Array): T;
}

/** Within a block, each record is preceded by its length. */
const LENGTH_BYTES = 4;
/** The number of records that are written between two checks for backpressure from the disk. */
const BATCH_RECORDS = 64;

export class SortedRuns<T> {
  readonly #sort: ExternalSort<readonly T[], SpillFile>;
  #merge: KWayMerge<readonly T[]> | undefined;

  /** See `ExternalSortOptions` for `isContinuous`. */
  constructor(files: TemporaryFiles, order: RecordOrder<T>, { isContinuous } = { isContinuous: true }) {
    this.#sort = new ExternalSort({
      order: arrayOrder(order.compare),
      gather: (batches, batchOf, rows, length) => Array.from({ length }, (_, i) => batches[batchOf[i]!]![rows[i]!]!),
      write: (file, records, blocks) =>
        writeRecords(
          file,
          records.map((record) => order.encode(record)),
          blocks,
        ),
      decode: (block) => Array.from(recordsIn(block), (bytes) => order.decode(bytes)),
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

  /** Removes `head`, which must exist. */
  shift(): ValueOrPromise<void> {
    return this.#merge?.advance();
  }

  close(): Promise<void> {
    this.#merge = undefined;
    return this.#sort.close();
  }
}

function writeRecords(file: SpillFile, records: readonly Buffer[], blocks: SpillBlock[]): void {
  let parts: Buffer[] = [];
  let size = 0;
  for (const [i, record] of records.entries()) {
    const length = Buffer.allocUnsafe(LENGTH_BYTES);
    length.writeUInt32BE(record.length);
    parts.push(length, record);
    size += LENGTH_BYTES + record.length;
    if (size < SPILL_BLOCK_BYTES && i + 1 < records.length) continue;
    blocks.push(file.append(Buffer.concat(parts, size)));
    [parts, size] = [[], 0];
  }
}

function* recordsIn(block: Uint8Array): Generator<Uint8Array> {
  const bytes = Buffer.from(block.buffer, block.byteOffset, block.length);
  for (let at = 0; at < bytes.length; ) {
    const end = at + LENGTH_BYTES + bytes.readUInt32BE(at);
    yield bytes.subarray(at + LENGTH_BYTES, end);
    at = end;
  }
}
