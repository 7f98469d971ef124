/** Finds the name that the user probably meant. */

const MAX_TYPOS = 2;
/** A name needs this many letters for each typo, so that short names do not resemble everything. */
const LETTERS_PER_TYPO = 2;

/** Returns the known name with the smallest edit distance, if it is close. Case and punctuation do not count. */
export function closestName(given: string, known: readonly string[]): string | undefined {
  const letters = (name: string): string => name.toLowerCase().replace(/[^a-z0-9]/g, '');
  const wanted = letters(given);
  for (let edits = 0; edits <= MAX_TYPOS && edits * LETTERS_PER_TYPO < wanted.length; edits++) {
    const found = known.find((name) => isWithinEdits(wanted, letters(name), edits));
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Returns whether the edit distance is at most `edits`. Swapping two adjacent letters is one edit. */
function isWithinEdits(a: string, b: string, edits: number): boolean {
  if (edits < 0) return false;
  if (a === '' || b === '') return a.length + b.length <= edits;
  const [restA, restB] = [a.slice(1), b.slice(1)];
  if (a[0] === b[0]) return isWithinEdits(restA, restB, edits);
  if (a[0] === b[1] && a[1] === b[0] && isWithinEdits(a.slice(2), b.slice(2), edits - 1)) return true;
  return (
    isWithinEdits(restA, b, edits - 1) || isWithinEdits(a, restB, edits - 1) || isWithinEdits(restA, restB, edits - 1)
  );
}
