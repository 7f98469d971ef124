/**
 * Serializes plans, values and settings for another process of the same build. Shared references and cycles are
 * preserved. Collations and character sets are sent by name, instances of value classes are reconstructed, and
 * functions are rejected.
 */

import { deserialize, serialize } from 'node:v8';
import {
  allCharsets,
  allCollations,
  type Charset,
  type Collation,
  DateTime,
  Decimal,
  findCharset,
  findCollation,
  Json,
} from '../../engine/index.ts';
import { setNamesBinaryCollation } from '../statement/literal-collation.ts';

/** The value contains something that cannot be sent to another process. */
export class NotSerializableError extends Error {
  override readonly name = 'NotSerializableError';
}

/** The property that tags values that are not plain data. No plan has a property of this name. */
const TYPE_TAG = '§';

type TaggedValue =
  | { readonly [TYPE_TAG]: 'collation' | 'charset'; readonly name: string }
  | { readonly [TYPE_TAG]: 'decimal'; readonly coefficient: number | bigint; readonly scale: number }
  | { readonly [TYPE_TAG]: 'date-time'; readonly date: number; readonly micros: number; readonly repeatSeconds: number }
  | { readonly [TYPE_TAG]: 'json'; readonly root: unknown };

let known: Map<object, TaggedValue> | undefined;

/** Collations and character sets are singletons, which are recognized by identity. */
function taggedSingletons(): Map<object, TaggedValue> {
  if (known !== undefined) return known;
  known = new Map();
  for (const charset of allCharsets()) known.set(charset, { [TYPE_TAG]: 'charset', name: charset.name });
  for (const collation of allCollations()) known.set(collation, { [TYPE_TAG]: 'collation', name: collation.name });
  known.set(setNamesBinaryCollation, { [TYPE_TAG]: 'collation', name: 'utf8mb4_bin' });
  return known;
}

export interface PackOptions {
  /** Replacements to send instead of certain objects. */
  readonly instead: ReadonlyMap<object, object>;
  /** Returns whether a SQL function must not run in another process. */
  refuses(call: string): boolean;
}

/** Throws NotSerializableError. */
export function pack(value: unknown, options?: PackOptions): Buffer {
  return serialize(new Serializer(options).pack(value));
}

export function unpack<T>(bytes: Uint8Array): T {
  return restore(deserialize(bytes), new Map()) as T;
}

class Serializer {
  readonly #serializedObjects: Map<object, object>;
  readonly #rejectsObject: PackOptions['refuses'] | undefined;

  constructor(options: PackOptions | undefined) {
    this.#serializedObjects = new Map(options?.instead);
    this.#rejectsObject = options?.refuses;
  }

  pack(value: unknown): unknown {
    if (typeof value === 'function' || typeof value === 'symbol') throw new NotSerializableError('a function');
    if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value;
    return this.#serializedObjects.get(value) ?? this.#packObject(value);
  }

  #packObject(object: object): object {
    const marked = taggedSingletons().get(object) ?? this.#packValue(object);
    if (marked !== undefined) {
      this.#serializedObjects.set(object, marked);
      return marked;
    }
    if (Array.isArray(object)) {
      const array: unknown[] = [];
      this.#serializedObjects.set(object, array);
      for (const item of object) array.push(this.pack(item));
      return array;
    }
    if (object instanceof Map) {
      const map = new Map<unknown, unknown>();
      this.#serializedObjects.set(object, map);
      for (const [key, value] of object) map.set(this.pack(key), this.pack(value));
      return map;
    }
    if (object instanceof Set) {
      const set = new Set<unknown>();
      this.#serializedObjects.set(object, set);
      for (const item of object) set.add(this.pack(item));
      return set;
    }
    const prototype: unknown = Object.getPrototypeOf(object);
    if (prototype !== Object.prototype && prototype !== null) throw new NotSerializableError(object.constructor.name);
    const { kind, name: called } = object as { readonly kind?: unknown; readonly name?: unknown };
    if (kind === 'call' && this.#rejectsObject?.(String(called)) === true)
      throw new NotSerializableError(String(called));
    const plain: Record<string, unknown> = {};
    this.#serializedObjects.set(object, plain);
    for (const [name, value] of Object.entries(object)) if (value !== undefined) plain[name] = this.pack(value);
    return plain;
  }

  #packValue(object: object): TaggedValue | undefined {
    if (object instanceof Decimal) {
      return { [TYPE_TAG]: 'decimal', coefficient: object.coefficient, scale: object.scale };
    }
    if (object instanceof DateTime)
      return { [TYPE_TAG]: 'date-time', date: object.date, micros: object.micros, repeatSeconds: object.repeatSeconds };
    return object instanceof Json ? { [TYPE_TAG]: 'json', root: this.pack(object.root) } : undefined;
  }
}

/** Restores deserialized values in place, which is safe because nothing else refers to them. */
function restore(object: unknown, restored: Map<object, object>): unknown {
  if (typeof object !== 'object' || object === null || object instanceof Uint8Array) return object;
  const seen = restored.get(object);
  if (seen !== undefined) return seen;
  if (TYPE_TAG in object) {
    const made = reviveTaggedValue(object as TaggedValue, restored);
    restored.set(object, made);
    return made;
  }
  restored.set(object, object);
  if (Array.isArray(object)) {
    for (let i = 0; i < object.length; i++) object[i] = restore(object[i], restored);
  } else if (object instanceof Map) {
    const entries = [...object];
    object.clear();
    for (const [key, value] of entries) object.set(restore(key, restored), restore(value, restored));
  } else if (object instanceof Set) {
    const items = [...object];
    object.clear();
    for (const item of items) object.add(restore(item, restored));
  } else {
    const plain = object as Record<string, unknown>;
    for (const name of Object.keys(plain)) plain[name] = restore(plain[name], restored);
  }
  return object;
}

function reviveTaggedValue(marked: TaggedValue, restored: Map<object, object>): object {
  switch (marked[TYPE_TAG]) {
    case 'collation':
      return findCollation(marked.name) as Collation;
    case 'charset':
      return findCharset(marked.name) as Charset;
    case 'decimal':
      return new Decimal(marked.coefficient, marked.scale);
    case 'date-time':
      return new DateTime(marked.date, marked.micros, marked.repeatSeconds);
    case 'json':
      return new Json(restore(marked.root, restored) as Json['root']);
  }
}
