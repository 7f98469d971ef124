/**
 * Reads and writes well-known binary (WKB) and MySQL's storage format for geometries, which is a four-byte SRID
 * followed by little-endian WKB.
 */

import { ByteWriter, viewOf } from '../../base/index.ts';
import { type Geometry, isWellFormed, PART_KINDS, type Position, SHAPE_KINDS, type Shape } from './shape.ts';

const MAX_DEPTH = 256;
const POSITION_BYTES = 16;
const SRID_BYTES = 4;
const MAX_KEPT_SCRATCH_BYTES = 1 << 20;

/** One writer is reused, because allocating its buffer costs more than writing a typical geometry. */
const scratch = new ByteWriter();

/** Returns undefined unless the bytes are exactly one well-formed geometry. */
export function readWkb(bytes: Uint8Array): Shape | undefined {
  const reader = new WkbReader(bytes);
  const shape = reader.shape(0);
  return shape !== undefined && reader.isAtEnd && isWellFormed(shape) ? shape : undefined;
}

export function readGeometry(bytes: Uint8Array): Geometry | undefined {
  if (bytes.length < SRID_BYTES) return undefined;
  const shape = readWkb(bytes.subarray(SRID_BYTES));
  return shape && { srid: viewOf(bytes).getUint32(0, true), shape };
}

export function writeWkb(shape: Shape): Uint8Array {
  scratch.clear(MAX_KEPT_SCRATCH_BYTES);
  return new Uint8Array(writeShape(scratch, shape).writtenView);
}

export function writeGeometry({ srid, shape }: Geometry): Uint8Array {
  scratch.clear(MAX_KEPT_SCRATCH_BYTES);
  return new Uint8Array(writeShape(scratch.u32le(srid), shape).writtenView);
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

function writePoints(writer: ByteWriter, points: readonly Position[]): void {
  writer.u32le(points.length);
  for (const [x, y] of points) writer.f64le(x).f64le(y);
}

function writeShape(writer: ByteWriter, shape: Shape): ByteWriter {
  writer.u8(1).u32le(SHAPE_KINDS.indexOf(shape.kind) + 1);
  if (shape.kind === 'point') writer.f64le(shape.at[0]).f64le(shape.at[1]);
  else if (shape.kind === 'linestring') writePoints(writer, shape.points);
  else if (shape.kind === 'polygon') {
    writer.u32le(shape.rings.length);
    for (const ring of shape.rings) writePoints(writer, ring);
  } else {
    writer.u32le(shape.parts.length);
    for (const part of shape.parts) writeShape(writer, part);
  }
  return writer;
}
