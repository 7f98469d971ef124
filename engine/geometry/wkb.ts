/**
 * Reads and writes well-known binary (WKB) and MySQL's storage format for geometries, which is a four-byte SRID
 * followed by little-endian WKB.
 */

import { type Geometry, isWellFormed, PART_KINDS, type Position, SHAPE_KINDS, type Shape } from './shape.ts';

const MAX_DEPTH = 256;
const POSITION_BYTES = 16;
const SRID_BYTES = 4;

/** Returns undefined unless the bytes are exactly one well-formed geometry. */
export function readWkb(bytes: Uint8Array): Shape | undefined {
  const reader = new WkbReader(bytes);
  const shape = reader.shape(0);
  return shape !== undefined && reader.isAtEnd && isWellFormed(shape) ? shape : undefined;
}

export function readGeometry(bytes: Uint8Array): Geometry | undefined {
  if (bytes.length < SRID_BYTES) return undefined;
  const shape = readWkb(bytes.subarray(SRID_BYTES));
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return shape && { srid: view.getUint32(0, true), shape };
}

export function writeWkb(shape: Shape): Uint8Array {
  return write(shape, 0);
}

export function writeGeometry({ srid, shape }: Geometry): Uint8Array {
  const bytes = write(shape, SRID_BYTES);
  new DataView(bytes.buffer).setUint32(0, srid, true);
  return bytes;
}

class WkbReader {
  readonly #view: DataView;
  #offset = 0;

  constructor(bytes: Uint8Array) {
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  get isAtEnd(): boolean {
    return this.#offset === this.#view.byteLength;
  }

  #hasRemaining(bytes: number): boolean {
    return this.#view.byteLength - this.#offset >= bytes;
  }

  shape(depth: number): Shape | undefined {
    if (!this.#hasRemaining(5) || depth > MAX_DEPTH) return undefined;
    const order = this.#view.getUint8(this.#offset);
    if (order > 1) return undefined;
    const isLittle = order === 1;
    const kind = SHAPE_KINDS[this.#view.getUint32(this.#offset + 1, isLittle) - 1];
    this.#offset += 5;
    switch (kind) {
      case undefined:
        return undefined;
      case 'point': {
        const at = this.#readPoints(1, isLittle)?.[0];
        return at && { kind, at };
      }
      case 'linestring': {
        const points = this.#readCountPrefixedPoints(isLittle);
        return points && { kind, points };
      }
      case 'polygon': {
        const count = this.#readCount(isLittle, 4);
        const rings: (readonly Position[])[] = [];
        for (let i = 0; i < (count ?? 0); i++) {
          const ring = this.#readCountPrefixedPoints(isLittle);
          if (ring === undefined) return undefined;
          rings.push(ring);
        }
        return count === undefined ? undefined : { kind, rings };
      }
      default: {
        const count = this.#readCount(isLittle, 5);
        const parts: Shape[] = [];
        for (let i = 0; i < (count ?? 0); i++) {
          const part = this.shape(depth + 1);
          if (part === undefined || (PART_KINDS[kind] ?? part.kind) !== part.kind) return undefined;
          parts.push(part);
        }
        return count === undefined ? undefined : { kind, parts };
      }
    }
  }

  /** Reads a count. Returns undefined if the remaining input cannot hold that many items of at least `bytes` each. */
  #readCount(isLittle: boolean, bytes: number): number | undefined {
    if (!this.#hasRemaining(4)) return undefined;
    const count = this.#view.getUint32(this.#offset, isLittle);
    this.#offset += 4;
    return this.#hasRemaining(count * bytes) ? count : undefined;
  }

  #readCountPrefixedPoints(isLittle: boolean): readonly Position[] | undefined {
    const count = this.#readCount(isLittle, POSITION_BYTES);
    return count === undefined ? undefined : this.#readPoints(count, isLittle);
  }

  #readPoints(count: number, isLittle: boolean): readonly Position[] | undefined {
    if (!this.#hasRemaining(count * POSITION_BYTES)) return undefined;
    const positions: Position[] = [];
    for (let i = 0; i < count; i++, this.#offset += POSITION_BYTES)
      positions.push([
        this.#view.getFloat64(this.#offset, isLittle),
        this.#view.getFloat64(this.#offset + 8, isLittle),
      ]);
    return positions;
  }
}

function sizeOf(shape: Shape): number {
  switch (shape.kind) {
    case 'point':
      return 5 + POSITION_BYTES;
    case 'linestring':
      return 9 + shape.points.length * POSITION_BYTES;
    case 'polygon':
      return shape.rings.reduce((size, ring) => size + 4 + ring.length * POSITION_BYTES, 9);
    default:
      return shape.parts.reduce((size, part) => size + sizeOf(part), 9);
  }
}

function write(whole: Shape, from: number): Uint8Array {
  const bytes = new Uint8Array(from + sizeOf(whole));
  const view = new DataView(bytes.buffer);
  let at = from;
  const count = (value: number): void => {
    view.setUint32(at, value, true);
    at += 4;
  };
  const positions = (all: readonly Position[]): void => {
    for (const [x, y] of all) {
      view.setFloat64(at, x, true);
      view.setFloat64(at + 8, y, true);
      at += POSITION_BYTES;
    }
  };
  const put = (shape: Shape): void => {
    view.setUint8(at++, 1);
    count(SHAPE_KINDS.indexOf(shape.kind) + 1);
    if (shape.kind === 'point') {
      positions([shape.at]);
      return;
    }
    if (shape.kind === 'linestring') {
      count(shape.points.length);
      positions(shape.points);
      return;
    }
    if (shape.kind === 'polygon') {
      count(shape.rings.length);
      for (const ring of shape.rings) {
        count(ring.length);
        positions(ring);
      }
      return;
    }
    count(shape.parts.length);
    for (const part of shape.parts) put(part);
  };
  put(whole);
  return bytes;
}
