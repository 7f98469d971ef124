/** The spatial functions of two geometries: topological relations, MBR tests, distances and set operations. */

import { spatialErrors } from '../../errors/spatial-errors.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import {
  EARTH_RADIUS,
  ellipsoidCircle,
  ellipsoidDistance,
  MEAN_RADIUS,
  distance as planeDistance,
  sphereDistance,
} from '../../geometry/measure.ts';
import { type Box, boxOf, dimensionOf, type Position, positionsOf, type Shape } from '../../geometry/shape.ts';
import { alignBoxLongitudes, boxOnSphere, distanceOnSphere, isRelatedOnSphere } from '../../geometry/sphere.ts';
import {
  buffer,
  distanceBetween,
  hausdorffDistance,
  isRelated,
  type Overlay,
  overlay,
  type Relation,
} from '../../geometry/topology.ts';
import type { FunctionDefinition } from '../definition.ts';
import {
  checkCoordinateRange,
  defineSpatialFunction,
  encodeGeometry,
  exceedsHemisphereError,
  geometryPair,
  geometryType,
  geometryWithSystem,
  isGeographic,
  kindName,
  metersPerUnit,
  numberOf,
  numberType,
  requireCartesianGeometry,
  truthType,
} from '../spatial/arguments.ts';

function isEmpty(shape: Shape): boolean {
  return positionsOf(shape).length === 0;
}

function defineRelationFunction(name: string, kind: Relation): FunctionDefinition {
  return defineSpatialFunction(name, [2, 2], truthType, (_name, left, right) => {
    const [a, b] = geometryPair(name, left, right);
    if (isEmpty(a) || isEmpty(b)) return null;
    if (kind === 'touches' && dimensionOf(a) === 0 && dimensionOf(b) === 0) return null;
    if (kind === 'crosses' && (dimensionOf(a) === 2 || dimensionOf(b) === 0)) return null;
    const holds = isGeographic(name, left) ? isRelatedOnSphere(kind, a, b) : isRelated(kind, a, b);
    return requireSupportedResult(name, a, b, holds) ? 1 : 0;
  });
}

/** Throws error 3618 if there is no result, because the shapes are too large. */
function requireSupportedResult<T>(name: string, a: Shape, b: Shape, result: T | undefined): T {
  if (result === undefined) throw exceedsHemisphereError(name, [a, b]);
  return result;
}

/** Returns whether the box `a` lies inside `b` on both axes. */
const within = (a: Box, b: Box): boolean =>
  a.minX >= b.minX && a.maxX <= b.maxX && a.minY >= b.minY && a.maxY <= b.maxY;
const boxesIntersect = (a: Box, b: Box): boolean =>
  a.minX <= b.maxX && b.minX <= a.maxX && a.minY <= b.maxY && b.minY <= a.maxY;
const equal = (a: Box, b: Box): boolean => within(a, b) && within(b, a);
/** Returns whether the interiors of two intervals intersect. The interior of a single point is that point. */
const overlaps = (low1: number, high1: number, low2: number, high2: number): boolean => {
  if (low1 === high1) return low2 === high2 ? low1 === low2 : low1 > low2 && low1 < high2;
  return low2 === high2 ? low2 > low1 && low2 < high1 : Math.max(low1, low2) < Math.min(high1, high2);
};
const interiorsIntersect = (a: Box, b: Box): boolean =>
  overlaps(a.minX, a.maxX, b.minX, b.maxX) && overlaps(a.minY, a.maxY, b.minY, b.maxY);
const boxDimension = ({ minX, minY, maxX, maxY }: Box): number => (maxX > minX ? 1 : 0) + (maxY > minY ? 1 : 0);

function mbrFunction(name: string, check: (left: Box, right: Box) => boolean): FunctionDefinition {
  return defineSpatialFunction(name, [2, 2], truthType, (_name, left, right) => {
    const onSphere = isGeographic(name, left);
    const [a, b] = geometryPair(name, left, right).map(onSphere ? boxOnSphere : boxOf);
    if (a === undefined || b === undefined) return null;
    return (onSphere ? check(...alignBoxLongitudes(a, b)) : check(a, b)) ? 1 : 0;
  });
}

function defineOverlayFunction(name: string, kind: Overlay): FunctionDefinition {
  return defineSpatialFunction(name, [2, 2], geometryType, (_name, left, right) => {
    const [a, b] = geometryPair(name, left, right);
    const { srid } = requireCartesianGeometry(name, left);
    return encodeGeometry(srid, overlay(kind, a, b));
  });
}

const pointPositionsOf = (shape: Shape): readonly Position[] | undefined =>
  shape.kind === 'point' || shape.kind === 'multipoint' ? positionsOf(shape) : undefined;

function minimumDistance(
  left: readonly Position[],
  right: readonly Position[],
  distance: (a: Position, b: Position) => number,
) {
  let least = Number.POSITIVE_INFINITY;
  for (const a of left) for (const b of right) least = Math.min(least, distance(a, b));
  return least;
}

