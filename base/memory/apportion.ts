/** Divides an amount among claims in proportion to their weights, within a lower and an upper bound for each. */

export interface ShareRequest {
  readonly weight: number;
  readonly min: number;
  /** It takes precedence over `min`. The default is no bound. */
  readonly max?: number;
}

const BISECTION_ITERATIONS = 64;

/**
 * Returns the whole amount of each claim. What an upper bound leaves over goes to the other claims. The amounts exceed
 * `total` only if the lower bounds do.
 */
export function apportion(total: number, claims: readonly ShareRequest[]): readonly number[] {
  const amountsAt = (unit: number): readonly number[] =>
    claims.map(({ weight, min, max = Number.POSITIVE_INFINITY }) =>
      Math.floor(Math.min(max, Math.max(min, weight * unit))),
    );
  // Find the largest amount per unit of weight that fits.
  let [low, high] = [0, total];
  for (let round = 0; round < BISECTION_ITERATIONS; round++) {
    const middle = (low + high) / 2;
    if (amountsAt(middle).reduce((sum, amount) => sum + amount, 0) <= total) low = middle;
    else high = middle;
  }
  return amountsAt(low);
}
