/** Binds DEFAULT(c) to the constant default of a column. */

import { type ColumnInfo, type Expression, sqlErrors, timestampFromUtc } from '../../../engine/index.ts';
import { type PlanEnvironment, sessionTimeZone } from './bind-context.ts';

/** Throws 1364 if the column has no default, and 3773 if the default is an expression. */
export function columnDefault(column: ColumnInfo | undefined, name: string, environment: PlanEnvironment): Expression {
  if (column?.default.kind === 'value') {
    const { value, utc } = column.default;
    const local = utc ? timestampFromUtc(utc, sessionTimeZone(environment)) : value;
    return { kind: 'constant', value: local, type: column.type };
  }
  if (column?.default.kind === 'expression') throw sqlErrors.defaultOfExpression();
  if (column?.type.nullable === true && column.default.dropped !== true)
    return { kind: 'constant', value: null, type: column.type };
  throw sqlErrors.noDefaultForField(name);
}
