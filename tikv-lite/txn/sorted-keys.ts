/** Keys in ascending order, as a set. */

import type { Key } from '../../base/index.ts';
import { lowerBound } from '../../base/index.ts';

/** Each key above the one before. */
export function isAscending(keys: readonly Key[]): boolean {
  for (let i = 1; i < keys.length; i++) if (keys[i]! <= keys[i - 1]!) return false;
  return true;
}

/** Of keys that are not none. Most that are asked for lie before or behind all of them. */
export function hasKey(keys: readonly Key[], key: Key): boolean {
  return key >= keys[0]! && key <= keys[keys.length - 1]! && keys[lowerBound(keys, key)] === key;
}
