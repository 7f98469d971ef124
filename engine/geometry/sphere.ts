/**
 * Geometry on the globe, where an edge is the shorter arc of a great circle, and a ring encloses its smaller side.
 *
 * Relations use the gnomonic projection, which maps great circles to straight lines. Shapes that lie in one hemisphere
 * therefore have the same topology as their projections, for which `topology.ts` can answer.
 */

import { groupBy } from '../../base/index.ts';
import { ellipsoidDistance } from './measure.ts';
import { type Box, mapPositions, type Position, positionsOf, type Shape } from './shape.ts';
import { isRelated, type Relation } from './topology.ts';

type Vector = readonly [number, number, number];
type Edge = readonly [Position, Position];

const DEGREE = Math.PI / 180;

const dot = (a: Vector, b: Vector): number => a[0] * b[0] + a[1] * b[1] + a[2] * b[2];
const cross = (a: Vector, b: Vector): Vector => [
  a[1] * b[2] - a[2] * b[1],
  a[2] * b[0] - a[0] * b[2],
  a[0] * b[1] - a[1] * b[0],
];
/** Returns a + factor · b. */
const plus = (a: Vector, b: Vector, factor = 1): Vector => [
  a[0] + factor * b[0],
  a[1] + factor * b[1],
  a[2] + factor * b[2],
];
const angle = (a: Vector, b: Vector): number => Math.atan2(Math.hypot(...cross(a, b)), dot(a, b));

function normalizeVector(vector: Vector): Vector {
  const length = Math.hypot(...vector);
  return [vector[0] / length, vector[1] / length, vector[2] / length];
}

function vectorOf([longitude, latitude]: Position): Vector {
  if (Math.abs(latitude) === 90) return [0, 0, Math.sign(latitude)];
  const radius = Math.cos(latitude * DEGREE);
  return [radius * Math.cos(longitude * DEGREE), radius * Math.sin(longitude * DEGREE), Math.sin(latitude * DEGREE)];
}

function positionOf([x, y, z]: Vector): Position {
  return [Math.atan2(y, x) / DEGREE, Math.atan2(z, Math.hypot(x, y)) / DEGREE];
}

/* ------------------------------------------------------------------ projection */

/** The points within `radius` radians of `center`. A cap is smaller than a hemisphere, so it also holds their edges. */
interface SphericalCap {
  readonly center: Vector;
  readonly radius: number;
}

/** The projection loses precision towards the horizon, at 90°. */
const MAX_CAP_RADIUS = 89.9 * DEGREE;
const MAX_CENTERING_STEPS = 1000;

/** Returns a cap around the points, or undefined if none is found. */
function boundingCapOf(positions: readonly Position[]): SphericalCap | undefined {
  const points = positions.map(vectorOf);
  // Gilbert's algorithm approaches the point of the convex hull that is nearest to the origin, which is the best center.
  let inHull = points.reduce((sum, point) => plus(sum, point, 1 / points.length), [0, 0, 0]);
  for (let step = 0; step < MAX_CENTERING_STEPS && dot(inHull, inHull) > Math.cos(MAX_CAP_RADIUS) ** 2; step++) {
    const center = normalizeVector(inHull);
    const farthest = points.reduce((a, b) => (dot(b, center) < dot(a, center) ? b : a));
    const radius = angle(center, farthest);
    if (radius <= MAX_CAP_RADIUS) return { center, radius };
    const toward = plus(farthest, inHull, -1);
    inHull = plus(inHull, toward, Math.min(1, -dot(inHull, toward) / dot(toward, toward)));
  }
  return undefined;
}

/** Returns the gnomonic projections of the shapes, or undefined if they do not lie in one hemisphere. */
export function projectOntoPlane(shapes: readonly Shape[]): readonly Shape[] | undefined {
  const positions = shapes.flatMap(positionsOf);
  const center = boundingCapOf(positions)?.center;
  if (center === undefined) return undefined;
  const east = normalizeVector(cross(Math.abs(center[2]) > 0.9 ? [1, 0, 0] : [0, 0, 1], center));
  const north = cross(center, east);
  const project = (at: Position): Position => {
    const point = vectorOf(at);
    return [dot(point, east) / dot(point, center), dot(point, north) / dot(point, center)];
  };
  const split = edgeSplitter(positions);
  return shapes.map((shape) => mapPositions(mapLines(shape, split), project));
}

/**
 * Returns a function that adds to a line those of `positions` that lie on its edges along a meridian or the equator.
 * Rounding in the projection would otherwise move them off the line.
 */
