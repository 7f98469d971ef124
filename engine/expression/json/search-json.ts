/** Containment tests and string search in JSON values, for JSON_CONTAINS, JSON_OVERLAPS, MEMBER OF and JSON_SEARCH. */

import { partitionPoint } from '../../../base/index.ts';
import { isJsonArray, isJsonObject, type JsonNode, type JsonObject } from '../../types/json.ts';
import { compareJson } from './compare-json.ts';
import { memberLocation } from './json-path.ts';

/** To look up more elements than this, the array is sorted first. */
const MAX_LINEAR_LOOKUPS = 32;

/** Returns a function that tests by binary search whether a value is one of the elements. */
function sortedMembershipTest(cells: readonly JsonNode[]): (value: JsonNode) => boolean {
  const sorted = cells.toSorted(compareJson);
  return (value) => {
    const at = partitionPoint(0, sorted.length, (index) => compareJson(sorted[index] as JsonNode, value) < 0);
    return at < sorted.length && compareJson(sorted[at] as JsonNode, value) === 0;
  };
}

/** JSON_CONTAINS: returns whether every part of the candidate is in the target. */
export function containsJson(target: JsonNode, candidate: JsonNode): boolean {
  if (isJsonArray(target)) {
    const wanted = isJsonArray(candidate) ? candidate : [candidate];
    if (wanted.length <= MAX_LINEAR_LOOKUPS)
      return wanted.every((part) => target.some((cell) => containsJson(cell, part)));
    const isCell = sortedMembershipTest(target);
    const nested = target.filter((cell) => isJsonArray(cell) || isJsonObject(cell));
    return wanted.every((part) => isCell(part) || nested.some((cell) => containsJson(cell, part)));
  }
  if (isJsonObject(target)) return isJsonObject(candidate) && containsMembers(target, candidate);
  return compareJson(target, candidate) === 0;
}

function containsMembers(target: JsonObject, candidate: JsonObject): boolean {
  for (const [key, value] of candidate) {
    const present = target.get(key);
    if (present === undefined || !containsJson(present, value)) return false;
  }
  return true;
}

/** JSON_OVERLAPS: returns whether the values share an element or a member, or are equal scalars. */
export function overlapsJson(left: JsonNode, right: JsonNode): boolean {
  if (isJsonArray(left) || isJsonArray(right)) {
    const others = isJsonArray(right) ? right : [right];
    const cells = isJsonArray(left) ? left : [left];
    if (cells.length > MAX_LINEAR_LOOKUPS) return cells.some(sortedMembershipTest(others));
    return cells.some((cell) => others.some((other) => compareJson(cell, other) === 0));
  }
  if (isJsonObject(left) && isJsonObject(right)) {
    for (const [key, value] of left) {
      const other = right.get(key);
      if (other !== undefined && compareJson(value, other) === 0) return true;
    }
    return false;
  }
  return compareJson(left, right) === 0;
}

/** MEMBER OF: returns whether the array has an equal element. Any other target is compared directly. */
export function isMemberOf(value: JsonNode, target: JsonNode): boolean {
  return (isJsonArray(target) ? target : [target]).some((cell) => compareJson(cell, value) === 0);
}

/** Calls `add` with the location of each matching string in `node`, until `add` returns false. */
export function searchStrings(
  node: JsonNode,
  location: string,
  matches: (text: string) => boolean,
  add: (location: string) => boolean,
): boolean {
  if (typeof node === 'string') return matches(node) ? add(location) : true;
  if (isJsonArray(node)) {
    return node.every((cell, i) => searchStrings(cell, `${location}[${i}]`, matches, add));
  }
  if (isJsonObject(node)) {
    for (const [key, value] of node) {
      if (!searchStrings(value, memberLocation(location, key), matches, add)) return false;
    }
  }
  return true;
}

/** JSON_DEPTH. */
export function jsonDepth(node: JsonNode): number {
  const children = isJsonArray(node) ? node : isJsonObject(node) ? [...node.values()] : [];
  return 1 + children.reduce<number>((deepest, child) => Math.max(deepest, jsonDepth(child)), 0);
}

/** JSON_LENGTH. */
export function jsonLength(node: JsonNode): number {
  if (isJsonArray(node)) return node.length;
  return isJsonObject(node) ? node.size : 1;
}
