/** The memoized results of one expression. A generated loop looks a key up, and stores the result if it is missing. */

/** A lookup returns this for a missing result. No SQL value is encoded as it. */
export const CACHE_MISS = Number.POSITIVE_INFINITY;

/** The sizes are primes, which spread keys with a common factor. The larger one exceeds the ids of a block. */
const INITIAL_SLOTS = 1021;
const MAX_SLOTS = 65_537;

/** A direct-mapped cache, for keys that are too many for a table. */
export class ResultCache {
  #slots = INITIAL_SLOTS;
  /** Pairs of a key and its result. */
  #keyResultPairs = emptyKeyResultPairs(INITIAL_SLOTS);
  #storedCount = 0;

  get(key: number): number {
    const at = this.#positionOf(key);
    return this.#keyResultPairs[at] === key ? this.#keyResultPairs[at + 1]! : CACHE_MISS;
  }

  set(key: number, result: number): void {
    if (++this.#storedCount === INITIAL_SLOTS) this.#grow();
    const at = this.#positionOf(key);
    this.#keyResultPairs[at] = key;
    this.#keyResultPairs[at + 1] = result;
  }

  #positionOf(key: number): number {
    return (key - Math.floor(key / this.#slots) * this.#slots) << 1;
  }

  #grow(): void {
    const pairs = this.#keyResultPairs;
    this.#slots = MAX_SLOTS;
    this.#keyResultPairs = emptyKeyResultPairs(MAX_SLOTS);
    for (let at = 0; at < pairs.length; at += 2) if (pairs[at] !== 0) this.set(pairs[at]!, pairs[at + 1]!);
  }
}

/** Every pair starts with the key 0, which belongs only to the first one. */
function emptyKeyResultPairs(slots: number): Float64Array {
  const pairs = new Float64Array(2 * slots);
  pairs[1] = CACHE_MISS;
  return pairs;
}
