/**
 * Finds the generated columns whose stored values may differ from what their expressions give today. Revision 2 rounds
 * POW correctly, counts the members of a SET's definition in FIND_IN_SET, and keeps all places of a decimal literal.
 */

import type { ColumnInfo } from '../../../engine/index.ts';

export const FUNCTION_REVISION = 2;

const REVISED = /\b(pow|power|find_in_set)\(|\.\d{31}/i;

/** The test is textual, and errs on the side of a revised function. */
export function usesRevisedFunction({ generated }: ColumnInfo): boolean {
  return generated !== undefined && REVISED.test(generated.text);
}

export function mayHaveOutdatedValues(column: ColumnInfo): boolean {
  return usesRevisedFunction(column) && column.generated?.revision !== FUNCTION_REVISION;
}
