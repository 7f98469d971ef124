/** Recognizes the conditions that hold only if the bounding boxes of two geometries meet. */

import type { Expression } from '../../engine/index.ts';

/** The assumed fraction of rows that pass such a condition. */
export const SPATIAL_SHARE = 0.001;

const RELATIONS = /^(st_|mbr)(contains|within|intersects|covers|coveredby|equals|overlaps|touches|crosses)$/;

/** Returns the two geometries of a relation, which may be compared with 1 or TRUE. */
export function relatedGeometries(condition: Expression): readonly [Expression, Expression] | undefined {
  if (condition.kind !== 'call') return undefined;
  const [left, right] = condition.args;
  if (left === undefined || right === undefined) return undefined;
  if (RELATIONS.test(condition.name)) return [left, right];
  if (condition.name !== '=') return undefined;
  return isOne(right) ? relatedGeometries(left) : isOne(left) ? relatedGeometries(right) : undefined;
}

function isOne(expression: Expression): boolean {
  return expression.kind === 'constant' && expression.value === 1;
}
