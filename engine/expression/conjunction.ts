/**
 * Evaluates a conjunction of conditions with short-circuiting on whole batches. Each condition sees only the rows that
 * passed the earlier ones, compacted into a new batch, so that its constant parts are still computed only once.
 */

import type { Batch, Vector } from '../vector/batch.ts';
import { gatherValues, plainVector } from '../vector/row-store.ts';
import { allRows, type CompiledPredicate, compilePredicate, type Selection } from './compile.ts';
import { callOf, type Expression, operandsOf } from './expression.ts';
import { booleanType } from './result-types.ts';

export interface CompiledConjunction extends CompiledPredicate {
  /** The steps of `select` in order, for callers that decode columns only when a step needs them. */
  readonly steps: readonly CompiledPredicate[];
}

/** `conditions` must not be empty. */
export function compileConjunction(conditions: readonly Expression[]): CompiledConjunction {
  const steps = conditions.flatMap((condition) => operandsOf('and', condition)).map(compilePredicate);
  if (steps.length === 1) return { ...steps[0]!, steps };
  if (steps.some((step) => step.sequential)) {
    const whole = compilePredicate(conjunction(conditions));
    return { ...whole, steps: [whole] };
  }
  const columns = [...new Set(steps.flatMap((step) => step.columns))].sort((a, b) => a - b);
  return {
    columns,
    sequential: false,
    steps,
    select: (batch, context) => applyPredicatesInOrder(steps, batch, context),
    test: (row, context) => steps.every((step) => step.test(row, context)),
  };
}

/** Builds a balanced AND tree, so that long lists stay shallow. */
function conjunction(conditions: readonly Expression[]): Expression {
  if (conditions.length === 1) return conditions[0]!;
  const middle = conditions.length >> 1;
  const args = [conjunction(conditions.slice(0, middle)), conjunction(conditions.slice(middle))];
  return callOf('and', args, booleanType());
}

function applyPredicatesInOrder(
  steps: readonly CompiledPredicate[],
  batch: Batch,
  context: Parameters<CompiledPredicate['select']>[1],
): Selection {
  let rows: Selection | undefined;
  for (const step of steps) {
    const input = rows === undefined ? batch : gatherSelectedRows(batch, step.columns, rows);
    const passing = step.select(input, context);
    if (passing.length === 0) return passing;
    if (passing.length < input.length) rows = rows === undefined ? passing : gatherValues(rows, passing);
  }
  return rows ?? allRows(batch.length);
}

/** Gathers `rows` of the wanted columns. The other columns are left unchanged, because the step does not read them. */
function gatherSelectedRows(batch: Batch, wanted: readonly number[], rows: Selection): Batch {
  const columns: Vector[] = batch.columns.slice();
  for (const at of wanted) {
    const { type, values } = columns[at]!;
    columns[at] = plainVector(type, gatherValues(values, rows));
  }
  return { length: rows.length, columns };
}
