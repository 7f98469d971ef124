/**
 * A block nested-loop join, used when the right side does not fit into memory and hash partitioning cannot help. That
 * is the case if the join has no equality keys, if too many rows share one key, or if a NULL key can affect every row,
 * as in NOT IN.
 *
 * The right side is loaded in chunks that fit into memory, and the left side is read once for each chunk. Unmatched
 * left rows are known only after the last chunk.
 */

import type { ValueOrPromise } from '../../base/index.ts';
import { type EvaluationContext, yieldOrInterrupt } from '../expression/evaluation-context.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { nullVector } from '../vector/row-store.ts';
import type { BlockReader } from './block-reader.ts';
import type { JoinOptions } from './hash-join.ts';
import { isNullAware, JoinHashTable } from './join-table.ts';
import type { Operator } from './operator.ts';
import { HashJoinProbe, semiJoinOutput } from './probe.ts';

export class ChunkedJoin implements Operator {
  readonly output: readonly FieldType[];
  readonly #left: BlockReader;
  readonly #right: BlockReader;
  readonly #options: JoinOptions;
  readonly #context: EvaluationContext;
  #batches: AsyncGenerator<Batch> | undefined;
  #table: JoinHashTable | undefined;
  /** For each left row, whether it has matched and whether a comparison was unknown. */
  #matchedLeftRows = new RowFlags();
  #unknownMatchRows = new RowFlags();
  #trackedBytes = 0;

  constructor(
    left: BlockReader,
    right: BlockReader,
    output: readonly FieldType[],
    options: JoinOptions,
    context: EvaluationContext,
  ) {
    this.output = output;
    this.#left = left;
    this.#right = right;
    this.#options = options;
    this.#context = context;
  }

  open(): void {
    this.#batches = undefined;
    this.#matchedLeftRows = new RowFlags();
    this.#unknownMatchRows = new RowFlags();
  }

  async next(): Promise<Batch | null> {
    this.#batches ??= this.#run();
    const { value, done } = await this.#batches.next();
    return done === true ? null : value;
  }

  async *#run(): AsyncGenerator<Batch, undefined> {
    this.#right.open();
    for (let table = await this.#nextChunk(); table !== undefined; table = await this.#nextChunk()) {
      yield* this.#probeAll(table);
      table.release();
    }
    yield* this.#emitAfterLastChunk();
  }

  /** Loads as many right rows as fit into memory, but at least one batch. */
  async #nextChunk(): Promise<JoinHashTable | undefined> {
    const table = new JoinHashTable(this.#right.output, this.#options, this.#context);
    this.#table = table;
    while (table.length === 0 || this.#context.spill?.shouldSpill('join', table.bytes, 0) !== true) {
      const batch = await this.#right.next();
      if (batch === null) break;
      table.add(batch);
    }
    return table.length === 0 ? undefined : table;
  }

  async *#probeAll(table: JoinHashTable): AsyncGenerator<Batch, undefined> {
    const { kind } = this.#options;
    const returnsPairs = kind === 'inner' || kind === 'left';
    const options: JoinOptions = { ...this.#options, kind: kind === 'left' ? 'inner' : kind };
    let start = 0;
    for (const rows = this.#leftBatchReader(); ;) {
      const batch = await rows();
      if (batch === null) return;
      const matched = this.#matchedLeftRows.slice(start, batch.length);
      const probe = new HashJoinProbe(batch, table, options, this.#context, this.output, matched);
      if (returnsPairs) {
        for (let pairs = probe.next(); pairs !== null; pairs = probe.next()) {
          if (pairs !== undefined) yield pairs;
          await yieldOrInterrupt(this.#context);
        }
      } else {
        while (!probe.advanceWithoutOutput()) await yieldOrInterrupt(this.#context);
        if (isNullAware(kind)) markUnknownMatches(probe, this.#unknownMatchRows.slice(start, batch.length));
      }
      start += batch.length;
      this.#trackMemory();
    }
  }

  /** Restarts the left side and returns a function that reads it. */
  #leftBatchReader(): () => Promise<Batch | null> {
    this.#left.open();
    return async () => {
      await yieldOrInterrupt(this.#context);
      return this.#left.next();
    };
  }

  #trackMemory(): void {
    const bytes = this.#matchedLeftRows.bytes + this.#unknownMatchRows.bytes;
    this.#context.memory.consume(bytes - this.#trackedBytes);
    this.#trackedBytes = bytes;
  }

  /** Emits the output that depends on all chunks, such as unmatched left rows. */
  async *#emitAfterLastChunk(): AsyncGenerator<Batch, undefined> {
    const { kind } = this.#options;
    if (kind === 'inner') return;
    let start = 0;
    for (const rows = this.#leftBatchReader(); ;) {
      const batch = await rows();
      if (batch === null) return;
      const matched = this.#matchedLeftRows.slice(start, batch.length);
      const unknown = this.#unknownMatchRows.slice(start, batch.length);
      start += batch.length;
      const chosen = semiJoinOutput(kind, batch, matched, (row) => unknown[row] === 1, this.output);
      if (chosen === undefined) continue;
      const nulls = this.output.slice(chosen.columns.length).map((type) => nullVector(type, chosen.length));
      yield { length: chosen.length, columns: [...chosen.columns, ...nulls] };
    }
  }

  close(): ValueOrPromise<void> {
    this.#table?.release();
    this.#table = undefined;
    this.#batches = undefined;
    this.#context.memory.release(this.#trackedBytes);
    this.#trackedBytes = 0;
  }
}

function markUnknownMatches(probe: HashJoinProbe, unknown: Uint8Array): void {
  const isUnknown = probe.unknownMatchTest();
  for (let i = 0; i < unknown.length; i++) {
    if (unknown[i] === 0 && probe.matched[i] === 0 && isUnknown(i)) unknown[i] = 1;
  }
}

/** A growable array with one flag byte for each row. */
class RowFlags {
  #bytes = new Uint8Array(1024);

  get bytes(): number {
    return this.#bytes.length;
  }

  /** Returns a view of the flags of some rows, which is valid until the next call. */
  slice(start: number, length: number): Uint8Array {
    if (start + length > this.#bytes.length) {
      const grown = new Uint8Array(Math.max(start + length, 2 * this.#bytes.length));
      grown.set(this.#bytes);
      this.#bytes = grown;
    }
    return this.#bytes.subarray(start, start + length);
  }
}
