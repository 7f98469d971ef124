/** Reads and writes GeoJSON (RFC 7946). The longitude always comes first, regardless of the reference system. */

import type { JsonNode } from '../types/json.ts';
import { isWellFormed, PART_KINDS, type Position, type Shape, type ShapeKind } from './shape.ts';

const GEOJSON_TYPE_NAMES: Readonly<Record<ShapeKind, string>> = {
  point: 'Point',
  linestring: 'LineString',
  polygon: 'Polygon',
  multipoint: 'MultiPoint',
  multilinestring: 'MultiLineString',
  multipolygon: 'MultiPolygon',
  geomcollection: 'GeometryCollection',
};
const KINDS_BY_TYPE_NAME = new Map(
  Object.entries(GEOJSON_TYPE_NAMES).map(([kind, name]) => [name.toLowerCase(), kind as ShapeKind]),
);

/** Writes the members in MySQL's order, with coordinates rounded to `digits` decimal places. */
export function geoJson(shape: Shape, digits: number): Map<string, JsonNode> {
  const type: [string, JsonNode] = ['type', GEOJSON_TYPE_NAMES[shape.kind]];
  if (shape.kind === 'geomcollection')
    return new Map([type, ['geometries', shape.parts.map((part) => geoJson(part, digits))]]);
  return new Map([type, ['coordinates', coordinates(shape, digits)]]);
}

export function rounded(value: number, digits: number): number {
  if (digits > 15) return value;
  const text = value.toFixed(digits);
  return Math.abs(value) < 1e21 ? Number(text) : value;
}

function coordinates(shape: Shape, digits: number): JsonNode {
  const position = (at: Position): JsonNode => at.map((value) => rounded(value, digits));
  switch (shape.kind) {
    case 'point':
      return position(shape.at);
    case 'linestring':
      return shape.points.map(position);
    case 'polygon':
      return shape.rings.map((ring) => ring.map(position));
    default:
      return shape.parts.map((part) => coordinates(part, digits));
  }
}

const MAX_DEPTH = 256;

/**
 * Returns undefined if the document is not a geometry. A Feature yields its geometry, and a FeatureCollection a
 * collection of them.
 */
export function readGeoJson(node: JsonNode | undefined, depth = 0): Shape | undefined {
  if (!(node instanceof Map) || depth > MAX_DEPTH) return undefined;
  const type = String(node.get('type')).toLowerCase();
  if (type === 'feature') return readGeoJson(node.get('geometry'), depth + 1);
  const kind = type === 'featurecollection' ? 'geomcollection' : KINDS_BY_TYPE_NAME.get(type);
  if (kind === undefined) return undefined;
  if (kind !== 'geomcollection') {
    const shape = shapeOf(kind, node.get('coordinates'));
    return shape !== undefined && isWellFormed(shape) ? shape : undefined;
  }
  const members = node.get(type === 'featurecollection' ? 'features' : 'geometries');
  const parts = Array.isArray(members) ? members.map((member) => readGeoJson(member, depth + 1)) : undefined;
  return parts === undefined || parts.includes(undefined) ? undefined : { kind, parts: parts as Shape[] };
}

function shapeOf(kind: ShapeKind, node: JsonNode | undefined): Shape | undefined {
  if (!Array.isArray(node)) return undefined;
  const part = PART_KINDS[kind];
  if (part !== undefined) {
    const parts = node.map((item) => shapeOf(part, item));
    return parts.includes(undefined) ? undefined : ({ kind, parts } as Shape);
  }
  if (kind === 'point') {
    const at = positionOf(node);
    return at && { kind, at };
  }
  if (kind === 'linestring') {
    const points = positionsOf(node);
    return points && { kind, points };
  }
  const rings = node.map((ring) => positionsOf(ring));
  return rings.includes(undefined) ? undefined : { kind: 'polygon', rings: rings as (readonly Position[])[] };
}

function positionsOf(node: JsonNode): readonly Position[] | undefined {
  const positions = Array.isArray(node) ? node.map(positionOf) : undefined;
  return positions === undefined || positions.includes(undefined) ? undefined : (positions as readonly Position[]);
}

function positionOf(node: JsonNode): Position | undefined {
  if (!Array.isArray(node) || node.length < 2) return undefined;
  const [x, y] = node.map((value) =>
    typeof value === 'number' || typeof value === 'bigint' ? Number(value) : Number.NaN,
  );
  return x === undefined || y === undefined || Number.isNaN(x + y) ? undefined : [x, y];
}
