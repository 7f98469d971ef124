/**
 * Helpers for the spatial functions: decoding and encoding geometry arguments, SRIDs, options, and `spatial`, which
 * defines a function.
 */

import { spatialErrors } from '../../errors/spatial-errors.ts';
import { SqlError } from '../../errors/sql-error.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import { findReferenceSystem, type ReferenceSystem } from '../../geometry/reference-systems.ts';
import {
  type Geometry,
  mapPositions,
  positionsOf,
  type Shape,
  type ShapeKind,
  swapAxes,
} from '../../geometry/shape.ts';
import { LENGTH_UNITS } from '../../geometry/units.ts';
import { readGeometry, writeGeometry } from '../../geometry/wkb.ts';
import type { Datum, NonNullDatum } from '../../types/datum.ts';
import type { FieldType } from '../../types/field-type.ts';
import type { FunctionDefinition, ResultTypeRule } from '../definition.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { IMMUTABLE } from '../function-traits.ts';
import { bigintType, booleanType, bytesType, doubleType, stringType, UNKNOWN_LENGTH } from '../result-types.ts';
import { variadic } from '../scalar.ts';

export const geometryType: FieldType = { ...bytesType(UNKNOWN_LENGTH), nullable: true, geometry: { kind: 'geometry' } };
export const pointType: FieldType = { ...geometryType, geometry: { kind: 'point' } };
export const numberType: FieldType = { ...doubleType(), nullable: true };
export const countType: FieldType = { ...bigintType(false, 10), nullable: true };
export const truthType: FieldType = { ...booleanType(), nullable: true };

/**
 * The point counts from which a function counts as a long call. JSTS then takes about 100 ms, and its cost grows faster
 * than linearly.
 */
const SLOW_CALL_POINT_THRESHOLDS: readonly (readonly [RegExp, number])[] = [
  [/^st_(?:buffer|union|intersection|(?:sym)?difference)$/, 256],
  [/^st_(?:contains|within|intersects|disjoint|equals|touches|crosses|overlaps|\w*distance\w*)$/, 2048],
  [/^st_(?:issimple|isvalid|validate|convexhull|simplify)$/, 2048],
];
const POINT_BYTES = 16;

function bytesOfGeometries(values: readonly NonNullDatum[]): number {
  let bytes = 0;
  for (const value of values) if (value instanceof Uint8Array) bytes += value.length;
  return bytes;
}

/**
 * Defines a spatial function, which returns NULL if any argument is NULL. The body receives the function's name for
 * error messages.
 */
export function defineSpatialFunction(
  name: string,
  [minArgs, maxArgs]: readonly [number, number],
  result: ResultTypeRule,
  body: (name: string, ...values: NonNullDatum[]) => Datum,
  kind: 'any' | 'real' = 'any',
): FunctionDefinition {
  const manyPoints = SLOW_CALL_POINT_THRESHOLDS.find(([names]) => names.test(name))?.[1];
  const evaluate = (context: EvaluationContext, values: NonNullDatum[]): Datum => {
    if (manyPoints !== undefined && bytesOfGeometries(values) > manyPoints * POINT_BYTES) context.beforeLongCall?.();
    try {
      return body(name, ...values);
    } catch (error) {
      // JSTS may throw on self-intersecting shapes.
      throw error instanceof SqlError ? error : spatialErrors.invalidData(name);
    }
  };
  return variadic({ traits: IMMUTABLE, name, minArgs, maxArgs, kind, result, evaluate });
}

/** The result rule of a function that returns text. */
export function spatialTextType(length: number): ResultTypeRule {
  return ({ options }) => stringType(length, options.collationConnection);
}

/** Reads a numeric argument. Throws error 1292 for a string that is no number. */
export function numberOf(value: NonNullDatum | undefined): number {
  const given = value instanceof Uint8Array ? textOf(value) : value;
  const number = Number(given);
  if (typeof given === 'string' && !Number.isFinite(number)) throw sqlErrors.truncatedWrongValue('DOUBLE', given);
  return number;
}

/** The offset of the byte order flag, after the SRID. */
const BYTE_ORDER_OFFSET = 4;
/** The size of an empty geometry collection. */
const MIN_GEOMETRY_BYTES = 13;

/** Decodes a geometry argument. Throws error 3037 for any value that is not one. */
export function geometryOf(name: string, value: NonNullDatum | undefined): Geometry {
  const geometry = value instanceof Uint8Array ? readGeometry(value) : undefined;
  if (value instanceof Uint8Array && value.length >= MIN_GEOMETRY_BYTES && value[BYTE_ORDER_OFFSET] === 0)
    throw spatialErrors.notLittleEndian();
  if (geometry === undefined) throw spatialErrors.invalidData(name);
  return geometry;
}

export function requireReferenceSystem(srid: number): ReferenceSystem {
  const system = findReferenceSystem(srid);
  if (system === undefined) throw spatialErrors.srsNotFound(srid);
  return system;
}

/** Decodes a geometry, and throws if its reference system is unknown. */
export function geometryWithSystem(
  name: string,
  value: NonNullDatum | undefined,
): Geometry & { readonly system: ReferenceSystem } {
  const geometry = geometryOf(name, value);
  return { ...geometry, system: requireReferenceSystem(geometry.srid) };
}

