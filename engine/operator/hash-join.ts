/**
 * The hash join. The right input is read first and hashed in memory (the build side), and the left input streams past
 * it (the probe side). Without keys every pair is a candidate, so this is also the nested-loop and cross join. If the
 * right side does not fit into memory, the join spills to disk (`join-spill.ts`) and loses the order of the left rows.
 *
 * | kind | output |
 * |---|---|
 * | inner | the left and right columns of each matching pair |
 * | left | as inner, plus unmatched left rows with NULLs, in the order of the left rows |
 * | right | as inner, plus unmatched right rows with NULLs |
 * | semi, anti | the left rows with (semi) or without (anti) a match |
 * | null-aware anti | NOT IN: the left rows whose comparison with every right row is false, never unknown |
 * | mark | the left columns and the value of IN or EXISTS: 1, 0 or NULL |
 *
 * NULL keys match nothing unless they are null-safe (`<=>`). `residual` sees the left columns, then the right columns.
 * For null-aware kinds the keys are the compared operands, and `residual` may only be the subquery's correlation.
 */

import { chain, isPromise, type ValueOrPromise } from '../../base/index.ts';
import type { CompiledExpression, CompiledPredicate } from '../expression/compile.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import { withNullable } from '../expression/result-types.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { batchBytes, nullVector } from '../vector/row-store.ts';
import { type JoinMaker, JoinSpill } from './join-spill.ts';
import { JoinTable } from './join-table.ts';
import type { Operator } from './operator.ts';
import { Probe } from './probe.ts';
import { drain } from './pull.ts';

export type JoinKind = 'inner' | 'left' | 'right' | 'semi' | 'anti' | 'null-aware anti' | 'mark';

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
  /** For a mark join, whether an unknown comparison gives NULL (IN) instead of 0 (EXISTS). */
  readonly nullAware?: boolean;
}

export class HashJoin implements Operator {
  readonly output: readonly FieldType[];
  readonly #left: Operator;
  readonly #right: Operator;
  readonly #options: JoinOptions;
  readonly #context: EvaluationContext;
  readonly #level: number;
  #table: JoinTable | undefined;
  #isBuilt = false;
  #overflow: JoinSpill | undefined;
  #probe: Probe | undefined;
  #leftDone = false;
  #unmatchedFrom = 0;

  /** `level` is the recursion depth of spilling, which is 0 for the original inputs. */
  constructor(left: Operator, right: Operator, options: JoinOptions, context: EvaluationContext, level = 0) {
    this.#left = left;
    this.#right = right;
    this.#options = options;
    this.#context = context;
    this.#level = level;
    this.output = outputOf(left.output, right.output, options);
  }

  /** Known once `next` has returned for the first time. */
  get hasSpilled(): boolean {
    return this.#overflow !== undefined;
  }

  open(): ValueOrPromise<void> {
    return chain(this.#release(), () => {
      this.#leftDone = false;
      this.#unmatchedFrom = 0;
      return chain(this.#right.open(), () => this.#left.open());
    });
  }

  next(): ValueOrPromise<Batch | null> {
    if (this.#isBuilt) return this.#overflow === undefined ? this.#pull(this.#table!) : this.#overflow.next();
    const table = new JoinTable(this.#right.output, this.#options, this.#context);
    this.#table = table;
    const built = drain(this.#right, this.#context, (batch) => this.#keep(batch, table));
    return chain(built, () => chain(this.#meet(), () => this.next()));
  }

  #keep(batch: Batch, table: JoinTable): ValueOrPromise<void> {
    if (this.#overflow !== undefined) return this.#overflow.addRight(batch);
    const bytes = batchBytes(batch);
    if (this.#context.spill?.isDue('join', table.bytes, bytes) !== true) {
      table.add(batch, bytes);
      return;
    }
    const sides = { left: this.#left.output, right: this.#right.output, output: this.output };
    const join: JoinMaker = (left, right) => new HashJoin(left, right, this.#options, this.#context, this.#level + 1);
    this.#overflow = new JoinSpill(sides, this.#options, this.#context, this.#level, join);
    this.#table = undefined;
    const overflow = this.#overflow;
    return overflow.takeTable(table).then(() => overflow.addRight(batch));
  }

  /** A spilled join must partition the whole left side too before it can return rows. */
  #meet(): ValueOrPromise<void> {
    const overflow = this.#overflow;
    const met = overflow && drain(this.#left, this.#context, (batch) => overflow.addLeft(batch));
    return chain(met, () => {
      overflow?.finish();
      this.#isBuilt = true;
    });
  }

  #pull(table: JoinTable): ValueOrPromise<Batch | null> {
    for (;;) {
      if (this.#probe !== undefined) {
        const answer = this.#probe.next();
        if (answer) return answer;
        if (answer === null) this.#probe = undefined;
        this.#context.checkInterrupted();
        const pause = this.#context.yieldIfDue?.();
        if (pause !== undefined) return pause.then(() => this.#pull(table));
        if (answer === undefined) continue;
      }
      if (this.#leftDone) return this.#options.kind === 'right' ? this.#unmatchedRight(table) : null;
      if (this.#options.kind === 'inner' && table.length === 0) return null;
      const batch = this.#left.next();
      if (isPromise(batch)) {
        return batch.then((arrived) => {
          this.#accept(arrived, table);
          return this.#pull(table);
        });
      }
      this.#accept(batch, table);
    }
  }

  #accept(batch: Batch | null, table: JoinTable): void {
    if (batch === null) {
      this.#leftDone = true;
      return;
    }
    this.#context.checkInterrupted();
    this.#probe = new Probe(batch, table, this.#options, this.#context, this.output);
  }

  #unmatchedRight(table: JoinTable): Batch | null {
    while (this.#unmatchedFrom < table.length) {
      const { rows, next } = table.unmatchedFrom(this.#unmatchedFrom);
      this.#unmatchedFrom = next;
      if (rows.length === 0) continue;
      const left = this.#left.output.map((type) => nullVector(type, rows.length));
      return { length: rows.length, columns: [...left, ...table.gather(rows)] };
    }
    return null;
  }

  #release(): ValueOrPromise<void> {
    this.#isBuilt = false;
    this.#table?.release();
    this.#table = undefined;
    this.#probe = undefined;
    const overflow = this.#overflow;
    this.#overflow = undefined;
    return overflow?.close();
  }

  close(): ValueOrPromise<void> {
    return chain(this.#release(), () => chain(this.#left.close(), () => this.#right.close()));
  }
}

function outputOf(left: readonly FieldType[], right: readonly FieldType[], options: JoinOptions): FieldType[] {
  const nullable = (types: readonly FieldType[]) => types.map((type) => withNullable(type, true));
  switch (options.kind) {
    case 'inner':
      return [...left, ...right];
    case 'left':
      return [...left, ...nullable(right)];
    case 'right':
      return [...nullable(left), ...right];
    case 'mark':
      return [...left, options.markType!];
    default:
      return [...left];
  }
}
