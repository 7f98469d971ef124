/**
 * Converts between user keys and region keys, the form in which region boundaries are expressed. The region key of a
 * transactional key is its memcomparable encoding, as in TiKV's API V1. Every range of region keys corresponds to one
 * range of user keys, even if another client has split a region at bytes that are not a valid encoding.
 */

import type { Key, KeyRange } from '../../base/index.ts';
import { escapeKey } from '../mvcc/keys.ts';

const MEMCOMPARABLE_GROUP_BYTES = 8;
const FULL_GROUP_MARKER = 0xff;
/** Marker of a last group without bytes; each byte adds one. */
const EMPTY_GROUP_MARKER = FULL_GROUP_MARKER - MEMCOMPARABLE_GROUP_BYTES;

export function regionKeyOf(userKey: Key): Key {
  return escapeKey(userKey) as Key;
}

/** The user keys whose region keys lie in `range`. */
export function userRangeOf(range: KeyRange): KeyRange {
  const { start, end } = range;
  return { start: userKeyAtOrAfter(start), end: end === undefined ? undefined : userKeyAtOrAfter(end) };
}

/** The region keys of a range of user keys. */
export function regionRangeOf(userRange: KeyRange): KeyRange {
  const { start, end } = userRange;
  return { start: start === '' ? start : regionKeyOf(start), end: end === undefined ? undefined : regionKeyOf(end) };
}

/** The smallest user key whose region key is not below `regionKey`, which may be any bytes. */
export function userKeyAtOrAfter(regionKey: Key): Key {
  let prefix = '';
  let at = 0;
  for (; at + MEMCOMPARABLE_GROUP_BYTES < regionKey.length; at += MEMCOMPARABLE_GROUP_BYTES + 1) {
    const group = regionKey.slice(at, at + MEMCOMPARABLE_GROUP_BYTES);
    const marker = regionKey.charCodeAt(at + MEMCOMPARABLE_GROUP_BYTES);
    if (marker < FULL_GROUP_MARKER) {
      const isLast = at + MEMCOMPARABLE_GROUP_BYTES + 1 === regionKey.length;
      const fromMarker = marker - EMPTY_GROUP_MARKER + (isLast ? 0 : 1);
      return (prefix + group.slice(0, Math.max(withoutPadding(group).length, fromMarker))) as Key;
    }
    prefix += group;
  }
  return (prefix + withoutPadding(regionKey.slice(at))) as Key;
}

function withoutPadding(group: string): string {
  let length = group.length;
  while (length > 0 && group.charCodeAt(length - 1) === 0) length--;
  return group.slice(0, length);
}
