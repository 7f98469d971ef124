import { SeededRandom } from '../../base/env/seeded-random.ts';

/** Seeded random choices for the fuzzer's generators. */
export class Choices {
  readonly #random: SeededRandom;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
  }

  below(bound: number): number {
    return this.#random.below(bound);
  }

  /** Both ends included. */
  between(least: number, most: number): number {
    return least + this.#random.below(most - least + 1);
  }

  /** Returns true with a probability of 1 / `inSoMany`. */
  once(inSoMany: number): boolean {
    return this.#random.below(inSoMany) === 0;
  }

  of<T>(values: readonly T[]): T {
    const value = values[this.#random.below(values.length)];
    if (value === undefined) throw new Error('nothing to choose from');
    return value;
  }

  some<T>(count: number, make: (i: number) => T): T[] {
    return Array.from({ length: count }, (_, i) => make(i));
  }
}
