/** Converts a shape to another geometry type, and between WGS 84 and Web Mercator. */

import { signedArea } from './measure.ts';
import { isWellFormed, PART_KINDS, type Position, type Shape, type ShapeKind } from './shape.ts';

/** Returns the most specific collection type that can hold the parts. */
export function narrowestCollectionOf(parts: readonly Shape[]): Shape {
  const kinds = ['multipoint', 'multilinestring', 'multipolygon'] as const;
  const kind = kinds.find((multiple) => parts.every((part) => part.kind === PART_KINDS[multiple]));
  return { kind: kind ?? 'geomcollection', parts };
}

const line = (points: readonly Position[]): Shape => ({ kind: 'linestring', points });

/**
 * Converts a shape as CAST does, or returns undefined if that is impossible. Ring orientation is not changed; see
 * `hasStandardRingOrientation`.
 */
export function castShape(shape: Shape, kind: ShapeKind): Shape | undefined {
  const made = shape.kind === kind ? shape : convertShapeKind(shape, kind);
  return made?.kind === kind && isWellFormed(made) ? made : undefined;
}

function convertShapeKind(shape: Shape, kind: ShapeKind): Shape | undefined {
  const parts = 'parts' in shape ? shape.parts : [shape];
  if (kind === 'geomcollection') return { kind, parts };
  if (parts.length === 1 && parts[0]?.kind === kind) return parts[0];
  if (parts.every((part) => part.kind === PART_KINDS[kind])) return narrowestCollectionOf(parts);
  const lines = parts.flatMap((part) => (part.kind === 'linestring' ? [part.points] : []));
  const rings = parts.flatMap((part) => (part.kind === 'polygon' ? part.rings : []));
  switch (`${shape.kind} ${kind}`) {
    case 'linestring multipoint':
      return narrowestCollectionOf(lines.flat().map((at) => ({ kind: 'point', at })));
    case 'multipoint linestring':
      return line(parts.flatMap((part) => (part.kind === 'point' ? [part.at] : [])));
    case 'linestring polygon':
    case 'multilinestring polygon':
      return { kind: 'polygon', rings: lines };
    case 'multilinestring multipolygon':
      return narrowestCollectionOf(lines.map((ring) => ({ kind: 'polygon', rings: [ring] })));
    case 'polygon linestring':
      return rings.length === 1 ? line(rings.flat()) : undefined;
    case 'polygon multilinestring':
      return narrowestCollectionOf(rings.map(line));
    case 'multipolygon multilinestring':
      return rings.length === parts.length ? narrowestCollectionOf(rings.map(line)) : undefined;
    default:
      return undefined;
  }
}

/** Returns whether outer rings are counterclockwise and inner rings clockwise. */
export function hasStandardRingOrientation(shape: Shape): boolean {
  if ('parts' in shape) return shape.parts.every(hasStandardRingOrientation);
  return shape.kind !== 'polygon' || shape.rings.every((ring, at) => signedArea(ring) > 0 === (at === 0));
}

const EQUATORIAL_RADIUS_METERS = 6_378_137;
const DEGREE = Math.PI / 180;

/** Projects from WGS 84 to Web Mercator. */
export function toWebMercator([longitude, latitude]: Position): Position {
  return [
    EQUATORIAL_RADIUS_METERS * (longitude * DEGREE),
    EQUATORIAL_RADIUS_METERS * Math.log(Math.tan(Math.PI / 4 + (latitude * DEGREE) / 2)),
  ];
}

export function fromWebMercator([x, y]: Position): Position {
  return [
    x / EQUATORIAL_RADIUS_METERS / DEGREE,
    (Math.PI / 2 - 2 * Math.atan(Math.exp(-y / EQUATORIAL_RADIUS_METERS))) / DEGREE,
  ];
}
