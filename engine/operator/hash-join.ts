/**
 * The hash join. The right input is read first and hashed in memory (the build side), and the left input streams past
 * it (the probe side). Without keys every pair is a candidate, so this is also the nested-loop and cross join. If the
 * right side does not fit into memory, the join spills to disk (Grace hash join) and loses the order of the left rows.
 *
 * | kind | output |
 * |---|---|
 * | inner | the left and right columns of each matching pair |
 * | left | as inner, plus unmatched left rows with NULLs, in the order of the left rows |
 * | semi, anti | the left rows with (semi) or without (anti) a match |
 * | null-aware anti | NOT IN: the left rows whose comparison with every right row is false, never unknown |
 * | mark | the left columns and the value of IN: 1, 0 or NULL |
 *
 * NULL keys match nothing unless they are null-safe (`<=>`). `residual` sees the left columns, then the right columns.
 * For null-aware kinds the keys are the compared operands, and `residual` may only be the subquery's correlation.
 */

import { chain, isPromise, type ValueOrPromise } from '../../base/index.ts';
import type { CompiledExpression, CompiledPredicate } from '../expression/compile.ts';
import { type EvaluationContext, yieldOrInterrupt } from '../expression/evaluation-context.ts';
import { withNullable } from '../expression/result-types.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { RetainedSizeEstimator } from '../vector/retained-size.ts';
import { MAX_BATCH_ROWS } from '../vector/row-store.ts';
import { ChunkedJoin } from './chunked-join.ts';
import { HashSpill } from './hash-spill.ts';
import { isNullAware, JoinHashTable } from './join-table.ts';
import type { Operator } from './operator.ts';
import { HashJoinProbe } from './probe.ts';
import { drainBatches } from './pull.ts';

export type JoinKind = 'inner' | 'left' | 'semi' | 'anti' | 'null-aware anti' | 'mark';

export interface JoinOptions {
  readonly kind: JoinKind;
  /** Each left key has the same type class as the corresponding right key (see `comparable`). */
  readonly leftKeys: readonly CompiledExpression[];
  readonly rightKeys: readonly CompiledExpression[];
  /** Indexes of keys compared with `<=>`. */
  readonly nullSafeKeys?: readonly number[];
  readonly residual?: CompiledPredicate | undefined;
  /** Whether `residual` may be slow, so that pairs must be tested in small batches. */
  readonly isPaced?: boolean;
  /** Type of the extra column of a mark join. */
  readonly markType?: FieldType;
}

/** A partition that is still too large after this many rounds has few distinct keys, so further rounds are useless. */
const MAX_SPILL_LEVELS = 3;
const [LEFT, RIGHT] = [0, 1];

export class HashJoin implements Operator {
  readonly output: readonly FieldType[];
  readonly #left: Operator;
  readonly #right: Operator;
  readonly #options: JoinOptions;
  readonly #context: EvaluationContext;
  readonly #spillLevel: number;
  readonly #sizeEstimator = new RetainedSizeEstimator();
  #table: JoinHashTable | undefined;
  #isBuilt = false;
  #spilledPartitions: HashSpill | undefined;
  #probe: HashJoinProbe | undefined;
  #leftDone = false;

  /** `level` is the recursion depth of spilling, which is 0 for the original inputs. */
  constructor(left: Operator, right: Operator, options: JoinOptions, context: EvaluationContext, level = 0) {
    this.#left = left;
    this.#right = right;
    this.#options = options;
    this.#context = context;
    this.#spillLevel = level;
    this.output = outputTypesOf(left.output, right.output, options);
  }

  /** Known once `next` has returned for the first time. */
  get hasSpilled(): boolean {
    return this.#spilledPartitions !== undefined;
  }

  open(): ValueOrPromise<void> {
    return chain(this.#releaseResources(), () => {
      this.#leftDone = false;
      return chain(this.#right.open(), () => this.#left.open());
    });
  }