/** Decodes two geometries. Throws error 3033 if their SRIDs differ. */
export function geometryPair(
  name: string,
  left: NonNullDatum | undefined,
  right: NonNullDatum | undefined,
): readonly [Shape, Shape] {
  const [a, b] = [geometryOf(name, left), geometryOf(name, right)];
  if (a.srid !== b.srid) throw spatialErrors.differentSrids(name, a.srid, b.srid);
  return [a.shape, b.shape];
}

/** Decodes a geometry for a function that supports only Cartesian systems. Throws error 3618 for a geographic one. */
export function requireCartesianGeometry(name: string, value: NonNullDatum | undefined): Geometry {
  const geometry = geometryWithSystem(name, value);
  if (geometry.system.isGeographic) throw spatialErrors.notForGeographic(name, kindName(geometry.shape));
  return geometry;
}

/** Returns whether a well-formed geometry has geographic coordinates. It reads only the SRID. */
export function isGeographic(name: string, value: NonNullDatum | undefined): boolean {
  if (!(value instanceof Uint8Array) || value.length < MIN_GEOMETRY_BYTES) throw spatialErrors.invalidData(name);
  return findReferenceSystem(new DataView(value.buffer, value.byteOffset).getUint32(0, true))?.isGeographic === true;
}

/** Returns error 3618 for geographic shapes that are too large for `sphere.ts`. */
export function exceedsHemisphereError(name: string, shapes: readonly Shape[]): SqlError {
  return spatialErrors.notForGeographic(name, `${shapes.map(kindName).join(', ')} beyond one hemisphere`);
}

export function requireShapeKind<K extends ShapeKind>(
  name: string,
  geometry: Geometry,
  kind: K,
): Extract<Shape, { readonly kind: K }> {
  const { shape } = geometry;
  if (shape.kind !== kind) throw spatialErrors.unexpectedType(kindName(kind), kindName(shape), name);
  return shape as Extract<Shape, { readonly kind: K }>;
}

export function kindName(shape: Shape | ShapeKind): string {
  return (typeof shape === 'string' ? shape : shape.kind).toUpperCase();
}

export function encodeGeometry(srid: number, shape: Shape): Uint8Array {
  return writeGeometry({ srid, shape });
}

export function textOf(value: NonNullDatum): string {
  return value instanceof Uint8Array ? Buffer.from(value).toString('latin1') : String(value);
}

/** Returns the length of a unit in meters, or 1 if none is given. Throws error 3882 or 3902. */
export function metersPerUnit(name: string, { srid }: Geometry, unit: NonNullDatum | undefined): number {
  if (unit === undefined) return 1;
  const text = textOf(unit);
  if (srid === 0) throw spatialErrors.noLengthUnit(name, text);
  for (const [known, metres] of LENGTH_UNITS) if (known.toLowerCase() === text.toLowerCase()) return metres;
  throw spatialErrors.unitNotFound(text);
}

const MAX_SRID = 4_294_967_295;

export function sridOf(name: string, value: NonNullDatum | undefined): number {
  const srid = value === undefined ? 0 : numberOf(value);
  if (!(srid >= 0 && srid <= MAX_SRID)) throw sqlErrors.dataOutOfRange('SRID', name);
  return Math.round(srid);
}

/**
 * Returns whether the latitude comes first, according to the reference system and the `axis-order` option. Throws
 * errors 3558 to 3560.
 */
export function isAxisOrderSwapped(name: string, system: ReferenceSystem, options: NonNullDatum | undefined): boolean {
  let order = 'srid-defined';
  const text = options === undefined ? '' : textOf(options);
  for (const option of text.trim() === '' ? [] : text.split(',')) {
    const [, key, value] = /^\s*([a-z-]+)\s*=\s*([a-z-]+)\s*$/i.exec(option) ?? [];
    if (key === undefined || value === undefined) throw spatialErrors.invalidOptions(text, name);
    if (key.toLowerCase() !== 'axis-order') throw spatialErrors.invalidOptionKey(key, name);
    order = value.toLowerCase();
    if (!['lat-long', 'long-lat', 'srid-defined'].includes(order))
      throw spatialErrors.invalidOptionValue(value, key, name);
  }
  if (!system.isGeographic) return false;
  return order === 'srid-defined' ? system.isSwapped : order === 'lat-long';
}

export function withAxisOrder(shape: Shape, isSwappedOrder: boolean): Shape {
  return isSwappedOrder ? mapPositions(shape, swapAxes) : shape;
}

/**
 * Throws for a longitude or latitude out of range. `ofParameter` selects the message for a geometry that was passed as
 * an argument.
 */
export function checkCoordinateRange(name: string, shape: Shape, system: ReferenceSystem, ofParameter = false): void {
  if (!system.isGeographic) return;
  for (const [longitude, latitude] of positionsOf(shape)) {
    if (!(longitude > -180 && longitude <= 180)) throw spatialErrors.longitude(longitude, name, ofParameter);
    if (!(latitude >= -90 && latitude <= 90)) throw spatialErrors.latitude(latitude, name, ofParameter);
  }
}
