/** Copies a substring so that it does not keep its source string in memory. */

/** V8 already copies substrings that are shorter than this. */
const MIN_SLICED_STRING_LENGTH = 13;
/** Longer strings are not copied, because their own length already dominates the memory accounting. */
const MAX_COPIED_LENGTH = 1 << 18;

/**
 * Returns a copy of a string that does not reference its source. In V8, a substring keeps the whole source string
 * alive, so call this before storing one for a long time.
 */
export function detachString(text: string): string {
  return text.length < MIN_SLICED_STRING_LENGTH || text.length > MAX_COPIED_LENGTH ? text : ` ${text}`.slice(1);
}
