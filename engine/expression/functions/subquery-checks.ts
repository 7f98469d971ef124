/** Internal functions that raise the errors of a subquery after the optimizer has turned it into a join. */

import { sqlErrors } from '../../errors/sql-errors.ts';
import type { Datum } from '../../types/datum.ts';
import type { FunctionDefinition } from '../definition.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { IMMUTABLE } from '../function-traits.ts';
import { bigintType } from '../result-types.ts';
import { variadicWithNulls } from '../scalar.ts';

/** No table has more rows, and the sum of two such numbers is exact. */
const MAX_LIMIT_VALUE = 2 ** 51;

/** Validates the value of `LIMIT ?`. Throws error 1210 for a non-integer and 1690 for a negative number. */
export function limitValue(value: Datum): number {
  const rows = Number(value ?? 0);
  if (!Number.isInteger(rows)) throw sqlErrors.wrongArguments('EXECUTE');
  if (rows < 0) throw sqlErrors.dataOutOfRange('unsigned integer', 'EXECUTE');
  return rows;
}

/** Throws error 1242 for a scalar subquery with several rows. Under IGNORE it warns, and the subquery's value is NULL. */
export function reportSeveralRows(context: EvaluationContext): null {
  if (!context.ignoreErrors) throw sqlErrors.subqueryNo1Row();
  context.warnError(sqlErrors.subqueryNo1Row());
  return null;
}

function defineRuntimeCheck(
  name: string,
  evaluate: (value: Datum, context: EvaluationContext) => number,
): FunctionDefinition {
  return variadicWithNulls({
    name,
    traits: IMMUTABLE,
    minArgs: 1,
    maxArgs: 1,
    kind: 'any',
    result: bigintType(),
    evaluate: (context, [value]) => evaluate(value ?? null, context),
  });
}

export const subqueryCheckFunctions: readonly FunctionDefinition[] = [
  defineRuntimeCheck('limit value', (value) => Math.min(limitValue(value), MAX_LIMIT_VALUE)),
  defineRuntimeCheck('has one row', (count, context) =>
    Number(count) > 1 ? (reportSeveralRows(context) ?? 0) : Number(count),
  ),
];
