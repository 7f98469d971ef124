/**
 * Topological operations (relations, overlays, buffers and hulls), implemented with JSTS, the JavaScript port of the
 * JTS Topology Suite.
 */

import ConvexHull from 'jsts/org/locationtech/jts/algorithm/ConvexHull.js';
import DiscreteHausdorffDistance from 'jsts/org/locationtech/jts/algorithm/distance/DiscreteHausdorffDistance.js';
import Coordinate from 'jsts/org/locationtech/jts/geom/Coordinate.js';
import GeometryFactory from 'jsts/org/locationtech/jts/geom/GeometryFactory.js';
import BufferOp from 'jsts/org/locationtech/jts/operation/buffer/BufferOp.js';
import DistanceOp from 'jsts/org/locationtech/jts/operation/distance/DistanceOp.js';
import IsSimpleOp from 'jsts/org/locationtech/jts/operation/IsSimpleOp.js';
import OverlayOp from 'jsts/org/locationtech/jts/operation/overlay/OverlayOp.js';
import SnapIfNeededOverlayOp from 'jsts/org/locationtech/jts/operation/overlay/snap/SnapIfNeededOverlayOp.js';
import RelateOp from 'jsts/org/locationtech/jts/operation/relate/RelateOp.js';
import IsValidOp from 'jsts/org/locationtech/jts/operation/valid/IsValidOp.js';
import DouglasPeuckerSimplifier from 'jsts/org/locationtech/jts/simplify/DouglasPeuckerSimplifier.js';
import { type Position, positionsOf, SHAPE_KINDS, type Shape } from './shape.ts';

/** The part of a JSTS geometry that this file uses. */
interface JstsGeometry {
  getGeometryType(): string;
  getNumGeometries(): number;
  getGeometryN(index: number): JstsGeometry;
  getCoordinates(): readonly { readonly x: number; readonly y: number }[];
  getExteriorRing(): JstsGeometry;
  getNumInteriorRing(): number;
  getInteriorRingN(index: number): JstsGeometry;
  isEmpty(): boolean;
}

const factory = new GeometryFactory();
const coordinates = (points: readonly Position[]) => points.map(([x, y]) => new Coordinate(x, y));

function toJsts(shape: Shape): JstsGeometry {
  return buildJsts(shape) as unknown as JstsGeometry;
}

function buildJsts(shape: Shape): object {
  switch (shape.kind) {
    case 'point':
      return factory.createPoint(new Coordinate(shape.at[0], shape.at[1]));
    case 'linestring':
      return factory.createLineString(coordinates(shape.points));
    case 'polygon': {
      const [shell, ...holes] = shape.rings.map((ring) => factory.createLinearRing(coordinates(ring)));
      return factory.createPolygon(shell, holes);
    }
    case 'multipoint':
      return factory.createMultiPoint(shape.parts.map(toJsts));
    case 'multilinestring':
      return factory.createMultiLineString(shape.parts.map(toJsts));
    case 'multipolygon':
      return factory.createMultiPolygon(shape.parts.map(toJsts));
    case 'geomcollection':
      return factory.createGeometryCollection(shape.parts.map(toJsts));
  }
}

const positions = (geometry: JstsGeometry): Position[] => geometry.getCoordinates().map(({ x, y }) => [x, y]);

function area(ring: readonly Position[]): number {
  return ring.reduce((sum, [x, y], i) => {
    const [nextX, nextY] = ring[(i + 1) % ring.length] as Position;
    return sum + x * nextY - nextX * y;
  }, 0);
}

/** MySQL returns shells counterclockwise and holes clockwise. */
function orientRing(ring: Position[], isShell: boolean): readonly Position[] {
  return area(ring) > 0 === isShell ? ring : ring.reverse();
}

