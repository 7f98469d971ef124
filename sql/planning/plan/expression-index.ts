/** A hash table that finds items by the structure of their expressions, so that long lists bind in linear time. */

import type { CallExpression, Expression } from '../../../engine/index.ts';
import { sameExpression } from './expressions.ts';

interface Entry<T> {
  readonly key: readonly Expression[];
  readonly item: T;
}

export class ExpressionIndex<T> {
  readonly #buckets = new Map<number, Entry<T>[]>();

  /** Indexes each item by one expression. */
  static of<T>(items: Iterable<T>, keyOf: (item: T) => Expression): ExpressionIndex<T> {
    const index = new ExpressionIndex<T>();
    for (const item of items) index.add([keyOf(item)], item);
    return index;
  }

  add(key: readonly Expression[], item: T): void {
    const hash = hashOfAll(key);
    const bucket = this.#buckets.get(hash);
    if (bucket === undefined) this.#buckets.set(hash, [{ key, item }]);
    else bucket.push({ key, item });
  }

  /** Returns the first item that was added with the same expressions and that passes the test, if one is given. */
  find(key: readonly Expression[], test?: (item: T) => boolean): T | undefined {
    if (this.#buckets.size === 0) return undefined;
    const matches = (entry: Entry<T>): boolean =>
      entry.key.length === key.length &&
      test?.(entry.item) !== false &&
      entry.key.every((expression, i) => sameExpression(expression, key[i] as Expression));
    return this.#buckets.get(hashOfAll(key))?.find(matches)?.item;
  }
}

/** Callers look up every node of a tree, which would otherwise hash each subtree once for each of its ancestors. */
const callHashes = new WeakMap<CallExpression, number>();

/** Expressions for which `sameExpression` holds have the same hash. */
function hashOf(expression: Expression): number {
  if (expression.kind === 'constant') {
    const { value } = expression;
    return value instanceof Uint8Array ? value.reduce(mix, 0) : hashOfText(String(value));
  }
  if (expression.kind !== 'call') return expression.kind === 'column' ? expression.index : ~expression.index;
  let hash = callHashes.get(expression);
  if (hash === undefined) {
    hash = mix(hashOfText(expression.name), hashOfAll(expression.args));
    callHashes.set(expression, hash);
  }
  return hash;
}

function hashOfAll(expressions: readonly Expression[]): number {
  let hash = expressions.length;
  for (const expression of expressions) hash = mix(hash, hashOf(expression));
  return hash;
}

function hashOfText(text: string): number {
  let hash = text.length;
  for (let i = 0; i < text.length; i++) hash = mix(hash, text.charCodeAt(i));
  return hash;
}

const FNV_PRIME = 0x01000193;

function mix(hash: number, value: number): number {
  return Math.imul(hash, FNV_PRIME) ^ value;
}
