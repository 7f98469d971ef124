/** A hash table that finds items by the structure of their expressions, so that long lists bind in linear time. */

import { appendTo, memoized } from '../../../base/index.ts';
import type { CallExpression, Expression } from '../../../engine/index.ts';
import { sameExpressions } from './expressions.ts';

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
    appendTo(this.#buckets, hashOfAll(key), { key, item });
  }

  /** Returns the first item that was added with the same expressions and that passes the test, if one is given. */
  find(key: readonly Expression[], test?: (item: T) => boolean): T | undefined {
    if (this.#buckets.size === 0) return undefined;
    const matches = (entry: Entry<T>): boolean => test?.(entry.item) !== false && sameExpressions(entry.key, key);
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
  return memoized(callHashes, expression, ({ name, args }) => mix(hashOfText(name), hashOfAll(args)));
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
