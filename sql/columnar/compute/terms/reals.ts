/** Compiles the mathematical functions of doubles. */

import { type CallExpression, correctlyRoundedPower, invalidLogarithm } from '../../../../engine/index.ts';
import {
  type CompiledTerm,
  callCode,
  outOfRange,
  REAL,
  type TermContext,
  UNBOUNDED_RANGE,
  withTemporaries,
} from './term-code.ts';

/** Each function agrees with the row engine wherever its result is finite. Its `length` is its number of arguments. */
const MATH_FUNCTIONS: Readonly<Record<string, (x: number, y: number) => number>> = {
  sqrt: Math.sqrt,
  exp: Math.exp,
  ln: Math.log,
  log: Math.log,
  log2: Math.log2,
  log10: Math.log10,
  pow: correctlyRoundedPower,
  power: correctlyRoundedPower,
  sin: Math.sin,
  cos: Math.cos,
  tan: Math.tan,
  asin: Math.asin,
  acos: Math.acos,
  degrees: (x) => x * (180 / Math.PI),
  radians: (x) => x * (Math.PI / 180),
};

/** For these, any other result is an error. For the others, it is NaN, which stands for NULL. */
const MAY_OVERFLOW: ReadonlySet<string> = new Set(['exp', 'pow', 'power', 'degrees']);

export function compileMathCall(context: TermContext, call: CallExpression): CompiledTerm | undefined {
  const { writer, evaluation } = context;
  const { name, args } = call;
  const evaluate = MATH_FUNCTIONS[name];
  if (evaluate?.length !== args.length) return undefined;
  const terms = args.map((arg) => context.operand(arg));
  if (!terms.every((term): term is CompiledTerm => term?.form.kind === 'real')) return undefined;
  const code = withTemporaries(
    writer,
    terms.map((term) => term.code),
    (...names) => {
      const result = callCode(writer, evaluate, ...names);
      if (name !== 'ln' && !name.startsWith('log')) {
        const checked = MAY_OVERFLOW.has(name)
          ? withTemporaries(writer, [result], (y) => `Math.abs(${y}) < Infinity ? ${y} : ${outOfRange(writer)}`)
          : result;
        return `${names.map((x) => `${x} === ${x}`).join(' && ')} ? ${checked} : NaN`;
      }
      context.effects++;
      const warn = context.constant(invalidLogarithm, 'call', () => () => invalidLogarithm(evaluation) ?? Number.NaN);
      return `${names[0]} <= 0 ? ${warn}() : ${result}`;
    },
  );
  return { code, form: REAL, nullable: true, ...UNBOUNDED_RANGE };
}