function edgeSplitter(positions: readonly Position[]): (line: readonly Position[]) => Position[] {
  const byLongitude = groupBy(positions, ([longitude]) => longitude);
  const onEquator = positions.filter(([, latitude]) => latitude === 0);
  const between = ([from, to]: Edge): readonly Position[] => {
    const isMeridian = from[0] === to[0];
    if (!isMeridian && (from[1] !== 0 || to[1] !== 0)) return [];
    const offset = (at: Position): number => (isMeridian ? at[1] - from[1] : eastwardDegrees(from[0], at[0]));
    const share = (at: Position): number => offset(at) / offset(to);
    const candidates = isMeridian ? (byLongitude.get(from[0]) ?? []) : onEquator;
    return candidates.filter((at) => share(at) > 0 && share(at) < 1).sort((a, b) => share(a) - share(b));
  };
  return (line) => [...line.slice(0, 1), ...edgesOf(line).flatMap((edge) => [...between(edge), edge[1]])];
}

/** Returns the degrees from one longitude to another on the shorter way. They are negative towards the west. */
function eastwardDegrees(from: number, to: number): number {
  const degrees = to - from;
  return degrees > 180 ? degrees - 360 : degrees < -180 ? degrees + 360 : degrees;
}

function mapLines(shape: Shape, map: (line: readonly Position[]) => readonly Position[]): Shape {
  if (shape.kind === 'point') return shape;
  if (shape.kind === 'linestring') return { ...shape, points: map(shape.points) };
  if (shape.kind === 'polygon') return { ...shape, rings: shape.rings.map(map) };
  return { ...shape, parts: shape.parts.map((part) => mapLines(part, map)) };
}

function linesOf(shape: Shape): readonly (readonly Position[])[] {
  if (shape.kind === 'point') return [[shape.at, shape.at]];
  if (shape.kind === 'linestring') return [shape.points];
  return shape.kind === 'polygon' ? shape.rings : shape.parts.flatMap(linesOf);
}

function edgesOf(line: readonly Position[]): Edge[] {
  return line.slice(1).map((to, i) => [line[i] as Position, to]);
}

/* ------------------------------------------------------------------ relations */

/** Returns undefined if the parts of the shapes that are near each other do not lie in one hemisphere. */
export function isRelatedOnSphere(relation: Relation, left: Shape, right: Shape): boolean | undefined {
  const [a, b] = projectOntoPlane([left, right]) ?? [];
  if (a !== undefined && b !== undefined) return isRelated(relation, a, b);
  // Cutting a line into edges changes its boundary, which only these two relations ignore.
  const cutsLines = relation === 'intersects' || relation === 'disjoint';
  const [leftParts, rightParts] = [partsOf(left, cutsLines), partsOf(right, cutsLines)];
  const [nearLeft, nearRight] = [partsNearShape(leftParts, right), partsNearShape(rightParts, left)];
  if (nearLeft.length === 0 || nearRight.length === 0) return relation === 'disjoint';
  if (nearLeft.length < leftParts.length && (relation === 'within' || relation === 'equals')) return false;
  if (nearRight.length < rightParts.length && (relation === 'contains' || relation === 'equals')) return false;
  if (relation === 'crosses' || relation === 'overlaps') return undefined;
  const [c, d] = projectOntoPlane([nearLeft, nearRight].map((parts) => ({ kind: 'geomcollection', parts }))) ?? [];
  return c === undefined || d === undefined ? undefined : isRelated(relation, c, d);
}

function partsOf(shape: Shape, cutsLines: boolean): readonly Shape[] {
  if ('parts' in shape) return shape.parts.flatMap((part) => partsOf(part, cutsLines));
  if (shape.kind !== 'linestring' || !cutsLines) return [shape];
  return edgesOf(shape.points).map((points) => ({ kind: 'linestring', points }));
}

/** The margin in radians by which caps must be apart, so that rounding cannot separate shapes that touch. */
const CAP_MARGIN = 1e-9;

/** Drops the parts that certainly do not meet `other`. */
function partsNearShape(parts: readonly Shape[], other: Shape): readonly Shape[] {
  const whole = boundingCapOf(positionsOf(other));
  const caps = whole === undefined ? partsOf(other, true).map((part) => boundingCapOf(positionsOf(part))) : [whole];
  const mayMeet = (a: SphericalCap | undefined, b: SphericalCap | undefined): boolean =>
    a === undefined || b === undefined || angle(a.center, b.center) <= a.radius + b.radius + CAP_MARGIN;
  return parts.filter((part) => {
    const own = boundingCapOf(positionsOf(part));
    return caps.some((cap) => mayMeet(own, cap));
  });
}

