/**
 * The hash-based operators for DISTINCT, INTERSECT and EXCEPT. Rows are compared with `=` for each column's type, with
 * NULLs equal to each other. When memory is short, rows not seen yet are spilled and processed after the others.
 */

import { chain, type ValueOrPromise } from '../../base/index.ts';
import type { CompiledExpression } from '../expression/compile.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { selectRows } from '../vector/row-store.ts';
import { columnExpressions } from './columns.ts';
import { firstRowsOfNewGroups, Grouping } from './grouping.ts';
import { HashSpill } from './hash-spill.ts';
import type { Operator } from './operator.ts';
import { drainBatches, forEachSequentially, pullNextBatch } from './pull.ts';

/** Filters the first input with a hash table of whole rows. All inputs have the same column types. */
abstract class HashSetOperator implements Operator {
  readonly output: readonly FieldType[];
  protected readonly inputs: readonly Operator[];
  protected readonly context: EvaluationContext;
  protected seen: Grouping;
  readonly #columns: readonly CompiledExpression[];
  readonly #spillLevel: number;
  #spill: HashSpill | undefined;
  #chargedBytes = 0;

  constructor(inputs: readonly Operator[], context: EvaluationContext, level: number) {
    this.output = inputs[0]!.output;
    this.inputs = inputs;
    this.context = context;
    this.#columns = columnExpressions(this.output);
    this.#spillLevel = level;
    this.seen = new Grouping(this.#columns, false);
  }

  /** Returns the rows to emit, given their groups. The first `knownGroups` groups existed before this batch. */
  protected abstract select(groups: Int32Array, knownGroups: number): number[];

  /** Creates the operator for one spilled partition of the inputs. */
  protected abstract forPartition(inputs: readonly Operator[], level: number): Operator;

  open(): ValueOrPromise<void> {
    return chain(this.#releaseResources(), () =>
      forEachSequentially(this.inputs.toReversed(), (input) => input.open()),
    );
  }

  next(): ValueOrPromise<Batch | null> {
    if (this.#spill?.isFinished === true) return this.#spill.next();
    return pullNextBatch(this.inputs[0]!, this.context, (batch) => {
      if (batch === null) return this.#nextSpilledBatch();
      const knownGroups = this.seen.count;
      const groups = this.seen.assignGroupIds(batch, this.context);
      const found = selectRows(batch, this.select(groups, knownGroups));
      return chain(this.spillOrChargeMemory(batch, groups, 0), () => found);
    });
  }

  /**
   * Once spilling has begun, spills the rows without a group. Until then, charges the memory of new groups and starts
   * spilling if it is short.
   */
  protected spillOrChargeMemory(batch: Batch, groups: Int32Array, input: number): ValueOrPromise<void> {
    if (this.#spill !== undefined) return this.#spill.add(batch, groups, input);
    const { bytes } = this.seen;
    this.context.memory.consume(bytes - this.#chargedBytes);
    this.#chargedBytes = bytes;
    if (this.context.spill?.shouldSpill('table', bytes, 0) !== true) return;
    this.seen.close();
    const keyed = this.inputs.map(() => ({ types: this.output, keys: this.#columns }));
    this.#spill = new HashSpill(this.context, this.#spillLevel, ...keyed);
  }

  #nextSpilledBatch(): ValueOrPromise<Batch | null> {
    if (this.#spill === undefined) return null;
    this.clearGroups();
    this.#spill.finish((...parts) => this.forPartition(parts, this.#spillLevel + 1));
    return this.#spill.next();
  }

  protected clearGroups(): void {
    this.context.memory.release(this.#chargedBytes);
    this.#chargedBytes = 0;
    this.seen = new Grouping(this.#columns, false);
  }

  #releaseResources(): ValueOrPromise<void> {
    this.clearGroups();
    const spill = this.#spill;
    this.#spill = undefined;
    return spill?.close();
  }

  close(): ValueOrPromise<void> {
    return chain(this.#releaseResources(), () => forEachSequentially(this.inputs, (input) => input.close()));
  }
}

/** Returns the distinct rows in order of first appearance. */
export class Distinct extends HashSetOperator {
  constructor(input: Operator, context: EvaluationContext, level = 0) {
    super([input], context, level);
  }

  protected select(groups: Int32Array, knownGroups: number): number[] {
    return firstRowsOfNewGroups(groups, knownGroups);
  }

  protected forPartition([input]: readonly Operator[], level: number): Operator {
    return new Distinct(input!, this.context, level);
  }
}

export interface SetOperationOptions {
  readonly kind: 'intersect' | 'except';
  readonly all: boolean;
}

/** INTERSECT and EXCEPT count the occurrences of each right row, and the left rows then consume those counts. */
export class SetOperation extends HashSetOperator {
  readonly #options: SetOperationOptions;
  /** The number of right rows in each group. */
  #rightRowCounts: number[] = [];
  /** For DISTINCT, the groups that have already been returned. */
  #returnedGroups = new Set<number>();
  #isHashTableBuilt = false;

  constructor(left: Operator, right: Operator, options: SetOperationOptions, context: EvaluationContext, level = 0) {
    super([left, right], context, level);
    this.#options = options;
  }

  override open(): ValueOrPromise<void> {
    this.#isHashTableBuilt = false;
    return super.open();
  }

  override next(): ValueOrPromise<Batch | null> {
    if (this.#isHashTableBuilt) return super.next();
    const counted = drainBatches(this.inputs[1]!, this.context, (batch) => {
      const groups = this.seen.assignGroupIds(batch, this.context);
      for (const group of groups) if (group >= 0) this.#rightRowCounts[group] = (this.#rightRowCounts[group] ?? 0) + 1;
      return this.spillOrChargeMemory(batch, groups, 1);
    });
    return chain(counted, () => {
      this.#isHashTableBuilt = true;
      return super.next();
    });
  }

  protected select(groups: Int32Array): number[] {
    const rows: number[] = [];
    for (let i = 0; i < groups.length; i++) if (groups[i]! >= 0 && this.#shouldEmit(groups[i]!)) rows.push(i);
    return rows;
  }

  protected forPartition([left, right]: readonly Operator[], level: number): Operator {
    return new SetOperation(left!, right!, this.#options, this.context, level);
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

  protected override clearGroups(): void {
    super.clearGroups();
    this.#rightRowCounts = [];
    this.#returnedGroups = new Set();
  }
}
