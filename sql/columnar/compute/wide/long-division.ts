/** Decimal division of safe integers whose quotient, or whose shifted dividend, exceeds 2^53. */

import { writeLimbs } from '../../storage/limbs.ts';
import { LIMB_BASE } from './limb-code.ts';

/** A limb times 10^6 is still a safe integer. */
const MAX_DIGITS_PER_STEP = 6;
const POWERS_OF_TEN = Array.from({ length: MAX_DIGITS_PER_STEP + 1 }, (_, digits) => 10 ** digits);
/** Up to this size, the truncated quotient of two doubles is exact. */
export const MAX_DIVIDEND = 2 ** 52;

/** Computes trunc(x × 10^shift / y), a few digits at a time. */
export class LongDivision {
  /** The last quotient in two's complement. */
  readonly limbs: Int32Array;
  readonly #decimalShift: number;

  /** `magnitude` is an upper bound of the dividends. */
  constructor(shift: number, magnitude: number) {
    this.#decimalShift = shift;
    this.limbs = new Int32Array(Math.max(2, Math.ceil((Math.log2(magnitude + 1) + shift * Math.log2(10) + 2) / 32)));
  }

  /** `y` is not 0. */
  divide(x: number, y: number): void {
    const { limbs } = this;
    const divisor = Math.abs(y);
    let most = MAX_DIGITS_PER_STEP;
    while (most > 0 && divisor * POWERS_OF_TEN[most]! > MAX_DIVIDEND) most--;
    if (most === 0 || Math.abs(x) > MAX_DIVIDEND) {
      writeLimbs((BigInt(x) * 10n ** BigInt(this.#decimalShift)) / BigInt(y), limbs.length, limbs, 0, 1);
      return;
    }
    const sign = x < 0 === y < 0 ? 1 : -1;
    let rest = Math.abs(x);
    // The first round divides the dividend itself, and its factor of 0 clears the last quotient.
    for (let left = this.#decimalShift, factor = 0; ;) {
      const digits = Math.floor(rest / divisor);
      rest -= digits * divisor;
      let carry = sign * digits;
      for (let k = 0; k < limbs.length; k++) {
        const limb = (limbs[k]! >>> 0) * factor + carry;
        carry = Math.floor(limb / LIMB_BASE);
        limbs[k] = limb - carry * LIMB_BASE;
      }
      if (left === 0) return;
      const step = Math.min(left, most);
      left -= step;
      factor = POWERS_OF_TEN[step]!;
      rest *= factor;
    }
  }
}
