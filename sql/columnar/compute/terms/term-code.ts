/** Terms, and what the modules that compile expressions to them have in common. */

import { memoized } from '../../../../base/index.ts';
import {
  type CallExpression,
  type CompiledExpression,
  compileExpression,
  computedScaleOf,
  type Datum,
  type EvaluationContext,
  type Expression,
} from '../../../../engine/index.ts';
import { type Form, NO_ID, Unsupported } from '../form.ts';
import type { KernelWriter } from '../kernel.ts';
import type { WideNumberTerm } from '../wide/limb-code.ts';

export interface CompiledTerm {
  /** JavaScript for the value. It is cheap enough to repeat, typically a name or a literal. */
  readonly code: string;
  readonly form: Form;
  readonly nullable: boolean;
  /** The bounds of the non-NULL values. */
  readonly least: number;
  readonly greatest: number;
}

/** The columns of a row. Calling an entry generates its load once, at its first use. */
export type Columns = readonly (() => CompiledTerm)[];

/**
 * The compiler of one set of columns, as its parts see it. Unlike the results of `TermWriter`, the code that these
 * methods return is not bound to a variable. It may be expensive or raise a warning, and must be evaluated at most once.
 */
export interface TermContext {
  readonly writer: KernelWriter;
  readonly columns: Columns;
  readonly evaluation: EvaluationContext;
  /** Counts the generated calls that may raise a warning. Code is free of them if this did not change. */
  effects: number;
  /** Returns the value of a slot, which is the same in all loops of the pipeline. */
  sharedState<T>(owner: unknown, purpose: string, make: () => T): T;
  /** Like `sharedState`, but returns the name by which the loop refers to the value. */
  constant(owner: unknown, purpose: string, make: () => unknown): string;
  constantValue(expression: Expression): Datum;
  /** Returns undefined unless the expression is constant during the statement, and neither warns nor fails. */
  tryFoldConstant(expression: Expression): Datum | undefined;
  /** Returns undefined if the expression cannot be computed as one number without the engine's function. */
  tryTerm(expression: Expression): CompiledTerm | undefined;
  /** Like `tryTerm`, but also accepts a memoized call of the engine's function whose result is sure to be small. */
  operand(expression: Expression): CompiledTerm | undefined;
  /** Returns undefined unless the expression is an exact number that can be computed in limbs. */
  tryWide(expression: Expression): WideNumberTerm | undefined;
  /** Returns code that is true only if the expression is TRUE, or, if `wanted` is false, only if it is FALSE. */
  condition(expression: Expression, wanted: boolean): string;
}

export const MAX_EXACT_INTEGER = Number.MAX_SAFE_INTEGER;
export const UNBOUNDED_RANGE = { least: Number.NEGATIVE_INFINITY, greatest: Number.POSITIVE_INFINITY };
export const INT: Form = { kind: 'int' };
export const REAL: Form = { kind: 'real' };

export const NULL_TERM: CompiledTerm = {
  code: 'NaN',
  form: INT,
  nullable: true,
  least: Number.POSITIVE_INFINITY,
  greatest: Number.NEGATIVE_INFINITY,
};

/** A function of one column is memoized in a table if the column has fewer possible values than this. */
const MAX_MEMO_TABLE_SIZE = 1 << 20;

export function isNull({ code, form, nullable }: CompiledTerm): string {
  if (!nullable) return 'false';
  return form.kind === 'id' ? `(${code} < 0)` : `(${code} !== ${code})`;
}

/** Returns the range of the term's possible numbers, if there are fewer than `limit`. */
export function domainOf(
  { form, least, greatest }: CompiledTerm,
  limit = MAX_MEMO_TABLE_SIZE,
): { readonly first: number; readonly size: number } | undefined {
  if (form.kind === 'id') {
    const { size } = form.values;
    return size < limit ? { first: NO_ID, size: size + 1 } : undefined;
  }
  const size = greatest - least + 1;
  return form.kind !== 'real' && size > 0 && size < limit ? { first: least, size } : undefined;
}

/** Returns finite bounds of a term that is an integer. Every such term is a safe integer. */
export function rangeOf({ least, greatest }: Pick<CompiledTerm, 'least' | 'greatest'>): readonly [number, number] {
  if (least > greatest) return [0, 0];
  return [
    least > -MAX_EXACT_INTEGER ? least : -MAX_EXACT_INTEGER,
    greatest < MAX_EXACT_INTEGER ? greatest : MAX_EXACT_INTEGER,
  ];
}

export function magnitudeOf(term: Pick<CompiledTerm, 'least' | 'greatest'>): number {
  return Math.max(...rangeOf(term).map(Math.abs));
}

/** Returns a term with the smallest and greatest of `bounds`, or undefined if it may be too large to be exact. */
export function exactTerm(
  code: string,
  form: Form,
  nullable: boolean,
  bounds: readonly number[],
): CompiledTerm | undefined {
  const [least, greatest] = [Math.min(...bounds), Math.max(...bounds)];
  return least >= -MAX_EXACT_INTEGER && greatest <= MAX_EXACT_INTEGER
    ? { code: `(${code})`, form, nullable, least, greatest }
    : undefined;
}

