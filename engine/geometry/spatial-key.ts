/**
 * The keys of a spatial index, and the key ranges that a search reads. A geometry has one key:
 *
 *     SRID (4 bytes) | size class (2) | position (10) | bounding box (32, or 16 if it is a point)
 *
 * The position is that of the box's lower left corner on a Z-order curve. The boxes of a size class have a bounded
 * size, so those that meet a window have their corner in the window extended by that size. Keys with the same SRID and
 * size class form a group, and a search reads a few ranges of each group that exists.
 *
 * The curve covers all finite doubles. A position holds the signs of the coordinates, the binary exponent of the larger
 * magnitude, and the interleaved bits of both magnitudes at that scale. Cells are therefore square at every scale, and
 * within a quadrant the position never decreases as a magnitude grows.
 */

import { type Key, type KeyRange, prefixNextKey } from '../../base/index.ts';
import type { Datum } from '../types/datum.ts';
import { findReferenceSystem } from './reference-systems.ts';
import { type Box, boxOf, type Shape } from './shape.ts';
import { boxOnSphere, projectOntoPlane } from './sphere.ts';
import { readGeometry } from './wkb.ts';

/** Any change to the key of a geometry, also through `boxOnSphere`, needs a new number. */
export const SPATIAL_INDEX_FORMAT = 1;

const SIZE_CLASS_OFFSET = 4;
const CURVE_POSITION_OFFSET = 6;
const CURVE_POSITION_BYTES = 10;
const BOUNDING_BOX_OFFSET = CURVE_POSITION_OFFSET + CURVE_POSITION_BYTES;
/** The offset of the byte order flag in a geometry. */
const BYTE_ORDER_OFFSET = 4;

/** The size class of boxes that are a single point. The class of another box is a biased exponent above its sides. */
const POINT_SIZE_CLASS = 0;
/** An empty geometry, which no relation holds for. */
const EMPTY_SIZE_CLASS = 0x1000;
/** A value without a usable box. Every search finds it, so that the condition decides, or raises its error. */
const UNBOUNDED_SIZE_CLASS = 0x1001;
/** Size classes differ by a factor of 2^2. */
const SIZE_CLASS_EXPONENT_STEP = 2;

/** The largest number of cells by which a search covers its window in one quadrant of one group. */
const MAX_COVERING_CELLS = 12;

/** Geographic boxes are rounded to this many steps per degree, so that keys do not depend on the last bit of a sine. */
const GRID_UNITS_PER_DEGREE = 2 ** 24;
/** The degrees by which a geographic window is widened, to make up for rounding. */
const MARGIN_DEGREES = 1e-6;
/** Beyond this latitude, longitudes are too close together to exclude anything. */
const POLAR_LATITUDE = 89.99;

interface Bounds {
  readonly srid: number;
  readonly isGeographic: boolean;
  /** Undefined for an empty geometry. */
  readonly box: Box | undefined;
}

/** Returns undefined for a value on which a relation may fail wherever the other geometry lies. */
function boundsOf(value: Datum): Bounds | undefined {
  const geometry = value instanceof Uint8Array && value[BYTE_ORDER_OFFSET] === 1 ? readGeometry(value) : undefined;
  if (geometry === undefined) return undefined;
  const { srid, shape } = geometry;
  const isGeographic = findReferenceSystem(srid)?.isGeographic === true;
  const box = boxOf(shape);
  if (box === undefined || !isGeographic) return { srid, isGeographic, box };
  if (box.minX < -180 || box.maxX > 180 || box.minY < -90 || box.maxY > 90) return undefined;
  const onSphere = geographicBox(shape);
  return onSphere && { srid, isGeographic, box: onSphere };
}

/** Returns undefined for a shape that does not lie in one hemisphere. `maxX` is above 180 across the date line. */
function geographicBox(shape: Shape): Box | undefined {
  const box = boxOnSphere(shape) as Box;
  const isLarge = box.maxX - box.minX > 90 || box.maxY - box.minY > 90;
  if (isLarge && projectOntoPlane([shape]) === undefined) return undefined;
  const round = (degrees: number): number => Math.round(degrees * GRID_UNITS_PER_DEGREE) / GRID_UNITS_PER_DEGREE;
  const [minY, maxY] = [round(box.minY), round(box.maxY)];
  if (Number.isFinite(box.minX) && minY > -POLAR_LATITUDE && maxY < POLAR_LATITUDE)
    return { minX: round(box.minX), minY, maxX: round(box.maxX), maxY };
  // A ring around the globe that crosses the equator may enclose either pole.
  const isEverywhere = minY < 0 && maxY > 0;
  return { minX: -180, minY: isEverywhere ? -90 : minY, maxX: 180, maxY: isEverywhere ? 90 : maxY };
}

