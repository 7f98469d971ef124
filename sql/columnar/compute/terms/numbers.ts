/**
 * Compiles arithmetic, rounding and numeric casts whose results are safe integers or doubles. Each function returns
 * undefined if the bounds of its operands do not prove that.
 */

import {
  type CallExpression,
  computedScaleOf,
  divisionByZero,
  type Expression,
  type FieldType,
  quotientScale,
  roundDouble,
} from '../../../../engine/index.ts';
import { isExecutionConstant } from '../../../planning/plan/expressions.ts';
import type { Form } from '../form.ts';
import { doubleApproximationCode, LIMB_BASE, normalizeLimbs, withSetupCode } from '../wide/limb-code.ts';
import { MAX_DIVIDEND } from '../wide/long-division.ts';
import { roundedWide } from '../wide/wide-rounding.ts';
import { compileMathCall } from './reals.ts';
import {
  type CompiledTerm,
  callCode,
  exactTerm,
  hasDeclaredScale,
  INT,
  magnitudeOf,
  multiplyByConstant,
  outOfRange,
  REAL,
  rangeOf,
  scaleOf,
  type TermContext,
  UNBOUNDED_RANGE,
  withTemporaries,
} from './term-code.ts';

/** Powers of ten up to this are exact doubles. */
const MAX_EXACT_POWER_OF_TEN = 22;
/** The remainder of a wide number is computed limb by limb, so the divisor times 2^32 must be a safe integer. */
const MAX_WIDE_DIVISOR = 2 ** 20;

type Operands = readonly [CompiledTerm, CompiledTerm];

export function numericCall(context: TermContext, call: CallExpression): CompiledTerm | undefined {
  switch (call.name) {
    case '+':
    case '-':
    case '*':
      return compileArithmetic(context, call);
    case '/':
      return compileDivision(context, call);
    case 'div':
    case '%':
      return integerDivision(context, call) ?? wideRemainder(context, call);
    case 'abs':
    case 'unary -':
      return compileSignOperation(context, call);
    case 'round':
    case 'truncate':
    case 'floor':
    case 'ceil':
    case 'ceiling':
      return compileRounding(context, call);
    case 'cast':
    case 'cast as':
    case 'to decimal':
      return compileNumericCast(context, call);
    default:
      return compileMathCall(context, call);
  }
}

function decimalEncoding(scale: number): Form {
  return { kind: 'decimal', scale };
}

/** Pads a decimal to a scale that is not below its own. */
export function padToScale(term: CompiledTerm, scale: number): CompiledTerm | undefined {
  const { form } = term;
  if (form.kind !== 'decimal' || form.scale > scale) return undefined;
  if (form.scale === scale) return term;
  if (scale - form.scale > MAX_EXACT_POWER_OF_TEN) return undefined;
  return multiplyByConstant(term, 10 ** (scale - form.scale), decimalEncoding(scale));
}

/** Brings a decimal to any scale. `method` is `round` for half away from zero, or the name of a function of Math. */
function rescaled(
  { writer }: TermContext,
  term: CompiledTerm,
  scale: number,
  method = 'round',
): CompiledTerm | undefined {
  const { form } = term;
  if (form.kind !== 'decimal') return undefined;
  if (form.scale <= scale) return padToScale(term, scale);
  const factor = 10 ** (form.scale - scale);
  if (magnitudeOf(term) + factor > MAX_DIVIDEND) return undefined;
  const code = withTemporaries(writer, [term.code], (x) =>
    method === 'round'
      ? `Math.trunc((${x} < 0 ? ${x} - ${factor / 2} : ${x} + ${factor / 2}) / ${factor})`
      : `Math.${method}(${x} / ${factor})`,
  );
  const [least, greatest] = rangeOf(term);
  // Adding 0 turns −0 into 0.
  return exactTerm(`${code} + 0`, decimalEncoding(scale), term.nullable, [
    Math.floor(least / factor),
    Math.ceil(greatest / factor),
  ]);
}

