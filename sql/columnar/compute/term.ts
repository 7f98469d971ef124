/**
 * Compiles expressions to JavaScript over numerically encoded values. It tries arithmetic on single numbers first, then
 * arithmetic on limbs, and otherwise calls the engine's ordinary functions. The parts are in `terms/`, `time/` and `wide/`.
 */

import {
  type CallExpression,
  CONDITIONAL_FUNCTIONS,
  type Datum,
  type EvaluationContext,
  type Expression,
  evaluateIfWarningFree,
  NO_ROW,
} from '../../../engine/index.ts';
import { isExecutionConstant } from '../../planning/plan/expressions.ts';
import { numberEncodingOf, toInteger, toNumber } from '../storage/number-form.ts';
import { encodingOfType, type Form, NO_ID, ValueList, type ValuePool } from './form.ts';
import type { KernelWriter } from './kernel.ts';
import { memoKeyOf } from './memo/memo-key.ts';
import { hasMemoTable, interpretedTerm, interpretedWideNumber } from './terms/boxed.ts';
import { compileConditional } from './terms/choices.ts';
import { comparisonValue, condition, isCondition } from './terms/conditions.ts';
import { numericCall } from './terms/numbers.ts';
import {
  type Columns,
  type CompiledTerm,
  cachedCompiledExpression,
  hasDeclaredScale,
  INT,
  NULL_TERM,
  type TermContext,
} from './terms/term-code.ts';
import { compileStringCall } from './terms/texts.ts';
import { TextConstant } from './text/joined-texts.ts';
import { dateArithmeticCall } from './time/date-arithmetic.ts';
import { datePartCall } from './time/date-parts.ts';
import { zoneConversionCall } from './time/zone-conversions.ts';
import { TextClasses } from './value-classes.ts';
import {
  appendToListTerm,
  emitSetupStatements,
  integerToWideNumber,
  normalizeLimbs,
  shapeOfWide,
  termToWideNumber,
  type WideNumberTerm,
} from './wide/limb-code.ts';
import { compileWideNumberCall } from './wide/wide-calls.ts';
import { WideNumberList } from './wide/wide-pool.ts';

export { type Columns, type CompiledTerm, isNull, NULL_TERM } from './terms/term-code.ts';

/** An integer function whose type is at most this long has results that further arithmetic can rely on to be small. */
const MAX_SMALL_INTEGER_DIGITS = 11;
/** Every number with at most this many digits is a safe integer. */
const SAFE_INTEGER_DIGITS = 15;

export class TermWriter implements TermContext {
  readonly writer: KernelWriter;
  readonly columns: Columns;
  readonly evaluation: EvaluationContext;
  effects = 0;
  readonly #slotScope: string;
  /** An expression may be tried in several ways, each of which tries its arguments. */
  readonly #terms = new Map<Expression, CompileAttempt<CompiledTerm>>();
  readonly #memoized = new Map<Expression, CompileAttempt<CompiledTerm>>();
  readonly #compiledWideNumbers = new Map<Expression, CompileAttempt<WideNumberTerm>>();

  /** `scope` must be the same in all loops of a pipeline, and must differ for a different set of columns. */
  constructor(writer: KernelWriter, columns: Columns, evaluation: EvaluationContext, scope: string) {
    this.writer = writer;
    this.columns = columns;
    this.evaluation = evaluation;
    this.#slotScope = scope;
  }

  /** Returns code that is true if the expression is TRUE, and false if it is FALSE or NULL. */
  isTrueCode(expression: Expression): string {
    return this.condition(expression, true);
  }

  /** Compiles an expression whose result is used in further computation. It is evaluated unconditionally. */
  term(expression: Expression): CompiledTerm {
    const found = this.termOrWide(expression);
    if (!('limbs' in found)) return found;
    const wide = emitSetupStatements(this.writer, normalizeLimbs(this.writer, found, 2));
    const values = this.sharedState(
      expression,
      'wide list',
      () => new WideNumberList(shapeOfWide(wide), this.writer.state.memory),
    );
    const term = this.#bindToVariable(appendToListTerm(this.writer, wide, values));
    values.recordLoadedLimbs(
      this.writer,
      term.code,
      wide.limbs.map(({ code }) => code),
    );
    return term;
  }

