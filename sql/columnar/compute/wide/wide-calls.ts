/** Compiles the integer and decimal operations whose operands or results may exceed 2^53. */

import {
  type CallExpression,
  computedScaleOf,
  type Expression,
  type FieldType,
  MAX_DECIMAL_SCALE,
} from '../../../../engine/index.ts';
import type { NumberEncoding } from '../../storage/number-form.ts';
import type { KernelWriter } from '../kernel.ts';
import { decimalDivision, guardZeroDivisor } from '../terms/numbers.ts';
import {
  branchesOf,
  declareTempVariable,
  isSameForm,
  magnitudeOf,
  outOfRange,
  scaleOf,
  type TermContext,
} from '../terms/term-code.ts';
import {
  atScale,
  boundsOfWide,
  doubleApproximationCode,
  LIMB_BASE,
  type Limb,
  limbsOfWords,
  negated,
  normalizeLimbs,
  productOf,
  sumOf,
  type WideNumberTerm,
  withSetupCode,
} from './limb-code.ts';
import { LongDivision } from './long-division.ts';

/** A result with more digits is left to the engine, which checks the limits of DECIMAL. */
const MAX_MAGNITUDE = 1e64;
const ZERO_LIMB: Limb = { code: '0', least: 0, greatest: 0 };

export function compileWideNumberCall(context: TermContext, call: CallExpression): WideNumberTerm | undefined {
  const wide = compileByFunctionName(context, call);
  return wide !== undefined && boundsOfWide(wide).every((bound) => Math.abs(bound) < MAX_MAGNITUDE) ? wide : undefined;
}

function compileByFunctionName(context: TermContext, call: CallExpression): WideNumberTerm | undefined {
  const { name, args, type } = call;
  if (type.class !== 'int' && type.class !== 'decimal') return undefined;
  switch (name) {
    case '+':
    case '-':
    case '*':
    case 'unary -':
      return fitToResultType(context.writer, compileArithmetic(context, call), type);
    case '/':
      return compileDivision(context, call);
    case 'abs':
      return fitToResultType(context.writer, compileAbs(context, args[0]!), type);
    case 'cast':
    case 'cast as':
    case 'to decimal':
      return compileCast(context, call);
    case 'if':
    case 'case':
    case 'coalesce':
    case 'ifnull':
    case 'nullif':
      return compileWideConditional(context, call);
    default:
      return undefined;
  }
}

/** Brings two numbers to one form, or returns undefined. */
export function toCommonScale(
  writer: KernelWriter,
  one: WideNumberTerm,
  other: WideNumberTerm,
): readonly [WideNumberTerm, WideNumberTerm] | undefined {
  if (isSameForm(one.form, other.form)) return [one, other];
  const scale = Math.max(scaleOf(one), scaleOf(other));
  const [a, b] = [atScale(writer, one, scale), atScale(writer, other, scale)];
  return a && b && [a, b];
}

function compileArithmetic(context: TermContext, { name, args, type }: CallExpression): WideNumberTerm | undefined {
  const { writer } = context;
  const [left, right] = args.map((arg) => (arg.type.class === type.class ? context.tryWide(arg) : undefined));
  if (name === 'unary -') return left && negated(left);
  if (left === undefined || right === undefined) return undefined;
  if (name === '*') {
    const form: NumberEncoding =
      type.class === 'int' ? left.form : { kind: 'decimal', scale: scaleOf(left) + scaleOf(right) };
    return productOf(writer, left, right, form);
  }
  const both = toCommonScale(writer, left, right);
  return both && sumOf(writer, both[0], name === '+' ? both[1] : negated(both[1]));
}

/** Gives a decimal the scale of its type, and checks that an integer fits its 64 bits. */
function fitToResultType(
  writer: KernelWriter,
  wide: WideNumberTerm | undefined,
  type: FieldType,
): WideNumberTerm | undefined {
  if (wide === undefined) return undefined;
  if (type.class === 'decimal') return atScale(writer, wide, computedScaleOf(type));
  const [least, end] = type.unsigned ? [0, LIMB_BASE] : [-LIMB_BASE / 2, LIMB_BASE / 2];
  const [low, high] = boundsOfWide(wide);
  // The bounds are rounded, so they must be well inside the range.
  if (low >= 0.99 * least * LIMB_BASE && high < 0.99 * end * LIMB_BASE) return wide;
  const { setup, limbs, isNull } = normalizeLimbs(writer, wide, 2);
  const top = declareTempVariable(writer);
  const check = `${isNull} || (${top} >= ${least} && ${top} < ${end}) || ${outOfRange(writer)}`;
  return {
    ...wide,
    setup: [...setup, `${top} = ${doubleApproximationCode({ limbs: limbs.slice(1) })}`, check],
    limbs: [limbs[0]!, { code: top, least, greatest: end - 1 }],
  };
}

