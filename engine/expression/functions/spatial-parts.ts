/** The spatial functions of one geometry: coordinates, components, measurements and derived shapes. */

import { spatialErrors } from '../../errors/spatial-errors.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import { areaOf, centroidOf, ellipsoidArea, ellipsoidDistance, lengthOf } from '../../geometry/measure.ts';
import {
  boxOf,
  dimensionOf,
  mapPositions,
  type Position,
  positionsOf,
  type Shape,
  shapeOfBox,
  swapAxes,
} from '../../geometry/shape.ts';
import { projectOntoPlane } from '../../geometry/sphere.ts';
import { convexHull, isSimple, isValid, simplify } from '../../geometry/topology.ts';
import type { NonNullDatum } from '../../types/datum.ts';
import type { FieldType } from '../../types/field-type.ts';
import type { FunctionDefinition } from '../definition.ts';
import {
  checkCoordinateRange,
  countType,
  defineSpatialFunction,
  encodeGeometry,
  exceedsHemisphereError,
  geometryOf,
  geometryType,
  geometryWithSystem,
  isGeographic,
  kindName,
  metersPerUnit,
  numberOf,
  numberType,
  pointType,
  requireCartesianGeometry,
  requireReferenceSystem,
  requireShapeKind,
  spatialTextType,
  sridOf,
  truthType,
} from '../spatial/arguments.ts';

/**
 * Defines ST_X or a similar function, which returns a coordinate or, with a second argument, a point with that
 * coordinate replaced. For ST_X and ST_Y, `axis` follows the axis order of the reference system.
 */
function defineCoordinateAccessor(name: string, axis: 0 | 1, isGeographic: boolean): FunctionDefinition {
  const define = (result: typeof geometryType): FunctionDefinition =>
    defineSpatialFunction(name, [1, 2], result, (_name, value, next) => {
      const geometry = geometryWithSystem(name, value);
      const { at } = requireShapeKind(name, geometry, 'point');
      const { system, srid } = geometry;
      if (isGeographic && !system.isGeographic) throw spatialErrors.onlyGeographic(name, srid);
      const index = isGeographic ? axis : system.isSwapped ? 1 - axis : axis;
      if (next === undefined) return at[index] as number;
      const changed: Position = index === 0 ? [numberOf(next), at[1]] : [at[0], numberOf(next)];
      const shape: Shape = { kind: 'point', at: changed };
      checkCoordinateRange(name, shape, system);
      return encodeGeometry(srid, shape);
    });
  const reads = define(numberType);
  const writes = define(geometryType);
  return { ...reads, resolve: (args, options) => (args.length === 2 ? writes : reads).resolve(args, options) };
}

const srid: FunctionDefinition = (() => {
  const reads = defineSpatialFunction('st_srid', [1, 2], countType, (name, value, next) => {
    const geometry = geometryOf(name, value);
    if (next === undefined) return geometry.srid;
    const id = sridOf(name, next);
    checkCoordinateRange(name, geometry.shape, requireReferenceSystem(id), true);
    return encodeGeometry(id, geometry.shape);
  });
  const writes = defineSpatialFunction('st_srid', [2, 2], geometryType, () => null);
  return { ...reads, resolve: (args, options) => (args.length === 2 ? writes : reads).resolve(args, options) };
})();

/** Defines a function that returns a component of a geometry, or NULL if it has none. A second argument is its number. */
function defineComponentAccessor(
  name: string,
  count: 1 | 2,
  componentOf: (shape: Shape, number: number) => Shape | undefined,
): FunctionDefinition {
  return defineSpatialFunction(name, [count, count], geometryType, (_name, value, number) => {
    const geometry = geometryOf(name, value);
    const component = componentOf(geometry.shape, numberOf(number));
    return component === undefined ? null : encodeGeometry(geometry.srid, component);
  });
}

function pointOfLine(shape: Shape, pick: (points: readonly Position[]) => Position | undefined): Shape | undefined {
  const at = shape.kind === 'linestring' ? pick(shape.points) : undefined;
  return at && { kind: 'point', at };
}

function ringOf(shape: Shape, index: number): Shape | undefined {
  const points = shape.kind === 'polygon' ? shape.rings[index] : undefined;
  return points && { kind: 'linestring', points };
}

const partsOf = (shape: Shape): readonly Shape[] | undefined => ('parts' in shape ? shape.parts : undefined);

/** The function returns NULL for a geometry type that it does not apply to. */
const defineCountFunction = (
  name: string,
  body: (shape: Shape) => number | undefined,
  type: FieldType = countType,
): FunctionDefinition =>
  defineSpatialFunction(name, [1, 1], type, (_name, value) => body(geometryOf(name, value).shape) ?? null);

