/** An expression that converts a value as a column would store it, for virtual columns that are computed on reading. */

import { memoized } from '../../../base/index.ts';
import type { FieldType } from '../../types/field-type.ts';
import { type Converter, castDefinition } from '../cast/cast.ts';
import { deriveEvaluation } from '../derived-evaluation.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { callOf, type Expression } from '../expression.ts';
import { columnAssigner } from './assign.ts';

const FUNCTION_NAME = 'column value';

export function asColumnValue(value: Expression, type: FieldType): Expression {
  return value.type.name === 'date' && type.name === 'date' ? value : callOf(FUNCTION_NAME, [value], type);
}

const lenientContexts = new WeakMap<EvaluationContext, EvaluationContext>();

function lenientContextOf(context: EvaluationContext): EvaluationContext {
  return deriveEvaluation(context, { sqlMode: { ...context.sqlMode, strict: false }, hear: () => undefined });
}

/** The row has already been accepted, so a value that does not fit is adjusted without a warning. */
export const columnValueFunction = castDefinition(FUNCTION_NAME, ({ args, type }): Converter => {
  const assign = columnAssigner(args[0]!.type, { name: '', type });
  return (context, value) => assign(memoized(lenientContexts, context, lenientContextOf), value, 1);
});
