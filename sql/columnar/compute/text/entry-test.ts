/** Evaluates a condition on the bytes of dictionary entries, one at a time or for a whole dictionary at once. */

import type { FieldType } from '../../../../engine/index.ts';
import { textOrderOf } from './text-order.ts';
import { StringChunk, type TextPool } from './text-pool.ts';

/** The results of a condition. UNDECIDED means that the engine's function must evaluate it. */
export const [UNDECIDED, TRUE, FALSE, UNKNOWN] = [0, 1, 2, 3];

/** For each comparison, whether it holds if the left side is less, equal and greater. */
export const COMPARISON_TRUTH_TABLE: Readonly<Record<string, readonly [boolean, boolean, boolean]>> = {
  '=': [false, true, false],
  '<>': [true, false, true],
  '<': [true, false, false],
  '<=': [true, true, false],
  '>': [false, false, true],
  '>=': [false, true, true],
};

export interface DictionaryEntryCondition {
  test(run: StringChunk, entry: number): number;
  /** Writes the results of all entries faster than `test` would. Returns false if it cannot. */
  testAll?(run: StringChunk, results: Uint8Array): boolean;
}

/** A whole dictionary is evaluated once this share of its entries was asked for in a row. */
const BULK_EVALUATION_THRESHOLD = 1 / 16;
/** The share that suffices once a dictionary has been evaluated whole, because the next block is likely to be alike. */
const REPEATED_BULK_EVALUATION_THRESHOLD = 1 / 512;
const NO_RESULTS = new Uint8Array(0);

export class DictionaryEntryFilter {
  readonly #texts: TextPool;
  readonly #condition: DictionaryEntryCondition;
  /** The results for the ids from `#firstResultId` on. */
  #results = NO_RESULTS;
  #firstResultId = 0;
  #lastDictionaryFirstId = -1;
  #lookupCount = 0;
  /** True if the last dictionary that was asked for has been evaluated whole. */
  #wasBulkTested = false;

  constructor(texts: TextPool, condition: DictionaryEntryCondition) {
    this.#texts = texts;
    this.#condition = condition;
  }

  truthAt(id: number): number {
    const at = id - this.#firstResultId;
    return at >= 0 && at < this.#results.length ? this.#results[at]! : this.#evaluate(id);
  }

  #evaluate(id: number): number {
    if (id < 0) return UNKNOWN;
    const run = this.#texts.chunkOf(id);
    if (run.first !== this.#lastDictionaryFirstId) {
      this.#wasBulkTested = this.#lastDictionaryFirstId < 0 && this.#results.length > 0;
      this.#lastDictionaryFirstId = run.first;
      this.#lookupCount = 0;
    }
    const share = this.#wasBulkTested ? REPEATED_BULK_EVALUATION_THRESHOLD : BULK_EVALUATION_THRESHOLD;
    // Only a stored dictionary cannot grow during the query.
    if (++this.#lookupCount < run.count * share || run.stored === undefined) {
      return this.#condition.test(run, id - run.first);
    }
    const results = new Uint8Array(run.count);
    if (this.#condition.testAll?.(run, results) !== true) {
      for (let entry = 0; entry < run.count; entry++) results[entry] = this.#condition.test(run, entry);
    }
    this.#results = results;
    this.#firstResultId = run.first;
    this.#lastDictionaryFirstId = -1;
    return results[id - run.first]!;
  }
}

/** Restricts a condition to the entries that are ASCII, and leaves the others undecided. */
export function onlyForAscii(condition: DictionaryEntryCondition): DictionaryEntryCondition {
  return {
    test: (run, entry) => (isAscii(run, entry) ? condition.test(run, entry) : UNDECIDED),
    testAll: (run, results) => {
      if (condition.testAll?.(run, results) !== true) return false;
      for (let entry = 0; entry < results.length; entry++) if (!isAscii(run, entry)) results[entry] = UNDECIDED;
      return true;
    },
  };
}

function isAscii({ encoding, bytes, ends }: StringChunk, entry: number): boolean {
  if (encoding === 'ascii') return true;
  for (let at = ends[entry]!; at < ends[entry + 1]!; at++) if (bytes[at]! > 0x7f) return false;
  return true;
}

/** Returns the condition that an entry is before, equal to or after `value`, as far as `passes` lists each case. */
export function comparisonCondition(
  value: string | Uint8Array,
  type: FieldType,
  passes: readonly [less: boolean, equal: boolean, greater: boolean],
): DictionaryEntryCondition {
  const order = textOrderOf(type);
  const other = StringChunk.of(value);
  const [less, equal, greater] = passes.map((isPassing) => (isPassing ? TRUE : FALSE)) as [number, number, number];
  return {
    test: (run, entry) => {
      const sign = order.compare(run, entry, other, 0);
      return sign < 0 ? less : sign > 0 ? greater : equal;
    },
    testAll: (run, results) => {
      if (value.length > 0 || less !== greater) return false;
      results.fill(less);
      for (const entry of order.emptyStringEntries(run)) if (entry < results.length) results[entry] = equal;
      return true;
    },
  };
}