/** Returns the index key of a column value. */
export function spatialKeyOf(value: Datum): Buffer {
  const bounds = boundsOf(value);
  const box = bounds?.box;
  const sizeClass =
    bounds === undefined ? UNBOUNDED_SIZE_CLASS : box === undefined ? EMPTY_SIZE_CLASS : sizeClassOf(box);
  const corners =
    box === undefined ? [] : [box.minX, box.minY, ...(sizeClass === POINT_SIZE_CLASS ? [] : [box.maxX, box.maxY])];
  const key = Buffer.alloc(box === undefined ? CURVE_POSITION_OFFSET : BOUNDING_BOX_OFFSET + 8 * corners.length);
  key.writeUInt32BE(bounds?.srid ?? 0);
  key.writeUInt16BE(sizeClass, SIZE_CLASS_OFFSET);
  if (box === undefined) return key;
  key.set(
    zOrderPosition(quadrantOf(box.minX < 0, box.minY < 0), Math.abs(box.minX), Math.abs(box.minY)),
    CURVE_POSITION_OFFSET,
  );
  for (const [i, coordinate] of corners.entries()) key.writeDoubleBE(coordinate, BOUNDING_BOX_OFFSET + 8 * i);
  return key;
}

function sizeClassOf({ minX, minY, maxX, maxY }: Box): number {
  const side = Math.max(maxX - minX, maxY - minY);
  return side === 0
    ? POINT_SIZE_CLASS
    : SIZE_CLASS_EXPONENT_STEP * Math.ceil((exponentOf(side) + 1) / SIZE_CLASS_EXPONENT_STEP);
}

function readBoundingBox(key: Buffer): Box {
  const [minX, minY] = [key.readDoubleBE(BOUNDING_BOX_OFFSET), key.readDoubleBE(BOUNDING_BOX_OFFSET + 8)];
  if (key.readUInt16BE(SIZE_CLASS_OFFSET) === POINT_SIZE_CLASS) return { minX, minY, maxX: minX, maxY: minY };
  return {
    minX,
    minY,
    maxX: key.readDoubleBE(BOUNDING_BOX_OFFSET + 16),
    maxY: key.readDoubleBE(BOUNDING_BOX_OFFSET + 24),
  };
}

/** Returns the range of the keys in the same group as `key`. */
export function sizeClassKeyRange(key: Buffer): KeyRange {
  const start = key.toString('latin1', 0, CURVE_POSITION_OFFSET) as Key;
  return { start, end: prefixNextKey(start) };
}

/** A search for the keys whose boxes meet the box of a geometry. */
export class SpatialQueryWindow {
  readonly #srid: number;
  /** The largest magnitude of a corner's coordinates. */
  readonly #maxCoordinate: number;
  /** A geographic box is repeated one turn to the west and to the east. An empty geometry has none. */
  readonly #boxes: readonly Box[];

  /** Returns undefined if the value has no usable box, so that every row must be tested. */
  static of(value: Datum): SpatialQueryWindow | undefined {
    const bounds = boundsOf(value);
    return bounds && new SpatialQueryWindow(bounds);
  }

  private constructor({ srid, isGeographic, box }: Bounds) {
    this.#srid = srid;
    if (box === undefined) this.#boxes = [];
    else if (!isGeographic) this.#boxes = [box];
    else {
      this.#boxes = [-360, 0, 360].map((turn) => ({
        minX: box.minX + turn - MARGIN_DEGREES,
        minY: box.minY - MARGIN_DEGREES,
        maxX: box.maxX + turn + MARGIN_DEGREES,
        maxY: box.maxY + MARGIN_DEGREES,
      }));
    }
    this.#maxCoordinate = isGeographic ? 180 : Number.MAX_VALUE;
  }

  /**
   * Returns the ranges to read in the group of `key`, which may overlap. Returns undefined if the group has another
   * SRID, because the relations raise an error for its rows.
   */
  rangesIn(key: Buffer): readonly KeyRange[] | undefined {
    const sizeClass = key.readUInt16BE(SIZE_CLASS_OFFSET);
    const group = sizeClassKeyRange(key);
    if (sizeClass === UNBOUNDED_SIZE_CLASS) return [group];
    if (key.readUInt32BE() !== this.#srid) return undefined;
    if (sizeClass === EMPTY_SIZE_CLASS) return [];
    const size = sizeClass === POINT_SIZE_CLASS ? 0 : powerOfTwo(sizeClass);
    const limit = this.#maxCoordinate;
    const corners = ({ minX, minY, maxX, maxY }: Box): Box => ({
      minX: Math.max(minX - size, -limit),
      minY: Math.max(minY - size, -limit),
      maxX: Math.min(maxX, limit),
      maxY: Math.min(maxY, limit),
    });
    const keyAt = (position: Buffer): Key => (group.start + position.toString('latin1')) as Key;
    return this.#boxes
      .flatMap((box) => coveringZOrderRanges(corners(box)))
      .map(([first, last]) => ({ start: keyAt(first), end: prefixNextKey(keyAt(last)) }));
  }

  /** Returns whether the row of a key in these ranges must be tested. */
  mayIntersect(key: Buffer): boolean {
    if (key.readUInt16BE(SIZE_CLASS_OFFSET) === UNBOUNDED_SIZE_CLASS) return true;
    const { minX, minY, maxX, maxY } = readBoundingBox(key);
    return this.#boxes.some((box) => minX <= box.maxX && box.minX <= maxX && minY <= box.maxY && box.minY <= maxY);
  }
}

