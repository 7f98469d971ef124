/** External merge sort for rows of numbers whose first columns are the sort keys. */

import { assert, type GatherRows, isPromise, KWayMerge, type RowOrder } from '../../../../base/index.ts';
import type { MemoryTracker } from '../../../../engine/index.ts';
import { Unsupported } from '../form.ts';
import { type NumberColumn, NumericRowBuffer } from '../number-rows.ts';
import { readsManyBlocks } from '../own-values.ts';
import { nullsFirstOrder } from '../sort/id-order.ts';
import { sortOrderSync } from '../sort/row-order.ts';
import type { SortKey } from '../sort/sort-words.ts';
import { sortColumnsOf } from '../sort/top-rows.ts';
import type { ComputedRows, Source } from '../source.ts';
import { SpilledRows, type SpillTarget, sourceOfBlocks } from './spilled-rows.ts';

/** The merge holds one block of each run, so this many runs need as much memory as sorting one of them did. */
const BLOCKS_PER_RUN = 64;

interface Block {
  readonly length: number;
  readonly columns: readonly NumberColumn[];
}

export class SortedRuns {
  readonly #keys: readonly SortKey[];
  readonly #target: SpillTarget;
  readonly #memory: MemoryTracker;
  readonly #runs: SpilledRows[] = [];
  #blockBytes = 0;

  constructor(keys: readonly SortKey[], target: SpillTarget, memory: MemoryTracker) {
    this.#keys = keys;
    this.#target = target;
    this.#memory = memory;
  }

  get count(): number {
    return this.#runs.length;
  }

  /** Sorts the rows and writes them as one run. */
  add(rows: NumericRowBuffer): void {
    // The ordinary operator spills the values themselves, whereas a merge of ids would read blocks at random.
    if (rows.shapes.some(readsManyBlocks))
      throw new Unsupported('the memory quota was reached by a sort of long values');
    const order = sortOrderSync(sortColumnsOf(rows, this.#keys), rows.count, rows.count, this.#memory);
    const run = new SpilledRows(rows.shapes, this.#target.spillFile);
    run.append(rows, order, rows.capacity / BLOCKS_PER_RUN);
    this.#runs.push(run);
    this.#blockBytes += rows.bytes / BLOCKS_PER_RUN;
  }

  /** Returns all rows in order. The memory for the merge is charged at once, so reading them cannot exceed the quota. */
  merged(): Source {
    const { shapes } = this.#runs[0]!;
    this.#memory.consume(this.#blockBytes);
    const output = new NumericRowBuffer(shapes, this.#memory);
    return sourceOfBlocks(shapes, () => this.#merge(output));
  }

  *#merge(output: NumericRowBuffer): Generator<ComputedRows> {
    const sources = this.#runs.map((run) => {
      const blocks = run.blocks();
      const next = (): Block | null => {
        const block = blocks.next().value;
        return block === undefined ? null : { length: block.count, columns: block.columns };
      };
      return { next };
    });
    const gather: GatherRows<Block> = (blocks, blockOf, rows, length) => {
      for (const [c, column] of output.columns.entries()) {
        for (let i = 0; i < length; i++) column[i] = blocks[blockOf[i]!]!.columns[c]![rows[i]!]!;
      }
      return { length, columns: output.columns };
    };
    // On a tie, the earlier run wins, which keeps the sort stable.
    const merged = new KWayMerge({ compare: this.#comparator() }, sources).batches(gather, output.capacity);
    for (let block = merged.next(); block !== null; block = merged.next()) {
      assert(!isPromise(block), 'spilled runs are read synchronously');
      output.count = block.length;
      yield output;
    }
  }

  #comparator(): RowOrder<Block>['compare'] {
    const orders = this.#keys.map(({ type }, k) => {
      const { form } = this.#runs[0]!.shapes[k]!;
      return form.kind === 'id' ? nullsFirstOrder(form.values, type) : compareNumbers;
    });
    return (one, oneRow, other, otherRow) => {
      for (let k = 0; k < orders.length; k++) {
        const order = orders[k]!(one.columns[k]![oneRow]!, other.columns[k]![otherRow]!);
        if (order !== 0) return this.#keys[k]!.descending ? -order : order;
      }
      return 0;
    };
  }
}

function compareNumbers(one: number, other: number): number {
  return one < other ? -1 : one > other ? 1 : Number(Number.isNaN(other)) - Number(Number.isNaN(one));
}
