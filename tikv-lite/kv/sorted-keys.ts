/** Set operations on sorted arrays of keys. */

import { type Key, lowerBound } from '../../base/index.ts';

/** Returns whether the keys are strictly ascending. */
export function isAscending(keys: readonly Key[]): boolean {
  for (let i = 1; i < keys.length; i++) if (keys[i]! <= keys[i - 1]!) return false;
  return true;
}

/** `keys` must not be empty. The bounds are checked first, because most lookups fall outside them. */
export function hasKey(keys: readonly Key[], key: Key): boolean {
  return key >= keys[0]! && key <= keys[keys.length - 1]! && keys[lowerBound(keys, key)] === key;
}
