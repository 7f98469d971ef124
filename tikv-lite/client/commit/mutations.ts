/**
 * Builds the mutations that a transaction commits: its buffered writes and the keys that it only locked, in key order.
 * A small transaction builds them all at once. A large one only sorts its keys, yielding as it goes, and builds
 * mutations on demand.
 */

import { cooperativeSort, type Key, type YieldPoint } from '../../../base/index.ts';
import type { Mutation } from '../../mvcc/commands/prewrite.ts';
import type { ReadonlyLockedKeys } from '../locks/locked-keys.ts';
import type { BufferedWrite, Membuffer } from '../membuffer.ts';
import type { PackedWrites } from '../packed-writes.ts';

export interface Writes {
  readonly isPessimistic: boolean;
  readonly buffer: Membuffer;
  readonly locked: ReadonlyLockedKeys | undefined;
}

/** The mutations of a large transaction. Some writes cancel out, so a slice may have fewer mutations than keys. */
export interface LargeMutationList {
  /** The number of keys. */
  readonly length: number;
  slice(from: number, to: number): readonly Mutation[];
  /** Returns the keys of the mutations that leave a lock. */
  keys(from: number, to: number): readonly Key[];
  /**
   * Returns the end of a batch that begins at `from` and has at most `maxKeys` keys and, if possible, `maxBytes` bytes.
   */
  endOfPiece(from: number, maxKeys: number, maxBytes: number): number;
}

export type Mutations = readonly Mutation[] | LargeMutationList;

/** The number of locked keys looked up in packed writes between two yields. */
const LOCKED_KEYS_PER_YIELD = 4096;

/** Builds all mutations at once. */
export function mutationsOf(writes: Writes): Mutation[] {
  const { buffer, locked } = writes;
  const mutations: Mutation[] = [];
  let isSorted = true;
  buffer.forEach((key, write) => {
    const mutation = mutationOf(writes.isPessimistic, locked?.has(key) === true, key, write);
    if (mutation !== undefined) mutations.push(mutation);
  });
  if (locked === undefined) return mutations;
  for (const key of locked.keys()) {
    if (buffer.get(key) !== undefined) continue;
    isSorted = false;
    mutations.push(lockMutationOf(writes, key));
  }
  if (!isSorted) mutations.sort((a, b) => (a.key < b.key ? -1 : 1));
  return mutations;
}

/** Sorts the keys of a large transaction, which must not write any more. */
export async function largeMutationListOf(writes: Writes, yieldPoint: YieldPoint): Promise<LargeMutationList> {
  const { packed } = writes.buffer;
  if (packed === undefined) return mutationsOfKeys(writes, await cooperativeSort(touchedKeys(writes), yieldPoint));
  const locked = writes.locked?.keys();
  while (locked !== undefined && !markNextLockedKeys(packed, locked)) await yieldPoint();
  return new PackedMutations(writes, packed, await packed.entriesInOrder(yieldPoint));
}

/** Returns the end of the values from `from` on that fit into `maxBytes`. At least one is included. */
function endOfChunk(from: number, limit: number, maxBytes: number, lengthAt: (at: number) => number): number {
  let end = from;
  for (let bytes = 0; end < limit; end++) {
    bytes += lengthAt(end);
    if (bytes > maxBytes && end > from) break;
  }
  return end;
}

/** Records the next slice of locked keys, and returns whether it was the last. */
function markNextLockedKeys(packed: PackedWrites, rest: Iterator<Key>): boolean {
  let count = 0;
  // Leaving a `for … of` loop would close a generator, and its remaining keys would not be marked.
  for (let next = rest.next(); next.done !== true; next = rest.next()) {
    packed.noteLocked(next.value);
    if (++count === LOCKED_KEYS_PER_YIELD) return false;
  }
  return true;
}

