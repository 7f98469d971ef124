/**
 * Calls the engine's own functions from a loop, for expressions that are not compiled to arithmetic. A pure function of
 * one column is memoized, so it runs about once for each distinct value or dictionary entry.
 */

import {
  computedScaleOf,
  countWarnings,
  type Datum,
  type Decimal,
  type EvaluationContext,
  type Expression,
  isPure,
} from '../../../../engine/index.ts';
import { writeLimbs } from '../../storage/limbs.ts';
import { type NumberForm, numberFormOf, toInteger } from '../../storage/number-form.ts';
import { boxOf, type Form, Unsupported, unboxTo, ValueList } from '../form.ts';
import { FALSE, TRUE, UNKNOWN } from '../text/entry-test.ts';
import { LIMB, limbsOfWords, type Wide } from '../wide/limb-code.ts';
import { WidePool } from '../wide/wide-pool.ts';
import { periodOf } from './dates.ts';
import { compiledOf, domainOf, type Term, type TermContext, temporary, UNBOUND } from './term-code.ts';

/** The sizes of the caches for columns with too many values for a table. A block has at most 2^16 entries. */
const CACHED_IDS = 1 << 16;
const CACHED_PERIODS = 1 << 12;
/** The most limbs that an intermediate DECIMAL, which has up to 81 digits, can need. */
const MAX_LIMBS = 9;

interface Results {
  readonly purpose: string;
  /** A number keeps standing for the same value until the loop ends. */
  readonly areLasting: boolean;
  convert(): (value: Datum) => number;
}

/** Returns code that gives TRUE, FALSE or UNKNOWN. */
export function boxedTruth(context: TermContext, expression: Expression): string {
  const convert = (value: Datum): number => (value === null ? UNKNOWN : isTrue(value) ? TRUE : FALSE);
  return boxed(context, expression, { purpose: 'truth', areLasting: true, convert: () => convert });
}

/** The code throws Unsupported for a value that has no encoding in `form`, or whose magnitude is above `most`. */
export function boxedTerm(context: TermContext, expression: Expression, form: Form, most?: number): Term {
  const isPassing = form.kind === 'id' && form.values instanceof ValueList && form.values.isPassing;
  const isSure =
    form.kind === 'id' ? isPassing || tableOf(context, expression) : form.kind === 'real' || form.kind === 'date';
  if (!isSure) context.writer.state.mayFallBack = true;
  const convert = (): ((value: Datum) => number) => {
    const numberOf = unboxTo(form);
    if (most === undefined) return numberOf;
    return (value) => {
      const number = numberOf(value);
      if (Math.abs(number) > most) throw new Unsupported('a result is larger than its type');
      return number;
    };
  };
  const code = boxed(context, expression, {
    purpose: `${form.kind} ${isPassing} ${most}`,
    areLasting: !isPassing,
    convert,
  });
  return { code, form, nullable: true, ...(most === undefined ? UNBOUND : { least: -most, greatest: most }) };
}

/** Returns any integer, decimal or time as limbs. */
export function boxedWide(context: TermContext, expression: Expression): Wide {
  const { type } = expression;
  const form: NumberForm =
    type.class === 'decimal'
      ? { kind: 'decimal', scale: computedScaleOf(type) }
      : (numberFormOf(type) ?? { kind: 'int' });
  const digits = type.length - type.scale + computedScaleOf(type);
  // The precision of a result is only an estimate, so one limb is spare.
  const count =
    type.class === 'decimal' ? Math.min(MAX_LIMBS, Math.max(3, Math.ceil(digits / Math.log10(LIMB)) + 1)) : 3;
  const limbs = context.shared(expression, 'limbs', () => new Int32Array(count));
  const limit = 1n << BigInt(32 * count - 1);
  const convert = (value: Datum): number => {
    if (value === null) return 0;
    const isShort = form.kind === 'decimal' && (value as Decimal).scale < form.scale;
    const integer = toInteger(form, isShort ? (value as Decimal).round(form.scale) : value);
    if (integer === undefined || integer >= limit || integer < -limit)
      throw new Unsupported('a result is larger than its type');
    writeLimbs(integer, count, limbs, 0, 1);
    return 1;
  };
  const call = boxed(context, expression, { purpose: 'wide', areLasting: false, convert: () => convert });
  const [name, isPresent] = [context.constant(expression, 'limbs', () => limbs), temporary(context.writer)];
  const words = Array.from(limbs, (_, k) => `${name}[${k}]`);
  const top = { topLeast: -LIMB / 2, topGreatest: LIMB / 2 - 1 };
  return { setup: [`${isPresent} = ${call}`], limbs: limbsOfWords(words, top), isNull: `(${isPresent} === 0)`, form };
}

/** Returns the term of a pure function's only column. */
function onlyColumnOf({ columns }: TermContext, expression: Expression): Term | undefined {
  const [column, ...others] = compiledOf(expression).columns;
  return column === undefined || others.length > 0 || !isPure(expression) ? undefined : columns[column]!();
}

/** Returns the domain of a pure function's only column, if its results can be kept in a table. */
export function tableOf(context: TermContext, expression: Expression): ReturnType<typeof domainOf> {
  const term = isLong(expression) ? undefined : onlyColumnOf(context, expression);
  return term && domainOf(term);
}

/** Returns whether calls of the function are memoized, in a table or in a cache. */
export function isMemoized(context: TermContext, expression: Expression): boolean {
  const term = onlyColumnOf(context, expression);
  return term !== undefined && (tableOf(context, expression) ?? cacheKeyOf(context, expression, term)) !== undefined;
}

const MAX_MEMOIZED_LENGTH = 255;

