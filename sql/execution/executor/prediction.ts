/** Evaluates expressions ahead of their turn to predict the keys that a statement will use. It leaves no trace. */

import { deriveEvaluation, type EvaluationContext, SqlError } from '../../../engine/index.ts';
import { RowSkipped } from '../../schema/table/table-rules.ts';

/**
 * Returns the predictions for the rows from `from` to `end`, up to the first row that has none or fails. The statement
 * raises that row's error when it reaches the row.
 */
export function evaluateUntilFailure<T>(from: number, end: number, predict: (at: number) => T | undefined): T[] {
  const predictions: T[] = [];
  try {
    for (let at = from; at < end; at++) {
      const prediction = predict(at);
      if (prediction === undefined) break;
      predictions.push(prediction);
    }
  } catch (error) {
    if (!(error instanceof SqlError || error instanceof RowSkipped)) throw error;
  }
  return predictions;
}

/** Returns the result of `evaluate`, or undefined if it warns or throws a SQL error. Neither reaches the client. */
export function tryEvaluate<T>(context: EvaluationContext, evaluate: (silent: EvaluationContext) => T): T | undefined {
  let warnings = 0;
  try {
    const result = evaluate(deriveEvaluation(context, { hear: () => warnings++ }));
    return warnings === 0 ? result : undefined;
  } catch (error) {
    if (error instanceof SqlError) return undefined;
    throw error;
  }
}
