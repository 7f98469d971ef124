/** ST_Transform, and CAST to the geometry types. */

import { spatialErrors } from '../../errors/spatial-errors.ts';
import { asKind, fromWebMercator, hasRightRings, toWebMercator } from '../../geometry/convert.ts';
import { dimensionOf, isWhole, mapPositions, SHAPE_KINDS, type ShapeKind } from '../../geometry/shape.ts';
import type { FunctionDefinition } from '../definition.ts';
import {
  bytesOf,
  checkDegrees,
  geometryOf,
  geometryType,
  kindName,
  knownGeometry,
  spatial,
  sridOf,
  systemOf,
} from '../spatial/arguments.ts';

const transform = spatial('st_transform', [2, 2], geometryType, (name, value, target) => {
  const { shape, srid } = knownGeometry(name, value);
  const system = systemOf(sridOf(name, target));
  if (system.srid === srid) return bytesOf(srid, shape);
  if (srid === 0 || system.srid === 0) throw spatialErrors.notTransformed(srid === 0 ? 'from' : 'to');
  const moved = mapPositions(shape, system.isGeographic ? fromWebMercator : toWebMercator);
  if (!isWhole(moved)) throw spatialErrors.invalidData(name);
  checkDegrees(name, moved, system);
  return bytesOf(system.srid, moved);
});

const longName = (kind: ShapeKind): string => (kind === 'geomcollection' ? 'geometrycollection' : kind);

const castAs = (kind: ShapeKind): FunctionDefinition =>
  spatial(`cast as ${longName(kind)}`, [1, 1], { ...geometryType, geometry: { kind } }, (name, value) => {
    const { shape, srid } = geometryOf(name.replaceAll(' ', '_'), value);
    const made = asKind(shape, kind);
    const kinds = [kindName(shape), longName(kind).toUpperCase()] as const;
    if (made === undefined) throw spatialErrors.invalidCast(...kinds);
    if (dimensionOf(shape) < dimensionOf(made) && !hasRightRings(made)) throw spatialErrors.ringDirection(...kinds);
    return bytesOf(srid, made);
  });

export const spatialConversionFunctions: readonly FunctionDefinition[] = [transform, ...SHAPE_KINDS.map(castAs)];
