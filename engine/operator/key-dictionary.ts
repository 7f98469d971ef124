/**
 * Dictionary encoding of one key column: assigns consecutive numbers from 0 to its distinct values, under `=` for its
 * type. NULL counts as a value.
 */

import type { KeyAbbreviator } from '../charset/abbreviated-keys.ts';
import { type GroupKey, groupKeyOf } from '../expression/group-key.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import { datumBytes } from '../vector/row-store.ts';
import { newInt32s } from '../vector/small-arrays.ts';
import { NumberHashTable } from './number-table.ts';

/** The estimated heap size of a Map entry. */
const ENTRY_BYTES = 48;

/** The capacity of the `#idByString` cache. If it fills up with a low hit rate, it is dropped. */
const MAX_CACHED_STRINGS = 16_384;

/** The maximum number of strings that are distinguished by their abbreviated keys alone. */
const MAX_ABBREVIATED_KEY_ENTRIES = 1024;

/**
 * The first strings of the column, for as long as their abbreviated keys are all distinct. No full collation keys are
 * needed until then.
 */
interface AbbreviatedKeyIndex {
  readonly headOf: KeyAbbreviator;
  readonly heads: NumberHashTable;
  readonly texts: string[];
}

export class KeyDictionary {
  readonly #keyOf: (value: Datum) => GroupKey;
  readonly #isText: boolean;
  readonly #idByNumericKey = new NumberHashTable();
  readonly #idByOtherKey = new Map<GroupKey | null, number>();
  /** A cache for strings that differ from their collation key, so that the key is not computed again. */
  #idByString: Map<string, number> | undefined = new Map();
  #abbreviatedKeyIndex: AbbreviatedKeyIndex | undefined;
  #cacheHits = 0;
  #count = 0;
  #memoryBytes = 0;

  constructor(type: FieldType) {
    this.#keyOf = groupKeyOf(type);
    this.#isText = type.class === 'string';
    const headOf = this.#isText ? type.collation.head : undefined;
    this.#abbreviatedKeyIndex = headOf && { headOf, heads: new NumberHashTable(), texts: [] };
  }

  get bytes(): number {
    return this.#memoryBytes + this.#idByNumericKey.bytes;
  }

  /** Returns the number of each value. A new value gets the next number, or −1 unless `canGrow` is set. */
  assignIds(values: readonly Datum[], length: number, canGrow: boolean): Int32Array {
    const numbers = newInt32s(length);
    for (let i = this.#assignIdsByAbbreviatedKey(values, numbers, canGrow); i < length; i++) {
      const value = values[i]!;
      if (this.#isText && value !== null) numbers[i] = this.#idOfString(value as string, canGrow);
      else {
        const key = value === null ? null : this.#keyOf(value);
        numbers[i] = typeof key === 'number' ? this.#idOfNumericKey(key, canGrow) : this.#idOfOtherKey(key, canGrow);
      }
    }
    return numbers;
  }

  /**
   * Numbers values by their abbreviated keys, and returns how many it handled. If that is not all, full keys are used
   * from now on.
   */
  #assignIdsByAbbreviatedKey(values: readonly Datum[], numbers: Int32Array, canGrow: boolean): number {
    if (this.#abbreviatedKeyIndex === undefined) return 0;
    const { headOf, heads, texts } = this.#abbreviatedKeyIndex;
    let i = 0;
    for (; i < numbers.length && canGrow && texts.length < MAX_ABBREVIATED_KEY_ENTRIES; i++) {
      const text = values[i] as string | null;
      if (text === null) break;
      const head = headOf(text, 0);
      if (heads.get(head) >= 0) break;
      numbers[i] = heads.add(head, this.#count++);
      texts.push(text);
      this.#memoryBytes += ENTRY_BYTES + datumBytes(text);
    }
    if (i === numbers.length) return i;
    this.#abbreviatedKeyIndex = undefined;
    this.#count = 0;
    this.#memoryBytes = 0;
    for (const text of texts) this.#idOfString(text, true);
    return i;
  }

  #idOfNumericKey(key: number, canGrow: boolean): number {
    const found = this.#idByNumericKey.get(key);
    return found >= 0 || !canGrow ? found : this.#idByNumericKey.add(key, this.#count++);
  }

  #idOfOtherKey(key: GroupKey | null, canGrow: boolean): number {
    const found = this.#idByOtherKey.get(key);
    if (found !== undefined || !canGrow) return found ?? -1;
    this.#idByOtherKey.set(key, this.#count);
    this.#memoryBytes += ENTRY_BYTES + datumBytes(key);
    return this.#count++;
  }

  #idOfString(text: string, canGrow: boolean): number {
    const known = this.#idByString?.get(text);
    if (known !== undefined) {
      this.#cacheHits++;
      return known;
    }
    const key = this.#keyOf(text);
    const number = this.#idOfOtherKey(key, canGrow);
    if (number >= 0 && key !== text) this.#cacheString(text, number);
    return number;
  }

  #cacheString(text: string, number: number): void {
    if (this.#idByString === undefined) return;
    if (this.#idByString.size < MAX_CACHED_STRINGS) {
      this.#idByString.set(text, number);
      this.#memoryBytes += ENTRY_BYTES;
    } else if (this.#cacheHits < MAX_CACHED_STRINGS) this.#idByString = undefined;
  }
}