/** Returns whether results may be too large to keep one for each value of a column. */
function isLong({ type: { class: typeClass, length } }: Expression): boolean {
  return ['string', 'bytes', 'json'].includes(typeClass) && !(length <= MAX_MEMOIZED_LENGTH);
}

/** Returns code for a number that determines the function's result and is likely to recur soon. */
function cacheKeyOf(
  context: TermContext,
  expression: Expression,
  { code, form }: Term,
): { readonly code: string; readonly size: number } | undefined {
  if (form.kind === 'id') {
    // The id of a wide number is that of its row.
    if (form.values instanceof WidePool) return undefined;
    return { code, size: Math.min(CACHED_IDS, 2 ** Math.ceil(Math.log2(form.values.size + 1))) };
  }
  if (form.kind === 'date') return { code, size: CACHED_PERIODS };
  if (form.kind !== 'datetime') return undefined;
  const period = periodOf(context, expression) * 10 ** form.digits;
  // Near the limit of safe integers, a quotient may be rounded up into the next period.
  const key = period === 0 ? code : `(Math.abs(${code}) < ${2 ** 52} ? Math.floor(${code} / ${period}) : NaN)`;
  return { code: key, size: CACHED_PERIODS };
}

function boxed(context: TermContext, expression: Expression, results: Results): string {
  const { writer, evaluation: base } = context;
  const { purpose, areLasting } = results;
  const compiled = compiledOf(expression);
  if (!compiled.quiet) context.effects++;
  const terms = compiled.columns.map((column) => context.columns[column]!());
  const codes = terms.map(({ code }) => code).join(', ');
  const only = areLasting ? onlyColumnOf(context, expression) : undefined;
  const domain = only && tableOf(context, expression);
  const key = only && cacheKeyOf(context, expression, only);
  if (domain !== undefined) {
    const memory = context.shared(expression, `${purpose} table`, () =>
      purpose === 'truth' ? new Uint8Array(domain.size) : new Float64Array(domain.size).fill(Number.POSITIVE_INFINITY),
    );
    const first = context.constant(expression, `${purpose} first`, () => domain.first);
    const call = context.constant(expression, purpose, () => {
      const { evaluation, count } = countWarnings(base);
      return memoize(functionOf(expression, terms, results, evaluation), count, memory, domain.first);
    });
    const entry = `${context.constant(expression, `${purpose} table`, () => memory)}[${codes} - ${first}]`;
    // One read at the index NaN would slow down all later reads of the loop.
    const known = only!.nullable && only!.form.kind !== 'id' ? `(${codes} === ${codes} ? ${entry} : undefined)` : entry;
    if (purpose === 'truth') return `(${known} || ${call}(${codes}))`;
    const value = temporary(writer);
    return `((${value} = ${known}) === undefined || ${value} === Infinity ? ${call}(${codes}) : ${value})`;
  }
  if (key === undefined)
    return `${context.constant(expression, purpose, () => functionOf(expression, terms, results, base))}(${codes})`;
  const cache = context.constant(expression, `${purpose} cache`, () => {
    const { evaluation, count } = countWarnings(base);
    return new ResultCache(key.size, functionOf(expression, terms, results, evaluation), count);
  });
  return `${cache}.resultOf(${key.code}, ${codes})`;
}

/** A direct-mapped cache of a function's results. A result that raised a warning is not cached. */
class ResultCache {
  /** Pairs of a key and its result. */
  readonly #pairs: Float64Array;
  readonly #mask: number;
  readonly #compute: (number: number) => number;
  readonly #countWarned: () => number;

  constructor(size: number, compute: (number: number) => number, countWarned: () => number) {
    this.#pairs = new Float64Array(2 * size);
    // All other pairs start with a key that does not belong to them.
    this.#pairs[0] = Number.NaN;
    this.#mask = size - 1;
    this.#compute = compute;
    this.#countWarned = countWarned;
  }

  resultOf(key: number, number: number): number {
    const at = 2 * (key & this.#mask);
    if (this.#pairs[at] === key) return this.#pairs[at + 1]!;
    const before = this.#countWarned();
    const result = this.#compute(number);
    if (this.#countWarned() === before) {
      this.#pairs[at] = key;
      this.#pairs[at + 1] = result;
    }
    return result;
  }
}

/** Memoizes `compute`. A result that raised a warning is not cached, so that it warns every time. */
function memoize(
  compute: (...numbers: number[]) => number,
  countWarned: () => number,
  memory: Uint8Array | Float64Array,
  first: number,
): (number: number) => number {
  return (number) => {
    const before = countWarned();
    const result = compute(number);
    // NaN is not a valid array index.
    if (countWarned() === before && number - first >= 0) memory[number - first] = result;
    return result;
  };
}

function functionOf(
  expression: Expression,
  terms: readonly Term[],
  results: Results,
  evaluation: EvaluationContext,
): (...numbers: number[]) => number {
  const convert = results.convert();
  const { columns, evaluateRow } = compiledOf(expression);
  const boxes = terms.map(({ form }) => boxOf(form));
  const row: Datum[] = new Array<Datum>((columns.at(-1) ?? -1) + 1).fill(null);
  const [column = 0] = columns;
  const [box] = boxes;
  if (terms.length === 1) {
    return (number) => {
      row[column] = box!(number);
      return convert(evaluateRow(row, evaluation));
    };
  }
  return (...numbers) => {
    for (let i = 0; i < numbers.length; i++) row[columns[i]!] = boxes[i]!(numbers[i]!);
    return convert(evaluateRow(row, evaluation));
  };
}

function isTrue(value: Datum): boolean {
  if (typeof value === 'object' && value !== null && 'coefficient' in value) return value.coefficient !== 0;
  return value !== 0;
}
