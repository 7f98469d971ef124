/** Compiles conditions to JavaScript booleans. Three-valued logic needs two of them: one for TRUE, and one for FALSE. */

import type { CallExpression, Datum, Expression } from '../../../../engine/index.ts';
import { isExecutionConstant } from '../../../planning/plan/expressions.ts';
import { comparableNumber, flooredInteger, type OrderedEncoding, toNumericOperand } from '../form.ts';
import { FALSE, TRUE } from '../text/entry-test.ts';
import { fractionDigitsOf, inFixedZone, withFractionDigits } from '../time/time-code.ts';
import {
  doubleApproximationCode,
  integerToWideNumber,
  negated,
  normalizeLimbs,
  sumOf,
  type WideNumberTerm,
  withSetupCode,
} from '../wide/limb-code.ts';
import { toCommonScale } from '../wide/wide-calls.ts';
import { interpretedTruthCode } from './boxed.ts';
import { padToScale } from './numbers.ts';
import {
  type CompiledTerm,
  domainOf,
  INT,
  isNull,
  isSameForm,
  type TermContext,
  UNBOUNDED_RANGE,
  withTemporaries,
} from './term-code.ts';
import { stringPredicateCode } from './texts.ts';

/** For each comparison, the operators that test whether it is TRUE and whether it is FALSE. */
const COMPARISON_OPERATORS: Readonly<Record<string, readonly [string, string]>> = {
  '=': ['===', '!=='],
  '<>': ['!==', '==='],
  '<': ['<', '>='],
  '<=': ['<=', '>'],
  '>': ['>', '<='],
  '>=': ['>=', '<'],
};
/** For each IS test, the truth value that it looks for, and its result if the operand has that value. */
const TRUTH_TESTS: Readonly<Record<string, readonly [boolean, boolean]>> = {
  'is true': [true, true],
  'is not true': [true, false],
  'is false': [false, true],
  'is not false': [false, false],
};
/** A longer IN list is searched in a set. */
const MAX_INLINED_IN_ITEMS = 16;

export function isCondition({ name }: CallExpression): boolean {
  return (
    name in COMPARISON_OPERATORS ||
    name in TRUTH_TESTS ||
    ['and', 'or', 'not', 'is null', 'is not null', 'in', 'like', '<=>'].includes(name)
  );
}

export function condition(context: TermContext, expression: Expression, wanted: boolean): string {
  const native = expression.kind === 'call' ? nativeCondition(context, expression, wanted) : undefined;
  if (native !== undefined) return native;
  const term = expression.kind === 'call' && isCondition(expression) ? undefined : context.tryTerm(expression);
  if (term?.form.kind === 'int' && expression.type.class === 'int') {
    return wanted ? `(Math.abs(${term.code}) > 0)` : `(${term.code} === 0)`;
  }
  return `(${interpretedTruthCode(context, expression)} === ${wanted ? TRUE : FALSE})`;
}

function nativeCondition(context: TermContext, call: CallExpression, wanted: boolean): string | undefined {
  const { name, args } = call;
  const [first, second] = args as [Expression, Expression];
  if (name === 'and' || name === 'or') {
    const isAll = (name === 'and') === wanted;
    return `(${args.map((arg) => condition(context, arg, wanted)).join(isAll ? ' && ' : ' || ')})`;
  }
  if (name === 'not') return condition(context, first, !wanted);
  const test = TRUTH_TESTS[name];
  if (test !== undefined) return `${test[1] === wanted ? '' : '!'}(${condition(context, first, test[0])})`;
  if (name === 'is null' || name === 'is not null') {
    const term = context.tryTerm(first);
    return (
      term &&
      `${wanted === (name === 'is null') ? '' : '!'}${withTemporaries(context.writer, [term.code], (code) => isNull({ ...term, code }))}`
    );
  }
  if (name === 'in') return compileInList(context, call, wanted);
  const { effects } = context;
  const text = stringPredicateCode(context, call);
  if (text !== undefined && effects === context.effects) {
    const mayBeUndecided = name === 'like' || args.some((arg) => arg.kind === 'call');
    const truth = mayBeUndecided ? `(${text} || ${interpretedTruthCode(context, call)})` : text;
    context.effects = effects;
    return `(${truth} === ${wanted ? TRUE : FALSE})`;
  }
  const operator = COMPARISON_OPERATORS[name]?.[wanted ? 0 : 1];
  if ((operator === undefined && name !== '<=>') || (isExecutionConstant(first) && isExecutionConstant(second)))
    return undefined;
  const terms = comparableOperands(context, first, second);
  if (terms === undefined) return operator && compileWideComparison(context, first, second, operator);
  return withTemporaries(context.writer, [terms[0].code, terms[1].code], (x, y) => {
    if (operator === undefined) return `${wanted ? '' : '!'}(${x} === ${y} || (${x} !== ${x} && ${y} !== ${y}))`;
    // NaN (NULL) is unequal to everything, so it must be excluded explicitly.
    const present = operator === '!==' ? [x, y].filter((_, at) => terms[at]!.nullable) : [];
    return [`${x} ${operator} ${y}`, ...present.map((code) => `${code} === ${code}`)].join(' && ');
  });
}

