/**
 * Calls the engine's own functions from a loop, for expressions that are not compiled to arithmetic. A deterministic
 * expression is memoized, so it runs about once for each distinct input (`../memo/`).
 */

import {
  computedScaleOf,
  countWarnings,
  type Datum,
  type Decimal,
  type Expression,
  truthOf,
} from '../../../../engine/index.ts';
import { writeLimbs } from '../../storage/limbs.ts';
import { type NumberEncoding, numberEncodingOf, toInteger } from '../../storage/number-form.ts';
import { type Form, NO_ID, Unsupported, ValueList, valueDecoderFor, valueEncoderFor } from '../form.ts';
import { JsonDocumentPool } from '../json/documents.ts';
import { accessedMemberPaths } from '../json/read-members.ts';
import { memoKeyOf, SMALL_KEY_SPACE } from '../memo/memo-key.ts';
import { CACHE_MISS, ResultCache } from '../memo/result-cache.ts';
import { textBuilderPredicateCode, textBuilderValueCode } from '../text/built-texts.ts';
import { FALSE, TRUE, UNKNOWN } from '../text/entry-test.ts';
import { StringChunk } from '../text/text-pool.ts';
import { MAX_DATE } from '../time/calendar.ts';
import { TextClasses } from '../value-classes.ts';
import { LIMB_BASE, limbsOfWords, type WideNumberTerm } from '../wide/limb-code.ts';
import { callCounter, type InterpreterCallFrequency } from './interpreted-calls.ts';
import {
  type CompiledTerm,
  cachedCompiledExpression,
  callCode,
  declareTempVariable,
  isNull,
  type TermContext,
  UNBOUNDED_RANGE,
  withTemporaries,
} from './term-code.ts';

/** The most limbs that an intermediate DECIMAL, which has up to 81 digits, can need. */
const MAX_LIMBS = 9;

interface ResultConversion {
  readonly purpose: string;
  /** A number keeps standing for the same value until the loop ends. */
  readonly areLasting: boolean;
  convert(): (value: Datum) => number;
  /** Returns code that computes most results without the row engine, and gives MISSING for the others. */
  kernel?(): string | undefined;
}

/** Returns code that gives TRUE, FALSE or UNKNOWN. */
export function interpretedTruthCode(context: TermContext, expression: Expression): string {
  const truth = truthOf(expression.type);
  const convert = (value: Datum): number => (value === null ? UNKNOWN : truth(value) === 1 ? TRUE : FALSE);
  return interpretedCallCode(context, expression, {
    purpose: 'truth',
    areLasting: true,
    kernel: () => textBuilderPredicateCode(context, expression),
    convert: () => convert,
  });
}

/** The code throws Unsupported for a value that has no encoding in `form`, or whose magnitude is above `most`. */
export function interpretedTerm(context: TermContext, expression: Expression, form: Form, most?: number): CompiledTerm {
  const isPassing = form.kind === 'id' && form.values instanceof ValueList && form.values.isPassing;
  const isSure =
    form.kind === 'id' ? isPassing || hasMemoTable(context, expression) : form.kind === 'real' || form.kind === 'date';
  if (!isSure) context.writer.state.mayFallBack = true;
  const convert = (): ((value: Datum) => number) => {
    if (form.kind === 'id' && form.values instanceof TextClasses) return stringInternerFor(form.values, expression);
    const numberOf = valueEncoderFor(form);
    if (most === undefined) return numberOf;
    return (value) => {
      const number = numberOf(value);
      if (Math.abs(number) > most) throw new Unsupported('a result is larger than its type');
      return number;
    };
  };
  const code = interpretedCallCode(context, expression, {
    purpose: `${form.kind} ${isPassing} ${most}`,
    areLasting: !isPassing,
    kernel: () => textBuilderValueCode(context, expression, form),
    convert,
  });
  if (form.kind === 'date') return { code, form, nullable: true, least: 0, greatest: MAX_DATE };
  return { code, form, nullable: true, ...(most === undefined ? UNBOUNDED_RANGE : { least: -most, greatest: most }) };
}

