/**
 * Chooses the key under which the results of the row engine are memoized. A key is a number that the loop computes
 * cheaply, and that decides the expression's result. It combines what the expression reads of its columns, such as a
 * dictionary entry, a substring, a member of a JSON document, the day of a time, or the value of a compiled subexpression.
 */

import { type CallExpression, type Expression, fieldTypes } from '../../../../engine/index.ts';
import { isVolatile, sameExpression } from '../../../planning/plan/expressions.ts';
import { NO_ID } from '../form.ts';
import { JsonDocumentPool } from '../json/documents.ts';
import { accessedMemberPaths } from '../json/read-members.ts';
import {
  type CompiledTerm,
  cachedCompiledExpression,
  hasDeclaredScale,
  INT,
  MAX_EXACT_INTEGER,
  rangeOf,
  sideEffectFreeTerm,
  type TermContext,
  withTemporaries,
} from '../terms/term-code.ts';
import { substringKeys, substringOf } from '../text/substrings.ts';
import { TextPool } from '../text/text-pool.ts';
import { DAY_SECONDS } from '../time/calendar.ts';
import {
  floorDivideTerm,
  fractionDigitsOf,
  inLocalTime,
  mayBeZeroDate,
  withExactDivisionBounds,
  withFractionDigits,
} from '../time/time-code.ts';
import { ClassCache } from '../value-classes.ts';
import { WidePool } from '../wide/wide-pool.ts';
import { granularityOfArgument, granularityOfDateFormat, NO_TIME_TRUNCATION } from './periods.ts';

export interface MemoKey {
  /** Code without effects. It is an integer from 0 to `size` − 1, unless `size` is infinite. */
  readonly code: string;
  readonly size: number;
  /** Whether there are few enough keys for a table with an entry for each. */
  readonly isDense: boolean;
}

/** An integer that decides one period of `source`, or its exact value. */
interface KeyPart {
  readonly source: Expression;
  readonly period: number;
  readonly term: CompiledTerm;
}

/** With at most this many keys, computing more of the expression in the loop would save too few calls. */
export const SMALL_KEY_SPACE = 4096;
/** The limits of a table for the values of one column, and for other keys, of which usually fewer occur. */
const MAX_COLUMN_MEMO_ENTRIES = 1 << 20;
const MAX_EXPRESSION_MEMO_ENTRIES = 1 << 17;
const MAX_KEY_PARTS = 8;
const MAX_ID = 2 ** 31 - 1;
/** The key of NULL among unbounded integers. */
const NULL_KEY = 0.5;

/** Returns undefined if the expression is volatile, or if its inputs cannot be combined into one number. */
export function memoKeyOf(context: TermContext, expression: Expression): MemoKey | undefined {
  if (isVolatile(expression)) return undefined;
  const { writer } = context;
  const finder = new KeyPartFinder(context, expression);
  const parts =
    expression.kind === 'call'
      ? finder.ofArguments(expression, NO_TIME_TRUNCATION)
      : finder.of(expression, NO_TIME_TRUNCATION);
  if (parts === undefined || parts.length === 0) return undefined;
  const size = combinationCount(parts);
  const only = parts.length === 1 ? parts[0] : undefined;
  if (size > MAX_EXACT_INTEGER) {
    if (only === undefined) return undefined;
    const code = withTemporaries(writer, [only.term.code], (x) => `${x} === ${x} ? ${x} : ${NULL_KEY}`);
    return { code, size: Number.POSITIVE_INFINITY, isDense: false };
  }
  const code = parts.reduce((high, { term }, at) => {
    const first = context.constant(expression, `key first ${at}`, () => rangeOf(term)[0] - 1);
    const index = withTemporaries(writer, [term.code], (x) =>
      term.nullable ? `${x} === ${x} ? ${x} - ${first} : 0` : `${x} - ${first}`,
    );
    return at === 0
      ? index
      : `(${high} * ${context.constant(expression, `key size ${at}`, () => combinationCount([{ term }]))} + ${index})`;
  }, '');
  const isColumn = only?.source.kind === 'column' && only.period === NO_TIME_TRUNCATION;
  return { code, size, isDense: size <= (isColumn ? MAX_COLUMN_MEMO_ENTRIES : MAX_EXPRESSION_MEMO_ENTRIES) };
}

/** Returns the number of combinations, including NULL. */
function combinationCount(parts: readonly Pick<KeyPart, 'term'>[] | undefined): number {
  const sizes = parts?.map(({ term }) => rangeOf(term)).map(([least, greatest]) => greatest - least + 2);
  return sizes?.reduce((product, size) => product * size, 1) ?? Number.POSITIVE_INFINITY;
}

function idTerm(code: string, count = MAX_ID): CompiledTerm {
  return { code, form: INT, nullable: false, least: NO_ID, greatest: Math.min(count, MAX_ID) };
}

class KeyPartFinder {
  readonly #context: TermContext;
  readonly #root: Expression;

  constructor(context: TermContext, root: Expression) {
    this.#root = root;
    this.#context = context;
  }