function operandsOf(context: TermContext, { args }: CallExpression): Operands | undefined {
  const [left, right] = args.map((arg) => context.operand(arg));
  if (left === undefined || right === undefined || left.form.kind !== right.form.kind) return undefined;
  return left.form.kind === 'id' ? undefined : [left, right];
}

function finiteTerm({ writer }: TermContext, code: string, nullable: boolean): CompiledTerm {
  const checked = withTemporaries(writer, [code], (x) => `Math.abs(${x}) === Infinity ? ${outOfRange(writer)} : ${x}`);
  return { code: checked, form: REAL, nullable, ...UNBOUNDED_RANGE };
}

/** Adds the check that the result of an unsigned operation is not negative. */
function rangeChecked(
  { writer }: TermContext,
  term: CompiledTerm | undefined,
  type: FieldType,
): CompiledTerm | undefined {
  if (term === undefined || type.class !== 'int' || !type.unsigned || term.least >= 0) return term;
  const code = withTemporaries(writer, [term.code], (x) => `${x} < 0 ? ${outOfRange(writer)} : ${x}`);
  return { ...term, code, least: 0, greatest: Math.max(0, term.greatest) };
}

function compileArithmetic(context: TermContext, call: CallExpression): CompiledTerm | undefined {
  const { name, type } = call;
  const operands = operandsOf(context, call);
  if (operands?.[0].form.kind !== type.class) return undefined;
  const nullable = operands.some((term) => term.nullable);
  if (type.class === 'real') return finiteTerm(context, `${operands[0].code} ${name} ${operands[1].code}`, nullable);
  const scales = operands.map(scaleOf);
  const scale = name === '*' ? scales[0]! + scales[1]! : Math.max(...scales);
  const [left, right] =
    type.class === 'int' || name === '*' ? operands : operands.map((term) => padToScale(term, scale));
  if (left === undefined || right === undefined) return undefined;
  const [[a, b], [c, d]] = [rangeOf(left), rangeOf(right)];
  const bounds = name === '+' ? [a + c, b + d] : name === '-' ? [a - d, b - c] : [a * c, a * d, b * c, b * d];
  const form = type.class === 'int' ? INT : decimalEncoding(scale);
  const result = exactTerm(`${left.code} ${name} ${right.code}`, form, nullable, bounds);
  if (result === undefined || type.class === 'int') return rangeChecked(context, result, type);
  return scale <= MAX_EXACT_POWER_OF_TEN ? rescaled(context, result, computedScaleOf(type)) : undefined;
}

/** Returns code for `use`, or for NULL and a warning if the divisor is zero. */
export function guardZeroDivisor(
  context: TermContext,
  [left, right]: Operands,
  use: (x: string, y: string) => string,
): string {
  const { evaluation, writer } = context;
  if (right.least > 0 || right.greatest < 0) return withTemporaries(writer, [left.code, right.code], use);
  context.effects++;
  const warn = context.constant(divisionByZero, 'call', () => () => divisionByZero(evaluation) ?? Number.NaN);
  return withTemporaries(
    writer,
    [left.code, right.code],
    (x, y) => `${y} === 0 ? (${x} === ${x} ? ${warn}() : NaN) : ${use(x, y)}`,
  );
}

/**
 * Describes a decimal division as the engine does it. The dividend times 10^shift is divided and truncated to `digits`
 * fraction digits, which are one more than the result has if it is rounded.
 */
export function describeDecimalDivision(
  scales: readonly [dividend: number, divisor: number],
  declared: number,
  type: FieldType,
): { readonly digits: number; readonly shift: number } {
  const all = Math.max(quotientScale(scales[0], scales[1], Math.max(type.scale - declared, 0)), type.scale);
  const digits = type.computedScale === undefined ? Math.min(all, type.scale + 1) : all;
  return { digits, shift: digits - scales[0] + scales[1] };
}

