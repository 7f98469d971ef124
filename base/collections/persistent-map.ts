/**
 * A persistent (immutable) map, implemented as a hash trie. A changed copy shares all unchanged nodes with the original,
 * so making it and comparing the two cost time in proportion to the changes. It iterates in insertion order, like a Map.
 */

type MapKey = string | number;

interface Entry<K, V> {
  readonly key: K;
  readonly value: V;
  readonly position: number;
}

type TrieNode<K, V> = Map<K, Entry<K, V>> | TrieNode<K, V>[];

/** A key with its value in two maps. A value is undefined where the key is absent. */
export type MapChange<K, V> = readonly [key: K, before: V | undefined, after: V | undefined];

const HASH_BITS = 32;
const BITS_PER_LEVEL = 4;
const BRANCHES = 1 << BITS_PER_LEVEL;
/** A larger leaf is split, unless all of its keys have the same hash. */
const MAX_LEAF_ENTRIES = 64;

/** Returns the child that holds a key, by its FNV-1a hash. Numbers are their own hash. */
function branchOf(key: MapKey, shift: number): number {
  let hash = 0x811c9dc5;
  if (typeof key === 'number') hash = key;
  else for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), 0x01000193);
  return (hash >>> shift) % BRANCHES;
}

function updated<K extends MapKey, V>(
  node: TrieNode<K, V>,
  changes: readonly Entry<K, V | undefined>[],
  shift: number,
): TrieNode<K, V> {
  if (changes.length === 0) return node;
  if (Array.isArray(node)) {
    const groups = node.map((): Entry<K, V | undefined>[] => []);
    for (const change of changes) groups[branchOf(change.key, shift)]?.push(change);
    return node.map((child, i) => updated(child, groups[i] ?? [], shift + BITS_PER_LEVEL));
  }
  const leaf = new Map(node);
  for (const change of changes) {
    if (change.value === undefined) leaf.delete(change.key);
    else leaf.set(change.key, change as Entry<K, V>);
  }
  if (leaf.size <= MAX_LEAF_ENTRIES || shift >= HASH_BITS) return leaf;
  return updated(new Array<TrieNode<K, V>>(BRANCHES).fill(new Map()), [...leaf.values()], shift);
}

function entriesOf<K, V>(node: TrieNode<K, V>): Entry<K, V>[] {
  return Array.isArray(node) ? node.flatMap(entriesOf) : [...node.values()];
}

/** Adds the keys of the entries that the two nodes do not share. */
function addUnsharedKeys<K, V>(left: TrieNode<K, V>, right: TrieNode<K, V>, keys: Set<K>): void {
  if (left === right) return;
  if (Array.isArray(left) && Array.isArray(right)) {
    for (const [i, child] of left.entries()) addUnsharedKeys(child, right[i] as TrieNode<K, V>, keys);
    return;
  }
  const remaining = new Set(entriesOf(left));
  for (const entry of entriesOf(right)) if (!remaining.delete(entry)) keys.add(entry.key);
  for (const { key } of remaining) keys.add(key);
}

export class PersistentMap<K extends MapKey, V extends object> implements ReadonlyMap<K, V> {
  #root: TrieNode<K, V> = new Map();
  #size = 0;
  #nextPosition = 0;

  /** Returns a persistent map itself, and copies any other. */
  static from<K extends MapKey, V extends object>(map: ReadonlyMap<K, V> | undefined): PersistentMap<K, V> {
    return map instanceof PersistentMap ? map : new PersistentMap<K, V>().with(map ?? []);
  }

  /** Returns the entries whose values are not identical. Maps that share no nodes are compared entry by entry. */
  static diff<K, V>(before: ReadonlyMap<K, V> | undefined, after: ReadonlyMap<K, V> | undefined): MapChange<K, V>[] {
    if (before === after) return [];
    const keys = new Set<K>();
    if (before instanceof PersistentMap && after instanceof PersistentMap)
      addUnsharedKeys(before.#root, after.#root, keys);
    else for (const map of [before, after]) for (const key of map?.keys() ?? []) keys.add(key);
    const entries = Array.from(keys, (key): MapChange<K, V> => [key, before?.get(key), after?.get(key)]);
    return entries.filter(([, old, value]) => old !== value);
  }

  /** Returns a copy with these values, or this map if there are none. Undefined deletes a key. A key's last value wins. */
  with(values: Iterable<readonly [K, V | undefined]>): PersistentMap<K, V> {
    const copy = new PersistentMap<K, V>();
    copy.#size = this.#size;
    copy.#nextPosition = this.#nextPosition;
    const changes: Entry<K, V | undefined>[] = [];
    for (const [key, value] of new Map(values)) {
      const old = this.#entry(key);
      copy.#size += Number(value !== undefined) - Number(old !== undefined);
      changes.push({ key, value, position: old?.position ?? copy.#nextPosition++ });
    }
    copy.#root = updated(this.#root, changes, 0);
    return changes.length === 0 ? this : copy;
  }

  #entry(key: K): Entry<K, V> | undefined {
    let node = this.#root;
    for (let shift = 0; Array.isArray(node); shift += BITS_PER_LEVEL)
      node = node[branchOf(key, shift)] as TrieNode<K, V>;
    return node.get(key);
  }

  get size(): number {
    return this.#size;
  }

  get(key: K): V | undefined {
    return this.#entry(key)?.value;
  }

  has(key: K): boolean {
    return this.#entry(key) !== undefined;
  }

  #iterate<T>(select: (entry: Entry<K, V>) => T): MapIterator<T> {
    const entries = entriesOf(this.#root).sort((left, right) => left.position - right.position);
    return entries.map(select).values();
  }

  keys(): MapIterator<K> {
    return this.#iterate(({ key }) => key);
  }

  values(): MapIterator<V> {
    return this.#iterate(({ value }) => value);
  }

  entries(): MapIterator<[K, V]> {
    return this.#iterate(({ key, value }) => [key, value]);
  }

  [Symbol.iterator](): MapIterator<[K, V]> {
    return this.entries();
  }

  forEach(visit: (value: V, key: K, map: ReadonlyMap<K, V>) => void): void {
    for (const [key, value] of this) visit(value, key, this);
  }
}