  next(): ValueOrPromise<Batch | null> {
    if (this.#isBuilt)
      return this.#spilledPartitions === undefined
        ? this.#nextJoinedBatch(this.#table!)
        : this.#spilledPartitions.next();
    const table = new JoinHashTable(this.#right.output, this.#options, this.#context);
    this.#table = table;
    const built = drainBatches(this.#right, this.#context, (batch) => this.#addBuildRows(batch, table));
    return chain(built, () => chain(this.#partitionProbeSide(), () => this.next()));
  }

  #addBuildRows(batch: Batch, table: JoinHashTable): ValueOrPromise<void> {
    if (this.#spilledPartitions !== undefined) return this.#spilledPartitions.inputs[RIGHT]!.add(batch);
    const bytes = this.#sizeEstimator.addedBytes(batch);
    if (this.#context.spill?.shouldSpill('join', table.bytes, bytes) !== true) {
      table.add(batch, bytes);
      return;
    }
    return this.#spill(table, batch);
  }

  /** If false, a spilled join is a `ChunkedJoin`. A NULL key of the null-aware kinds affects the rows of all partitions. */
  get #isPartitioned(): boolean {
    const { kind, leftKeys } = this.#options;
    return leftKeys.length > 0 && !isNullAware(kind) && this.#spillLevel < MAX_SPILL_LEVELS;
  }

  /** Moves the hash table's rows and one more batch to disk. */
  async #spill(table: JoinHashTable, batch: Batch): Promise<void> {
    const left = { types: this.#left.output, keys: this.#isPartitioned ? this.#options.leftKeys : [] };
    const right = { types: this.#right.output, keys: this.#isPartitioned ? this.#options.rightKeys : [] };
    this.#spilledPartitions = new HashSpill(this.#context, this.#spillLevel, left, right);
    this.#table = undefined;
    const partitions = this.#spilledPartitions.inputs[RIGHT]!;
    for (let start = 0; start < table.length; start += MAX_BATCH_ROWS)
      await partitions.add(table.slice(start, start + MAX_BATCH_ROWS));
    table.release();
    await partitions.add(batch);
  }

  /** A spilled join must partition the whole left side too before it can return rows. */
  #partitionProbeSide(): ValueOrPromise<void> {
    const overflow = this.#spilledPartitions;
    const met = overflow && drainBatches(this.#left, this.#context, (batch) => overflow.inputs[LEFT]!.add(batch));
    return chain(met, () => {
      overflow?.finish((left, right) =>
        this.#isPartitioned
          ? new HashJoin(left, right, this.#options, this.#context, this.#spillLevel + 1)
          : new ChunkedJoin(left, right, this.output, this.#options, this.#context),
      );
      this.#isBuilt = true;
    });
  }

  #nextJoinedBatch(table: JoinHashTable): ValueOrPromise<Batch | null> {
    for (;;) {
      if (this.#probe !== undefined) {
        const answer = this.#probe.next();
        if (answer) return answer;
        if (answer === null) this.#probe = undefined;
        const pause = yieldOrInterrupt(this.#context);
        if (pause !== undefined) return pause.then(() => this.#nextJoinedBatch(table));
        if (answer === undefined) continue;
      }
      if (this.#leftDone) return null;
      if (this.#options.kind === 'inner' && table.length === 0) return null;
      const batch = this.#left.next();
      if (isPromise(batch)) {
        return batch.then((arrived) => {
          this.#acceptProbeBatch(arrived, table);
          return this.#nextJoinedBatch(table);
        });
      }
      this.#acceptProbeBatch(batch, table);
    }
  }

  #acceptProbeBatch(batch: Batch | null, table: JoinHashTable): void {
    if (batch === null) {
      this.#leftDone = true;
      return;
    }
    this.#context.checkInterrupted();
    this.#probe = new HashJoinProbe(batch, table, this.#options, this.#context, this.output);
  }

  #releaseResources(): ValueOrPromise<void> {
    this.#isBuilt = false;
    this.#table?.release();
    this.#table = undefined;
    this.#probe = undefined;
    const overflow = this.#spilledPartitions;
    this.#spilledPartitions = undefined;
    return overflow?.close();
  }

  close(): ValueOrPromise<void> {
    return chain(this.#releaseResources(), () => chain(this.#left.close(), () => this.#right.close()));
  }
}

function outputTypesOf(left: readonly FieldType[], right: readonly FieldType[], options: JoinOptions): FieldType[] {
  const nullable = (types: readonly FieldType[]) => types.map((type) => withNullable(type, true));
  switch (options.kind) {
    case 'inner':
      return [...left, ...right];
    case 'left':
      return [...left, ...nullable(right)];
    case 'mark':
      return [...left, options.markType!];
    default:
      return [...left];
  }
}
