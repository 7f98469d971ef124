/** Recognizes index keys, which begin with `t`, the table id and `_i`. */

import type { Key } from '../../base/index.ts';

const TABLE_PREFIX_BYTE = 't'.charCodeAt(0);
const INDEX_MARKER_BYTE = 'i'.charCodeAt(0);
/** The offset after the letter and the 8-byte table id. */
const SEPARATOR_OFFSET = 9;
const LAST_INDEX_ID_OFFSET = 18;

/** `start` is the offset of the user key. */
export function isIndexKey(key: Key, start = 0): boolean {
  const at = start + SEPARATOR_OFFSET;
  return (
    key.length > at + 1 &&
    key.charCodeAt(start) === TABLE_PREFIX_BYTE &&
    key.charCodeAt(at + 1) === INDEX_MARKER_BYTE &&
    key[at] === '_'
  );
}

/** Returns the end of all index keys of the table that an index key belongs to. */
export function endOfIndexKeys(key: Key): Key {
  return (key.slice(0, SEPARATOR_OFFSET + 1) + String.fromCharCode(INDEX_MARKER_BYTE + 1)) as Key;
}

/** Returns whether both keys, and so all between them, are index keys of one table. */
export function areIndexKeys(first: Key, last: Key, start = 0): boolean {
  return isIndexKey(first, start) && last.startsWith(first.slice(0, start + SEPARATOR_OFFSET + 2));
}

/** Returns a small number that is the same for all keys in the range of a table's rows, or of an index. */
export function keyspaceHash(key: Key): number {
  if (key.length <= SEPARATOR_OFFSET + 1 || key.charCodeAt(0) !== TABLE_PREFIX_BYTE) return 0;
  const hasIndexId = key.charCodeAt(SEPARATOR_OFFSET + 1) === INDEX_MARKER_BYTE && key.length > LAST_INDEX_ID_OFFSET;
  return 7 * key.charCodeAt(SEPARATOR_OFFSET - 1) + (hasIndexId ? key.charCodeAt(LAST_INDEX_ID_OFFSET) : 0);
}
