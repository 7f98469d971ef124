/** Reads and writes well-known text (WKT) as MySQL does. Coordinates keep the order that they have in the text. */

import { doubleText } from '../types/number-text.ts';
import { isWellFormed, PART_KINDS, type Position, type Shape, type ShapeKind } from './shape.ts';

const MAX_DEPTH = 256;
const TOKEN = /\s*([a-z]+|[-+]?(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?|[(),])/iy;

const KINDS_BY_KEYWORD: Readonly<Record<string, ShapeKind>> = {
  POINT: 'point',
  LINESTRING: 'linestring',
  POLYGON: 'polygon',
  MULTIPOINT: 'multipoint',
  MULTILINESTRING: 'multilinestring',
  MULTIPOLYGON: 'multipolygon',
  GEOMETRYCOLLECTION: 'geomcollection',
};

/** Returns undefined if the text is not a well-formed geometry. */
export function readWkt(text: string): Shape | undefined {
  const reader = new WktReader(text);
  const shape = reader.shape(0);
  return shape !== undefined && reader.isAtEnd && isWellFormed(shape) ? shape : undefined;
}

class WktReader {
  readonly #tokens: string[] = [];
  #tokenIndex = 0;

  constructor(text: string) {
    TOKEN.lastIndex = 0;
    let end = 0;
    for (let match = TOKEN.exec(text); match !== null; match = TOKEN.exec(text)) {
      this.#tokens.push((match[1] as string).toUpperCase());
      end = TOKEN.lastIndex;
    }
    if (text.slice(end).trim() !== '') this.#tokens.push('?');
  }

  get isAtEnd(): boolean {
    return this.#tokenIndex === this.#tokens.length;
  }

  #tryConsume(token: string): boolean {
    if (this.#tokens[this.#tokenIndex] !== token) return false;
    this.#tokenIndex++;
    return true;
  }

  shape(depth: number): Shape | undefined {
    const kind = depth > MAX_DEPTH ? undefined : KINDS_BY_KEYWORD[this.#tokens[this.#tokenIndex++] ?? ''];
    if (kind === undefined) return undefined;
    if (kind === 'geomcollection') {
      if (this.#tryConsume('EMPTY')) return { kind, parts: [] };
      if (this.#tokens[this.#tokenIndex] === '(' && this.#tokens[this.#tokenIndex + 1] === ')') {
        this.#tokenIndex += 2;
        return { kind, parts: [] };
      }
      const parts = this.#parseList(() => this.shape(depth + 1));
      return parts && { kind, parts };
    }
    return this.#parseShapeBody(kind);
  }

  #parseShapeBody(kind: ShapeKind): Shape | undefined {
    switch (kind) {
      case 'point': {
        const at = this.#parseList(() => this.#parsePosition());
        return at?.length === 1 ? { kind, at: at[0] as Position } : undefined;
      }
      case 'linestring': {
        const points = this.#parseList(() => this.#parsePosition());
        return points && { kind, points };
      }
      case 'polygon': {
        const rings = this.#parseList(() => this.#parseList(() => this.#parsePosition()));
        return rings && { kind, rings };
      }
      case 'multipoint': {
        const areWrapped = this.#tokens[this.#tokenIndex + 1] === '(';
        const parts = this.#parseList((): Shape | undefined => {
          if (areWrapped) return this.#parseShapeBody('point');
          const at = this.#parsePosition();
          return at && { kind: 'point', at };
        });
        return parts && { kind, parts };
      }
      default: {
        const parts = this.#parseList(() => this.#parseShapeBody(PART_KINDS[kind] as ShapeKind));
        return parts && ({ kind, parts } as Shape);
      }
    }
  }

  #parseList<T>(item: () => T | undefined): T[] | undefined {
    if (!this.#tryConsume('(')) return undefined;
    const items: T[] = [];
    do {
      const next = item();
      if (next === undefined) return undefined;
      items.push(next);
    } while (this.#tryConsume(','));
    return this.#tryConsume(')') ? items : undefined;
  }

  #parsePosition(): Position | undefined {
    const [x, y] = [this.#parseNumber(), this.#parseNumber()];
    return x === undefined || y === undefined ? undefined : [x, y];
  }

  #parseNumber(): number | undefined {
    const token = this.#tokens[this.#tokenIndex];
    if (token === undefined || !/^[-+.\d]/.test(token)) return undefined;
    this.#tokenIndex++;
    return Number(token);
  }
}

export function writeWkt(shape: Shape): string {
  const name = shape.kind === 'geomcollection' ? 'GEOMETRYCOLLECTION' : shape.kind.toUpperCase();
  if (shape.kind === 'geomcollection') {
    return shape.parts.length === 0 ? `${name} EMPTY` : `${name}(${shape.parts.map(writeWkt).join(',')})`;
  }
  return name + bodyText(shape);
}

function bodyText(shape: Shape): string {
  switch (shape.kind) {
    case 'point':
      return positionsText([shape.at]);
    case 'linestring':
      return positionsText(shape.points);
    case 'polygon':
      return `(${shape.rings.map(positionsText).join(',')})`;
    default:
      return `(${shape.parts.map(bodyText).join(',')})`;
  }
}

function positionsText(positions: readonly Position[]): string {
  return `(${positions.map(([x, y]) => `${doubleText(x)} ${doubleText(y)}`).join(',')})`;
}
