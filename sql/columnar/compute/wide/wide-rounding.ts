/** Rounds a wide decimal, such as a percentage with all the digits of its quotient, to a safe integer. */

import { canonicalInt, Decimal } from '../../../../engine/index.ts';
import type { KernelWriter } from '../kernel.ts';
import { type CompiledTerm, callCode, exactTerm, withTemporaries } from '../terms/term-code.ts';
import { boundsOfWide, doubleApproximationCode, type WideNumberTerm, withSetupCode } from './limb-code.ts';

/** This is far more than the relative error of a wide number as a double. */
const RELATIVE_ERROR_TOLERANCE = 2 ** -44;

/** The exact methods, by the names that `Math` has for them. `round` rounds half away from zero. */
const ROUNDING_FUNCTIONS: Readonly<Record<string, (value: Decimal) => Decimal>> = {
  round: (value) => value.round(0),
  trunc: (value) => value.truncate(0),
  floor: (value) => value.floor(),
  ceil: (value) => value.ceil(),
};

/** A double decides the result, unless it is too close to a number at which the result changes. */
export function roundedWide(
  writer: KernelWriter,
  wide: WideNumberTerm,
  scale: number,
  method: string,
): CompiledTerm | undefined {
  if (wide.form.kind !== 'decimal' || wide.form.scale <= scale) return undefined;
  const dropped = wide.form.scale - scale;
  const round = writer.constant(ROUNDING_FUNCTIONS, method, () => ROUNDING_FUNCTIONS[method]);
  const exact = callCode(writer, roundLimbs, round, `${dropped}`, ...wide.limbs.map(({ code }) => code));
  const code = withTemporaries(writer, [`${doubleApproximationCode(wide)} / 1e${dropped}`], (x) => {
    const [below, above] = [1 - RELATIVE_ERROR_TOLERANCE, 1 + RELATIVE_ERROR_TOLERANCE].map(
      (factor) => `Math.${method}(${x} * ${factor})`,
    );
    return `${below} === ${above} ? ${below} + 0 : ${exact}`;
  });
  const most = Math.ceil(
    (Math.max(...boundsOfWide(wide).map(Math.abs)) / 10 ** dropped) * (1 + RELATIVE_ERROR_TOLERANCE),
  );
  return exactTerm(
    withSetupCode(wide, `${wide.isNull} ? NaN : ${code}`),
    { kind: 'decimal', scale },
    wide.isNull !== 'false',
    [-most, most],
  );
}

function roundLimbs(round: (value: Decimal) => Decimal, dropped: number, ...limbs: number[]): number {
  const coefficient = limbs.reduceRight((high, limb) => (high << 32n) + BigInt(limb), 0n);
  return Number(round(new Decimal(canonicalInt(coefficient), dropped)).coefficient);
}
