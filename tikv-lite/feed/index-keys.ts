/** Entries of indexes among the keys of tables: `t`, the table's number, `_i`. */

import type { Key } from '../../base/index.ts';

const TABLE = 't'.charCodeAt(0);
const INDEX = 'i'.charCodeAt(0);
/** Behind the letter and a number of 8 bytes. */
const SEPARATOR_AT = 9;

/** `start`: where the user's key begins. */
export function isIndexKey(key: Key, start = 0): boolean {
  const at = start + SEPARATOR_AT;
  return key.length > at + 1 && key.charCodeAt(start) === TABLE && key.charCodeAt(at + 1) === INDEX && key[at] === '_';
}

/** The same of both keys, and of all that may lie between them. */
export function areIndexKeys(first: Key, last: Key, start = 0): boolean {
  return isIndexKey(first, start) && last.startsWith(first.slice(0, start + SEPARATOR_AT + 2));
}
