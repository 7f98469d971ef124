/** Converts keys to bytes, so that they can be compared with stored ones. */

import { type Key, keyToBytes, viewOf, writeBinary } from '../../../base/index.ts';
import type { KeyPlace } from '../../kv/entries.ts';

const scratchBytes = new Uint8Array(1024);
const scratch = { view: viewOf(scratchBytes), keyStart: 0, keyEnd: 0 };

export function placeOf(key: Key): KeyPlace {
  return { view: viewOf(keyToBytes(key)), keyStart: 0, keyEnd: key.length };
}

/** The result is valid until the next call. */
export function scratchPlaceOf(key: Key): KeyPlace {
  if (key.length > scratchBytes.length) return placeOf(key);
  scratch.keyEnd = writeBinary(scratchBytes, 0, key);
  return scratch;
}

/** Returns the length of the common prefix, which all keys between the two have as well. */
export function sharedLength(low: Key, high: Key): number {
  let length = 0;
  while (length < low.length && low.charCodeAt(length) === high.charCodeAt(length)) length++;
  return length;
}