/** Multiplies a term by a constant. Returns undefined if the product may be too large to be exact. */
export function multiplyByConstant(term: CompiledTerm, factor: number, form: Form): CompiledTerm | undefined {
  const bounds = rangeOf(term).map((bound) => bound * factor);
  return exactTerm(`${term.code} * ${factor}`, form, term.nullable, bounds);
}

export function scaleOf({ form }: Pick<CompiledTerm, 'form'>): number {
  return form.kind === 'decimal' ? form.scale : 0;
}

/** Declares a variable for an intermediate result. */
export function declareTempVariable(writer: KernelWriter): string {
  const name = writer.name();
  writer.addPrologueLine(`let ${name};`);
  return name;
}

/** Returns a column that generates its load once, at its first use. */
export function lazyColumn(
  writer: KernelWriter,
  shape: Omit<CompiledTerm, 'code'>,
  load: () => string,
): () => CompiledTerm {
  let term: CompiledTerm | undefined;
  return () => {
    term ??= { ...shape, code: writer.bind(load()) };
    return term;
  };
}

export function isVariableName(code: string): boolean {
  return /^[\w.]+$/.test(code);
}

/** Returns code that evaluates each of `codes` once, in order, and then what `use` makes of their results. */
export function withTemporaries(
  writer: KernelWriter,
  codes: readonly string[],
  use: (...names: string[]) => string,
): string {
  const names = codes.map((code) => (isVariableName(code) ? code : declareTempVariable(writer)));
  const steps = names.flatMap((name, at) => (name === codes[at] ? [] : [`${name} = ${codes[at]}`]));
  return `(${[...steps, use(...names)].join(', ')})`;
}

/** Returns code for a result that is out of range. The ordinary operators then take over and raise the SQL error. */
export function outOfRange(writer: KernelWriter): string {
  return callCode(writer, failOutOfRange);
}

/** Like `tryTerm`, for code that can neither warn nor fail, and may thus run for rows that do not need it. */
export function sideEffectFreeTerm(context: TermContext, expression: Expression): CompiledTerm | undefined {
  const { writer, effects } = context;
  const term = context.tryTerm(expression);
  const mayWarn = context.effects !== effects;
  context.effects = effects;
  return mayWarn || term?.code.includes(outOfRange(writer)) === true ? undefined : term;
}

/** Returns code that calls a function that does not depend on the query. */
export function callCode(writer: KernelWriter, callee: (...args: never[]) => unknown, ...args: string[]): string {
  return `${writer.constant(callee, 'call', () => callee)}(${args.join(', ')})`;
}

function failOutOfRange(): never {
  throw new Unsupported('a result is out of range');
}

export function isSameForm(one: Form, other: Form): boolean {
  if (one.kind === 'id' || other.kind === 'id') return false;
  return JSON.stringify(one) === JSON.stringify(other);
}

/** Returns the conditions and the results of IF, CASE, or a function that returns one of its arguments. */
export function branchesOf({ name, args }: CallExpression): { conditions: Expression[]; results: Expression[] } {
  if (name === 'nullif') return { conditions: [args[1]!], results: [args[0]!] };
  const isCondition = (at: number): boolean =>
    (name === 'if' || name === 'case') && at % 2 === 0 && at + 1 < args.length;
  return { conditions: args.filter((_, at) => isCondition(at)), results: args.filter((_, at) => !isCondition(at)) };
}

/** The functions whose DECIMAL result is padded or rounded to the declared scale. */
const SCALE_PADDING_CALLS: ReadonlySet<string> = new Set(['+', '-', '*', '/', '%', 'coalesce', 'ifnull', 'round', 'truncate', 'cast as', 'floor', 'ceil', 'ceiling']); // biome-ignore format: a plain list
/** The functions whose DECIMAL result has the scale of an argument. */
const PASS_THROUGH_CALLS: ReadonlySet<string> = new Set(['if', 'case', 'nullif', 'coalesce', 'ifnull', 'greatest', 'least', 'abs', 'unary -', 'cast', 'to decimal']); // biome-ignore format: a plain list

/**
 * Returns false for a DECIMAL expression whose values may have fewer fraction digits than its type, such as the 0 of
 * `IF(a, 1.50, 0)`. The number of digits shows in the output, and decides how far a quotient is computed.
 */
export function hasDeclaredScale(expression: Expression): boolean {
  const { type } = expression;
  if (expression.kind !== 'call' || type.class !== 'decimal') return true;
  const scale = computedScaleOf(type);
  const isPadded = SCALE_PADDING_CALLS.has(expression.name);
  if (isPadded && type.computedScale === undefined) return true;
  if (!PASS_THROUGH_CALLS.has(expression.name)) return isPadded ? expression.args.every(hasDeclaredScale) : scale === 0;
  return branchesOf(expression).results.every((result) => {
    const { class: own } = result.type;
    if (own !== 'decimal') return own === 'null' || scale === 0;
    return computedScaleOf(result.type) === scale && hasDeclaredScale(result);
  });
}

const compiledExpressions = new WeakMap<Expression, CompiledExpression>();

/** Compiles an expression with the engine, once for all the attempts and loops that ask about it. */
export function cachedCompiledExpression(expression: Expression): CompiledExpression {
  return memoized(compiledExpressions, expression, compileExpression);
}
