/**
 * The in-memory representation of geometries. In a geographic reference system, x is always the longitude and y the
 * latitude, whatever the axis order in WKT.
 */

export type Position = readonly [x: number, y: number];

export type Shape =
  | { readonly kind: 'point'; readonly at: Position }
  | { readonly kind: 'linestring'; readonly points: readonly Position[] }
  | { readonly kind: 'polygon'; readonly rings: readonly (readonly Position[])[] }
  | {
      readonly kind: 'multipoint' | 'multilinestring' | 'multipolygon' | 'geomcollection';
      readonly parts: readonly Shape[];
    };

export type ShapeKind = Shape['kind'];

export interface Geometry {
  readonly srid: number;
  readonly shape: Shape;
}

/** Ordered by WKB type code, starting at 1. */
export const SHAPE_KINDS: readonly ShapeKind[] = [
  'point',
  'linestring',
  'polygon',
  'multipoint',
  'multilinestring',
  'multipolygon',
  'geomcollection',
];

/** The type of the parts of each collection type. A geometry collection has no entry, because it accepts any type. */
export const PART_KINDS: Readonly<Partial<Record<ShapeKind, ShapeKind>>> = {
  multipoint: 'point',
  multilinestring: 'linestring',
  multipolygon: 'polygon',
};

/**
 * Returns whether a shape is well formed, though not necessarily valid. Rings are closed and have at least four points,
 * lines at least two, and only geometry collections may be empty.
 */
export function isWellFormed(shape: Shape): boolean {
  switch (shape.kind) {
    case 'point':
      return shape.at.every(Number.isFinite);
    case 'linestring':
      return shape.points.length >= 2 && shape.points.every((at) => at.every(Number.isFinite));
    case 'polygon':
      return shape.rings.length > 0 && shape.rings.every(isRing);
    default:
      return (shape.kind === 'geomcollection' || shape.parts.length > 0) && shape.parts.every(isWellFormed);
  }
}

function isRing(ring: readonly Position[]): boolean {
  const [first, last] = [ring[0], ring.at(-1)];
  if (ring.length < 4 || first === undefined || last === undefined) return false;
  return first[0] === last[0] && first[1] === last[1] && ring.every((at) => at.every(Number.isFinite));
}

/** Returns the points, lines and polygons of a shape, in order. */
export function primitivesOf(shape: Shape): readonly Shape[] {
  return 'parts' in shape ? shape.parts.flatMap(primitivesOf) : [shape];
}

export function positionsOf(shape: Shape): readonly Position[] {
  switch (shape.kind) {
    case 'point':
      return [shape.at];
    case 'linestring':
      return shape.points;
    case 'polygon':
      return shape.rings.flat();
    default:
      return shape.parts.flatMap(positionsOf);
  }
}

export function mapPositions(shape: Shape, map: (at: Position) => Position): Shape {
  switch (shape.kind) {
    case 'point':
      return { kind: 'point', at: map(shape.at) };
    case 'linestring':
      return { kind: 'linestring', points: shape.points.map(map) };
    case 'polygon':
      return { kind: 'polygon', rings: shape.rings.map((ring) => ring.map(map)) };
    default:
      return { kind: shape.kind, parts: shape.parts.map((part) => mapPositions(part, map)) };
  }
}

export function swapAxes([x, y]: Position): Position {
  return [y, x];
}

/** Returns 0 for points, 1 for lines, 2 for areas and −1 for an empty collection. */
export function dimensionOf(shape: Shape): number {
  switch (shape.kind) {
    case 'point':
    case 'multipoint':
      return 0;
    case 'linestring':
    case 'multilinestring':
      return 1;
    case 'polygon':
    case 'multipolygon':
      return 2;
    default:
      return Math.max(-1, ...shape.parts.map(dimensionOf));
  }
}

export interface Box {
  readonly minX: number;
  readonly minY: number;
  readonly maxX: number;
  readonly maxY: number;
}

/** Returns the bounding box, or undefined for an empty collection. */
export function boxOf(shape: Shape): Box | undefined {
  let box: { minX: number; minY: number; maxX: number; maxY: number } | undefined;
  for (const [x, y] of positionsOf(shape)) {
    if (box === undefined) box = { minX: x, minY: y, maxX: x, maxY: y };
    if (x < box.minX) box.minX = x;
    if (x > box.maxX) box.maxX = x;
    if (y < box.minY) box.minY = y;
    if (y > box.maxY) box.maxY = y;
  }
  return box;
}

/** Returns the box as a polygon, or as a line or a point if it has no area. */
export function shapeOfBox({ minX, minY, maxX, maxY }: Box): Shape {
  if (minX === maxX && minY === maxY) return { kind: 'point', at: [minX, minY] };
  if (minX === maxX || minY === maxY) {
    return {
      kind: 'linestring',
      points: [
        [minX, minY],
        [maxX, maxY],
      ],
    };
  }
  const ring: Position[] = [
    [minX, minY],
    [maxX, minY],
    [maxX, maxY],
    [minX, maxY],
    [minX, minY],
  ];
  return { kind: 'polygon', rings: [ring] };
}
