/**
 * Bound, typed expressions: what the planner builds and `compile.ts` turns into closures over batches.
 * Every node carries its result type; conversions are explicit nodes (`call` of a cast), put there by
 * `resolveFunction`, so evaluation never guesses.
 */

import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';

export type Expression = ColumnExpression | ConstantExpression | ParameterExpression | CallExpression;

/** Column `index` of the input batch. */
/**
 * How strongly a character expression insists on its collation, MySQL's COERCIBILITY(): 0 explicit COLLATE, 1 no
 * collation, 2 columns and variables, 3 system constants, 4 literals, 5 numbers, 6 NULL. The lower one wins.
 */
export type Coercibility = 0 | 1 | 2 | 3 | 4 | 5 | 6;

export interface ColumnExpression {
  readonly kind: 'column';
  readonly index: number;
  readonly type: FieldType;
  /** For messages and EXPLAIN, e.g. `db.t.c`. */
  readonly name: string;
  /** The truth of EXISTS, IN or ANY: a JSON boolean, where a column of integers is a number. */
  readonly isPredicate?: boolean | undefined;
  /** Absent: that of a column (see `coercibilityOf`). A subquery's is that of its expression. */
  readonly coercibility?: Coercibility | undefined;
  /** How messages of errors name it, e.g. `db`.`t`.`c`. */
  readonly source?: string | undefined;
}

export interface ConstantExpression {
  readonly kind: 'constant';
  readonly value: Datum;
  readonly type: FieldType;
  /** x'41', 0x41, b'01': a byte string that is an unsigned integer in numeric context. */
  readonly isHexLiteral?: boolean | undefined;
  /** One of b'…': a signed number beside numbers, where X'…' is an unsigned one. */
  readonly isBitLiteral?: boolean | undefined;
  /** The value was meant to be text of this type, but its bytes are none: columns of text refuse it. */
  readonly meantAs?: FieldType | undefined;
  /** TRUE and FALSE: integers that become JSON booleans. */
  readonly isBooleanLiteral?: boolean | undefined;
  /** Absent: that of a literal (see `coercibilityOf`). */
  readonly coercibility?: Coercibility | undefined;
}

/** A value that changes from execution to execution: `?` markers and literals taken out by the plan cache. */
export interface ParameterExpression {
  readonly kind: 'parameter';
  readonly index: number;
  readonly type: FieldType;
  /** A `?`, whose type came with its value, or a subquery; absent for a literal. */
  readonly origin?: 'marker' | 'subquery' | undefined;
  /** See `ColumnExpression`. */
  readonly isPredicate?: boolean | undefined;
  readonly coercibility?: Coercibility | undefined;
}

/** A scalar function or operator, named as in the function registry (`registry.ts`): '+', 'concat', 'if', 'case', 'cast', 'in' … */
export interface CallExpression {
  readonly kind: 'call';
  /** For the planner: that argument, which is over these columns, has its elements in the hidden columns at `offsets`. */
  readonly indexed?: {
    readonly argument: number;
    readonly offsets: readonly number[];
    readonly uids: readonly number[];
  };
  readonly name: string;
  readonly args: readonly Expression[];
  readonly type: FieldType;
  /** Of string results; set by `resolveFunction`. */
  readonly coercibility?: Coercibility | undefined;
}

/** Of an AND or an OR however it is nested; anything else is its only operand. */
export function operandsOf(name: string, expression: Expression, into: Expression[] = []): Expression[] {
  if (expression.kind !== 'call' || expression.name !== name) into.push(expression);
  else for (const arg of expression.args) operandsOf(name, arg, into);
  return into;
}