const isClosedLine = (points: readonly Position[]): boolean => {
  const [first, last] = [points[0], points.at(-1)];
  return first?.[0] === last?.[0] && first?.[1] === last?.[1];
};

function isClosed(shape: Shape): number | undefined {
  if (shape.kind === 'linestring') return isClosedLine(shape.points) ? 1 : 0;
  if (shape.kind !== 'multilinestring') return undefined;
  return shape.parts.every((part) => isClosed(part) === 1) ? 1 : 0;
}

/** Returns a shape in the plane that has the topology of the geometry. */
function projectToPlane(name: string, value: NonNullDatum): Shape {
  const { shape } = geometryOf(name, value);
  if (!isGeographic(name, value) || dimensionOf(shape) <= 0) return shape;
  const [flat] = projectOntoPlane([shape]) ?? [];
  if (flat === undefined) throw exceedsHemisphereError(name, [shape]);
  return flat;
}

/** A line is valid wherever its edges run, so only areas need to be projected. */
function isValidGeometry(name: string, value: NonNullDatum): boolean {
  const { shape } = geometryOf(name, value);
  return isValid(dimensionOf(shape) < 2 ? shape : projectToPlane(name, value));
}

function totalLineLength(shape: Shape, isGeographic: boolean): number | undefined {
  if (shape.kind === 'linestring') return lengthOf(shape.points, isGeographic ? ellipsoidDistance : undefined);
  if (shape.kind !== 'multilinestring') return undefined;
  return shape.parts.reduce((length, part) => length + (totalLineLength(part, isGeographic) ?? 0), 0);
}

/** Returns the point at `distance` along a line. */
function pointAtDistance(points: readonly Position[], distance: number): Position {
  let left = distance;
  for (let i = 1; i < points.length; i++) {
    const [from, to] = [points[i - 1] as Position, points[i] as Position];
    const length = lengthOf([from, to]);
    if (left <= length && length > 0) {
      const share = left / length;
      return [from[0] + (to[0] - from[0]) * share, from[1] + (to[1] - from[1]) * share];
    }
    left -= length;
  }
  return points.at(-1) as Position;
}

const defineInterpolation = (name: string, isShare: boolean): FunctionDefinition =>
  defineSpatialFunction(name, [2, 2], geometryType, (_name, value, amount) => {
    const geometry = requireCartesianGeometry(name, value);
    const { points } = requireShapeKind(name, geometry, 'linestring');
    const length = lengthOf(points);
    const distance = isShare ? numberOf(amount) * length : numberOf(amount);
    if (!(distance >= 0 && distance <= length)) throw sqlErrors.dataOutOfRange('Distance', name);
    return encodeGeometry(geometry.srid, { kind: 'point', at: pointAtDistance(points, distance) });
  });

/** The limit on interpolated points times line vertices. More would block the event loop for too long. */
const MAX_INTERPOLATED_POINTS = 1_000_000;

const lineInterpolatePoints = defineSpatialFunction(
  'st_lineinterpolatepoints',
  [2, 2],
  geometryType,
  (name, value, amount) => {
    const geometry = requireCartesianGeometry(name, value);
    const { points } = requireShapeKind(name, geometry, 'linestring');
    const share = numberOf(amount);
    const count = share === 0 ? 1 : Math.floor(1 / share);
    if (!(share >= 0 && share <= 1) || count * points.length > MAX_INTERPOLATED_POINTS)
      throw sqlErrors.dataOutOfRange('Distance', name);
    const step = share * lengthOf(points);
    const parts = Array.from(
      { length: count },
      (_, at): Shape => ({ kind: 'point', at: pointAtDistance(points, (at + 1) * step) }),
    );
    return encodeGeometry(geometry.srid, { kind: 'multipoint', parts });
  },
);