/** Compiles a comparison to 1, 0 or NULL, and evaluates its operands only once. */
export function comparisonValue(context: TermContext, { name, args }: CallExpression): CompiledTerm | undefined {
  const operator = COMPARISON_OPERATORS[name]?.[0];
  const terms =
    operator === undefined || args.every(isExecutionConstant)
      ? undefined
      : comparableOperands(context, args[0]!, args[1]!);
  if (terms === undefined) return undefined;
  const codes = terms.map(({ code }) => code);
  const code = withTemporaries(
    context.writer,
    codes,
    (x, y) => `${x} === ${x} && ${y} === ${y} ? +(${x} ${operator} ${y}) : NaN`,
  );
  return { code, form: INT, nullable: true, least: 0, greatest: 1 };
}

/** Returns both operands in a common numeric form, or undefined if there is none. */
function comparableOperands(
  context: TermContext,
  left: Expression,
  right: Expression,
): readonly [CompiledTerm, CompiledTerm] | undefined {
  if (isExecutionConstant(left))
    return comparableOperands(context, right, left)?.toReversed() as [CompiledTerm, CompiledTerm] | undefined;
  // A memoized function beside a constant is better memoized together with the comparison.
  const one = isExecutionConstant(right) ? context.tryTerm(left) : context.operand(left);
  if (one === undefined || one.form.kind === 'id') return undefined;
  const other = isExecutionConstant(right) ? comparableConstant(context, right, one.form) : context.operand(right);
  if (other === undefined) return undefined;
  if (isSameForm(one.form, other.form)) return [one, other];
  const [x, y] = [inFixedZone(context.writer, one), inFixedZone(context.writer, other)];
  const [a, b] = [toFinerEncoding(x, y), toFinerEncoding(y, x)];
  return a && b && isSameForm(a.form, b.form) ? [a, b] : undefined;
}

/** Converts the term to the form of `other` if that is finer. */
function toFinerEncoding(term: CompiledTerm, { form }: CompiledTerm): CompiledTerm | undefined {
  if (term.form.kind === 'decimal' && form.kind === 'decimal')
    return padToScale(term, Math.max(term.form.scale, form.scale));
  return form.kind === 'datetime' ? withFractionDigits(term, Math.max(form.digits, fractionDigitsOf(term))) : term;
}

function comparedValue(context: TermContext, constant: Expression, form: OrderedEncoding): Datum {
  return toNumericOperand(context.constantValue(constant), constant.type, form);
}

/** Encodes a constant expression for comparison with numbers of `form`. */
function comparableConstant(
  context: TermContext,
  expression: Expression,
  form: OrderedEncoding,
): CompiledTerm | undefined {
  const purpose = `beside ${JSON.stringify(form)}`;
  const number = context.sharedState(expression, purpose, () =>
    comparableNumber(form, comparedValue(context, expression, form)),
  );
  if (number === undefined) return undefined;
  return { code: context.constant(expression, purpose, () => number), form, nullable: true, ...UNBOUNDED_RANGE };
}

