/**
 * Generates exact arithmetic on integers beyond 2^53. A value is the sum of its limbs times powers of 2^32. Limbs are
 * doubles, which have 20 spare bits, so carries are propagated only when the bounds of a limb require it.
 */

import { limbCountOf } from '../../storage/limbs.ts';
import type { NumberEncoding } from '../../storage/number-form.ts';
import { NO_ID } from '../form.ts';
import type { KernelWriter } from '../kernel.ts';
import { idShape } from '../number-rows.ts';
import { type CompiledTerm, declareTempVariable, isNull, isVariableName, rangeOf } from '../terms/term-code.ts';
import { type WideNumberLayout, type WideNumberList, WidePool } from './wide-pool.ts';

export const LIMB_BASE = 2 ** 32;
/** Two limbs of this size can still be added exactly. */
const MAX_LIMB = 2 ** 51;
const HALF_LIMB_BASE = 2 ** 16;

export interface Limb {
  readonly code: string;
  readonly least: number;
  readonly greatest: number;
}

export interface WideNumberTerm {
  /** Expressions that must be evaluated once, in order, before the limbs and `isNull`. */
  readonly setup: readonly string[];
  /** Least significant first. Their code can be repeated, and means nothing if the value is NULL. */
  readonly limbs: readonly Limb[];
  readonly isNull: string;
  readonly form: NumberEncoding;
}

const ZERO: Limb = { code: '0', least: 0, greatest: 0 };

export function limbMagnitude({ least, greatest }: Limb): number {
  return Math.max(-least, greatest);
}

/** Returns code that evaluates the setup of `wide` and then `code`. */
export function withSetupCode({ setup }: WideNumberTerm, code: string): string {
  return `(${[...setup, code].join(', ')})`;
}

/** Generates the setup as statements, so that the limbs can be used in the rest of the loop. */
export function emitSetupStatements(writer: KernelWriter, wide: WideNumberTerm): WideNumberTerm {
  for (const step of wide.setup) writer.line(`${step};`);
  return { ...wide, setup: [] };
}

export function eitherIsNullCode(one: string, other: string): string {
  if (one === 'false' || other === 'false') return one === 'false' ? other : one;
  return `(${one} || ${other})`;
}

/** Returns undefined unless the term is an integer or an id in a list of wide numbers. */
export function termToWideNumber(writer: KernelWriter, term: CompiledTerm): WideNumberTerm | undefined {
  const { form } = term;
  const code = isVariableName(term.code) ? term.code : declareTempVariable(writer);
  const common = { setup: code === term.code ? [] : [`${code} = ${term.code}`], isNull: isNull({ ...term, code }) };
  if (form.kind === 'real' || form.kind === 'instant') return undefined;
  if (form.kind !== 'id') {
    const [least, greatest] = rangeOf(term);
    return { ...common, form, limbs: [{ code, least, greatest }] };
  }
  const { values } = form;
  if (!(values instanceof WidePool)) return undefined;
  return { ...common, form: values.form, limbs: limbsOfWords(values.limbsOf(writer, code), values) };
}

/** Interprets the lowest 32 bits of each of `words` as a limb in two's complement. */
export function limbsOfWords(words: readonly string[], top: { topLeast: number; topGreatest: number }): Limb[] {
  return words.map((word, k) => {
    if (k < words.length - 1) return { code: `(${word} >>> 0)`, least: 0, greatest: LIMB_BASE - 1 };
    return { code: `(${word} ${top.topLeast < 0 ? '| 0' : '>>> 0'})`, least: top.topLeast, greatest: top.topGreatest };
  });
}

/** `name` returns the code for the value of a limb, so that the loop's text need not contain it. */
export function integerToWideNumber(
  integer: bigint,
  form: NumberEncoding,
  name: (limb: number, k: number) => string,
): WideNumberTerm {
  const count = Number.isSafeInteger(Number(integer)) ? 1 : limbCountOf(integer);
  const limbs = Array.from({ length: count }, (_, k) => {
    const shifted = integer >> BigInt(32 * k);
    const limb = Number(k === count - 1 ? shifted : BigInt.asUintN(32, shifted));
    return { code: name(limb, k), least: limb, greatest: limb };
  });
  return { setup: [], limbs, isNull: 'false', form };
}

/** Collects the assignments of one operation. */
class AssignmentList {
  readonly #writer: KernelWriter;
  readonly setup: string[];

