/** Lengths, areas and centroids in the plane, and distances and areas on the sphere and the WGS 84 ellipsoid. */

import geodesic from 'geographiclib-geodesic';
import { dimensionOf, type Position, positionsOf, primitivesOf, type Shape } from './shape.ts';

export function distance([x1, y1]: Position, [x2, y2]: Position): number {
  return Math.hypot(x2 - x1, y2 - y1);
}

export function lengthOf(points: readonly Position[], between = distance): number {
  let length = 0;
  for (let i = 1; i < points.length; i++) length += between(points[i - 1] as Position, points[i] as Position);
  return length;
}

/** The area is positive for a counterclockwise ring. */
export function signedArea(ring: readonly Position[]): number {
  let area = 0;
  for (let i = 1; i < ring.length; i++) {
    const [[x1, y1], [x2, y2]] = [ring[i - 1] as Position, ring[i] as Position];
    area += x1 * y2 - x2 * y1;
  }
  return area / 2;
}

export function areaOf(shape: Shape, inside = signedArea): number {
  if (shape.kind === 'polygon')
    return shape.rings.reduce((area, ring, i) => area + (i === 0 ? 1 : -1) * Math.abs(inside(ring)), 0);
  return 'parts' in shape ? shape.parts.reduce((area, part) => area + areaOf(part, inside), 0) : 0;
}

/**
 * Returns the centroid of the parts of the highest dimension, weighted by their size, or undefined for an empty shape.
 */
export function centroidOf(shape: Shape): Position | undefined {
  const dimension = dimensionOf(shape);
  if (dimension === 2) return areaCentroid(shape);
  let [x, y, weight] = [0, 0, 0];
  let first: Position | undefined;
  for (const part of primitivesOf(shape)) {
    if (dimensionOf(part) !== dimension) continue;
    for (const [at, size] of weightedCentroidPoints(part)) {
      first ??= at;
      x += at[0] * size;
      y += at[1] * size;
      weight += size;
    }
  }
  return weight === 0 ? first : [x / weight, y / weight];
}

function weightedCentroidPoints(shape: Shape): readonly (readonly [Position, number])[] {
  if (shape.kind === 'point') return [[shape.at, 1]];
  if (shape.kind === 'linestring') {
    return shape.points.slice(1).map((to, i) => {
      const from = shape.points[i] as Position;
      return [[(from[0] + to[0]) / 2, (from[1] + to[1]) / 2], distance(from, to)] as const;
    });
  }
  return [];
}

/** Sums triangles that share the first vertex, so that coordinates far from the origin lose no precision. */
function areaCentroid(shape: Shape): Position | undefined {
  const [originX, originY] = positionsOf(shape)[0] as Position;
  let [sumX, sumY, sum] = [0, 0, 0];
  for (const part of primitivesOf(shape)) {
    if (part.kind !== 'polygon') continue;
    for (const [i, ring] of part.rings.entries()) {
      const sign = (i === 0 ? 1 : -1) * Math.sign(signedArea(ring));
      for (let k = 1; k < ring.length; k++) {
        const [x1, y1] = [(ring[k - 1] as Position)[0] - originX, (ring[k - 1] as Position)[1] - originY];
        const [x2, y2] = [(ring[k] as Position)[0] - originX, (ring[k] as Position)[1] - originY];
        const size = sign * (x1 * y2 - x2 * y1);
        sum += size;
        sumX += (x1 + x2) * size;
        sumY += (y1 + y2) * size;
      }
    }
  }
  return sum === 0 ? undefined : [originX + sumX / (3 * sum), originY + sumY / (3 * sum)];
}

const radians = (degrees: number): number => (degrees * Math.PI) / 180;
/** The default radii of ST_Distance_Sphere in meters: one for SRID 0, and the mean radius of WGS 84. */
export const EARTH_RADIUS = 6_370_986;
export const MEAN_RADIUS = 6_371_008.771415059;

/** The haversine formula over longitudes and latitudes in degrees. */
export function sphereDistance([x1, y1]: Position, [x2, y2]: Position, radius: number): number {
  const height = Math.sin(radians(y2 - y1) / 2) ** 2;
  const width = Math.sin(radians(x2 - x1) / 2) ** 2;
  const half = height + width * Math.cos(radians(y1)) * Math.cos(radians(y2));
  return 2 * radius * Math.asin(Math.min(1, Math.sqrt(half)));
}

const SEMI_MAJOR_AXIS_METERS = 6_378_137;
const FLATTENING = 1 / 298.257223563;

/** Andoyer's formula on the WGS 84 ellipsoid, which is accurate to first order in the flattening. */
export function ellipsoidDistance([x1, y1]: Position, [x2, y2]: Position): number {
  if (x1 === x2 && y1 === y2) return 0;
  const [latitude1, latitude2] = [radians(y1), radians(y2)];
  const cosine =
    Math.sin(latitude1) * Math.sin(latitude2) +
    Math.cos(latitude1) * Math.cos(latitude2) * Math.cos(radians(x1) - radians(x2));
  const angle = Math.acos(Math.max(-1, Math.min(1, cosine)));
  const sine = Math.sin(angle);
  const lesser = (Math.sin(latitude1) - Math.sin(latitude2)) ** 2;
  const greater = (Math.sin(latitude1) + Math.sin(latitude2)) ** 2;
  const h = cosine === 1 ? 0 : (angle + 3 * sine) / (1 - cosine);
  const g = cosine === -1 ? 0 : (angle - 3 * sine) / (1 + cosine);
  return SEMI_MAJOR_AXIS_METERS * (angle - (FLATTENING / 4) * (h * lesser + g * greater));
}

/** Returns the area in square meters on the WGS 84 ellipsoid, with the sign of `signedArea`. */
export function ellipsoidArea(ring: readonly Position[]): number {
  const polygon = geodesic.Geodesic.WGS84.Polygon(false);
  for (const [longitude, latitude] of ring.slice(1)) polygon.AddPoint(latitude, longitude);
  return polygon.Compute(false, true).area ?? 0;
}

const CIRCLE_POINTS = 32;

/** Returns a polygon whose vertices are `meters` away from `center` on the WGS 84 ellipsoid. */
export function ellipsoidCircle([longitude, latitude]: Position, meters: number): Shape {
  const ring = Array.from({ length: CIRCLE_POINTS + 1 }, (_, i): Position => {
    const azimuth = (-360 * (i % CIRCLE_POINTS)) / CIRCLE_POINTS;
    const { lon2 = 0, lat2 = 0 } = geodesic.Geodesic.WGS84.Direct(latitude, longitude, azimuth, meters);
    return [lon2 === -180 ? 180 : lon2, lat2];
  });
  return { kind: 'polygon', rings: [ring] };
}