export const spatialPartFunctions: readonly FunctionDefinition[] = [
  defineCoordinateAccessor('st_x', 0, false),
  defineCoordinateAccessor('st_y', 1, false),
  defineCoordinateAccessor('st_longitude', 0, true),
  defineCoordinateAccessor('st_latitude', 1, true),
  srid,
  defineSpatialFunction('st_geometrytype', [1, 1], spatialTextType(20), (name, value) =>
    kindName(geometryOf(name, value).shape),
  ),
  defineCountFunction('st_dimension', (shape) => {
    const dimension = dimensionOf(shape);
    return dimension < 0 ? undefined : dimension;
  }),
  defineCountFunction('st_isempty', (shape) => (positionsOf(shape).length === 0 ? 1 : 0), truthType),
  defineCountFunction('st_isclosed', isClosed, truthType),
  defineSpatialFunction('st_issimple', [1, 1], truthType, (name, value) =>
    isSimple(projectToPlane(name, value)) ? 1 : 0,
  ),
  defineSpatialFunction('st_isvalid', [1, 1], truthType, (name, value) => (isValidGeometry(name, value) ? 1 : 0)),
  defineSpatialFunction('st_validate', [1, 1], geometryType, (name, value) => {
    const { shape, srid: id } = geometryOf(name, value);
    return isValidGeometry(name, value) ? encodeGeometry(id, shape) : null;
  }),
  defineCountFunction('st_numpoints', (shape) => (shape.kind === 'linestring' ? shape.points.length : undefined)),
  defineComponentAccessor('st_pointn', 2, (shape, number) => pointOfLine(shape, (points) => points[number - 1])),
  defineComponentAccessor('st_startpoint', 1, (shape) => pointOfLine(shape, (points) => points[0])),
  defineComponentAccessor('st_endpoint', 1, (shape) => pointOfLine(shape, (points) => points.at(-1))),
  defineCountFunction('st_numgeometries', (shape) => partsOf(shape)?.length),
  defineComponentAccessor('st_geometryn', 2, (shape, number) => partsOf(shape)?.[number - 1]),
  ...['st_numinteriorrings', 'st_numinteriorring'].map((name) =>
    defineCountFunction(name, (shape) => (shape.kind === 'polygon' ? shape.rings.length - 1 : undefined)),
  ),
  defineComponentAccessor('st_exteriorring', 1, (shape) => ringOf(shape, 0)),
  defineComponentAccessor('st_interiorringn', 2, (shape, number) => (number > 0 ? ringOf(shape, number) : undefined)),
  defineSpatialFunction('st_area', [1, 1], numberType, (name, value) => {
    const { shape, system } = geometryWithSystem(name, value);
    if (shape.kind === 'geomcollection' && shape.parts.length === 0) return 0;
    if (shape.kind !== 'polygon' && shape.kind !== 'multipolygon')
      throw spatialErrors.unexpectedType('POLYGON/MULTIPOLYGON', kindName(shape), name);
    return areaOf(shape, system.isGeographic ? ellipsoidArea : undefined);
  }),
  defineSpatialFunction('st_length', [1, 2], numberType, (name, value, unit) => {
    const geometry = geometryWithSystem(name, value);
    const length = totalLineLength(geometry.shape, geometry.system.isGeographic);
    return length === undefined ? null : length / metersPerUnit(name, geometry, unit);
  }),
  defineSpatialFunction('st_centroid', [1, 1], pointType, (name, value) => {
    const { shape, srid: id } = requireCartesianGeometry(name, value);
    const at = centroidOf(shape);
    return at === undefined ? null : encodeGeometry(id, { kind: 'point', at });
  }),
  defineSpatialFunction('st_envelope', [1, 1], geometryType, (name, value) => {
    const { shape, srid: id } = requireCartesianGeometry(name, value);
    const box = boxOf(shape);
    return encodeGeometry(id, box === undefined ? shape : shapeOfBox(box));
  }),
  defineSpatialFunction('st_makeenvelope', [2, 2], geometryType, (name, left, right) => {
    const [a, b] = [requireCartesianGeometry(name, left), requireCartesianGeometry(name, right)];
    if (a.srid !== b.srid) throw spatialErrors.differentSrids(name, a.srid, b.srid);
    const points = [a, b].map((geometry) => requireShapeKind(name, geometry, 'point').at);
    return encodeGeometry(
      a.srid,
      shapeOfBox(boxOf({ kind: 'linestring', points }) as NonNullable<ReturnType<typeof boxOf>>),
    );
  }),
  defineSpatialFunction('st_convexhull', [1, 1], geometryType, (name, value) => {
    const { shape, srid: id } = requireCartesianGeometry(name, value);
    return positionsOf(shape).length === 0 ? null : encodeGeometry(id, convexHull(shape));
  }),
  defineSpatialFunction('st_simplify', [2, 2], geometryType, (name, value, distance) => {
    const { shape, srid: id } = requireCartesianGeometry(name, value);
    if (!(numberOf(distance) > 0)) throw sqlErrors.wrongArguments(name);
    return encodeGeometry(id, simplify(shape, numberOf(distance)));
  }),
  defineSpatialFunction('st_swapxy', [1, 1], geometryType, (name, value) => {
    const { shape, srid: id } = geometryOf(name, value);
    return encodeGeometry(id, mapPositions(shape, swapAxes));
  }),
  defineInterpolation('st_lineinterpolatepoint', true),
  lineInterpolatePoints,
  defineInterpolation('st_pointatdistance', false),
];
