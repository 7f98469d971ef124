/**
 * Implements the modifications behind JSON_SET, JSON_REMOVE, JSON_MERGE_PATCH and similar functions. JSON values are
 * immutable, so each function returns a changed copy.
 */

import { appendTo } from '../../../base/index.ts';
import { isJsonArray, isJsonObject, type JsonNode, type JsonObject, jsonObject } from '../../types/json.ts';
import { type PathLeg, resolveIndex, selectOne } from './json-path.ts';

/** 'set' replaces or adds, 'insert' only adds, 'replace' only replaces. */
export type ChangeMode = 'set' | 'insert' | 'replace';

/** Applies changes at paths without wildcards. It copies each container once, however many changes there are. */
export class JsonEditor {
  #root: JsonNode;
  readonly #copies = new Set<JsonNode>();
  /** The copied objects that have new keys at their end. */
  readonly #unsorted = new Set<Map<string, JsonNode>>();

  constructor(root: JsonNode) {
    this.#root = root;
  }

  /** Returns the changed document. The editor must not be used afterwards. */
  finish(): JsonNode {
    for (const object of this.#unsorted) {
      const sorted = jsonObject(object);
      object.clear();
      for (const [key, value] of sorted) object.set(key, value);
    }
    return this.#root;
  }

  put(legs: readonly PathLeg[], value: JsonNode, mode: ChangeMode): this {
    const last = legs.at(-1);
    return this.#change(legs.slice(0, -1), (parent) => {
      if (last === undefined) return mode === 'insert' ? parent : value;
      if (this.#childOf(parent, last) !== undefined)
        return mode === 'insert' ? parent : this.#withChild(parent, last, value);
      if (mode === 'replace') return parent;
      if (last.kind === 'member') return isJsonObject(parent) ? this.#withChild(parent, last, value) : parent;
      if (last.kind !== 'cell') return parent;
      const cells = this.#ownArray(parent);
      cells.splice(resolveIndex(last.index, cells.length) < 0 ? 0 : cells.length, 0, value);
      return cells;
    });
  }

  remove(path: readonly PathLeg[]): this {
    const legs = withoutAutowrapLegs(this.#root, path);
    const last = legs.at(-1);
    return this.#change(legs.slice(0, -1), (parent) => {
      if (last === undefined || this.#childOf(parent, last) === undefined) return parent;
      if (last.kind === 'member') {
        const members = this.#ownObject(parent as JsonObject);
        members.delete(last.key);
        return members;
      }
      if (last.kind !== 'cell' || !isJsonArray(parent)) return parent;
      const cells = this.#ownArray(parent);
      cells.splice(resolveIndex(last.index, cells.length), 1);
      return cells;
    });
  }

  /** Appends the value to the array at the path. Any other value is first wrapped in an array. */
  append(legs: readonly PathLeg[], value: JsonNode): this {
    return this.#change(legs, (found) => {
      const cells = this.#ownArray(found);
      cells.push(value);
      return cells;
    });
  }

  /** Inserts the value at the index in the path's last leg, shifting later elements. */
  insertElement(legs: readonly PathLeg[], value: JsonNode): this {
    const last = legs.at(-1);
    return this.#change(legs.slice(0, -1), (parent) => {
      if (last?.kind !== 'cell' || !isJsonArray(parent)) return parent;
      const cells = this.#ownArray(parent);
      cells.splice(Math.max(0, resolveIndex(last.index, cells.length)), 0, value);
      return cells;
    });
  }

  /** Replaces the value at the path, if there is one. */
  #change(legs: readonly PathLeg[], change: (found: JsonNode) => JsonNode): this {
    const changeFrom = (node: JsonNode, position: number): JsonNode => {
      const leg = legs[position];
      if (leg === undefined) return change(node);
      const child = this.#childOf(node, leg);
      return child === undefined ? node : this.#withChild(node, leg, changeFrom(child, position + 1));
    };
    this.#root = changeFrom(this.#root, 0);
    return this;
  }

  /** A value that is no array is its own first element. */
  #childOf(node: JsonNode, leg: PathLeg): JsonNode | undefined {
    if (leg.kind === 'member') return isJsonObject(node) ? node.get(leg.key) : undefined;
    const cells = isJsonArray(node) ? node : [node];
    return leg.kind === 'cell' ? cells[resolveIndex(leg.index, cells.length)] : undefined;
  }

  #withChild(node: JsonNode, leg: PathLeg, child: JsonNode): JsonNode {
    if (leg.kind === 'member') {
      const members = this.#ownObject(node as JsonObject);
      if (!members.has(leg.key)) this.#unsorted.add(members);
      return members.set(leg.key, child);
    }
    if (leg.kind !== 'cell' || !isJsonArray(node)) return child;
    const cells = this.#ownArray(node);
    cells[resolveIndex(leg.index, cells.length)] = child;
    return cells;
  }

  #ownObject(object: JsonObject): Map<string, JsonNode> {
    const members = this.#copies.has(object) ? (object as Map<string, JsonNode>) : new Map(object);
    this.#copies.add(members);
    return members;
  }

  /** Wraps any other value in an array. */
  #ownArray(node: JsonNode): JsonNode[] {
    const cells = !isJsonArray(node) ? [node] : this.#copies.has(node) ? (node as JsonNode[]) : [...node];
    this.#copies.add(cells);
    return cells;
  }
}

/** Drops trailing legs such as [0] that only auto-wrap a value that is not an array. */
function withoutAutowrapLegs(root: JsonNode, path: readonly PathLeg[]): readonly PathLeg[] {
  let { length } = path;
  for (; length > 0; length--) {
    const leg = path[length - 1] as PathLeg;
    const parent = selectOne(root, path, length - 1);
    if (leg.kind !== 'cell' || parent === undefined || isJsonArray(parent) || resolveIndex(leg.index, 1) !== 0) break;
  }
  return path.slice(0, length);
}

/** JSON_MERGE_PRESERVE: merges objects by key, and concatenates everything else as arrays. */
export function mergePreserving(nodes: readonly JsonNode[]): JsonNode {
  const other = nodes.findIndex((node) => !isJsonObject(node));
  if (nodes.length === 1) return nodes[0] as JsonNode;
  if (other < 0)
    return jsonObject([...valuesByKey(nodes as JsonObject[])].map(([key, values]) => [key, mergePreserving(values)]));
  const parts = other > 1 ? [mergePreserving(nodes.slice(0, other)), ...nodes.slice(other)] : nodes;
  return parts.flatMap((part) => (isJsonArray(part) ? part : [part]));
}

/** JSON_MERGE_PATCH (RFC 7396): applies the patches in their order. */
export function mergePatch(target: JsonNode, patches: readonly JsonNode[]): JsonNode {
  // A patch that is no object replaces everything before it.
  const last = patches.findLastIndex((patch) => !isJsonObject(patch));
  const base = last < 0 ? target : (patches[last] as JsonNode);
  if (last === patches.length - 1) return base;
  const members = new Map(isJsonObject(base) ? base : []);
  for (const [key, values] of valuesByKey(patches.slice(last + 1) as JsonObject[])) {
    if (values.at(-1) === null) members.delete(key);
    else members.set(key, mergePatch(members.get(key) ?? null, values));
  }
  return jsonObject(members);
}

function valuesByKey(objects: readonly JsonObject[]): ReadonlyMap<string, readonly JsonNode[]> {
  const values = new Map<string, JsonNode[]>();
  for (const object of objects) for (const [key, value] of object) appendTo(values, key, value);
  return values;
}
