/**
 * `(a, b) IN ((1, 2), …)` with a long list that is the same for all rows, as one call that is evaluated with hash sets.
 * It is equivalent to an OR over the listed rows of an AND of equalities. The arguments of the call are the width, the
 * operands, and then the values row by row. Each value is NULL or has the class and collation of its operand.
 */

import { groupBy, LruCache } from '../../base/index.ts';
import type { Datum } from '../types/datum.ts';
import { type CompiledNode, nodeFromRowFunction } from './compiled-node.ts';
import { type CallExpression, callOf, type Expression, isAnyNullable } from './expression.ts';
import { type Compile, compileRuntimeConstants } from './fixed-values.ts';
import { compositeKey, type GroupKey, groupKeyOf } from './group-key.ts';
import { memoizePerExecution } from './once-in-execution.ts';
import { bigintType, booleanType, withNullable } from './result-types.ts';

/** A set of columns is a bit mask. */
export const MAX_ROW_SET_WIDTH = 30;
/** The number of hash sets that are kept for the different positions of NULL in the operands. */
const MAX_CACHED_PROJECTIONS = 16;

export class RowSet {
  readonly operands: readonly Expression[];
  /** The number of listed rows. */
  readonly size: number;
  readonly #call: CallExpression;

  private constructor(call: CallExpression, width: number) {
    this.#call = call;
    this.operands = call.args.slice(1, 1 + width);
    this.size = (call.args.length - 1) / width - 1;
  }

  static of(expression: Expression): RowSet | undefined {
    if (expression.kind !== 'call' || expression.name !== 'row in') return undefined;
    const [width] = expression.args;
    return width?.kind === 'constant' ? new RowSet(expression, width.value as number) : undefined;
  }

  /** Returns the call, or a plain IN for one operand. */
  static call(operands: readonly Expression[], values: readonly Expression[]): Expression {
    const args = operands.concat(values);
    const type = withNullable(booleanType(), isAnyNullable(args));
    if (operands.length === 1) return callOf('in', args, type);
    return callOf('row in', [{ kind: 'constant', value: operands.length, type: bigintType(false) }, ...args], type);
  }

  value(row: number, column: number): Expression {
    return this.#call.args[1 + (row + 1) * this.operands.length + column]!;
  }

  /** Returns the condition that the operands equal one listed row. */
  equalityWith(row: number): Expression {
    const { type } = this.#call;
    const equalities = this.operands.map((operand, i) => callOf('=', [operand, this.value(row, i)], type));
    return callOf('and', equalities, type);
  }

  /** Returns the condition that the set implies for the operands that `keeps` accepts, if there are any. */
  project(keeps: (operand: Expression, column: number) => boolean): Expression | undefined {
    const columns = this.operands.flatMap((operand, i) => (keeps(operand, i) ? [i] : []));
    if (columns.length === 0) return undefined;
    const values: Expression[] = [];
    for (let row = 0; row < this.size; row++) for (const i of columns) values.push(this.value(row, i));
    return RowSet.call(
      columns.map((i) => this.operands[i]!),
      values,
    );
  }

  /** Returns the IN list that the set implies for each operand. */
  impliedLists(): readonly Expression[] {
    return this.operands.map((_, column) => this.project((_operand, i) => i === column)!);
  }
}

type KeyRow = readonly (GroupKey | null)[];

function knownColumnsOf(row: KeyRow): number {
  return row.reduce<number>((mask, key, i) => (key === null ? mask : mask | (1 << i)), 0);
}

/** The listed rows that have NULL in the same columns. */
class RowGroup {
  readonly knownColumns: number;
  readonly #rows: readonly KeyRow[];
  readonly #keysByColumns = new LruCache<number, ReadonlySet<string>>(MAX_CACHED_PROJECTIONS);

  constructor(knownColumns: number, rows: readonly KeyRow[]) {
    this.knownColumns = knownColumns;
    this.#rows = rows;
  }

  /** Returns whether a listed row equals `row` in these columns. */
  has(row: KeyRow, columns: number): boolean {
    const keyOf = (each: KeyRow): string => compositeKey(each.filter((_, i) => (columns & (1 << i)) !== 0));
    let keys = this.#keysByColumns.get(columns);
    if (keys === undefined) {
      keys = new Set(this.#rows.map(keyOf));
      this.#keysByColumns.set(columns, keys);
    }
    return keys.has(keyOf(row));
  }
}

/** Without an equal row, the result is NULL if a listed row differs only where either side is NULL. */
export function compileRowSet(call: CallExpression, compile: Compile): CompiledNode {
  const { operands, size } = RowSet.of(call)!;
  const width = operands.length;
  const compiled = operands.map(compile);
  const keyers = operands.map(({ type }) => groupKeyOf(type));
  const keyOf = (value: Datum, column: number): GroupKey | null => (value === null ? null : keyers[column]!(value));
  const items = call.args.slice(1 + width);
  const { quiet, valuesIn } = compileRuntimeConstants(items, compile);
  const groupsIn = memoizePerExecution(items, (context) => {
    const values = valuesIn(context);
    const rows = Array.from({ length: size }, (_, row) => values.slice(row * width, (row + 1) * width).map(keyOf));
    return [...groupBy(rows, knownColumnsOf)].map(([known, alike]) => new RowGroup(known, alike));
  });
  return nodeFromRowFunction({ type: call.type, pure: true, quiet }, compiled, (input, context) => {
    const row = compiled.map((operand, i) => keyOf(operand.row(input, context), i));
    const known = knownColumnsOf(row);
    let result: Datum = 0;
    for (const group of groupsIn(context)) {
      const columns = known & group.knownColumns;
      if (!group.has(row, columns)) continue;
      if (columns === (1 << width) - 1) return 1;
      result = null;
    }
    return result;
  });
}
