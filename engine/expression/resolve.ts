/**
 * Binds a function call by name: checks the argument count, inserts casts and infers the result type. The planner calls
 * this for every operator and function in a statement. `registry.ts` lists the names.
 */

import { sqlErrors } from '../errors/sql-errors.ts';
import { isVector } from './cast/vector-cast.ts';
import { deriveComputedScale } from './computed-scale.ts';
import type { ResolveOptions } from './definition.ts';
import type { Expression } from './expression.ts';
import { overloadForVectors } from './functions/vector.ts';
import { findFunction } from './registry.ts';
import { refuseGeometries } from './spatial/refuse-geometries.ts';

/**
 * Binds a call of `name`, which is lowercase. Operators are named by their symbol, such as '+', '<=>', 'and' or 'is
 * null'.
 *
 * The result need not be a call of that name: BETWEEN becomes two comparisons, and a no-op cast becomes its argument.
 * Throws error 1305 for an unknown function (1046 if there is no default database to search), 1582 for a wrong argument
 * count, 1267 for an illegal mix of collations, and any error of the function itself.
 */
export function resolveFunction(name: string, args: readonly Expression[], options: ResolveOptions): Expression {
  const definition = findFunction(name);
  if (definition === undefined) {
    if (options.database === null) throw sqlErrors.noDb();
    throw sqlErrors.spDoesNotExist('FUNCTION', `${options.database}.${name}`);
  }
  if (args.length < definition.minArgs || args.length > definition.maxArgs) {
    throw sqlErrors.wrongParamcountToNativeFct(name);
  }
  refuseGeometries(name, args);
  const overload = args.some(isVector) ? overloadForVectors(definition) : definition;
  const resolved = overload.resolve(args, options);
  requireExactBytes(resolved, options);
  if (resolved.kind === 'call') for (const arg of resolved.args) requireExactBytes(arg, options);
  return deriveComputedScale(resolved);
}

function requireExactBytes(expression: Expression, { strings }: ResolveOptions): void {
  if (expression.type.class === 'bytes') strings?.requireExact(expression, expression.type.collation);
}
