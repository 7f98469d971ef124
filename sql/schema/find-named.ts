/** Finds columns, indexes and other parts of a definition by their names, which are case-insensitive. */

interface Named {
  readonly name: string;
}

/** A list of this length gets a hash table after a few searches. */
const MIN_HASHED_ITEMS = 128;
const SCANS_PER_TABLE = 4;

interface Lookups {
  readonly length: number;
  count: number;
  byName?: ReadonlyMap<string, Named>;
}

const lookupsByList = new WeakMap<readonly Named[], Lookups>();

/** Returns the first item with the name. The list may grow between two calls, but its items must not be replaced. */
export function findNamed<T extends Named>(items: readonly T[], name: string): T | undefined {
  const wanted = name.toLowerCase();
  const byName = items.length < MIN_HASHED_ITEMS ? undefined : tableOf(items);
  return byName === undefined
    ? items.find((item) => item.name.toLowerCase() === wanted)
    : (byName.get(wanted) as T | undefined);
}

function tableOf(items: readonly Named[]): Lookups['byName'] {
  const lookups = lookupsByList.get(items);
  if (lookups?.length !== items.length) lookupsByList.set(items, { length: items.length, count: 1 });
  else if (++lookups.count > SCANS_PER_TABLE)
    return (lookups.byName ??= new Map(items.toReversed().map((item) => [item.name.toLowerCase(), item])));
  return undefined;
}
