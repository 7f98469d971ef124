/**
 * The model: a memory engine, and its states after each write that a crash may still lose.
 *
 * After a crash, the engine must have one of these states, and none before the last write that it has acknowledged.
 * Transient keys and those in destroyed ranges are an exception. Each of them has one of its values since the last complete flush.
 */

import assert from 'node:assert/strict';
import type { Key, KeyRange, KvPair } from '../../../../base/index.ts';
import { rangeContains } from '../../../../tikv-lite/kv/key-tree.ts';
import type { WriteOperation } from '../../../../tikv-lite/kv/kv-engine.ts';
import { MemoryEngine } from '../../../../tikv-lite/kv/memory-engine.ts';
import { toKeyOperations } from '../../../../tikv-lite/kv/sorted-batch.ts';

export const ALL_KEYS: KeyRange = { start: '' as Key };

/** Where a write is known to be. Each place implies the ones before it. */
const PLACES = ['operating system', 'disk', 'disk with transient keys', 'disk with range deletions'] as const;
export type Place = (typeof PLACES)[number];

export function isSameValue(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  return a === undefined || b === undefined ? a === b : Buffer.compare(a, b) === 0;
}

export function describeValue(value: Uint8Array | undefined): string {
  return value === undefined
    ? 'nothing'
    : `${value.length} bytes (${Buffer.from(value.subarray(0, 4)).toString('hex')})`;
}

/** Describes the first difference, if there is one. */
export function differenceOf(actual: readonly KvPair[], expected: readonly KvPair[]): string | undefined {
  const describe = (pair: KvPair | undefined): string =>
    pair === undefined ? 'the end' : `${JSON.stringify(pair.key)} with ${describeValue(pair.value)}`;
  for (let at = 0; at < Math.max(actual.length, expected.length); at++) {
    const [found, wanted] = [actual[at], expected[at]];
    if (found?.key !== wanted?.key || !isSameValue(found?.value, wanted?.value))
      return `pair ${at} is ${describe(found)} instead of ${describe(wanted)}`;
  }
  return undefined;
}

function pairsOf(state: MemoryEngine): readonly KvPair[] {
  return state.scan(ALL_KEYS, Number.POSITIVE_INFINITY, false);
}

export class History {
  readonly current: MemoryEngine;
  readonly #transientPrefix: string | undefined;
  /** The state after each write, by the number of the write. */
  readonly #states: MemoryEngine[];
  /** Each range deletion, with its number as a write. */
  readonly #destroyed: { readonly range: KeyRange; readonly write: number }[] = [];
  /** For each place, the number of the last write that is known to be there. */
  readonly #reached = PLACES.map(() => 0);

  constructor(pairs: readonly KvPair[], transientPrefix: string | undefined) {
    this.current = new MemoryEngine(pairs);
    this.#transientPrefix = transientPrefix;
    this.#states = [this.current.copy()];
  }

  get lastWrite(): number {
    return this.#states.length - 1;
  }

  isTransient(key: Key): boolean {
    return this.#transientPrefix !== undefined && key.startsWith(this.#transientPrefix);
  }

  /** Copies the values, because the engine takes ownership of them. */
  write(operations: readonly WriteOperation[]): void {
    this.current.apply(
      toKeyOperations(operations).map((one) => (one.kind === 'put' ? { ...one, value: Buffer.from(one.value) } : one)),
    );
    this.#states.push(this.current.copy());
  }

  destroyRange(range: KeyRange): void {
    this.write(this.current.scan(range, Number.POSITIVE_INFINITY, false).map(({ key }) => ({ kind: 'delete', key })));
    this.#destroyed.push({ range, write: this.lastWrite });
  }

  /** For a key whose writes may reach the disk out of order, returns the place at which they have all arrived. */
  #placeOfUnordered(key: Key): Place | undefined {
    const flushed = this.#reached.at(-1)!;
    if (this.#destroyed.some(({ range, write }) => write > flushed && rangeContains(range, key)))
      return 'disk with range deletions';
    return this.isTransient(key) ? 'disk with transient keys' : undefined;
  }

  /** Records that the write with this number, and all before it, have reached a place. */
  acknowledge(write: number, place: Place): void {
    for (let at = PLACES.indexOf(place); at >= 0; at--) this.#reached[at] = Math.max(this.#reached[at]!, write);
  }

  /** Throws unless an engine may have `pairs` after a crash that has kept what was in `place`. */
  checkRecovered(pairs: readonly KvPair[], place: Place): void {
    const statesSince = (since: Place): MemoryEngine[] => this.#states.slice(this.#reached[PLACES.indexOf(since)]);
    const lasting = (all: readonly KvPair[]): KvPair[] =>
      all.filter(({ key }) => this.#placeOfUnordered(key) === undefined);
    const [found, candidates] = [lasting(pairs), statesSince(place)];
    if (!candidates.reverse().some((state) => differenceOf(found, lasting(pairsOf(state))) === undefined)) {
      const difference = differenceOf(found, lasting(pairsOf(candidates.at(-1)!)));
      assert.fail(
        `the engine has none of the last ${candidates.length} states; compared with the first, ${difference}`,
      );
    }
    const recovered = new MemoryEngine(pairs);
    const oldest = [statesSince('disk with transient keys')[0]!, statesSince('disk with range deletions')[0]!];
    for (const { key } of [...pairs, ...oldest.flatMap(pairsOf)]) {
      const since = this.#placeOfUnordered(key);
      if (since === undefined) continue;
      const value = recovered.get(key);
      const isKnown = statesSince(since).some((state) => isSameValue(state.get(key), value));
      assert.ok(isKnown, `${JSON.stringify(key)} has ${describeValue(value)}, which it never had since the last flush`);
    }
  }
}