const distance = defineSpatialFunction('st_distance', [2, 3], numberType, (name, left, right, unit) => {
  const [a, b] = geometryPair(name, left, right);
  if (isEmpty(a) || isEmpty(b)) return null;
  const known = geometryWithSystem(name, left);
  const metres = metersPerUnit(name, known, unit);
  if (!known.system.isGeographic) return distanceBetween(a, b) / metres;
  const [from, to] = [pointPositionsOf(a), pointPositionsOf(b)];
  if (from === undefined || to === undefined)
    return requireSupportedResult(name, a, b, distanceOnSphere(a, b)) / metres;
  return minimumDistance(from, to, ellipsoidDistance) / metres;
});

const distanceSphereFunction = defineSpatialFunction(
  'st_distance_sphere',
  [2, 3],
  numberType,
  (name, left, right, radius) => {
    const [a, b] = geometryPair(name, left, right);
    const [from, to] = [pointPositionsOf(a), pointPositionsOf(b)];
    if (from === undefined || to === undefined)
      throw spatialErrors.notForCartesian(name, `${kindName(a)}, ${kindName(b)}`);
    const { system } = geometryWithSystem(name, left);
    const usual = system.isGeographic ? MEAN_RADIUS : EARTH_RADIUS;
    const size = radius === undefined ? usual : numberOf(radius);
    for (const shape of [a, b]) checkCoordinateRange(name, shape, { ...system, isGeographic: true });
    if (!(size > 0)) throw spatialErrors.radius(name);
    return minimumDistance(from, to, (x, y) => sphereDistance(x, y, size));
  },
);

/** Returns the discrete Fréchet distance between two lines. */
function frechet(a: readonly Position[], b: readonly Position[], between: typeof planeDistance): number {
  let last: number[] = [];
  for (const [i, from] of a.entries()) {
    const next: number[] = [];
    for (const [j, to] of b.entries()) {
      const before = Math.min(last[j] ?? Infinity, next[j - 1] ?? Infinity, last[j - 1] ?? Infinity);
      next.push(Math.max(between(from, to), i + j === 0 ? 0 : before));
    }
    last = next;
  }
  return last.at(-1) ?? 0;
}

export const spatialRelationFunctions: readonly FunctionDefinition[] = [
  defineRelationFunction('st_contains', 'contains'),
  defineRelationFunction('st_within', 'within'),
  defineRelationFunction('st_intersects', 'intersects'),
  defineRelationFunction('st_disjoint', 'disjoint'),
  defineRelationFunction('st_equals', 'equals'),
  defineRelationFunction('st_touches', 'touches'),
  defineRelationFunction('st_crosses', 'crosses'),
  defineRelationFunction('st_overlaps', 'overlaps'),
  mbrFunction('mbrcontains', (a, b) => within(b, a) && interiorsIntersect(a, b)),
  mbrFunction('mbrwithin', (a, b) => within(a, b) && interiorsIntersect(a, b)),
  mbrFunction('mbrcovers', (a, b) => within(b, a)),
  mbrFunction('mbrcoveredby', within),
  mbrFunction('mbrequals', equal),
  mbrFunction('mbrintersects', boxesIntersect),
  mbrFunction('mbrdisjoint', (a, b) => !boxesIntersect(a, b)),
  mbrFunction('mbrtouches', (a, b) => boxesIntersect(a, b) && !interiorsIntersect(a, b) && !equal(a, b)),
  mbrFunction(
    'mbroverlaps',
    (a, b) => interiorsIntersect(a, b) && boxDimension(a) === boxDimension(b) && !within(a, b) && !within(b, a),
  ),
  defineOverlayFunction('st_union', 'union'),
  defineOverlayFunction('st_intersection', 'intersection'),
  defineOverlayFunction('st_difference', 'difference'),
  defineOverlayFunction('st_symdifference', 'symdifference'),
  defineSpatialFunction('st_buffer', [2, 5], geometryType, (name, value, amount) => {
    const { shape, srid, system } = geometryWithSystem(name, value);
    if (system.isGeographic && shape.kind !== 'point') throw spatialErrors.notForGeographic(name, kindName(shape));
    const size = numberOf(amount);
    if (Number.isNaN(size) || (size < 0 && dimensionOf(shape) < 2)) throw sqlErrors.wrongArguments(name);
    if (size === 0) return encodeGeometry(srid, shape);
    return encodeGeometry(
      srid,
      system.isGeographic && shape.kind === 'point' ? ellipsoidCircle(shape.at, size) : buffer(shape, size),
    );
  }),
  distance,
  distanceSphereFunction,
  defineSpatialFunction('st_hausdorffdistance', [2, 2], numberType, (name, left, right) => {
    const [a, b] = geometryPair(name, left, right);
    if (isEmpty(a) || isEmpty(b)) return null;
    if (!isGeographic(name, left)) return hausdorffDistance(a, b);
    const to = positionsOf(b);
    return positionsOf(a).reduce((most, at) => Math.max(most, minimumDistance([at], to, ellipsoidDistance)), 0);
  }),
  defineSpatialFunction('st_frechetdistance', [2, 2], numberType, (name, left, right) => {
    const [a, b] = geometryPair(name, left, right);
    if (a.kind !== 'linestring' || b.kind !== 'linestring')
      throw spatialErrors.notForCartesian(name, `${kindName(a)}, ${kindName(b)}`);
    return frechet(a.points, b.points, isGeographic(name, left) ? ellipsoidDistance : planeDistance);
  }),
];
