/**
 * Secondary indexes over the objects of a schema, such as tables by id. The first use of an index visits all objects.
 * For any other version, it is derived from the version that was indexed last, and visits only the changed objects.
 */

import { memoized, PersistentMap, SoftMap } from '../../../../base/index.ts';
import { changedObjects, type Databases, type InDatabase, type ObjectsOf } from './databases.ts';

type IndexKey = string | number;

/** The objects by key. Those of one key are in no particular order. */
export type IndexEntries<T> = PersistentMap<IndexKey, readonly InDatabase<T>[]>;

export function qualifiedNameKey(database: string, name: string): string {
  return `${database}\0${name}`;
}

export class SchemaIndex<T> {
  readonly #objectsOf: ObjectsOf<T>;
  readonly #keysOf: (info: T, database: string) => readonly IndexKey[];
  readonly #entries = new WeakMap<Databases, IndexEntries<T>>();
  /** An index that is rarely used keeps an old version alive, with the tables that were dropped since. */
  readonly #lastIndexed = new SoftMap<object, Databases>();

  /** An index must be a module-level constant. The result of `keysOf` must depend only on its arguments. */
  constructor(objectsOf: ObjectsOf<T>, keysOf: (info: T, database: string) => readonly IndexKey[]) {
    this.#objectsOf = objectsOf;
    this.#keysOf = keysOf;
  }

  /** `lineage` is the same object for all versions of one catalog. */
  entriesOf(databases: Databases, lineage: object): IndexEntries<T> {
    let entries = this.#entries.get(databases);
    if (entries === undefined) {
      entries = this.#derive(this.#lastIndexed.get(lineage), databases);
      this.#entries.set(databases, entries);
      this.#lastIndexed.set(lineage, databases);
    }
    return entries;
  }

  #derive(before: Databases | undefined, after: Databases): IndexEntries<T> {
    const entries = PersistentMap.from(before && this.#entries.get(before));
    const { removed, added } = changedObjects(this.#objectsOf, before, after);
    const gone = new Set(removed.map(({ info }) => info));
    const groups = new Map<IndexKey, InDatabase<T>[]>();
    const groupOf = (key: IndexKey): InDatabase<T>[] =>
      memoized(groups, key, () => entries.get(key)?.filter(({ info }) => !gone.has(info)) ?? []);
    for (const { info, database } of removed) for (const key of this.#keysOf(info, database)) groupOf(key);
    for (const object of added)
      for (const key of new Set(this.#keysOf(object.info, object.database))) groupOf(key).push(object);
    // A copy has no spare capacity.
    return entries.with(Array.from(groups, ([key, group]) => [key, group.length === 0 ? undefined : group.slice()]));
  }
}