/* ------------------------------------------------------------------ distances */

/** Returns the distance in meters on the ellipsoid, or undefined where `isRelatedOnSphere` does. */
export function distanceOnSphere(left: Shape, right: Shape): number | undefined {
  const meet = isRelatedOnSphere('intersects', left, right);
  if (meet !== false) return meet === undefined ? undefined : 0;
  return Math.min(distanceToEdges(left, right), distanceToEdges(right, left));
}

function distanceToEdges(from: Shape, to: Shape): number {
  const edges = linesOf(to).flatMap(edgesOf);
  let least = Number.POSITIVE_INFINITY;
  for (const at of positionsOf(from)) {
    for (const edge of edges) {
      const foot = perpendicularFootOnEdge(edge, vectorOf(at));
      for (const end of foot === undefined ? edge : [foot]) least = Math.min(least, ellipsoidDistance(at, end));
    }
  }
  return least;
}

/** Returns the point of the edge's great circle that is nearest to `point`, if it lies between the edge's ends. */
function perpendicularFootOnEdge(edge: Edge, point: Vector): Position | undefined {
  const [a, b] = [vectorOf(edge[0]), vectorOf(edge[1])];
  const normal = normalizeVector(cross(a, plus(b, a, -1)));
  const foot = plus(point, normal, -dot(point, normal));
  return dot(cross(a, foot), normal) > 0 && dot(cross(foot, b), normal) > 0 ? positionOf(foot) : undefined;
}

/* ------------------------------------------------------------------ bounding boxes */

/**
 * Returns the smallest range of longitudes and latitudes around a shape, or undefined for an empty one. If the box crosses
 * the date line, `maxX` is above 180. If it goes around a pole, its longitudes are infinite.
 */
export function boxOnSphere(shape: Shape): Box | undefined {
  const edges = linesOf(shape).flatMap(edgesOf);
  if (edges.length === 0) return undefined;
  let [minY, maxY] = [90, -90];
  const include = (latitude: number): void => {
    [minY, maxY] = [Math.min(minY, latitude), Math.max(maxY, latitude)];
  };
  for (const edge of edges) {
    // An edge bends towards the pole.
    const extremes =
      edge[0][0] === edge[1][0]
        ? []
        : [perpendicularFootOnEdge(edge, [0, 0, 1]), perpendicularFootOnEdge(edge, [0, 0, -1])];
    for (const at of [...edge, ...extremes]) if (at !== undefined) include(at[1]);
  }
  for (const part of partsOf(shape, false)) {
    const shell = part.kind === 'polygon' ? (part.rings[0] ?? []) : [];
    const turn = edgesOf(shell).reduce((sum, [from, to]) => sum + eastwardDegrees(from[0], to[0]), 0);
    if (Math.abs(turn) > 180) include(shell.reduce((sum, [, latitude]) => sum + latitude, 0) < 0 ? -90 : 90);
  }
  return { ...longitudesOf(edges), minY, maxY };
}

/** Returns the complement of the widest gap between the edges. */
function longitudesOf(edges: readonly Edge[]): Pick<Box, 'minX' | 'maxX'> {
  const spans = edges
    .map(([[from], [to]]) => (eastwardDegrees(from, to) < 0 ? ([to, from] as const) : ([from, to] as const)))
    .map(([west, east]) => ({ west, east: east < west ? east + 360 : east }))
    .sort((a, b) => a.west - b.west);
  const last = spans.reduce((most, { east }) => Math.max(most, east), -180);
  let range = { minX: Number.NEGATIVE_INFINITY, maxX: Number.POSITIVE_INFINITY };
  let widest = 0;
  // The eastern end of the spans so far, one turn later.
  let reached = last;
  for (const { west, east } of spans) {
    if (west + 360 - reached > widest) [widest, range] = [west + 360 - reached, { minX: west, maxX: reached }];
    reached = Math.max(reached, east + 360);
  }
  return range;
}

/** Turns one of two boxes once around the globe if they then overlap more, so that they compare as in the plane. */
export function alignBoxLongitudes(a: Box, b: Box): readonly [Box, Box] {
  const turned = (box: Box): Box => ({ ...box, minX: box.minX + 360, maxX: box.maxX + 360 });
  const overlap = ([c, d]: readonly [Box, Box]): number => Math.min(c.maxX, d.maxX) - Math.max(c.minX, d.minX);
  const pairs: readonly (readonly [Box, Box])[] = [
    [a, b],
    [turned(a), b],
    [a, turned(b)],
  ];
  return pairs.reduce((best, pair) => (overlap(pair) > overlap(best) ? pair : best));
}