function compileAbs(context: TermContext, arg: Expression): WideNumberTerm | undefined {
  const { writer } = context;
  const wide = context.tryWide(arg);
  if (wide === undefined) return undefined;
  const sign = declareTempVariable(writer);
  const limbs = [{ code: sign, least: -1, greatest: 1 }];
  const factor = {
    setup: [`${sign} = ${doubleApproximationCode(wide)} < 0 ? -1 : 1`],
    limbs,
    isNull: 'false',
    form: wide.form,
  };
  return productOf(writer, wide, factor, wide.form);
}

/** Compiles the division of two safe integers whose quotient keeps all the digits that were computed. */
function compileDivision(context: TermContext, call: CallExpression): WideNumberTerm | undefined {
  const found = decimalDivision(context, call);
  if (found === undefined || found.shift < 0) return undefined;
  const { operands, digits, shift } = found;
  if (digits !== call.type.computedScale || digits > MAX_DECIMAL_SCALE) return undefined;
  const { writer } = context;
  const division = context.sharedState(call, 'division', () => new LongDivision(shift, magnitudeOf(operands[0])));
  const name = writer.constant(division, 'division', () => division);
  const outcome = declareTempVariable(writer);
  const code = guardZeroDivisor(
    context,
    operands,
    (x, y) => `${x} === ${x} && ${y} === ${y} ? (${name}.divide(${x}, ${y}), 0) : NaN`,
  );
  const words = Array.from(division.limbs, (_, k) => `${name}.limbs[${k}]`);
  const top = Math.ceil((magnitudeOf(operands[0]) * 10 ** shift) / LIMB_BASE ** (words.length - 1)) + 1;
  return {
    setup: [`${outcome} = ${code}`],
    limbs: limbsOfWords(words, { topLeast: -top, topGreatest: top }),
    isNull: `(${outcome} !== 0)`,
    form: { kind: 'decimal', scale: digits },
  };
}

function compileCast(context: TermContext, { name, args: [value], type }: CallExpression): WideNumberTerm | undefined {
  const { class: from, name: fromName } = value!.type;
  const wide = (from === 'int' || from === 'decimal') && fromName !== 'bit' ? context.tryWide(value!) : undefined;
  if (wide === undefined) return undefined;
  if (type.class === 'int') {
    return from === 'int' && type.name !== 'year' && type.unsigned === value!.type.unsigned ? wide : undefined;
  }
  const exact: WideNumberTerm = { ...wide, form: { kind: 'decimal', scale: scaleOf(wide) } };
  if (name !== 'cast as') return exact;
  const scaled = type.unsigned ? undefined : atScale(context.writer, exact, type.scale);
  return scaled && boundsOfWide(scaled).every((bound) => Math.abs(bound) < 0.99 * 10 ** type.length)
    ? scaled
    : undefined;
}

/** Compiles IF, CASE and the like. Each branch is evaluated only if it is chosen, and assigns the same variables. */
function compileWideConditional(context: TermContext, call: CallExpression): WideNumberTerm | undefined {
  const { writer } = context;
  const { name, type } = call;
  const { conditions, results } = branchesOf(call);
  const form: NumberEncoding =
    type.class === 'int' ? { kind: 'int' } : { kind: 'decimal', scale: computedScaleOf(type) };
  const none: WideNumberTerm = { setup: [], limbs: [ZERO_LIMB], isNull: 'true', form };
  const branches = results.map((result) => {
    if (result.type.class !== type.class) return result.type.class === 'null' ? none : undefined;
    const wide = context.tryWide(result);
    return wide && form.kind === 'decimal' ? atScale(writer, wide, form.scale) : wide;
  });
  if (!branches.every((branch) => branch !== undefined)) return undefined;
  if (name === 'nullif') branches.unshift(none);
  const limbs = Array.from({ length: Math.max(...branches.map((branch) => branch.limbs.length)) }, (_, k) => {
    const all = branches.map((branch) => branch.limbs[k] ?? ZERO_LIMB);
    return {
      code: declareTempVariable(writer),
      least: Math.min(...all.map(({ least }) => least)),
      greatest: Math.max(...all.map(({ greatest }) => greatest)),
    };
  });
  // The code of a branch is true if its value is NULL.
  const codes = branches.map((branch) =>
    withSetupCode(
      branch,
      [...limbs.map(({ code }, k) => `${code} = ${(branch.limbs[k] ?? ZERO_LIMB).code}`), branch.isNull].join(', '),
    ),
  );
  const otherwise =
    codes[conditions.length] ?? withSetupCode(none, [...limbs.map(({ code }) => `${code} = 0`), 'true'].join(', '));
  const code =
    conditions.length === 0
      ? codes.join(' && ')
      : conditions.reduceRight(
          (rest, condition, at) => `(${context.condition(condition, true)} ? ${codes[at]} : ${rest})`,
          otherwise,
        );
  const isNull = declareTempVariable(writer);
  return { setup: [`${isNull} = ${code}`], limbs, isNull, form };
}
