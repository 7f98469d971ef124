/** The SQL truth value of an expression: 1, 0, or null for unknown. A string counts as its numeric prefix. */

import { assert } from '../../base/index.ts';
import type { Datum } from '../types/datum.ts';
import type { Decimal } from '../types/decimal.ts';
import type { FieldType } from '../types/field-type.ts';
import { castTo, conversionNode } from './cast/implicit-cast.ts';
import type { Expression } from './expression.ts';
import { binaryCollation, booleanType } from './result-types.ts';

export type Truth = 0 | 1 | null;

const TRUTH_CLASSES: ReadonlySet<FieldType['class']> = new Set(['int', 'real', 'decimal', 'null', 'time']);

/** Returns whether values of the type can be conditions without a conversion. */
export function hasTruthValue(type: FieldType): boolean {
  return TRUTH_CLASSES.has(type.class);
}

/** Casts any expression to a type class that `truthOf` supports. */
export function asTruthValue(expression: Expression): Expression {
  if (hasTruthValue(expression.type)) return expression;
  switch (expression.type.class) {
    case 'enum':
    case 'set':
      return castTo(expression, 'int', binaryCollation);
    case 'json':
      return conversionNode('json truth', expression, booleanType());
    default:
      return castTo(expression, 'real', binaryCollation);
  }
}

/** Returns the truth function for values of a numeric type. */
export function truthOf(type: FieldType): (value: Datum) => Truth {
  assert(hasTruthValue(type), 'a condition has been converted to a number');
  if (type.class === 'decimal') {
    return (value) => (value === null ? null : (value as Decimal).coefficient === 0 ? 0 : 1);
  }
  return (value) => (value === null ? null : value === 0 ? 0 : 1);
}