function compileWideComparison(
  context: TermContext,
  left: Expression,
  right: Expression,
  operator: string,
): string | undefined {
  const { writer } = context;
  const isMirrored = isExecutionConstant(left);
  const [value, other] = isMirrored ? [right, left] : [left, right];
  const one = context.tryWide(value);
  if (one === undefined) return undefined;
  let both: readonly [WideNumberTerm, WideNumberTerm] | undefined;
  // A constant between two integers is the lower one plus a half.
  let rest = '0';
  if (isExecutionConstant(other)) {
    const constant = comparedValue(context, other, one.form);
    if (constant === null) return withSetupCode(one, 'false');
    const { floor, isExact } = flooredInteger(one.form, constant);
    both = [
      one,
      integerToWideNumber(floor, one.form, (limb, k) =>
        context.constant(other, `limb ${k} ${JSON.stringify(one.form)}`, () => limb),
      ),
    ];
    if (!isExact) rest = '0.5';
  } else {
    const second = context.tryWide(other);
    both = second && toCommonScale(writer, one, second);
  }
  if (both === undefined) return undefined;
  const [a, b] = [
    { ...both[0], setup: [] },
    { ...both[1], setup: [] },
  ];
  const difference = sumOf(writer, a, negated(b));
  const sides = [doubleApproximationCode(difference), rest];
  const test = withSetupCode(difference, (isMirrored ? sides.toReversed() : sides).join(` ${operator} `));
  // The lowest 32 bits tell nearly all unequal values apart.
  const mayBeEqual = operator === '===' ? `(${a.limbs[0]!.code} | 0) === (${b.limbs[0]!.code} | 0) && ` : '';
  return withSetupCode(
    { ...difference, setup: [...both[0].setup, ...both[1].setup] },
    `${mayBeEqual}!${difference.isNull} && ${test}`,
  );
}

/** Compiles IN over a list of numeric constants. */
function compileInList(context: TermContext, call: CallExpression, wanted: boolean): string | undefined {
  const [value, ...items] = call.args as [Expression, ...Expression[]];
  if (isExecutionConstant(value) || !items.every(isExecutionConstant)) return undefined;
  const { effects, writer } = context;
  const term = context.tryTerm(value);
  if (term === undefined || term.form.kind === 'id') {
    const wide = context.tryWide(value);
    return wide && effects === context.effects ? compileWideInList(context, call, wide, wanted) : undefined;
  }
  const { form } = term;
  // A table with one flag for each possible value is faster than a set.
  if (items.length > MAX_INLINED_IN_ITEMS && value.kind === 'column' && domainOf(term) !== undefined) return undefined;
  const numbers = context.sharedState(call, 'members', () =>
    items.map((item) => comparableNumber(form, comparedValue(context, item, form)) ?? 0.5),
  );
  return withTemporaries(writer, [term.code], (x) => {
    const isMember =
      items.length > MAX_INLINED_IN_ITEMS
        ? `${context.constant(call, 'set', () => new Set(numbers.filter((number) => !Number.isNaN(number))))}.has(${x})`
        : `(${numbers.map((number, at) => `${x} === ${context.constant(call, `member ${at}`, () => number)}`).join(' || ')})`;
    if (wanted) return isMember;
    return numbers.some(Number.isNaN) ? 'false' : `${x} === ${x} && !${isMember}`;
  });
}

/** The lowest limb rules out nearly all values that are not in the list. The engine tests the others. */
function compileWideInList(context: TermContext, call: CallExpression, value: WideNumberTerm, wanted: boolean): string {
  const wide = normalizeLimbs(context.writer, value);
  const items = context.sharedState(call, 'values', () =>
    call.args.slice(1).map((item) => context.constantValue(item)),
  );
  const lowest = context.constant(call, 'lowest', () => {
    const floors = items.flatMap((item) => (item === null ? [] : [flooredInteger(wide.form, item).floor]));
    return new Set(floors.map((floor) => Number(BigInt.asIntN(32, floor))));
  });
  const exact = `${interpretedTruthCode(context, call)} === ${wanted ? TRUE : FALSE}`;
  return withSetupCode(
    wide,
    `!${wide.isNull} && (${lowest}.has(${wide.limbs[0]!.code} | 0) ? ${exact} : ${!wanted && !items.includes(null)})`,
  );
}
