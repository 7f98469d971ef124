/**
 * The tree of bound, typed expressions that the planner builds and `compile.ts` compiles. Every node carries its result
 * type. `resolveFunction` inserts conversions as explicit cast nodes, so evaluation never has to infer a type.
 */

import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';

export type Expression = ColumnExpression | ConstantExpression | ParameterExpression | CallExpression;

/**
 * MySQL's COERCIBILITY(): 0 for an explicit COLLATE, 1 for no collation, 2 for columns and variables, 3 for system
 * constants, 4 for literals, 5 for numbers and 6 for NULL. The collation with the lower value wins.
 */
export type Coercibility = 0 | 1 | 2 | 3 | 4 | 5 | 6;

export interface ColumnExpression {
  readonly kind: 'column';
  readonly index: number;
  readonly type: FieldType;
  /** For messages and EXPLAIN, e.g. `db.t.c`. */
  readonly name: string;
  /** Whether the column is the result of EXISTS, IN or ANY, which converts to a JSON boolean instead of a number. */
  readonly isPredicate?: boolean | undefined;
  /** Defaults to that of a column (see `coercibilityOf`). A subquery has the coercibility of its expression. */
  readonly coercibility?: Coercibility | undefined;
  /** The quoted name for error messages, such as `db`.`t`.`c`. */
  readonly source?: string | undefined;
  /** Whether the column is a TIMESTAMP in a primary or unique key. See `cast/timestamp-comparison.ts`. */
  readonly isUniqueTimestamp?: boolean | undefined;
  /** Whether this is a column of a table, as opposed to the result of an aggregate, a subquery or an expression. */
  readonly isStored?: boolean | undefined;
}

export interface ConstantExpression {
  readonly kind: 'constant';
  readonly value: Datum;
  readonly type: FieldType;
  /** x'41', 0x41, b'01': a byte string that is an unsigned integer in numeric context. */
  readonly isHexLiteral?: boolean | undefined;
  /** Whether this is a b'…' literal, which is signed in arithmetic, whereas X'…' is unsigned. */
  readonly isBitLiteral?: boolean | undefined;
  /** Set if the literal was meant as a string of this type but has invalid bytes. Character columns reject it. */
  readonly meantAs?: FieldType | undefined;
  /** TRUE and FALSE: integers that become JSON booleans. */
  readonly isBooleanLiteral?: boolean | undefined;
  /** Defaults to that of a literal (see `coercibilityOf`). */
  readonly coercibility?: Coercibility | undefined;
}

/** A value that changes between executions: a `?` placeholder, or a literal that the plan cache has parameterized. */
export interface ParameterExpression {
  readonly kind: 'parameter';
  readonly index: number;
  readonly type: FieldType;
  /**
   * 'marker' for a `?` placeholder, whose type comes from its value, and 'variable' for a variable of a stored program,
   * which has a declared type. Absent for a parameterized literal.
   */
  readonly origin?: 'marker' | 'variable' | 'subquery' | undefined;
  /** The value is assigned to a column, and may be any literal except a float. `type` holds only if it is a string. */
  readonly isAnyLiteral?: boolean | undefined;
  /** The value comes from a subquery that the statement must run first, each time that it assigns the value. */
  readonly isPerRow?: boolean | undefined;
  /** The value comes from a subquery whose error, if any, is raised when the value is read. */
  readonly mayFail?: boolean | undefined;
  /** See `ColumnExpression`. */
  readonly isPredicate?: boolean | undefined;
  readonly coercibility?: Coercibility | undefined;
}

/** A scalar function or operator, named as in the function registry (`registry.ts`): '+', 'concat', 'if', 'case', 'cast', 'in' … */
export interface CallExpression {
  readonly kind: 'call';
  /**
   * For the planner: the elements of the argument at `argument`, which reads the columns `uids`, are indexed in the
   * hidden columns at `offsets`.
   */
  readonly indexed?: {
    readonly argument: number;
    readonly offsets: readonly number[];
    readonly uids: readonly number[];
  };
  readonly name: string;
  readonly args: readonly Expression[];
  readonly type: FieldType;
  /** The coercibility of a string result, set by `resolveFunction`. */
  readonly coercibility?: Coercibility | undefined;
}

/**
 * Flattens nested calls of `name`, such as AND or OR, into their operands. Any other expression is a single operand.
 */
export function operandsOf(name: string, expression: Expression, into: Expression[] = []): Expression[] {
  if (expression.kind !== 'call' || expression.name !== name) into.push(expression);
  else for (const arg of expression.args) operandsOf(name, arg, into);
  return into;
}

export function callOf(name: string, args: readonly Expression[], type: FieldType): CallExpression {
  return { kind: 'call', name, args, type };
}

export function isAnyNullable(args: readonly Expression[]): boolean {
  return args.some((arg) => arg.type.nullable);
}

export function isHexLiteral(expression: Expression): boolean {
  return expression.kind === 'constant' && expression.isHexLiteral === true;
}

/** Returns the text of an argument that is passed as a constant, such as a unit or a variable name. */
export function constantText(expression: Expression | undefined, otherwise = ''): string {
  return expression?.kind === 'constant' ? String(expression.value) : otherwise;
}
