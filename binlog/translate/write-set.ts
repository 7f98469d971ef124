/**
 * The write set of a transaction, from which its dependencies for parallel replication are computed. It normally holds
 * the keys of the changed rows. It holds an entry for the whole table instead if changes of different rows can
 * conflict: in a table with other unique keys, with foreign keys, or without a primary key.
 */

import type { Key } from '../../base/index.ts';
import type { TableInfo } from '../../engine/index.ts';
import type { TrackedTable } from './followed-schema.ts';

/** A transaction with more entries is not applied in parallel with any other. */
const MAX_WRITE_SET_SIZE = 256;

export class WriteSet {
  #writtenKeys: Set<string> | undefined = new Set();

  /** The entries, or undefined if there are too many. */
  get writtenKeys(): ReadonlySet<string> | undefined {
    return this.#writtenKeys;
  }

  add(table: TrackedTable, before: Key, after: Key): void {
    const names = this.#writtenKeys;
    if (names === undefined) return;
    const { tables } = table;
    if (tables === undefined) {
      names.add(before);
      if (after !== before) names.add(after);
    } else for (const name of tables) names.add(name);
    if (names.size > MAX_WRITE_SET_SIZE) this.#writtenKeys = undefined;
  }
}

/** Returns whether changes to the table can conflict only if they have the same row key. */
export function hasOnlyRowKeys({ pkIsHandle, isCommonHandle, indexes, foreignKeys }: TableInfo): boolean {
  const others = indexes.filter(({ primary, unique }) => unique && !primary);
  return (pkIsHandle || isCommonHandle) && others.length === 0 && foreignKeys.length === 0;
}
