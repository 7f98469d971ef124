/** Finds columns, indexes and other parts of a definition by their names, which are case-insensitive, or by their ids. */

/** A list of this length gets a hash table after a few searches. */
const MIN_HASHED_ITEMS = 128;
const SCANS_PER_TABLE = 4;

/** Returns a search for the first item with a key. A list may grow between two searches, but its items must not be replaced. */
function searchBy<Item, Key>(
  keyOf: (item: Item) => Key,
  mayHaveKey: (item: Item, key: Key) => boolean = () => true,
): <T extends Item>(items: readonly T[], key: Key) => T | undefined {
  const searches = new WeakMap<readonly Item[], { length: number; count: number; byKey?: Map<Key, Item> }>();
  return <T extends Item>(items: readonly T[], key: Key) => {
    if (items.length >= MIN_HASHED_ITEMS) {
      const known = searches.get(items);
      if (known?.length !== items.length) searches.set(items, { length: items.length, count: 1 });
      else if (++known.count > SCANS_PER_TABLE) {
        known.byKey ??= new Map(items.toReversed().map((item) => [keyOf(item), item]));
        return known.byKey.get(key) as T | undefined;
      }
    }
    return items.find((item) => mayHaveKey(item, key) && keyOf(item) === key);
  };
}

const findLowerCase = searchBy(
  ({ name }: { readonly name: string }) => name.toLowerCase(),
  // Most names differ in their last character, which is much cheaper to compare.
  ({ name }, key) => {
    const last = name.charCodeAt(name.length - 1);
    return !(last < 0x80) || (last | 0x20) === (key.charCodeAt(key.length - 1) | 0x20);
  },
);

export function findNamed<T extends { readonly name: string }>(items: readonly T[], name: string): T | undefined {
  return findLowerCase(items, name.toLowerCase());
}

export const findById = searchBy(({ id }: { readonly id: number }): number | undefined => id);
