/**
 * Matches a LIKE pattern under any collation by comparing character classes, without converting or copying the string.
 * It is the greedy algorithm of `wildcards.ts` on code units.
 */

import { isSurrogate } from '../../charset/character-classes.ts';
import type { Collation } from '../../charset/collation.ts';
import { BigramPrefilter } from './pair-filter.ts';
import { ANY_CHARACTER, ANY_SEQUENCE, type Element, isBacktrackingTooMuch } from './wildcards.ts';

const PERCENT_WILDCARD = -1;
const UNDERSCORE_WILDCARD = -2;
const END_OF_PATTERN = -3;
/** A shorter rest of the string is searched without a `BigramPrefilter`. */
const MIN_PREFILTER_LENGTH = 64;

/** The matcher returns undefined for a string on which it backtracks too much. */
export function collationClassLikeMatcher(
  elements: readonly Element[],
  collation: Collation,
): (text: string) => boolean | undefined {
  const { characterClasses: classes } = collation;
  const { known } = classes;
  // A character outside the Basic Multilingual Plane has class 0, and is compared by the collation.
  const wanted = elements.map((element) =>
    element === ANY_SEQUENCE
      ? PERCENT_WILDCARD
      : element === ANY_CHARACTER
        ? UNDERSCORE_WILDCARD
        : classes.of(element.charCodeAt(0)),
  );
  wanted.push(END_OF_PATTERN);

  const fits = (element: number, text: string, at: number): boolean => {
    const own = wanted[element] as number;
    if (own < 0) return own === UNDERSCORE_WILDCARD;
    const found = classes.of(text.charCodeAt(at));
    if (own !== 0 && found !== 0) return own === found;
    return collation.equalCharacters(elements[element] as string, text.slice(at, at + codeUnitCountAt(text, at)));
  };

  const filters: BigramPrefilter[] = [];

  /** Skips the positions at which the element after a `%` is known not to begin a match. */
  const skip = (element: number, text: string, from: number): number => {
    const own = wanted[element] as number;
    let at = from;
    if (text.length - from >= MIN_PREFILTER_LENGTH) {
      filters[element] ??= new BigramPrefilter(classes, wanted, element);
      at = filters[element].nextCandidatePosition(text, from);
    }
    for (; own > 0 && at < text.length; at++) {
      const found = known[text.charCodeAt(at)];
      if (found === own || found === 0) break;
    }
    return at;
  };

  return (text) => {
    let element = 0;
    let returnElement = -1;
    let returnAt = 0;
    for (let at = 0, repeated = 0; at < text.length;) {
      if (wanted[element] === PERCENT_WILDCARD) {
        returnElement = ++element;
        if (wanted[element] === END_OF_PATTERN) return true;
        at = returnAt = skip(element, text, at);
      } else if (fits(element, text, at)) {
        element++;
        at += codeUnitCountAt(text, at);
      } else if (returnElement >= 0) {
        repeated += at - returnAt;
        if (isBacktrackingTooMuch(repeated, text.length)) return undefined;
        element = returnElement;
        at = returnAt = skip(element, text, returnAt + codeUnitCountAt(text, returnAt));
      } else return false;
    }
    return wanted[wanted[element] === PERCENT_WILDCARD ? element + 1 : element] === END_OF_PATTERN;
  };
}

/** Returns the number of code units of the character at `at`. */
function codeUnitCountAt(text: string, at: number): number {
  return isSurrogate(text.charCodeAt(at)) && (text.codePointAt(at) as number) > 0xffff ? 2 : 1;
}