/** Returns the operands and the method of a decimal division, if the scales of all its values are known. */
export function decimalDivision(
  context: TermContext,
  call: CallExpression,
): ({ readonly operands: Operands } & ReturnType<typeof describeDecimalDivision>) | undefined {
  const operands = call.args.every(hasDeclaredScale) ? operandsOf(context, call) : undefined;
  const [a, b] = operands?.map(({ form }) => form) ?? [];
  if (operands === undefined || a?.kind !== 'decimal' || b?.kind !== 'decimal') return undefined;
  return { operands, ...describeDecimalDivision([a.scale, b.scale], call.args[0]!.type.scale, call.type) };
}

function compileDivision(context: TermContext, call: CallExpression): CompiledTerm | undefined {
  if (call.type.class === 'real') {
    const operands = operandsOf(context, call);
    if (operands === undefined) return undefined;
    const code = guardZeroDivisor(context, operands, (x, y) => `${x} / ${y}`);
    return finiteTerm(context, code, true);
  }
  const division = decimalDivision(context, call);
  if (division === undefined || division.shift < 0 || division.shift > MAX_EXACT_POWER_OF_TEN) return undefined;
  const { operands, digits, shift } = division;
  const most = magnitudeOf(operands[0]) * 10 ** shift;
  if (most > MAX_DIVIDEND) return undefined;
  const code = guardZeroDivisor(context, operands, (x, y) => `Math.trunc(${x} * ${10 ** shift} / ${y}) + 0`);
  const term = exactTerm(code, decimalEncoding(digits), true, quotientBounds(operands, most));
  return term && rescaled(context, term, computedScaleOf(call.type));
}

/** `most` is the greatest magnitude of the dividend. */
function quotientBounds([left, right]: Operands, most: number): readonly number[] {
  const size = Math.ceil(most / Math.max(1, right.least, -right.greatest) || 0);
  return [left.least >= 0 && right.least >= 0 ? 0 : -size, size];
}

/** Like `operand` for a decimal whose scale does not matter. A division by a power of ten only moves the point. */
export function exactDecimal(context: TermContext, value: Expression): CompiledTerm | undefined {
  const isQuotient = value.kind === 'call' && value.name === '/' && isExecutionConstant(value.args[1]!);
  const [dividend, divisor] = (isQuotient ? decimalDivision(context, value)?.operands : undefined) ?? [];
  if (dividend === undefined || divisor === undefined || !/^10*$/.test(`${divisor.least}`))
    return context.operand(value);
  const scale = scaleOf(dividend) - scaleOf(divisor) + `${divisor.least}`.length - 1;
  return scale >= 0 && scale <= value.type.scale
    ? { ...dividend, form: decimalEncoding(scale) }
    : context.operand(value);
}

/** Rounds a decimal quotient without computing all of its digits, which seldom fit into a safe integer. */
function roundedQuotient(
  context: TermContext,
  value: Expression,
  scale: number,
  method: string,
): CompiledTerm | undefined {
  const division = value.kind === 'call' && value.name === '/' ? decimalDivision(context, value) : undefined;
  if (division === undefined || division.digits !== value.type.computedScale || scale >= division.digits)
    return undefined;
  const { operands } = division;
  const [digits, cut] = method === 'round' ? [scale + 1, 'trunc'] : [scale, method];
  const shift = digits - scaleOf(operands[0]) + scaleOf(operands[1]);
  const [up, down] = [10 ** Math.max(shift, 0), 10 ** Math.max(-shift, 0)];
  const [dividend, divisor] = [magnitudeOf(operands[0]) * up, magnitudeOf(operands[1]) * down];
  // The row engine truncates the quotient first. With a large divisor, that can drop all of a tiny fraction.
  if (Math.max(dividend, divisor) > MAX_DIVIDEND || (cut !== 'trunc' && divisor > 10 ** division.digits))
    return undefined;
  const code = guardZeroDivisor(context, operands, (x, y) => `Math.${cut}(${x} * ${up} / (${y} * ${down})) + 0`);
  const nullable = operands.some((term) => term.nullable) || !(operands[1].least > 0);
  const term = exactTerm(code, decimalEncoding(digits), nullable, quotientBounds(operands, Math.ceil(dividend / down)));
  return term && rescaled(context, term, scale);
}

