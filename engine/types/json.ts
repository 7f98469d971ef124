/**
 * JSON values. A document is a tree of plain values:
 *
 * | JSON type        | node |
 * |------------------|------|
 * | NULL, BOOLEAN    | `null`, `boolean` |
 * | INTEGER          | `bigint` (UNSIGNED INTEGER beyond 2^63 − 1) |
 * | DOUBLE           | `number` |
 * | DECIMAL          | `Decimal` |
 * | STRING           | `string` |
 * | DATE, DATETIME … | `JsonTemporal` |
 * | BLOB, BIT        | `JsonOpaque` |
 * | ARRAY            | `readonly JsonNode[]` |
 * | OBJECT           | `ReadonlyMap`, keys in MySQL's order: shorter first, then by bytes |
 */

import { cooperativeSort, type YieldPoint } from '../../base/index.ts';
import { compareCodePoints } from '../charset/binary-order.ts';
import type { DateTime } from './date-time.ts';
import type { Decimal } from './decimal.ts';
import { jsonText } from './json-text.ts';

export type JsonNode =
  null | boolean | bigint | number | string | Decimal | JsonTemporal | JsonOpaque | JsonArray | JsonObject;

export type JsonArray = readonly JsonNode[];
export type JsonObject = ReadonlyMap<string, JsonNode>;

export interface JsonTemporal {
  readonly kind: 'date' | 'datetime' | 'timestamp' | 'time';
  /** For the kind 'time', a number of microseconds. */
  readonly value: DateTime | number;
}

export interface JsonOpaque {
  readonly kind: 'opaque';
  /** MySQL's field type number (252 BLOB, 16 BIT …). */
  readonly fieldType: number;
  readonly bytes: Uint8Array;
}

/** MySQL rejects deeper documents with error 3157. */
export const MAX_JSON_DEPTH = 100;

export class Json {
  readonly root: JsonNode;
  #heapBytes = 0;

  constructor(root: JsonNode) {
    this.root = root;
  }

  static readonly null = new Json(null);
  static readonly true = new Json(true);

  /** The estimated heap size of the document, which is often ten times the length of its text. */
  get heapBytes(): number {
    this.#heapBytes ||= OBJECT_BYTES + heapBytesOf(this.root);
    return this.#heapBytes;
  }

  /** Returns whether both documents have the same text, without formatting them. */
  hasSameText(other: Json): boolean {
    return haveSameText(this.root, other.root);
  }

  /** MySQL's text: `{"a": 1, "b": [1, 2]}`. */
  toString(): string {
    return jsonText(this.root);
  }
}

export function isJsonArray(node: JsonNode | undefined): node is JsonArray {
  return Array.isArray(node);
}

export function isJsonObject(node: JsonNode | undefined): node is JsonObject {
  return node instanceof Map;
}

function haveSameText(left: JsonNode, right: JsonNode): boolean {
  if (Object.is(left, right)) return true;
  if (isJsonArray(left))
    return isJsonArray(right) && left.length === right.length && left.every((item, i) => haveSameText(item, right[i]!));
  if (!isJsonObject(left)) return !isJsonArray(right) && !isJsonObject(right) && jsonText(left) === jsonText(right);
  if (!isJsonObject(right) || left.size !== right.size) return false;
  for (const [key, value] of left) if (!right.has(key) || !haveSameText(value, right.get(key)!)) return false;
  return true;
}

/** Estimated heap sizes, without the characters of strings and the contents of containers. */
export const SCALAR_BYTES = 32;
export const OBJECT_BYTES = 56;
export const MAP_BYTES = 128;
export const MEMBER_BYTES = 48;

function heapBytesOf(node: JsonNode): number {
  if (typeof node === 'string') return SCALAR_BYTES + node.length;
  if (typeof node !== 'object' || node === null) return SCALAR_BYTES;
  if (isJsonArray(node)) return node.reduce<number>((sum, item) => sum + heapBytesOf(item), OBJECT_BYTES);
  if (!isJsonObject(node)) return OBJECT_BYTES + ('bytes' in node ? node.bytes.length : 0);
  let bytes = MAP_BYTES;
  for (const [key, value] of node) bytes += MEMBER_BYTES + key.length + heapBytesOf(value);
  return bytes;
}

interface MemberWithKeyLength {
  readonly key: string;
  readonly value: JsonNode;
  readonly bytes: number;
}

/** Orders the keys of one object as MySQL stores them: shorter UTF-8 first, then by bytes. */
function compareMemberKeys(left: MemberWithKeyLength, right: MemberWithKeyLength): number {
  return left.bytes - right.bytes || compareCodePoints(left.key, right.key);
}

/** Builds an object from members in any order. If a key is repeated, the last member wins. */
export function jsonObject(members: Iterable<readonly [string, JsonNode]>): JsonObject {
  const sized: MemberWithKeyLength[] = [];
  for (const [key, value] of members) sized.push({ key, value, bytes: Buffer.byteLength(key) });
  if (sized.length > 1) sized.sort(compareMemberKeys);
  const object = new Map<string, JsonNode>();
  for (const { key, value } of sized) object.set(key, value);
  return object;
}

const MEMBERS_PER_YIELD = 2048;

/** Like `jsonObject` for very many members, yielding while it sorts them. It fills the empty `object`. */
export async function largeJsonObject(
  members: Iterable<readonly [string, JsonNode]>,
  yieldPoint: YieldPoint,
  object = new Map<string, JsonNode>(),
): Promise<JsonObject> {
  function* sized(): Generator<MemberWithKeyLength> {
    for (const [key, value] of members) yield { key, value, bytes: Buffer.byteLength(key) };
  }
  for (const [i, { key, value }] of (await cooperativeSort(sized(), yieldPoint, compareMemberKeys)).entries()) {
    object.set(key, value);
    if (i % MEMBERS_PER_YIELD === 0) await yieldPoint();
  }
  return object;
}