function fromJsts(geometry: JstsGeometry): Shape {
  const kind = geometry.getGeometryType().toLowerCase();
  if (geometry.isEmpty()) return { kind: 'geomcollection', parts: [] };
  if (kind === 'point') return { kind, at: positions(geometry)[0] as Position };
  if (kind === 'linestring' || kind === 'linearring') return { kind: 'linestring', points: positions(geometry) };
  if (kind === 'polygon') {
    const holes = Array.from({ length: geometry.getNumInteriorRing() }, (_, i) =>
      orientRing(positions(geometry.getInteriorRingN(i)), false),
    );
    return { kind, rings: [orientRing(positions(geometry.getExteriorRing()), true), ...holes] };
  }
  const parts = Array.from({ length: geometry.getNumGeometries() }, (_, i) => fromJsts(geometry.getGeometryN(i)));
  const known = SHAPE_KINDS.find((candidate) => candidate === kind) ?? 'geomcollection';
  return { kind: known, parts } as Shape;
}

export type Relation =
  'contains' | 'crosses' | 'disjoint' | 'equals' | 'intersects' | 'overlaps' | 'touches' | 'within';

/**
 * The standard does not define relations for geometry collections, so a collection is treated as the union of its
 * parts.
 */
export function isRelated(relation: Relation, left: Shape, right: Shape): boolean {
  const [a, b] = [unionOfParts(left), unionOfParts(right)];
  switch (relation) {
    case 'within':
      return RelateOp.contains(b, a);
    case 'equals':
      return RelateOp.equalsTopo(a, b);
    default:
      return RelateOp[relation](a, b);
  }
}

function unionOfParts(shape: Shape): JstsGeometry {
  if (shape.kind !== 'geomcollection') return toJsts(shape);
  const [first, ...rest] = shape.parts.map(unionOfParts);
  if (first === undefined) return toJsts({ kind: 'geomcollection', parts: [] });
  return rest.reduce((whole, part) => SnapIfNeededOverlayOp.overlayOp(whole, part, OverlayOp.UNION), first);
}

export type Overlay = 'union' | 'intersection' | 'difference' | 'symdifference';

const OVERLAYS: Readonly<Record<Overlay, number>> = {
  intersection: OverlayOp.INTERSECTION,
  union: OverlayOp.UNION,
  difference: OverlayOp.DIFFERENCE,
  symdifference: OverlayOp.SYMDIFFERENCE,
};

export function overlay(operation: Overlay, left: Shape, right: Shape): Shape {
  const found = fromJsts(SnapIfNeededOverlayOp.overlayOp(unionOfParts(left), unionOfParts(right), OVERLAYS[operation]));
  const given = new Set([left, right].flatMap(positionsOf).map(String));
  return startRingsAtIntersection(found, (at) => !given.has(String(at)));
}

/** Rotates each ring to begin where the two outlines cross, as in MySQL. */
function startRingsAtIntersection(shape: Shape, isNew: (at: Position) => boolean): Shape {
  if (shape.kind === 'polygon') return { kind: 'polygon', rings: shape.rings.map((ring) => rotateRing(ring, isNew)) };
  if (!('parts' in shape)) return shape;
  return { ...shape, parts: shape.parts.map((part) => startRingsAtIntersection(part, isNew)) };
}

function rotateRing(ring: readonly Position[], isNew: (at: Position) => boolean): readonly Position[] {
  const corners = ring.slice(1);
  const [first] = corners.filter(isNew).sort(([x1, y1], [x2, y2]) => x1 - x2 || y1 - y2);
  if (first === undefined) return ring;
  const at = corners.indexOf(first);
  return [...corners.slice(at), ...corners.slice(0, at), first];
}

export function buffer(shape: Shape, distance: number): Shape {
  return fromJsts(BufferOp.bufferOp(toJsts(shape), distance));
}

export function convexHull(shape: Shape): Shape {
  return fromJsts(new ConvexHull(toJsts(shape)).getConvexHull());
}

export function simplify(shape: Shape, distance: number): Shape {
  return fromJsts(DouglasPeuckerSimplifier.simplify(toJsts(shape), distance));
}

export function distanceBetween(left: Shape, right: Shape): number {
  return DistanceOp.distance(toJsts(left), toJsts(right));
}

export function hausdorffDistance(left: Shape, right: Shape): number {
  return DiscreteHausdorffDistance.distance(toJsts(left), toJsts(right));
}

export function isSimple(shape: Shape): boolean {
  return new IsSimpleOp(toJsts(shape)).isSimple();
}

export function isValid(shape: Shape): boolean {
  return new IsValidOp(toJsts(shape)).isValid();
}