  /** Like `term`, but does not store a computed number that may exceed 2^53 in a list. */
  termOrWide(expression: Expression): CompiledTerm | WideNumberTerm {
    const term = this.tryTerm(expression);
    if (term !== undefined) return this.#bindToVariable(term);
    const form = this.encodingOf(expression);
    const wide =
      this.tryWide(expression) ??
      (form.kind !== 'id' && this.#mayBeLarge(expression) ? interpretedWideNumber(this, expression) : undefined);
    return wide === undefined
      ? this.#bindToVariable(interpretedTerm(this, expression, form))
      : emitSetupStatements(this.writer, wide);
  }

  /** Compiles an integer or a decimal of any size, as limbs. */
  wideNumberTerm(expression: Expression): WideNumberTerm {
    const isSmall = (): boolean =>
      this.encodingOf(expression).kind !== 'id' && expression.kind === 'call' && !this.#mayBeLarge(expression);
    const wide =
      this.tryWide(expression) ?? (isSmall() ? termToWideNumber(this.writer, this.term(expression)) : undefined);
    return emitSetupStatements(this.writer, wide ?? interpretedWideNumber(this, expression));
  }

  /** Like `term`, for a result that may also be displayed and must keep its exact digits. */
  value(expression: Expression): CompiledTerm {
    if (hasDeclaredScale(expression)) return this.term(expression);
    return this.#bindToVariable(
      interpretedTerm(this, expression, { kind: 'id', values: this.valueListFor(expression) }),
    );
  }

  /** Like `term`, for final output, which may be any value of the type. */
  outputTerm(expression: Expression): CompiledTerm {
    const term = hasDeclaredScale(expression) ? this.tryTerm(expression) : undefined;
    if (term !== undefined) return this.#bindToVariable(term);
    const values = this.valueListFor(expression, !hasMemoTable(this, expression));
    return this.#bindToVariable(interpretedTerm(this, expression, { kind: 'id', values }));
  }

