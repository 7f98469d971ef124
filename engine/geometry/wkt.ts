/** Reads and writes well-known text (WKT) as MySQL does. Coordinates keep the order that they have in the text. */

import { doubleText } from '../types/number-text.ts';
import { isWellFormed, PART_KINDS, type Position, type Shape, type ShapeKind } from './shape.ts';

const MAX_DEPTH = 256;
const TOKEN = /\s*([a-z]+|[-+]?(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?|[(),])/iy;

const NAMES: Readonly<Record<string, ShapeKind>> = {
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
  #at = 0;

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
    return this.#at === this.#tokens.length;
  }

  #take(token: string): boolean {
    if (this.#tokens[this.#at] !== token) return false;
    this.#at++;
    return true;
  }

  shape(depth: number): Shape | undefined {
    const kind = depth > MAX_DEPTH ? undefined : NAMES[this.#tokens[this.#at++] ?? ''];
    if (kind === undefined) return undefined;
    if (kind === 'geomcollection') {
      if (this.#take('EMPTY')) return { kind, parts: [] };
      if (this.#tokens[this.#at] === '(' && this.#tokens[this.#at + 1] === ')') {
        this.#at += 2;
        return { kind, parts: [] };
      }
      const parts = this.#list(() => this.shape(depth + 1));
      return parts && { kind, parts };
    }
    return this.#body(kind);
  }

  #body(kind: ShapeKind): Shape | undefined {
    switch (kind) {
      case 'point': {
        const at = this.#list(() => this.#position());
        return at?.length === 1 ? { kind, at: at[0] as Position } : undefined;
      }
      case 'linestring': {
        const points = this.#list(() => this.#position());
        return points && { kind, points };
      }
      case 'polygon': {
        const rings = this.#list(() => this.#list(() => this.#position()));
        return rings && { kind, rings };
      }
      case 'multipoint': {
        const areWrapped = this.#tokens[this.#at + 1] === '(';
        const parts = this.#list((): Shape | undefined => {
          if (areWrapped) return this.#body('point');
          const at = this.#position();
          return at && { kind: 'point', at };
        });
        return parts && { kind, parts };
      }
      default: {
        const parts = this.#list(() => this.#body(PART_KINDS[kind] as ShapeKind));
        return parts && ({ kind, parts } as Shape);
      }
    }
  }

  #list<T>(item: () => T | undefined): T[] | undefined {
    if (!this.#take('(')) return undefined;
    const items: T[] = [];
    do {
      const next = item();
      if (next === undefined) return undefined;
      items.push(next);
    } while (this.#take(','));
    return this.#take(')') ? items : undefined;
  }

  #position(): Position | undefined {
    const [x, y] = [this.#number(), this.#number()];
    return x === undefined || y === undefined ? undefined : [x, y];
  }

  #number(): number | undefined {
    const token = this.#tokens[this.#at];
    if (token === undefined || !/^[-+.\d]/.test(token)) return undefined;
    this.#at++;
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
