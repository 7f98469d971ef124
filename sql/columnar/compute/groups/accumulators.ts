/**
 * The state that the aggregates of one loop update. An accumulator is an array with one number per group. Aggregates such
 * as SUM(x), AVG(x) and COUNT(*) share accumulators, so a row updates each of them only once.
 */

import type { EvaluationContext, Expression, MemoryTracker } from '../../../../engine/index.ts';
import { isVolatile, sameExpression } from '../../../planning/plan/expressions.ts';
import type { KernelWriter } from '../kernel.ts';
import type { ColumnShape } from '../number-rows.ts';
import type { ComputedColumn } from '../pipeline/buffers.ts';
import { type CompiledTerm, isNull, type TermWriter } from '../term.ts';
import type { WideNumberTerm } from '../wide/limb-code.ts';
import type { KeyColumn, KeyTable } from './key-table.ts';

export const GROUP_NUMBER: ColumnShape = { form: { kind: 'int' }, nullable: false, least: 0, greatest: 2 ** 30 };

/** Computes an aggregate's column once all rows have been added, in steps if that can take long. */
export interface GroupResult<Result = ComputedColumn> {
  (): Result;
  /** For MIN and MAX of numbers, returns a bound that a value must be beyond to change group 0, or NaN. */
  readonly bound?: () => number;
}

/** A list of things that are identified by a purpose and by expressions. */
export class ExpressionKeyedCache {
  readonly #entries: { readonly purpose: string; readonly args: readonly Expression[]; readonly value: unknown }[] = [];

  get<T>(purpose: string, args: readonly Expression[], make: () => T): T {
    // The argument of a DISTINCT aggregate is rounded, which only its type shows. Two calls of RAND() only look alike.
    const isSame = (own: readonly Expression[]): boolean =>
      own.length === args.length &&
      own.every((arg, at) => arg === args[at] || !isVolatile(arg)) &&
      own.every((arg, at) => sameExpression(arg, args[at]!) && arg.type.computedScale === args[at]!.type.computedScale);
    const known = this.#entries.find((entry) => entry.purpose === purpose && isSame(entry.args));
    if (known !== undefined) return known.value as T;
    const value = make();
    this.#entries.push({ purpose, args, value });
    return value;
  }
}

/** What the aggregates of one generated loop have in common. */
export interface GroupedRow {
  readonly writer: KernelWriter;
  readonly terms: TermWriter;
  readonly table: KeyTable;
  readonly memory: MemoryTracker;
  readonly evaluation: EvaluationContext;
  /** The variable with the number of the row's group, or undefined if there is no GROUP BY. */
  readonly group: string | undefined;
  /** The compiled arguments. Each is evaluated once per row. */
  readonly operands: ExpressionKeyedCache;
}

/** The accumulators that the same rows update: all rows, or those with a new value of a DISTINCT argument. */
export class Accumulators {
  readonly row: GroupedRow;
  /** The statements that update the accumulators. They run after the group has been found. */
  readonly updates: string[] = [];
  readonly #states: ExpressionKeyedCache;
  readonly #emittedUpdates = new ExpressionKeyedCache();

  /** `states` holds the accumulators for all loops of the pipeline. */
  constructor(row: GroupedRow, states: ExpressionKeyedCache) {
    this.row = row;
    this.#states = states;
  }

  /** Returns the state for a purpose. `make` creates it once, and `update` generates its statements once per loop. */
  getOrCreateState<T>(purpose: string, args: readonly Expression[], make: () => T, update: (state: T) => string): T {
    const state = this.#states.get(purpose, args, make);
    this.#emittedUpdates.get(purpose, args, () => this.updates.push(update(state)));
    return state;
  }

  column(initial = 0): KeyColumn<Float64Array> {
    return this.row.table.addColumn(Float64Array, 1, initial);
  }

  /** Returns the assignable code for the group's element of a column. A single group is kept in a variable. */
  groupElementCode(column: KeyColumn): string {
    const { writer, table, group } = this.row;
    const array = table.arrayVariable(writer, column);
    if (group !== undefined) return `${array}[${group}]`;
    const name = writer.name();
    writer.addPrologueLine(`let ${name} = ${array}[0];`);
    writer.addEpilogueLine(`${array}[0] = ${name};`);
    return name;
  }

  /** Compiles an argument. Integers and decimals become limbs, of which small ones have only one. */
  operand(arg: Expression): CompiledTerm | WideNumberTerm {
    const { operands, terms } = this.row;
    const isExact = arg.type.class === 'int' || arg.type.class === 'decimal';
    return operands.get('operand', [arg], () => (isExact ? terms.wideNumberTerm(arg) : terms.termOrWide(arg)));
  }

  /** Returns the accumulator that counts the rows in which none of `args` is NULL. */
  count(args: readonly Expression[]): KeyColumn<Float64Array> {
    const nullable = args.filter((arg) => isNullCode(this.operand(arg)) !== 'false');
    const update = (column: KeyColumn): string =>
      withNullGuard(
        nullable.map((arg) => this.operand(arg)),
        `${this.groupElementCode(column)}++;`,
      );
    return this.getOrCreateState('count', nullable, () => this.column(), update);
  }
}

export function isNullCode(operand: CompiledTerm | WideNumberTerm): string {
  return 'limbs' in operand ? operand.isNull : isNull(operand);
}

/** Returns statements that run only if none of the operands is NULL. */
export function withNullGuard(operands: readonly (CompiledTerm | WideNumberTerm)[], statements: string): string {
  const tests = operands.map(isNullCode).filter((code) => code !== 'false');
  return tests.length === 0 ? statements : `if (!(${tests.join(' || ')})) { ${statements} }`;
}
