/**
 * Validates the recursive part of a common table expression. It sees only the rows of the previous iteration, so
 * constructs that need all rows are rejected.
 */

import { sqlErrors } from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { nodesOfKind } from '../../../parser/index.ts';
import { aggregateCalls } from './ast-walk.ts';

/** Counts the references to the table in an AST. */
export function countCteReferences(node: unknown, name: string): number {
  return nodesOfKind(node, 'table').filter((table) => isTableNamed(table, name)).length;
}

function isTableNamed({ table }: ast.BaseTable, name: string): boolean {
  return table.schema === undefined && table.name.name === name;
}

/** Throws 3575, 3576 and 3577. */
export function checkRecursiveStep(step: ast.QueryBody, name: string): void {
  if (step.kind === 'query') checkRecursiveStep(step.body, name);
  if (step.kind !== 'select') return;
  const mentions = countCteReferences(step, name);
  if (mentions === 0) return;
  const places = step.from.flatMap((reference) => cteJoinPositions(reference, name, false));
  if (mentions > 1 || places.length === 0) throw sqlErrors.cteRecursiveRequiresSingleReference(name);
  const aggregates = aggregateCalls(step.items).length > 0;
  if (aggregates || step.groupBy !== undefined || step.qualify !== undefined)
    throw sqlErrors.cteRecursiveForbidsAggregation(name);
  if (places.includes('optional')) throw sqlErrors.cteRecursiveForbiddenJoinOrder(name);
}

/** Lists the direct references to the table in FROM. `optional` means the NULL-extended side of an outer join. */
function cteJoinPositions(
  reference: ast.TableReference,
  name: string,
  isOptional: boolean,
): ('optional' | 'required')[] {
  if (reference.kind === 'table') return isTableNamed(reference, name) ? [isOptional ? 'optional' : 'required'] : [];
  if (reference.kind !== 'join') return [];
  return [
    ...cteJoinPositions(reference.left, name, isOptional || reference.type === 'right' || reference.type === 'full'),
    ...cteJoinPositions(reference.right, name, isOptional || reference.type === 'left' || reference.type === 'full'),
  ];
}