  constructor(writer: KernelWriter, ...operands: readonly WideNumberTerm[]) {
    this.#writer = writer;
    this.setup = operands.flatMap(({ setup }) => setup);
  }

  assign(code: string, bounds: readonly number[]): Limb {
    const name = declareTempVariable(this.#writer);
    this.setup.push(`${name} = ${code}`);
    return { code: name, least: Math.min(...bounds), greatest: Math.max(...bounds) };
  }

  add(a: Limb, b: Limb): Limb {
    if (a === ZERO || b === ZERO) return a === ZERO ? b : a;
    return this.assign(`${a.code} + ${b.code}`, [a.least + b.least, a.greatest + b.greatest]);
  }

  multiply(a: Limb, b: Limb): Limb {
    if (a === ZERO || b === ZERO) return ZERO;
    return this.assign(
      `${a.code} * ${b.code}`,
      [a.least, a.greatest].flatMap((x) => [x * b.least, x * b.greatest]),
    );
  }

  /** Returns the non-negative remainder and the quotient of a division by `base`, a power of two. */
  split(limb: Limb, base: number): readonly [Limb, Limb] {
    if (limb.least >= 0 && limb.greatest < base) return [limb, ZERO];
    const high = this.assign(
      `Math.floor(${limb.code} / ${base})`,
      [limb.least, limb.greatest].map((x) => Math.floor(x / base)),
    );
    return [this.assign(`${limb.code} - ${high.code} * ${base}`, [0, base - 1]), high];
  }

  /** Returns at least `count` limbs, of which the last fits 32 bits with or without a sign and the others without. */
  carry(limbs: readonly Limb[], count = 1): Limb[] {
    const carried: Limb[] = [];
    for (let k = 0, rest = ZERO; ; k++) {
      const limb = this.add(limbs[k] ?? ZERO, rest);
      const fits =
        limb.least >= 0 ? limb.greatest < LIMB_BASE : limb.least >= -LIMB_BASE / 2 && limb.greatest < LIMB_BASE / 2;
      if (fits && k + 1 >= Math.max(count, limbs.length)) return [...carried, limb];
      const [low, high] = this.split(limb, LIMB_BASE);
      carried.push(low);
      rest = high;
    }
  }

  /** Propagates the carries if a limb is larger than `most`. */
  carryIfAbove(limbs: readonly Limb[], most: number): readonly Limb[] {
    return limbs.some((limb) => limbMagnitude(limb) > most) ? this.carry(limbs) : limbs;
  }
}

/** Returns the value in two's complement with at least `count` limbs, so that equal values have equal limbs. */
export function normalizeLimbs(writer: KernelWriter, wide: WideNumberTerm, count = 1): WideNumberTerm {
  const steps = new AssignmentList(writer, wide);
  const limbs = steps.carry(wide.limbs, count);
  return { ...wide, setup: steps.setup, limbs };
}

/** Returns the same value with limbs that are at most `most`, which is 2^32 or more. */
export function withSmallLimbs(writer: KernelWriter, wide: WideNumberTerm, most: number): WideNumberTerm {
  return wide.limbs.some((limb) => limbMagnitude(limb) > most) ? normalizeLimbs(writer, wide) : wide;
}

export function negated(wide: WideNumberTerm): WideNumberTerm {
  const limbs = wide.limbs.map(({ code, least, greatest }) => ({
    code: `(0 - ${code})`,
    least: -greatest,
    greatest: -least,
  }));
  return { ...wide, limbs };
}

/** Adds the integers. The result has the form of `one`. */
export function sumOf(writer: KernelWriter, one: WideNumberTerm, other: WideNumberTerm): WideNumberTerm {
  const steps = new AssignmentList(writer, one, other);
  const [a, b] = [steps.carryIfAbove(one.limbs, MAX_LIMB), steps.carryIfAbove(other.limbs, MAX_LIMB)];
  const limbs = Array.from({ length: Math.max(a.length, b.length) }, (_, k) => steps.add(a[k] ?? ZERO, b[k] ?? ZERO));
  return { setup: steps.setup, limbs, isNull: eitherIsNullCode(one.isNull, other.isNull), form: one.form };
}

/** Multiplies the integers, by the schoolbook method with 16-bit digits if neither is small. */
export function productOf(
  writer: KernelWriter,
  one: WideNumberTerm,
  other: WideNumberTerm,
  form: NumberEncoding,
): WideNumberTerm {
  const steps = new AssignmentList(writer, one, other);
  const result = (limbs: readonly Limb[]): WideNumberTerm => ({
    setup: steps.setup,
    limbs,
    isNull: eitherIsNullCode(one.isNull, other.isNull),
    form,
  });
  for (const [large, small] of [
    [one, other],
    [other, one],
  ] as const) {
    const [factor, ...more] = small.limbs;
    const most = MAX_LIMB / limbMagnitude(factor!);
    if (more.length === 0 && most >= LIMB_BASE)
      return result(steps.carryIfAbove(large.limbs, most).map((limb) => steps.multiply(limb, factor!)));
  }
  const a = steps.carry(one.limbs);
  const digits = steps.carry(other.limbs).flatMap((limb) => steps.split(limb, HALF_LIMB_BASE));
  // The products of even and of odd digits, by limb. The odd ones still lack a factor of 2^16.
  const sums: Limb[][] = [[], []];
  for (const [j, digit] of digits.entries()) {
    const own = sums[j % 2]!;
    for (const [i, limb] of a.entries())
      own[i + (j >> 1)] = steps.add(own[i + (j >> 1)] ?? ZERO, steps.multiply(limb, digit));
  }
  const limbs = sums[0]!;
  for (const [k, odd] of sums[1]!.entries()) {
    const [low, high] = steps.split(odd, HALF_LIMB_BASE);
    limbs[k] = steps.add(
      limbs[k]!,
      steps.multiply(low, { code: `${HALF_LIMB_BASE}`, least: HALF_LIMB_BASE, greatest: HALF_LIMB_BASE }),
    );
    if (high !== ZERO) limbs[k + 1] = steps.add(limbs[k + 1] ?? ZERO, high);
  }
  return result(limbs);
}

/** Returns a decimal at a scale that is not below its own. */
export function atScale(writer: KernelWriter, wide: WideNumberTerm, scale: number): WideNumberTerm | undefined {
  if (wide.form.kind !== 'decimal' || wide.form.scale > scale) return undefined;
  if (wide.form.scale === scale) return wide;
  const factor = integerToWideNumber(10n ** BigInt(scale - wide.form.scale), wide.form, (limb) => `${limb}`);
  return productOf(writer, wide, factor, { kind: 'decimal', scale });
}

/**
 * Returns code for a double with the sign of the value, which is exact if the value is a safe integer. A partial result
 * is rounded only when it is so large that the remaining limbs cannot change its sign.
 */
export function doubleApproximationCode({ limbs }: Pick<WideNumberTerm, 'limbs'>): string {
  return limbs.map(({ code }) => code).reduceRight((high, low) => `(${high} * ${LIMB_BASE} + ${low})`);
}

/** Returns approximate bounds of the value. */
export function boundsOfWide({ limbs }: WideNumberTerm): readonly [number, number] {
  const total = (bound: 'least' | 'greatest'): number =>
    limbs.reduceRight((high, limb) => high * LIMB_BASE + limb[bound], 0);
  return [total('least'), total('greatest')];
}

/** Returns the shape of a list that can hold the value, whose limbs must be normalized and at least two. */
export function shapeOfWide({ form, limbs }: WideNumberTerm): WideNumberLayout {
  return { form, limbCount: limbs.length, isUnsigned: limbs.at(-1)!.least >= 0 };
}

/** Returns a term that appends the value to a list of its shape. The list grows whenever the code is evaluated. */
export function appendToListTerm(writer: KernelWriter, wide: WideNumberTerm, list: WideNumberList): CompiledTerm {
  const { limbs } = wide;
  list.topLeast = limbs.at(-1)!.least;
  list.topGreatest = limbs.at(-1)!.greatest;
  const [name, id] = [writer.constant(list, 'limbs', () => list), declareTempVariable(writer)];
  const stores = limbs.map(({ code }, k) => `${name}.limbs[${id} * ${limbs.length} + ${k}] = ${code}`);
  return {
    code: withSetupCode(wide, `${wide.isNull} ? ${NO_ID} : (${id} = ${name}.add(), ${stores.join(', ')}, ${id})`),
    ...idShape(list, wide.isNull !== 'false', Number.POSITIVE_INFINITY),
  };
}