/** Returns two integers, or two decimals at one scale. */
function alignedOperands(context: TermContext, call: CallExpression): Operands | undefined {
  const operands = operandsOf(context, call);
  if (operands === undefined || operands[0].form.kind === 'int') return operands;
  const scale = Math.max(...operands.map(scaleOf));
  if (call.name === '%' && scale !== computedScaleOf(call.type)) return undefined;
  const [left, right] = operands.map((term) => padToScale(term, scale));
  return left && right && [left, right];
}

function integerDivision(context: TermContext, call: CallExpression): CompiledTerm | undefined {
  const operands = alignedOperands(context, call);
  if (operands === undefined || magnitudeOf(operands[0]) > MAX_DIVIDEND) return undefined;
  const [left, right] = operands;
  const nullable = left.nullable || right.nullable || !(right.least > 0);
  if (call.name === 'div') {
    const code = guardZeroDivisor(context, operands, (x, y) => `Math.trunc(${x} / ${y}) + 0`);
    return rangeChecked(
      context,
      exactTerm(code, INT, nullable, quotientBounds(operands, magnitudeOf(left))),
      call.type,
    );
  }
  const most = Math.min(magnitudeOf(left), magnitudeOf(right));
  const code = guardZeroDivisor(context, operands, (x, y) => `${x} - Math.trunc(${x} / ${y}) * ${y}`);
  return exactTerm(code, left.form, nullable, [left.least >= 0 ? 0 : -most, most]);
}

/** Compiles the remainder of a wide integer and a small constant, such as `id % 16`. */
function wideRemainder(context: TermContext, { name, args, type }: CallExpression): CompiledTerm | undefined {
  if (name !== '%' || type.class !== 'int' || !isExecutionConstant(args[1]!)) return undefined;
  const [dividend, divisor] = [context.tryWide(args[0]!), context.tryTerm(args[1]!)];
  if (dividend === undefined || divisor?.form.kind !== 'int') return undefined;
  if (!(divisor.least >= 1 && divisor.greatest <= MAX_WIDE_DIVISOR)) return undefined;
  const { writer } = context;
  const wide = normalizeLimbs(writer, dividend);
  const m = divisor.code;
  const floored = wide.limbs.reduceRight(
    (high, { code }) =>
      withTemporaries(writer, [`${high} * ${LIMB_BASE} + ${code}`], (x) => `${x} - Math.floor(${x} / ${m}) * ${m}`),
    '0',
  );
  const rest = withTemporaries(
    writer,
    [floored],
    (r) => `${r} > 0 && ${wide.limbs.at(-1)!.code} < 0 ? ${r} - ${m} : ${r}`,
  );
  const most = divisor.greatest - 1;
  const code = withSetupCode(wide, `${wide.isNull} ? NaN : ${rest}`);
  return exactTerm(code, INT, wide.isNull !== 'false', [wide.limbs.at(-1)!.least < 0 ? -most : 0, most]);
}

function compileSignOperation(context: TermContext, { name, args, type }: CallExpression): CompiledTerm | undefined {
  const term = context.operand(args[0]!);
  if (term?.form.kind !== type.class) return undefined;
  if (type.class === 'real')
    return { ...term, code: name === 'abs' ? `Math.abs(${term.code})` : `(-${term.code})`, ...UNBOUNDED_RANGE };
  if (name === 'abs') return exactTerm(`Math.abs(${term.code})`, term.form, term.nullable, [0, magnitudeOf(term)]);
  return exactTerm(
    `0 - ${term.code}`,
    term.form,
    term.nullable,
    rangeOf(term).map((bound) => 0 - bound),
  );
}

