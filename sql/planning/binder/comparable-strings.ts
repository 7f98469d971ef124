/**
 * Refuses to compare a string in a character set that lacks one of its characters, as MySQL does. The collation would
 * otherwise take that character for a question mark, and match rows that have one.
 */

import { type Collation, type Datum, type Expression, findCharset, sqlErrors } from '../../../engine/index.ts';
import type { PlanCheck } from '../../statement/statement-context.ts';

/** Whether a value is unknown until the statement runs. Subqueries have the slots after the statement's parameters. */
export function isComputed(operand: Expression, parameterCount: number): boolean {
  return operand.kind === 'parameter' ? operand.index >= parameterCount : operand.kind !== 'constant';
}

/** Checks a constant at once. For one of the statement's `parameterCount` parameters, it adds a check to `checks`. */
export function requireEncodable(
  operand: Expression,
  collation: Collation,
  mixError: () => Error,
  parameterCount: number,
  checks: Map<string, PlanCheck>,
): void {
  const charset = findCharset(collation.charset);
  const isLossy = (value: Datum | undefined): boolean => typeof value === 'string' && !charset?.canEncode(value);
  if (operand.kind === 'constant' && isLossy(operand.value)) throw mixError();
  if (operand.kind !== 'parameter' || isComputed(operand, parameterCount)) return;
  checks.set(`${operand.index} ${collation.charset}`, ({ evaluation }) => {
    if (!isLossy(evaluation.parameters[operand.index])) return;
    if (operand.origin !== 'marker') throw mixError();
    throw sqlErrors.impossibleStringConversion(operand.type.collation.name, collation.name);
  });
}
