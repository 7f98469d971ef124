/**
 * Converts geometries from and to WKT, WKB, GeoJSON and geohashes, and defines the constructors such as POINT() and
 * LINESTRING().
 */

import { spatialErrors } from '../../errors/spatial-errors.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import { geoJson, readGeoJson, rounded } from '../../geometry/geojson.ts';
import { boxOf, isWellFormed, type Position, type Shape, type ShapeKind } from '../../geometry/shape.ts';
import { readGeometry, readWkb, writeWkb } from '../../geometry/wkb.ts';
import { readWkt, writeWkt } from '../../geometry/wkt.ts';
import type { NonNullDatum } from '../../types/datum.ts';
import { Json, type JsonNode } from '../../types/json.ts';
import type { FunctionDefinition } from '../definition.ts';
import { parseJsonText } from '../json/parse-json.ts';
import { bytesType, jsonType, UNKNOWN_LENGTH } from '../result-types.ts';
import {
  checkCoordinateRange,
  defineSpatialFunction,
  encodeGeometry,
  geometryOf,
  geometryType,
  geometryWithSystem,
  isAxisOrderSwapped,
  kindName,
  numberOf,
  numberType,
  pointType,
  requireReferenceSystem,
  spatialTextType,
  sridOf,
  textOf,
  withAxisOrder,
} from '../spatial/arguments.ts';

/** The names in ST_…FromText and ST_…FromWKB, with the geometry type that each accepts. Undefined accepts any type. */
const GEOMETRY_KINDS_BY_NAME: readonly (readonly [names: readonly string[], kind: ShapeKind | undefined])[] = [
  [['geom', 'geometry'], undefined],
  [['point'], 'point'],
  [['line', 'linestring'], 'linestring'],
  [['poly', 'polygon'], 'polygon'],
  [['mpoint', 'multipoint'], 'multipoint'],
  [['mline', 'multilinestring'], 'multilinestring'],
  [['mpoly', 'multipolygon'], 'multipolygon'],
  [['geomcoll', 'geometrycollection'], 'geomcollection'],
];

function defineWktOrWkbReader(name: string, kind: ShapeKind | undefined, isText: boolean): FunctionDefinition {
  return defineSpatialFunction(name, [1, 3], geometryType, (_name, value, srid, options) => {
    const id = sridOf(name, srid);
    const system = requireReferenceSystem(id);
    const read = isText ? readWkt(textOf(value)) : wkbOf(value);
    if (read === undefined) throw spatialErrors.invalidData(name);
    const isCollection = kind === 'geomcollection' && 'parts' in read;
    if (kind !== undefined && read.kind !== kind && !isCollection)
      throw spatialErrors.unexpectedType(isText ? 'WKT' : 'WKB', kindName(read), name);
    const shape = withAxisOrder(read, isAxisOrderSwapped(name, system, options));
    checkCoordinateRange(name, shape, system);
    return encodeGeometry(id, shape);
  });
}

function wkbOf(value: NonNullDatum): Shape | undefined {
  return value instanceof Uint8Array ? readWkb(value) : undefined;
}

const wktAndWkbReaders = GEOMETRY_KINDS_BY_NAME.flatMap(([names, kind]) =>
  names.flatMap((name) => [
    defineWktOrWkbReader(`st_${name}fromtext`, kind, true),
    defineWktOrWkbReader(`st_${name}fromwkb`, kind, false),
  ]),
);

const asText = (name: string): FunctionDefinition =>
  defineSpatialFunction(name, [1, 2], spatialTextType(UNKNOWN_LENGTH), (_name, value, options) => {
    const { shape, system } = geometryWithSystem(name, value);
    return writeWkt(withAxisOrder(shape, isAxisOrderSwapped(name, system, options)));
  });

const asWkb = (name: string): FunctionDefinition =>
  defineSpatialFunction(name, [1, 2], bytesType(UNKNOWN_LENGTH), (_name, value, options) => {
    const { shape, system } = geometryWithSystem(name, value);
    return writeWkb(withAxisOrder(shape, isAxisOrderSwapped(name, system, options)));
  });

/* ------------------------------------------------------------------ constructors */