function stringInternerFor(texts: TextClasses, { type }: Expression): (value: Datum) => number {
  const run = StringChunk.of(type.class === 'bytes' ? new Uint8Array(0) : '');
  return (value) => (value === null ? NO_ID : texts.copyOf(run.setSingleString(value as string | Uint8Array)));
}

/** Returns any integer, decimal or time as limbs. */
export function interpretedWideNumber(context: TermContext, expression: Expression): WideNumberTerm {
  const { type } = expression;
  const form: NumberEncoding =
    type.class === 'decimal'
      ? { kind: 'decimal', scale: computedScaleOf(type) }
      : (numberEncodingOf(type) ?? { kind: 'int' });
  const digits = type.length - type.scale + computedScaleOf(type);
  // The precision of a result is only an estimate, so one limb is spare.
  const count =
    type.class === 'decimal' ? Math.min(MAX_LIMBS, Math.max(3, Math.ceil(digits / Math.log10(LIMB_BASE)) + 1)) : 3;
  const limbs = context.sharedState(expression, 'limbs', () => new Int32Array(count));
  const limit = 1n << BigInt(32 * count - 1);
  const convert = (value: Datum): number => {
    if (value === null) return Number.NaN;
    const isShort = form.kind === 'decimal' && (value as Decimal).scale < form.scale;
    const integer = toInteger(form, isShort ? (value as Decimal).round(form.scale) : value);
    if (integer === undefined || integer >= limit || integer < -limit)
      throw new Unsupported('a result is larger than its type');
    if (typeof integer === 'number') return integer;
    writeLimbs(integer, count, limbs, 0, 1);
    // Only safe integers are memoized.
    return CACHE_MISS;
  };
  const call = interpretedCallCode(context, expression, {
    purpose: 'wide',
    areLasting: true,
    kernel: () => textBuilderValueCode(context, expression, form),
    convert: () => convert,
  });
  const [name, isPresent] = [context.constant(expression, 'limbs', () => limbs), declareTempVariable(context.writer)];
  const words = Array.from(limbs, (_, k) => `${name}[${k}]`);
  const top = { topLeast: -LIMB_BASE / 2, topGreatest: LIMB_BASE / 2 - 1 };
  return {
    setup: [`${isPresent} = ${callCode(context.writer, splitIntoLimbs, call, name)}`],
    limbs: limbsOfWords(words, top),
    isNull: `(!${isPresent})`,
    form,
  };
}

/** Returns false for NULL. The limbs of a number that is MISSING have already been written. */
function splitIntoLimbs(number: number, limbs: Int32Array): boolean {
  if (Number.isNaN(number)) return false;
  if (number !== CACHE_MISS) writeLimbs(number, limbs.length, limbs, 0, 1);
  return true;
}

/**
 * Completes the code of a call for ordinary values of `input`. Where `ordinary` gives NaN although the input is not NULL,
 * the row engine evaluates the whole call again, so its arguments must not have effects.
 */
export function withInterpreterFallback(
  context: TermContext,
  call: Expression,
  input: CompiledTerm,
  shape: Omit<CompiledTerm, 'code'>,
  ordinary: (input: CompiledTerm) => string,
): CompiledTerm {
  const { writer } = context;
  const special = unmemoizedCallCode(
    context,
    call,
    { purpose: 'special', convert: () => valueEncoderFor(shape.form) },
    'for special values',
  );
  const code = withTemporaries(writer, [input.code], (x) =>
    withTemporaries(
      writer,
      [ordinary({ ...input, code: x })],
      (y) => `${y} === ${y} || ${isNull({ ...input, code: x })} ? ${y} : ${special}`,
    ),
  );
  return { ...shape, code, nullable: true };
}

/** Returns whether the results are few and small enough to keep them all. */
export function hasMemoTable(context: TermContext, expression: Expression): boolean {
  return !isTooLongToMemoize(expression) && memoKeyOf(context, expression)?.isDense === true;
}

const MAX_MEMOIZED_RESULT_LENGTH = 255;

/** Returns whether results may be too large to keep one for each value of a column. */
function isTooLongToMemoize({ type: { class: typeClass, length } }: Expression): boolean {
  return ['string', 'bytes', 'json'].includes(typeClass) && !(length <= MAX_MEMOIZED_RESULT_LENGTH);
}

