/** External merge sort for rows of numbers whose first columns are the sort keys. */

import type { MemoryTracker } from '../../../../engine/index.ts';
import { Unfit } from '../form.ts';
import { type NumberColumn, NumberRows } from '../number-rows.ts';
import { readsManyBlocks } from '../own-values.ts';
import { nullsFirstOrder } from '../sort/place-order.ts';
import { orderNow } from '../sort/row-order.ts';
import type { SortKey } from '../sort/sort-words.ts';
import { sortColumnsOf } from '../sort/top-rows.ts';
import type { ComputedRows, Source } from '../source.ts';
import { SpilledRows, type SpillTarget, sourceOfBlocks } from './spilled-rows.ts';

/** The merge holds one block of each run, so this many runs need as much memory as sorting one of them did. */
const BLOCKS_PER_RUN = 64;

/** The next row of a run. */
interface Cursor {
  readonly number: number;
  readonly blocks: Iterator<ComputedRows, undefined>;
  columns: readonly NumberColumn[];
  count: number;
  row: number;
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
  add(rows: NumberRows): void {
    // The ordinary operator spills the values themselves, whereas a merge of places would read blocks at random.
    if (rows.shapes.some(readsManyBlocks)) throw new Unfit('the memory quota was reached by a sort of long values');
    const order = orderNow(sortColumnsOf(rows, this.#keys), rows.count, rows.count, this.#memory);
    const run = new SpilledRows(rows.shapes, this.#target.spillFile);
    run.append(rows, order, rows.capacity / BLOCKS_PER_RUN);
    this.#runs.push(run);
    this.#blockBytes += rows.bytes / BLOCKS_PER_RUN;
  }

  /** Returns all rows in order. The memory for the merge is charged at once, so reading them cannot exceed the quota. */
  merged(): Source {
    const { shapes } = this.#runs[0]!;
    this.#memory.consume(this.#blockBytes);
    const output = new NumberRows(shapes, this.#memory);
    return sourceOfBlocks(shapes, () => this.#merge(output));
  }

  *#merge(output: NumberRows): Generator<ComputedRows> {
    const compare = this.#comparator();
    const cursors = this.#runs.map(
      (run, number): Cursor => ({ number, blocks: run.blocks(), columns: [], count: 0, row: 0 }),
    );
    // A sorted array is a valid heap.
    const heap = cursors.filter(advance).sort(compare);
    while (heap.length > 0) {
      for (output.count = 0; output.count < output.capacity && heap.length > 0; output.count++) {
        const first = heap[0]!;
        for (let c = 0; c < output.columns.length; c++)
          output.columns[c]![output.count] = first.columns[c]![first.row]!;
        const next = advance(first) ? first : heap.pop()!;
        if (heap.length > 0) siftDown(heap, next, compare);
      }
      yield output;
    }
  }

  /** On a tie, the earlier run wins, which keeps the sort stable. */
  #comparator(): (one: Cursor, other: Cursor) => number {
    const orders = this.#keys.map(({ type }, k) => {
      const { form } = this.#runs[0]!.shapes[k]!;
      return form.kind === 'place' ? nullsFirstOrder(form.values, type) : compareNumbers;
    });
    return (one, other) => {
      for (let k = 0; k < orders.length; k++) {
        const order = orders[k]!(one.columns[k]![one.row]!, other.columns[k]![other.row]!);
        if (order !== 0) return this.#keys[k]!.descending ? -order : order;
      }
      return one.number - other.number;
    };
  }
}

function compareNumbers(one: number, other: number): number {
  return one < other ? -1 : one > other ? 1 : Number(Number.isNaN(other)) - Number(Number.isNaN(one));
}

/** Moves to the next row. Returns false at the end of the run. */
function advance(cursor: Cursor): boolean {
  if (++cursor.row < cursor.count) return true;
  const block = cursor.blocks.next().value;
  if (block === undefined) return false;
  cursor.columns = block.columns;
  cursor.count = block.count;
  cursor.row = 0;
  return true;
}

/** Replaces the root of the heap. */
function siftDown(heap: Cursor[], cursor: Cursor, compare: (one: Cursor, other: Cursor) => number): void {
  let at = 0;
  for (let child = 1; child < heap.length; child = 2 * at + 1) {
    if (child + 1 < heap.length && compare(heap[child + 1]!, heap[child]!) < 0) child++;
    if (compare(cursor, heap[child]!) < 0) break;
    heap[at] = heap[child]!;
    at = child;
  }
  heap[at] = cursor;
}