/* ------------------------------------------------------------------ the curve */

/** Both ends are included. */
type Interval = readonly [number, number];

const quadrantOf = (isWest: boolean, isSouth: boolean): number => (isWest ? 2 : 0) + (isSouth ? 1 : 0);

/** `x` and `y` are magnitudes. */
function zOrderPosition(quadrant: number, x: number, y: number): Buffer {
  const exponent = exponentOf(Math.max(x, y));
  const scale = powerOfTwo(Math.max(1, exponent));
  const [column, row] = [Math.floor((x / scale) * 2 ** 31), Math.floor((y / scale) * 2 ** 31)];
  const position = Buffer.alloc(CURVE_POSITION_BYTES);
  position.writeUInt16BE((quadrant << 12) | exponent);
  position.writeUInt32BE(2 * spreadBitsForInterleave(column >>> 16) + spreadBitsForInterleave(row >>> 16), 2);
  position.writeUInt32BE(2 * spreadBitsForInterleave(column & 0xffff) + spreadBitsForInterleave(row & 0xffff), 6);
  return position;
}

/** Moves bit i of a 16-bit number to bit 2i. */
function spreadBitsForInterleave(bits: number): number {
  const bytes = (bits | (bits << 8)) & 0x00ff00ff;
  const nibbles = (bytes | (bytes << 4)) & 0x0f0f0f0f;
  const pairs = (nibbles | (nibbles << 2)) & 0x33333333;
  return (pairs | (pairs << 1)) & 0x55555555;
}

/** Returns the first and last positions of stretches of the curve that together cover the box. */
function coveringZOrderRanges({ minX, minY, maxX, maxY }: Box): readonly (readonly [Buffer, Buffer])[] {
  return splitIntervalBySign(minX, maxX).flatMap((x) =>
    splitIntervalBySign(minY, maxY).flatMap((y) => {
      const quadrant = quadrantOf(x.isNegative, y.isNegative);
      const [columns, rows] = coveringGridCells(x.interval, y.interval);
      return columns.flatMap(([left, right]) =>
        rows.map(
          ([low, high]) => [zOrderPosition(quadrant, left, low), zOrderPosition(quadrant, right, high)] as const,
        ),
      );
    }),
  );
}

/** Cuts an interval at zero, and returns the magnitudes on each side. */
function splitIntervalBySign(
  low: number,
  high: number,
): { readonly isNegative: boolean; readonly interval: Interval }[] {
  if (low > high) return [];
  return [
    ...(low < 0 ? [{ isNegative: true, interval: [Math.max(0, -high), -low] as const }] : []),
    ...(high >= 0 ? [{ isNegative: false, interval: [Math.max(0, low), Math.abs(high)] as const }] : []),
  ];
}

/** Cuts a box along the finest grid that gives at most `MAX_COVERING_CELLS` cells, and returns their columns and rows. */
function coveringGridCells(x: Interval, y: Interval): readonly [readonly Interval[], readonly Interval[]] {
  const side = Math.max(x[1] - x[0], y[1] - y[0]);
  let cells: readonly [readonly Interval[], readonly Interval[]] = [[x], [y]];
  for (let exponent = exponentOf(side); exponent > Math.max(0, exponentOf(side) - 4); exponent--) {
    const [columns, rows] = [splitInterval(x, powerOfTwo(exponent)), splitInterval(y, powerOfTwo(exponent))];
    if (columns.length * rows.length > MAX_COVERING_CELLS) break;
    cells = [columns, rows];
  }
  return cells;
}

/** Cuts an interval before each multiple of `step`, as far as the precision of a double allows. */
function splitInterval([low, high]: Interval, step: number): readonly Interval[] {
  const parts: Interval[] = [];
  for (let start = low; ;) {
    const next = (Math.floor(start / step) + 1) * step;
    if (next > high || next <= start) return [...parts, [start, high]];
    parts.push([start, nextSmallerDouble(next)]);
    start = next;
  }
}

/* ------------------------------------------------------------------ the bits of a double */

const INFINITE_EXPONENT = 0x7ff;
const doubleBitsView = new DataView(new ArrayBuffer(8));

/** Returns the biased exponent. */
function exponentOf(value: number): number {
  doubleBitsView.setFloat64(0, value);
  return (doubleBitsView.getUint16(0) >> 4) & INFINITE_EXPONENT;
}

/** Returns the smallest double with a positive biased exponent. Unlike `**`, this is exact on every engine. */
function powerOfTwo(exponent: number): number {
  doubleBitsView.setUint32(0, Math.min(exponent, INFINITE_EXPONENT) << 20);
  doubleBitsView.setUint32(4, 0);
  return doubleBitsView.getFloat64(0);
}

function nextSmallerDouble(positive: number): number {
  doubleBitsView.setFloat64(0, positive);
  doubleBitsView.setBigUint64(0, doubleBitsView.getBigUint64(0) - 1n);
  return doubleBitsView.getFloat64(0);
}
