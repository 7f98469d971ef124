/**
 * Spilling for DISTINCT aggregates such as `COUNT(DISTINCT x)`. Once the set of seen values has used up its memory,
 * rows with new values are written to disk with their group number, partitioned by the hash of the values. At the end,
 * the partitions are aggregated one at a time.
 */

import type { ValueOrPromise } from '../../base/index.ts';
import type { Accumulator } from '../expression/aggregate/accumulator.ts';
import type { CompiledExpression } from '../expression/compile.ts';
import { type EvaluationContext, yieldOrInterrupt } from '../expression/evaluation-context.ts';
import { bigintType } from '../expression/result-types.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { gatherBatch, plainVector } from '../vector/row-store.ts';
import type { BlockReader } from './block-reader.ts';
import { SpillPartitions } from './partitions.ts';
import { BatchSpillFile } from './spill-file.ts';

const GROUP_ID_TYPE = bigintType();

/** Handles one aggregate of an aggregation. */
export class DistinctSpill {
  readonly #accumulator: Accumulator;
  readonly #args: readonly CompiledExpression[];
  readonly #types: readonly FieldType[];
  readonly #context: EvaluationContext;
  readonly #spillLevel: number;
  #file: BatchSpillFile | undefined;
  #partitions: SpillPartitions | undefined;

  /** `types` are the column types of the input rows. */
  constructor(
    accumulator: Accumulator,
    args: readonly CompiledExpression[],
    types: readonly FieldType[],
    context: EvaluationContext,
    level = 0,
  ) {
    this.#accumulator = accumulator;
    this.#args = args;
    this.#types = types;
    this.#context = context;
    this.#spillLevel = level;
  }

  /**
   * Called after each batch is added to the aggregate. Spills the rows that it refused, or starts spilling if memory is
   * short.
   */
  afterBatch(batch: Batch): ValueOrPromise<void> {
    const { distinct, heldBytes = 0 } = this.#accumulator;
    const { spill } = this.#context;
    if (distinct === undefined || spill === undefined) return;
    if (this.#partitions !== undefined) return this.#add(batch, distinct.refused, this.#partitions);
    if (!spill.shouldSpill('table', heldBytes, 0)) return;
    distinct.close();
    this.#file = new BatchSpillFile(spill);
    const input = { types: [...this.#types, GROUP_ID_TYPE], keys: this.#args };
    this.#partitions = new SpillPartitions(this.#file, input, this.#context, this.#spillLevel);
  }

  #add(batch: Batch, groups: Int32Array, parts: SpillPartitions): ValueOrPromise<void> {
    const rows: number[] = [];
    for (let i = 0; i < groups.length; i++) if (groups[i]! >= 0) rows.push(i);
    if (rows.length === 0) return;
    const refused = gatherBatch(batch, rows);
    const numbers = plainVector(
      GROUP_ID_TYPE,
      rows.map((row) => groups[row]!),
    );
    return parts.add({ length: rows.length, columns: [...refused.columns, numbers] });
  }

  /** Called at the end of the input, to feed the spilled rows to the aggregate. */
  aggregateSpilledRows(): ValueOrPromise<void> {
    return this.#partitions === undefined ? undefined : this.#aggregatePartitions(this.#partitions);
  }

  async #aggregatePartitions(parts: SpillPartitions): Promise<void> {
    for (const part of parts.finish()) if (!part.isEmpty) await this.#aggregatePartition(part);
    await this.close();
  }

  async #aggregatePartition(part: BlockReader): Promise<void> {
    this.#accumulator.distinct?.resetSeenValues(this.#context);
    const deeper = new DistinctSpill(this.#accumulator, this.#args, this.#types, this.#context, this.#spillLevel + 1);
    try {
      part.open();
      for (let batch = await part.next(); batch !== null; batch = await part.next()) {
        const groups = Int32Array.from(batch.columns.at(-1)!.values as number[]);
        const rows = { length: batch.length, columns: batch.columns.slice(0, -1) };
        this.#accumulator.add(rows, groups, this.#context);
        await deeper.afterBatch(rows);
        await yieldOrInterrupt(this.#context);
      }
      await deeper.aggregateSpilledRows();
    } finally {
      await deeper.close();
    }
  }

  close(): ValueOrPromise<void> {
    const file = this.#file;
    this.#file = undefined;
    this.#partitions = undefined;
    return file?.close();
  }
}