const point = defineSpatialFunction(
  'point',
  [2, 2],
  pointType,
  (_name, x, y) => encodeGeometry(0, { kind: 'point', at: [Number(x), Number(y)] }),
  'real',
);

/** Defines a constructor that builds a geometry of type `kind` from arguments of type `part`. */
function constructorOf(name: string, kind: ShapeKind, part: ShapeKind | undefined): FunctionDefinition {
  return defineSpatialFunction(
    name,
    [kind === 'geomcollection' ? 0 : 1, 1_000_000],
    geometryType,
    (_name, ...values) => {
      let srid: number | undefined;
      const parts = values.map((value) => {
        const geometry = value instanceof Uint8Array ? readGeometry(value) : undefined;
        if (geometry === undefined) throw sqlErrors.illegalValueForType('non geometric', textOf(value));
        if (part !== undefined && geometry.shape.kind !== part) throw sqlErrors.wrongArguments(name);
        if (srid !== undefined && srid !== geometry.srid) throw spatialErrors.differentSrids(name, srid, geometry.srid);
        srid = geometry.srid;
        return geometry.shape;
      });
      const shape = shapeFromParts(kind, parts);
      if (!isWellFormed(shape)) throw spatialErrors.invalidData(name);
      return encodeGeometry(srid ?? 0, shape);
    },
  );
}

function shapeFromParts(kind: ShapeKind, parts: readonly Shape[]): Shape {
  if (kind === 'linestring') return { kind, points: parts.map((part) => (part as { readonly at: Position }).at) };
  if (kind === 'polygon')
    return { kind, rings: parts.map((part) => (part as { readonly points: readonly Position[] }).points) };
  return { kind, parts } as Shape;
}

/* ------------------------------------------------------------------ GeoJSON */

const MAX_GEOJSON_DIGITS = 4_294_967_295;

const asGeoJson = defineSpatialFunction('st_asgeojson', [1, 3], jsonType(), (name, value, digits, options) => {
  const { shape, srid } = geometryWithSystem(name, value);
  const most = digits === undefined ? MAX_GEOJSON_DIGITS : numberOf(digits);
  const flags = options === undefined ? 0 : numberOf(options);
  if (!(most >= 0 && most <= MAX_GEOJSON_DIGITS)) throw sqlErrors.wrongArguments(name);
  if (!(flags >= 0 && flags <= 7)) throw sqlErrors.wrongArguments(name);
  const members: [string, JsonNode][] = [];
  if ((flags & 6) !== 0 && srid !== 0) {
    const id = (flags & 4) !== 0 ? `urn:ogc:def:crs:EPSG::${srid}` : `EPSG:${srid}`;
    const crs = { type: 'name', properties: new Map([['name', id]]) };
    members.push(['crs', new Map<string, JsonNode>(Object.entries(crs))]);
  }
  const box = (flags & 1) !== 0 ? boxOf(shape) : undefined;
  if (box !== undefined)
    members.push(['bbox', [box.minX, box.minY, box.maxX, box.maxY].map((at) => rounded(at, most))]);
  return new Json(new Map([...members, ...geoJson(shape, most)]));
});

const fromGeoJson = defineSpatialFunction('st_geomfromgeojson', [1, 3], geometryType, (name, value, _options, srid) => {
  const node = value instanceof Json ? value.root : parseJsonText(textOf(value), 1, name);
  const type = node instanceof Map ? node.get('type') : undefined;
  if (node instanceof Map && type === undefined) throw spatialErrors.geoJsonMember(name, 'type');
  if (node instanceof Map && type === 'Point' && !node.has('coordinates'))
    throw spatialErrors.geoJsonMember(name, 'coordinates');
  const shape = readGeoJson(node);
  if (shape === undefined) throw spatialErrors.invalidGeoJson(name);
  const id = srid === undefined ? 4326 : sridOf(name, srid);
  const system = requireReferenceSystem(id);
  checkCoordinateRange(name, shape, system);
  return encodeGeometry(id, shape);
});

/* ------------------------------------------------------------------ geohashes */

const GEOHASH_ALPHABET = '0123456789bcdefghjkmnpqrstuvwxyz';
const MAX_GEOHASH_LENGTH = 100;