  of(source: Expression, period: number): readonly KeyPart[] | undefined {
    if (source.kind === 'column') return this.#compileKeyParts(source, period);
    if (source.kind !== 'call' || cachedCompiledExpression(source).columns.length === 0) return [];
    const below = this.ofArguments(source, period);
    if (combinationCount(below) <= SMALL_KEY_SPACE) return below;
    const own = this.#compileKeyParts(source, period);
    return combinationCount(own) < combinationCount(below) ? own : below;
  }

  ofArguments(call: CallExpression, wanted: number): readonly KeyPart[] | undefined {
    const special = this.#formattedUnixTimeKeyParts(call) ?? this.#substringKeyParts(call);
    if (special !== undefined) return special;
    const parts: KeyPart[] = [];
    for (const [at, arg] of call.args.entries()) {
      const found = this.of(arg, granularityOfArgument(this.#context, call, at, wanted));
      if (found === undefined || parts.length > MAX_KEY_PARTS) return undefined;
      for (const part of found) {
        const known = parts.findIndex(({ source }) => sameExpression(source, part.source));
        if (known < 0) parts.push(part);
        else if (part.period < parts[known]!.period) parts[known] = part;
      }
    }
    return parts;
  }

  /** Treats FROM_UNIXTIME(seconds, format) as DATE_FORMAT(FROM_UNIXTIME(seconds), format). */
  #formattedUnixTimeKeyParts(call: CallExpression): readonly KeyPart[] | undefined {
    const [seconds, format] = call.args;
    if (call.name !== 'from_unixtime' || seconds === undefined || format === undefined) return undefined;
    const period = granularityOfDateFormat(this.#context.tryFoldConstant(format));
    if (period === NO_TIME_TRUNCATION) return undefined;
    const type = fieldTypes.datetime(Math.min(seconds.type.scale, 6));
    return this.#compileKeyParts(
      this.#context.sharedState(call, 'time', () => ({ ...call, args: [seconds], type })),
      period,
    );
  }

  #substringKeyParts(call: CallExpression): readonly KeyPart[] | undefined {
    const context = this.#context;
    const { source, steps } = substringOf(context, call);
    const term = steps.length > 0 && source.kind === 'column' ? context.tryTerm(source) : undefined;
    const texts = term?.form.kind === 'id' ? term.form.values : undefined;
    if (term === undefined || !(texts instanceof TextPool) || texts.size <= SMALL_KEY_SPACE) return undefined;
    const keys = context.constant(call, 'substrings', () => new ClassCache(texts, substringKeys(texts, steps)));
    return [{ source: call, period: NO_TIME_TRUNCATION, term: idTerm(`${keys}.of(${term.code})`) }];
  }

  /** The expressions of a pipeline that read the same members share their keys, so each document is searched once. */
  #jsonMemberKeyCode(documents: JsonDocumentPool, column: number): string {
    const { writer, evaluation } = this.#context;
    const paths = this.#context.sharedState(this.#root, `members of ${column}`, () =>
      accessedMemberPaths(this.#root, column, evaluation),
    );
    return writer.constant(documents, JSON.stringify(paths), () => new ClassCache(documents, documents.keysOf(paths)));
  }

  /** A key is computed even in a branch that the row engine would not take, so it must neither warn nor fail. */
  #compileKeyParts(source: Expression, period: number): readonly KeyPart[] | undefined {
    const context = this.#context;
    const { writer } = context;
    const term = hasDeclaredScale(source) ? sideEffectFreeTerm(context, source) : undefined;
    if (term === undefined) return undefined;
    const { form, code } = term;
    const exact = (key: CompiledTerm): KeyPart[] => [{ source, period: NO_TIME_TRUNCATION, term: key }];
    if (form.kind === 'real') return undefined;
    if (form.kind === 'id') {
      if (form.values instanceof JsonDocumentPool && source.kind === 'column')
        return exact(idTerm(`${this.#jsonMemberKeyCode(form.values, source.index)}.of(${code})`));
      // The id of a wide number is that of its row.
      return form.values instanceof WidePool ? undefined : exact(idTerm(code, form.values.size));
    }
    // A TIME is encoded in microseconds, whatever its precision.
    if (source.type.class === 'time') return exact(floorDivideTerm(term, 10 ** (6 - source.type.scale)));
    const time = withExactDivisionBounds(term);
    if (time === undefined || (form.kind === 'date' && period <= DAY_SECONDS) || period === NO_TIME_TRUNCATION)
      return exact(time ?? term);
    const local = form.kind === 'date' ? withFractionDigits(time, 0)! : inLocalTime(writer, time);
    // SQL modes distinguish the zero value from other times on the zero date.
    const marked = mayBeZeroDate(local)
      ? { ...local, least: -1, code: withTemporaries(writer, [local.code], (x) => `${x} === 0 ? -1 : ${x}`) }
      : local;
    return [{ source, period, term: floorDivideTerm(marked, period * 10 ** fractionDigitsOf(local)) }];
  }
}