function interpretedCallCode(context: TermContext, expression: Expression, results: ResultConversion): string {
  const { writer } = context;
  const { purpose, areLasting } = results;
  if (!cachedCompiledExpression(expression).quiet) context.effects++;
  const key = areLasting ? memoKeyOf(context, expression) : undefined;
  const kernel = key !== undefined && key.size <= SMALL_KEY_SPACE ? undefined : results.kernel?.();
  const unlessComputed = (call: string, use = (result: string) => result): string =>
    kernel === undefined
      ? call
      : withTemporaries(writer, [kernel], (result) => `${result} === ${CACHE_MISS} ? ${call} : ${use(result)}`);
  const usual = key === undefined ? 'row by row' : 'per distinct input';
  const frequency = kernel === undefined ? usual : 'for special values';
  if (key === undefined) return unlessComputed(unmemoizedCallCode(context, expression, results, frequency));
  const isFlags = key.isDense && purpose === 'truth';
  const memory = context.sharedState(expression, `${purpose} results`, () => {
    if (!key.isDense) return new ResultCache();
    return isFlags ? new Uint8Array(key.size) : new Float64Array(key.size).fill(CACHE_MISS);
  });
  const name = writer.constant(memory, 'results', () => memory);
  const compute = context.constant(expression, purpose, () => {
    const { evaluation, count } = countWarnings(context.evaluation);
    const evaluate = interpreterFunctionOf(context, expression, results, frequency, evaluation);
    return (at: number, ...numbers: number[]): number => {
      const before = count();
      const result = evaluate(...numbers);
      // A result that raised a warning is not kept, so that it warns every time.
      if (count() !== before) return result;
      if (memory instanceof ResultCache) memory.set(at, result);
      else memory[at] = result;
      return result;
    };
  });
  return withTemporaries(writer, [key.code], (at) => {
    const miss = unlessComputed(`${compute}(${at}, ${callArgumentsCode(context, expression)})`, (result) =>
      key.isDense ? `(${name}[${at}] = ${result})` : `(${name}.set(${at}, ${result}), ${result})`,
    );
    if (isFlags) return `${name}[${at}] || ${miss}`;
    const lookup = key.isDense ? `${name}[${at}] ?? ${CACHE_MISS}` : `${name}.get(${at})`;
    return withTemporaries(writer, [lookup], (known) => `${known} === ${CACHE_MISS} ? ${miss} : ${known}`);
  });
}

function unmemoizedCallCode(
  context: TermContext,
  expression: Expression,
  results: Omit<ResultConversion, 'areLasting'>,
  frequency: InterpreterCallFrequency,
): string {
  const call = context.constant(expression, `${results.purpose} direct`, () =>
    interpreterFunctionOf(context, expression, results, frequency),
  );
  return `${call}(${callArgumentsCode(context, expression)})`;
}

/** Returns the arguments for the result of `interpreterFunctionOf`. */
function callArgumentsCode({ columns }: TermContext, expression: Expression): string {
  return cachedCompiledExpression(expression)
    .columns.map((column) => columns[column]!().code)
    .join(', ');
}

function interpreterFunctionOf(
  context: TermContext,
  expression: Expression,
  results: Pick<ResultConversion, 'convert'>,
  frequency: InterpreterCallFrequency,
  evaluation = context.evaluation,
): (...numbers: number[]) => number {
  const convert = results.convert();
  const countCall = callCounter(context, expression, frequency);
  const { columns, evaluateRow } = cachedCompiledExpression(expression);
  const boxes = columns.map((column) => {
    const { form } = context.columns[column]!();
    if (form.kind !== 'id' || !(form.values instanceof JsonDocumentPool)) return valueDecoderFor(form);
    return form.values.decoderOf(accessedMemberPaths(expression, column, evaluation));
  });
  const row: Datum[] = new Array<Datum>((columns.at(-1) ?? -1) + 1).fill(null);
  return (...numbers) => {
    countCall?.();
    for (let i = 0; i < numbers.length; i++) row[columns[i]!] = boxes[i]!(numbers[i]!);
    return convert(evaluateRow(row, evaluation));
  };
}