function encodeGeohash(longitude: number, latitude: number, length: number): string {
  const ranges: [number, number][] = [
    [-180, 180],
    [-90, 90],
  ];
  let hash = '';
  for (let axis = 0; hash.length < length;) {
    let digit = 0;
    for (let bit = 0; bit < 5; bit++, axis = 1 - axis) {
      const range = ranges[axis] as [number, number];
      const middle = (range[0] + range[1]) / 2;
      const isUpper = (axis === 0 ? longitude : latitude) >= middle;
      range[isUpper ? 0 : 1] = middle;
      digit = digit * 2 + (isUpper ? 1 : 0);
    }
    hash += GEOHASH_ALPHABET[digit];
  }
  return hash;
}

const geoHash = defineSpatialFunction('st_geohash', [2, 3], spatialTextType(MAX_GEOHASH_LENGTH), (name, ...values) => {
  const length = numberOf(values.at(-1));
  const shape = values.length === 2 ? geometryOf(name, values[0]).shape : undefined;
  if (shape !== undefined && shape.kind !== 'point') throw sqlErrors.wrongArguments(name);
  const [longitude, latitude] = shape?.at ?? [numberOf(values[0]), numberOf(values[1])];
  if (!(length > 0 && length <= MAX_GEOHASH_LENGTH)) throw spatialErrors.hashArgument('max geohash length', name);
  if (!(Math.abs(longitude) <= 180)) throw spatialErrors.hashArgument('longitude', name);
  if (!(Math.abs(latitude) <= 90)) throw spatialErrors.hashArgument('latitude', name);
  return encodeGeohash(longitude, latitude, length);
});

/** Decodes a geohash to the coordinates with the fewest decimal digits inside its cell. */
function decodeGeohash(name: string, hash: string): Position {
  const ranges: [number, number][] = [
    [-180, 180],
    [-90, 90],
  ];
  let axis = 0;
  for (const character of hash.toLowerCase()) {
    const digit = GEOHASH_ALPHABET.indexOf(character);
    if (digit < 0) throw spatialErrors.invalidHash(hash, name);
    for (let bit = 4; bit >= 0; bit--, axis = 1 - axis) {
      const range = ranges[axis] as [number, number];
      range[(digit >> bit) & 1 ? 0 : 1] = (range[0] + range[1]) / 2;
    }
  }
  if (hash === '') throw spatialErrors.invalidHash(hash, name);
  return ranges.map(([low, high]) => {
    const middle = (low + high) / 2;
    for (let digits = 0; digits < 17; digits++) {
      const short = Number(middle.toFixed(digits));
      if (short >= low && short <= high) return short;
    }
    return middle;
  }) as unknown as Position;
}

const geohashDecoders = [
  defineSpatialFunction('st_longfromgeohash', [1, 1], numberType, (name, hash) => decodeGeohash(name, textOf(hash))[0]),
  defineSpatialFunction('st_latfromgeohash', [1, 1], numberType, (name, hash) => decodeGeohash(name, textOf(hash))[1]),
  defineSpatialFunction('st_pointfromgeohash', [2, 2], pointType, (name, hash, srid) =>
    encodeGeometry(sridOf(name, srid), { kind: 'point', at: decodeGeohash(name, textOf(hash)) }),
  ),
];

export const spatialIoFunctions: readonly FunctionDefinition[] = [
  ...wktAndWkbReaders,
  defineWktOrWkbReader('st_geomcollfromtxt', 'geomcollection', true),
  asText('st_astext'),
  asText('st_aswkt'),
  asWkb('st_aswkb'),
  asWkb('st_asbinary'),
  point,
  constructorOf('linestring', 'linestring', 'point'),
  constructorOf('polygon', 'polygon', 'linestring'),
  constructorOf('multipoint', 'multipoint', 'point'),
  constructorOf('multilinestring', 'multilinestring', 'linestring'),
  constructorOf('multipolygon', 'multipolygon', 'polygon'),
  constructorOf('geometrycollection', 'geomcollection', undefined),
  constructorOf('geomcollection', 'geomcollection', undefined),
  asGeoJson,
  fromGeoJson,
  geoHash,
  ...geohashDecoders,
];