function compileRounding(context: TermContext, { name, args, type }: CallExpression): CompiledTerm | undefined {
  const digits = args[1] === undefined ? 0 : context.tryFoldConstant(args[1]);
  if (typeof digits !== 'number' || Math.abs(digits) > MAX_EXACT_POWER_OF_TEN) return undefined;
  const method = { truncate: 'trunc', ceiling: 'ceil' }[name] ?? name;
  if (type.class === 'real') return roundedReal(context, args[0]!, digits, method);
  const scale = Math.min(digits, type.scale);
  const rounded = roundedExact(context, args[0]!, scale, method);
  const result = rounded && padToScale(rounded, type.scale);
  return result && type.class === 'int' ? { ...result, form: INT } : result;
}

/** Rounds an integer or a decimal to a decimal of this scale, which may be negative. */
function roundedExact(
  context: TermContext,
  value: Expression,
  scale: number,
  method: string,
): CompiledTerm | undefined {
  const quotient = roundedQuotient(context, value, scale, method);
  if (quotient !== undefined) return quotient;
  const term = context.operand(value);
  if (term === undefined || term.form.kind === 'id') {
    const wide = context.tryWide(value);
    return wide && roundedWide(context.writer, wide, scale, method);
  }
  return rescaled(context, term.form.kind === 'int' ? { ...term, form: decimalEncoding(0) } : term, scale, method);
}

function roundedReal(
  context: TermContext,
  value: Expression,
  digits: number,
  method: string,
): CompiledTerm | undefined {
  const term = context.operand(value);
  if (term?.form.kind !== 'real') return undefined;
  if (method === 'floor' || method === 'ceil')
    return { ...term, code: `Math.${method}(${term.code})`, ...UNBOUNDED_RANGE };
  const code = callCode(context.writer, roundDouble, term.code, `${digits}`, `${method === 'trunc'}`);
  return finiteTerm(context, code, term.nullable);
}

/** Compiles casts between numeric types. An explicit cast must be known to neither warn nor clip. */
function compileNumericCast(
  context: TermContext,
  { name, args: [value], type }: CallExpression,
): CompiledTerm | undefined {
  const from = value!.type;
  if (!['int', 'decimal', 'real'].includes(from.class) || from.name === 'bit' || type.name === 'year') return undefined;
  const isRounded =
    from.class === 'decimal' && (type.class === 'int' || (type.class === 'decimal' && name === 'cast as'));
  const term = isRounded ? roundedExact(context, value!, type.scale, 'round') : context.operand(value!);
  if (term === undefined || term.form.kind === 'id') {
    const wide = type.name === 'double' && from.class === 'int' ? context.tryWide(value!) : undefined;
    const both = wide && normalizeLimbs(context.writer, wide);
    // With two limbs, there is only one rounding.
    if (both === undefined || both.limbs.length > 2) return undefined;
    return {
      code: withSetupCode(both, `${both.isNull} ? NaN : ${doubleApproximationCode(both)} + 0`),
      form: REAL,
      nullable: true,
      ...UNBOUNDED_RANGE,
    };
  }
  const { form } = term;
  const scale = scaleOf(term);
  if (type.name === 'double' && scale <= MAX_EXACT_POWER_OF_TEN) {
    const code = form.kind === 'real' ? term.code : `(${term.code} / ${10 ** scale} + 0)`;
    return { code, form: REAL, nullable: term.nullable, ...UNBOUNDED_RANGE };
  }
  if (form.kind === 'real' || (type.unsigned && !(term.least >= 0))) return undefined;
  if (type.class === 'int') return { ...term, form: INT };
  if (type.class !== 'decimal') return undefined;
  const exact = { ...term, form: decimalEncoding(scale) };
  if (name !== 'cast as') return exact;
  const rounded = rescaled(context, exact, type.scale);
  return rounded !== undefined && magnitudeOf(rounded) < 10 ** type.length ? rounded : undefined;
}
