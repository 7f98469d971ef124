/** Recognizes the conditions that hold only if the bounding boxes of two geometries meet. */

import type { Expression } from '../../../engine/index.ts';

/** The assumed fraction of rows that pass such a condition. */
export const SPATIAL_SELECTIVITY = 0.001;

const SPATIAL_RELATION_PATTERN =
  /^(st_|mbr)(contains|within|intersects|covers|coveredby|equals|overlaps|touches|crosses)$/;

export interface SpatialRelation {
  readonly geometries: readonly Expression[];
  /** If the relation is compared with a value, this is the comparison's result for geometries that are apart. */
  readonly holdsApart: Expression | undefined;
}

/** Matches a relation, also in the form `relation = 1`, where the 1 may be a parameter of a cached plan. */
export function spatialRelation(condition: Expression): SpatialRelation | undefined {
  if (condition.kind !== 'call') return undefined;
  const { name, args } = condition;
  if (SPATIAL_RELATION_PATTERN.test(name)) return { geometries: args, holdsApart: undefined };
  const relation =
    name === '=' ? args.find((arg) => arg.kind === 'call' && SPATIAL_RELATION_PATTERN.test(arg.name)) : undefined;
  if (relation?.kind !== 'call' || !args.some(isParameterOrOne)) return undefined;
  const zero: Expression = { kind: 'constant', value: 0, type: relation.type };
  return { geometries: relation.args, holdsApart: { ...condition, args: args.with(args.indexOf(relation), zero) } };
}

function isParameterOrOne(value: Expression): boolean {
  return value.kind === 'parameter' || (value.kind === 'constant' && value.value === 1);
}
