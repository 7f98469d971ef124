/** The SQL truth value of an expression: 1, 0, or null for unknown. A string counts as its numeric prefix. */

import type { Datum } from '../types/datum.ts';
import type { Decimal } from '../types/decimal.ts';
import type { FieldType } from '../types/field-type.ts';
import { castTo, conversionNode } from './cast/implicit-cast.ts';
import type { Expression } from './expression.ts';
import { binaryCollation, booleanType } from './result-types.ts';

export type Truth = 0 | 1 | null;

/** Casts any expression to a type class that `truthOf` supports. */
export function asTruthValue(expression: Expression): Expression {
  switch (expression.type.class) {
    case 'int':
    case 'real':
    case 'decimal':
    case 'null':
    case 'time':
      return expression;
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
  if (type.class === 'decimal') {
    return (value) => (value === null ? null : (value as Decimal).coefficient === 0 ? 0 : 1);
  }
  return (value) => (value === null ? null : value === 0 ? 0 : 1);
}