/** Builds the mutations of sorted keys on demand. */
function mutationsOfKeys(writes: Writes, keys: readonly Key[]): LargeMutationList {
  const { buffer, isPessimistic, locked } = writes;
  const mutationAt = (key: Key): Mutation | undefined => {
    const write = buffer.get(key);
    if (write === undefined) return lockMutationOf(writes, key);
    return mutationOf(isPessimistic, locked?.has(key) === true, key, write);
  };
  const slice = (from: number, to: number): readonly Mutation[] =>
    keys
      .slice(from, to)
      .map(mutationAt)
      .filter((mutation) => mutation !== undefined);
  const lengthAt = (at: number): number => buffer.get(keys[at]!)?.value?.length ?? 0;
  return {
    length: keys.length,
    slice,
    keys: (from, to) => lockingKeys(slice(from, to)),
    endOfPiece: (from, maxKeys, maxBytes) =>
      endOfChunk(from, Math.min(keys.length, from + maxKeys), maxBytes, lengthAt),
  };
}

class PackedMutations implements LargeMutationList {
  readonly #writes: Writes;
  readonly #packed: PackedWrites;
  readonly #sortedEntryIndexes: Int32Array;

  constructor(writes: Writes, packed: PackedWrites, order: Int32Array) {
    this.#writes = writes;
    this.#packed = packed;
    this.#sortedEntryIndexes = order;
  }

  get length(): number {
    return this.#sortedEntryIndexes.length;
  }

  slice(from: number, to: number): readonly Mutation[] {
    const mutations: Mutation[] = [];
    const packed = this.#packed;
    const writes = this.#writes;
    const entries = this.#sortedEntryIndexes.subarray(from, to);
    for (let i = 0; i < entries.length; i++) {
      const key = packed.keyOf(entries[i]!);
      const write = packed.writeOf(entries[i]!);
      const mutation = write.isLockOnly
        ? lockMutationOf(writes, key)
        : mutationOf(writes.isPessimistic, write.isLocked, key, write);
      if (mutation !== undefined) mutations.push(mutation);
    }
    return mutations;
  }

  keys(from: number, to: number): readonly Key[] {
    const { isPessimistic } = this.#writes;
    const keys: Key[] = [];
    for (const entry of this.#sortedEntryIndexes.subarray(from, to)) {
      const isLocked = isPessimistic && this.#packed.isLocked(entry);
      if (isLocked || !this.#packed.isInsertedThenDeleted(entry)) keys.push(this.#packed.keyOf(entry));
    }
    return keys;
  }

  endOfPiece(from: number, maxKeys: number, maxBytes: number): number {
    const limit = Math.min(this.length, from + maxKeys);
    return endOfChunk(from, limit, maxBytes, (at) => this.#packed.valueLengthOf(this.#sortedEntryIndexes[at]!));
  }
}

/** Returns the keys of the mutations that leave a lock. */
export function lockingKeys(mutations: readonly Mutation[]): Key[] {
  const keys: Key[] = [];
  for (const { key, op } of mutations) if (op !== 'check-not-exists') keys.push(key);
  return keys;
}

function* touchedKeys({ buffer, locked }: Writes): Generator<Key> {
  yield* buffer.keys();
  if (locked === undefined) return;
  for (const key of locked.keys()) if (buffer.get(key) === undefined) yield key;
}

function mutationOf(isPessimistic: boolean, hasLock: boolean, key: Key, write: BufferedWrite): Mutation | undefined {
  const isLocked = isPessimistic && hasLock;
  const { value, mustNotExist, order } = write;
  if (value !== null) {
    const checks = mustNotExist && !isLocked;
    const action = isLocked ? 'pessimistic-check' : checks ? 'constraint-check' : 'skip-check';
    return { op: checks ? 'insert' : 'put', key, value, order, action };
  }
  if (!mustNotExist)
    return { op: 'delete', key, value: undefined, order, action: isLocked ? 'pessimistic-check' : 'skip-check' };
  if (isLocked) return { op: 'lock', key, value: undefined, order: undefined, action: 'pessimistic-check' };
  return isPessimistic ? undefined : { op: 'check-not-exists', key };
}

function lockMutationOf({ isPessimistic }: Writes, key: Key): Mutation {
  return {
    op: 'lock',
    key,
    value: undefined,
    order: undefined,
    action: isPessimistic ? 'pessimistic-check' : 'skip-check',
  };
}
