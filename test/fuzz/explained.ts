/**
 * Decides whether a difference between Shoal and MySQL 8.0 is a known one. Every excuse inspects types, values or error numbers, and has a
 * row in `docs/mysql-edge-cases.md`. An internal error is never excused.
 */

import { type Difference, differences, isInternalError } from './answers.ts';
import type { Evidence } from './evidence.ts';
import { ALTERATION_EXCUSES } from './excuses/alterations.ts';
import { CONVERSION_EXCUSES } from './excuses/conversions.ts';
import type { Case, Excuse } from './excuses/excuse.ts';
import { MESSAGE_EXCUSES } from './excuses/messages.ts';
import { OPERAND_EXCUSES } from './excuses/operands.ts';
import { suspects } from './excuses/suspects.ts';
import { VALUE_EXCUSES } from './excuses/values.ts';

export const EXCUSES: readonly Excuse[] = [
  ...MESSAGE_EXCUSES,
  ...VALUE_EXCUSES,
  ...OPERAND_EXCUSES,
  ...CONVERSION_EXCUSES,
  ...ALTERATION_EXCUSES,
];

/** Returns the kind of a known difference. `tables` holds the definitions of the tables that the statement names. */
export function explanation(
  sql: string,
  difference: Difference,
  tables: string,
  evidence: Evidence = { subexpressions: [], isShrunk: false },
): string | undefined {
  if (isInternalError(difference.ours)) return undefined;
  const found: Case = { ...difference, ...evidence, sql, tables };
  return kindOf(found) ?? kindOfCause(found);
}

function kindOf(found: Case): string | undefined {
  return EXCUSES.find(({ holds }) => holds(found))?.kind;
}

/** A known difference in the value of a subexpression also explains what a shrunk statement computes from it. */
function kindOfCause(found: Case): string | undefined {
  const kinds = suspects({ ...found, aspect: 'rows' }).map(({ ours, theirs }) => {
    const [cause] = differences(ours, theirs, true);
    return cause?.aspect === 'rows' ? kindOf({ ...found, ...cause }) : undefined;
  });
  return kinds.includes(undefined) ? undefined : kinds[0];
}
