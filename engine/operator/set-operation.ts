/**
 * The operator for INTERSECT and EXCEPT, with ALL or DISTINCT. It counts the occurrences of each right row in a hash
 * table, and the left rows then consume those counts. Both inputs have the same column types. Rows that do not fit into
 * memory are spilled on both sides and processed afterwards.
 */

import { chain, type ValueOrPromise } from '../../base/index.ts';
import type { CompiledExpression } from '../expression/compile.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { gatherBatch } from '../vector/row-store.ts';
import { columnExpressions } from './columns.ts';
import { Grouping } from './grouping.ts';
import { HashSpill } from './hash-spill.ts';
import type { Operator } from './operator.ts';
import { drainBatches, pullNextBatch } from './pull.ts';

export interface SetOperationOptions {
  readonly kind: 'intersect' | 'except';
  readonly all: boolean;
}

export class SetOperation implements Operator {
  readonly output: readonly FieldType[];
  readonly #left: Operator;
  readonly #right: Operator;
  readonly #options: SetOperationOptions;
  readonly #context: EvaluationContext;
  readonly #columns: readonly CompiledExpression[];
  readonly #spillDepth: number;
  #grouping: Grouping;
  /** The number of right rows in each group. */
  #rightRowCounts: number[] = [];
  /** For DISTINCT, the groups that have already been returned. */
  #returnedGroups = new Set<number>();
  #spilledPartitions: HashSpill | undefined;
  #isHashTableBuilt = false;
  #chargedBytes = 0;

  constructor(left: Operator, right: Operator, options: SetOperationOptions, context: EvaluationContext, level = 0) {
    this.output = left.output;
    this.#left = left;
    this.#right = right;
    this.#options = options;
    this.#context = context;
    this.#columns = columnExpressions(left.output);
    this.#spillDepth = level;
    this.#grouping = new Grouping(this.#columns, false);
  }

  open(): ValueOrPromise<void> {
    return chain(this.#releaseResources(), () => {
      this.#isHashTableBuilt = false;
      return chain(this.#right.open(), () => this.#left.open());
    });
  }

  next(): ValueOrPromise<Batch | null> {
    if (this.#isHashTableBuilt) return this.#probe();
    const counted = drainBatches(this.#right, this.#context, (batch) => {
      const groups = this.#grouping.assign(batch, this.#context);
      for (const group of groups) if (group >= 0) this.#rightRowCounts[group] = (this.#rightRowCounts[group] ?? 0) + 1;
      return this.#spillOrChargeMemory(batch, groups, 'right');
    });
    return chain(counted, () => {
      this.#isHashTableBuilt = true;
      return this.#probe();
    });
  }

  /**
   * Once spilling has begun, spills the rows without a group. Until then, charges the memory of new groups and starts
   * spilling if it is short.
   */
  #spillOrChargeMemory(batch: Batch, groups: Int32Array, side: 'left' | 'right'): ValueOrPromise<void> {
    if (this.#spilledPartitions !== undefined)
      return this.#spilledPartitions.add(batch, groups, side === 'left' ? 0 : 1);
    const { bytes } = this.#grouping;
    this.#context.memory.consume(bytes - this.#chargedBytes);
    this.#chargedBytes = bytes;
    if (this.#context.spill?.isDue('table', bytes, 0) !== true) return;
    this.#grouping.close();
    const input = { types: this.output, keys: this.#columns };
    this.#spilledPartitions = new HashSpill(this.#context, this.#spillDepth, input, input);
  }

  #probe(): ValueOrPromise<Batch | null> {
    if (this.#spilledPartitions?.isFinished === true) return this.#spilledPartitions.next();
    return pullNextBatch(this.#left, this.#context, (batch) => {
      if (batch === null) return this.#nextSpilledBatch();
      const rows: number[] = [];
      const groups = this.#grouping.assign(batch, this.#context);
      for (let i = 0; i < groups.length; i++) if (groups[i]! >= 0 && this.#shouldEmit(groups[i]!)) rows.push(i);
      const found = rows.length === 0 ? undefined : gatherBatch(batch, rows);
      return chain(this.#spillOrChargeMemory(batch, groups, 'left'), () => found);
    });
  }

  #nextSpilledBatch(): ValueOrPromise<Batch | null> {
    if (this.#spilledPartitions === undefined) return null;
    this.#clearGroups();
    this.#spilledPartitions.finish(
      (left, right) => new SetOperation(left, right, this.#options, this.#context, this.#spillDepth + 1),
    );
    return this.#spilledPartitions.next();
  }

  #shouldEmit(group: number): boolean {
    const count = this.#rightRowCounts[group] ?? 0;
    if (!this.#options.all) {
      if (count > 0 !== (this.#options.kind === 'intersect') || this.#returnedGroups.has(group)) return false;
      this.#returnedGroups.add(group);
      return true;
    }
    if (count > 0) this.#rightRowCounts[group] = count - 1;
    return count > 0 === (this.#options.kind === 'intersect');
  }

  #clearGroups(): void {
    this.#context.memory.release(this.#chargedBytes);
    this.#chargedBytes = 0;
    this.#grouping = new Grouping(this.#columns, false);
    this.#rightRowCounts = [];
    this.#returnedGroups = new Set();
  }

  #releaseResources(): ValueOrPromise<void> {
    this.#clearGroups();
    const overflow = this.#spilledPartitions;
    this.#spilledPartitions = undefined;
    return overflow?.close();
  }

  close(): ValueOrPromise<void> {
    return chain(this.#releaseResources(), () => chain(this.#left.close(), () => this.#right.close()));
  }
}
