/** ST_Transform, and CAST to the geometry types. */

import { spatialErrors } from '../../errors/spatial-errors.ts';
import { castShape, fromWebMercator, hasStandardRingOrientation, toWebMercator } from '../../geometry/convert.ts';
import { dimensionOf, isWellFormed, mapPositions, SHAPE_KINDS, type ShapeKind } from '../../geometry/shape.ts';
import type { FunctionDefinition } from '../definition.ts';
import {
  checkCoordinateRange,
  defineSpatialFunction,
  encodeGeometry,
  geometryOf,
  geometryType,
  geometryWithSystem,
  kindName,
  requireReferenceSystem,
  sridOf,
} from '../spatial/arguments.ts';

/** WGS 84 and Web Mercator. */
const TRANSFORMABLE_SRIDS: ReadonlySet<number> = new Set([4326, 3857]);

const transform = defineSpatialFunction('st_transform', [2, 2], geometryType, (name, value, target) => {
  const { shape, srid } = geometryWithSystem(name, value);
  const system = requireReferenceSystem(sridOf(name, target));
  if (system.srid === srid) return encodeGeometry(srid, shape);
  if (!TRANSFORMABLE_SRIDS.has(srid)) throw spatialErrors.notTransformed('from', srid);
  if (!TRANSFORMABLE_SRIDS.has(system.srid)) throw spatialErrors.notTransformed('to', system.srid);
  const moved = mapPositions(shape, system.isGeographic ? fromWebMercator : toWebMercator);
  if (!isWellFormed(moved)) throw spatialErrors.invalidData(name);
  checkCoordinateRange(name, moved, system);
  return encodeGeometry(system.srid, moved);
});

const fullGeometryTypeName = (kind: ShapeKind): string => (kind === 'geomcollection' ? 'geometrycollection' : kind);

const castAs = (kind: ShapeKind): FunctionDefinition =>
  defineSpatialFunction(
    `cast as ${fullGeometryTypeName(kind)}`,
    [1, 1],
    { ...geometryType, geometry: { kind } },
    (name, value) => {
      const { shape, srid } = geometryOf(name.replaceAll(' ', '_'), value);
      const made = castShape(shape, kind);
      const kinds = [kindName(shape), fullGeometryTypeName(kind).toUpperCase()] as const;
      if (made === undefined) throw spatialErrors.invalidCast(...kinds);
      if (dimensionOf(shape) < dimensionOf(made) && !hasStandardRingOrientation(made))
        throw spatialErrors.ringDirection(...kinds);
      return encodeGeometry(srid, made);
    },
  );

export const spatialConversionFunctions: readonly FunctionDefinition[] = [transform, ...SHAPE_KINDS.map(castAs)];