  #bindToVariable(term: CompiledTerm): CompiledTerm {
    return { ...term, code: this.writer.bind(term.code) };
  }

  /**
   * Returns whether the engine's function is likely to return a number beyond 2^53. Types are of little help, because most
   * computed ones are far wider than their values. If the guess is wrong, the query falls back to ordinary operators.
   */
  #mayBeLarge(expression: Expression): boolean {
    const { class: typeClass, length, scale, unsigned } = expression.type;
    if (typeClass === 'datetime') return scale > 4;
    if ((typeClass !== 'int' && typeClass !== 'decimal') || (length > 0 && length <= SAFE_INTEGER_DIGITS)) return false;
    if (typeClass === 'int' ? unsigned : scale > SAFE_INTEGER_DIGITS / 2) return true;
    return cachedCompiledExpression(expression).columns.some((index) => {
      const { form } = this.columns[index]!();
      return form.kind === 'id' || form.kind === 'real';
    });
  }

  sharedState<T>(owner: unknown, purpose: string, make: () => T): T {
    return this.writer.state.value(owner, `${purpose} ${this.#slotScope}`, make);
  }

  constant(owner: unknown, purpose: string, make: () => unknown): string {
    return this.writer.constant(owner, `${purpose} ${this.#slotScope}`, make);
  }

  constantValue(expression: Expression): Datum {
    if (expression.kind === 'constant') return expression.value;
    return (
      this.tryFoldConstant(expression) ??
      this.sharedState(expression, 'fixed', () =>
        cachedCompiledExpression(expression).evaluateRow(NO_ROW, this.evaluation),
      )
    );
  }

  tryFoldConstant(expression: Expression): Datum | undefined {
    if (expression.kind === 'constant') return expression.value;
    if (!isExecutionConstant(expression)) return undefined;
    return this.sharedState(expression, 'quiet', () => evaluateIfWarningFree(expression, this.evaluation));
  }

  condition(expression: Expression, wanted: boolean): string {
    return condition(this, expression, wanted);
  }

  /** Computed strings are stored as bytes outside the heap, where the memory quota counts their real size. */
  encodingOf(expression: Expression): Form {
    if (expression.type.class === 'string' || expression.type.class === 'bytes') {
      const values = this.sharedState(
        expression,
        'texts',
        () => new TextClasses(expression.type, this.writer.state.memory),
      );
      return { kind: 'id', values };
    }
    return encodingOfType(expression.type, () => this.valueListFor(expression));
  }

  valueListFor(owner: unknown, isPassing = false): ValueList {
    const { state } = this.writer;
    return this.sharedState(owner, `list ${isPassing}`, () => {
      const list = new ValueList(isPassing, isPassing && state.isStreaming ? undefined : state.memory);
      if (isPassing) state.passing.push(list);
      return list;
    });
  }

  #compileOnce<T>(
    known: Map<Expression, CompileAttempt<T>>,
    expression: Expression,
    compile: () => T | undefined,
  ): T | undefined {
    const before = this.effects;
    const tried = known.get(expression) ?? { result: compile(), effects: this.effects - before };
    known.set(expression, tried);
    this.effects = before + (tried.result === undefined ? 0 : tried.effects);
    return tried.result;
  }

  /** Compiles an expression to arithmetic on one number, if possible, without evaluating it. */
  tryTerm(expression: Expression): CompiledTerm | undefined {
    if (expression.kind === 'column') return this.columns[expression.index]!();
    return this.#compileOnce(this.#terms, expression, () => {
      if (this.tryFoldConstant(expression) !== undefined) return this.#constantTerm(expression);
      return expression.kind === 'call' ? this.#compileCall(expression) : undefined;
    });
  }

  operand(expression: Expression): CompiledTerm | undefined {
    const term = this.tryTerm(expression);
    if (term !== undefined || expression.kind !== 'call') return term;
    return this.#compileOnce(this.#memoized, expression, () => {
      const { class: typeClass, length, scale } = expression.type;
      const isShortInteger = typeClass === 'int' && length > 0 && length <= MAX_SMALL_INTEGER_DIGITS;
      const isShortDecimal = typeClass === 'decimal' && expression.name === 'cast as' && length < SAFE_INTEGER_DIGITS;
      const most = isShortInteger || isShortDecimal ? 10 ** (length + 1) : undefined;
      const isNumber = most !== undefined || typeClass === 'real' || (typeClass === 'datetime' && scale <= 4);
      if (!isNumber || memoKeyOf(this, expression) === undefined) return undefined;
      return interpretedTerm(this, expression, this.encodingOf(expression), most);
    });
  }

  tryWide(expression: Expression): WideNumberTerm | undefined {
    if (!['int', 'decimal', 'datetime', 'set'].includes(expression.type.class)) return undefined;
    return this.#compileOnce(this.#compiledWideNumbers, expression, () => {
      const term = this.operand(expression);
      if (term !== undefined) return termToWideNumber(this.writer, term);
      if (this.tryFoldConstant(expression) !== undefined) return this.#compileWideConstant(expression);
      if (expression.kind !== 'call') return undefined;
      const isParsed = expression.name === 'cast as' && ['string', 'json'].includes(expression.args[0]!.type.class);
      return isParsed && expression.type.class !== 'datetime'
        ? interpretedWideNumber(this, expression)
        : compileWideNumberCall(this, expression);
    });
  }

  #compileCall(call: CallExpression): CompiledTerm | undefined {
    if (CONDITIONAL_FUNCTIONS.has(call.name)) return compileConditional(this, call);
    if (!isCondition(call))
      return (
        compileStringCall(this, call) ??
        numericCall(this, call) ??
        datePartCall(this, call) ??
        dateArithmeticCall(this, call) ??
        zoneConversionCall(this, call)
      );
    const { nullable } = call.type;
    const { effects } = this;
    const truth = this.condition(call, true);
    // The test for FALSE evaluates the operands again.
    if (nullable && effects !== this.effects) return comparisonValue(this, call);
    const code = nullable ? `(${truth} ? 1 : ${this.condition(call, false)} ? 0 : NaN)` : `(${truth} ? 1 : 0)`;
    return { code, form: INT, nullable, least: 0, greatest: 1 };
  }

  /** Returns the form of a constant. A decimal keeps the scale of its value, which may differ from that of its type. */
  #encodingOfValue({ type }: Expression, value: Datum): ReturnType<typeof numberEncodingOf> {
    const isDecimal = type.class === 'decimal' && value !== null;
    return isDecimal ? { kind: 'decimal', scale: (value as { scale: number }).scale } : numberEncodingOf(type);
  }

  #constantTerm(expression: Expression): CompiledTerm | undefined {
    const value = this.constantValue(expression);
    const form = this.#encodingOfValue(expression, value);
    if (form === undefined) {
      const values = this.sharedState(expression, 'constant', (): ValuePool => {
        const isText = typeof value === 'string' || value instanceof Uint8Array;
        return isText || value === null ? new TextConstant(value ?? '') : { size: 1, at: () => value };
      });
      const code = this.constant(expression, 'value', () => (value === null ? NO_ID : 0));
      return { code, form: { kind: 'id', values }, nullable: value === null, least: NO_ID, greatest: 0 };
    }
    if (value === null) return { ...NULL_TERM, form };
    const number = toNumber(form, value);
    if (number === undefined) return undefined;
    const code = this.constant(expression, 'value', () => number);
    return { code, form, nullable: false, least: number, greatest: number };
  }

  #compileWideConstant(expression: Expression): WideNumberTerm | undefined {
    const value = this.constantValue(expression);
    const form = this.#encodingOfValue(expression, value);
    const integer = form && value !== null ? toInteger(form, value) : undefined;
    if (form === undefined || integer === undefined) return undefined;
    return integerToWideNumber(BigInt(integer), form, (limb, k) =>
      this.constant(expression, `own limb ${k}`, () => limb),
    );
  }
}

/** The result of an attempt to compile an expression, and the number of effects in its code. */
interface CompileAttempt<T> {
  readonly result: T | undefined;
  readonly effects: number;
}
