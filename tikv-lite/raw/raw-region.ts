/**
 * The RawKV commands on one region: non-transactional operations on keys and ranges, linearizable on the leader. A
 * compare-and-swap is atomic with respect to other swaps and to writes that are marked `forCas`.
 */

import { bytesOfPairs, type Key, type KeyRange, type KvPair, keyToBytes } from '../../base/index.ts';
import { clipRange, rangeContains } from '../kv/key-tree.ts';
import type { WriteOperation } from '../kv/kv-engine.ts';
import { rawKey, rawRange, userKeyOfRaw } from '../kv/raw-keys.ts';
import { RegionError, type RegionKv } from '../raftstore/region-kv.ts';
import type { Latches } from '../txn/latches.ts';
import { crc64 } from './crc64.ts';

export interface RawCompareAndSwap {
  readonly key: Key;
  /** The expected value, or undefined if the key must be absent. */
  readonly expected: Uint8Array | undefined;
  /** undefined deletes. */
  readonly value: Uint8Array | undefined;
}

export interface RawChecksum {
  readonly checksum: bigint;
  readonly keys: number;
  readonly bytes: number;
}

const SCAN_PAGE_SIZE = 1024;

export class RawRegion {
  readonly #region: RegionKv;
  /** Shared by the whole store. */
  readonly #latches: Latches;

  constructor(region: RegionKv, latches: Latches) {
    this.#region = region;
    this.#latches = latches;
  }

  /** undefined when there is none. The bytes must not be changed. */
  get(key: Key): Uint8Array | undefined {
    this.#checkKey(key);
    const found = this.#read(key);
    this.#region.noteRead?.(key, 1, found?.length ?? 0, true);
    return found;
  }

  put(writes: readonly KvPair[], options: { readonly forCas: boolean }): Promise<void> {
    const operations: WriteOperation[] = [];
    for (const { key, value } of writes) {
      this.#checkKey(key);
      operations.push({ kind: 'put', key: rawKey(key), value: new Uint8Array(value) });
    }
    return this.#write(operations, options.forCas);
  }

  delete(keys: readonly Key[], options: { readonly forCas: boolean }): Promise<void> {
    for (const key of keys) this.#checkKey(key);
    const operations = keys.map((key): WriteOperation => ({ kind: 'delete', key: rawKey(key) }));
    return this.#write(operations, options.forCas);
  }

  /** Up to `limit` pairs of the part of `range` that lies in the region. */
  async scan(range: KeyRange, limit: number, reverse: boolean): Promise<readonly KvPair[]> {
    const found: KvPair[] = [];
    for await (const pair of this.#scanPairs(range, reverse)) {
      if (found.length >= limit) break;
      found.push(pair);
    }
    this.#region.noteRead?.(found[0]?.key ?? range.start, found.length, bytesOfPairs(found), true);
    return found;
  }

  /** Deletes the part of `range` that lies in the region. */
  async deleteRange(range: KeyRange): Promise<void> {
    this.#checkKey(range.start);
    await this.#region.destroyRange(rawRange(clipRange(range, this.#region.region.range)));
  }

  /** Compare-and-swap. Returns the previous value, and writes only if it was the expected one. */
  compareAndSwap({ key, expected, value }: RawCompareAndSwap): Promise<{
    readonly succeeded: boolean;
    readonly previous: Uint8Array | undefined;
  }> {
    this.#checkKey(key);
    return this.#withLatches([key], async () => {
      const previous = this.#read(key);
      const matches =
        expected === undefined || previous === undefined
          ? expected === previous
          : Buffer.compare(expected, previous) === 0;
      if (!matches) return { succeeded: false, previous };
      // The latch is already held.
      await (value === undefined
        ? this.delete([key], { forCas: false })
        : this.put([{ key, value }], { forCas: false }));
      return { succeeded: true, previous };
    });
  }

  /** Exclusive or of the checksums of all pairs. */
  async checksum(ranges: readonly KeyRange[]): Promise<RawChecksum> {
    let checksum = 0n;
    let keys = 0;
    let bytes = 0;
    for (const range of ranges)
      for await (const { key, value } of this.#scanPairs(range, false)) {
        checksum ^= crc64(keyToBytes(key), value);
        keys++;
        bytes += key.length + value.length;
      }
    return { checksum, keys, bytes };
  }

  #read(key: Key): Uint8Array | undefined {
    return this.#region.read().get(rawKey(key));
  }

  async *#scanPairs(range: KeyRange, reverse: boolean): AsyncGenerator<KvPair> {
    let rest: KeyRange = rawRange(clipRange(range, this.#region.region.range));
    const { version } = this.#region.epoch;
    while (rest.end === undefined || rest.start < rest.end) {
      const page = await this.#region.read().scan(rest, SCAN_PAGE_SIZE, reverse);
      if (this.#region.epoch.version !== version)
        throw this.#error('epoch-not-match', 'the region changed during the scan');
      for (const { key, value } of page) yield { key: userKeyOfRaw(key), value };
      const last = page[SCAN_PAGE_SIZE - 1]?.key;
      if (last === undefined) return;
      rest = reverse ? { start: rest.start, end: last } : { start: `${last}\0` as Key, end: rest.end };
    }
  }

  #write(operations: readonly WriteOperation[], isLatched: boolean): Promise<void> {
    if (!isLatched) return this.#region.propose(operations);
    const keys = operations.map(({ key }) => userKeyOfRaw(key));
    return this.#withLatches(keys, () => this.#region.propose(operations));
  }

  async #withLatches<R>(keys: readonly Key[], work: () => Promise<R>): Promise<R> {
    const ticket = this.#latches.acquire([...new Set(keys)]);
    try {
      if (!ticket.isHeld) {
        await ticket.waitUntilHeld();
        for (const key of keys) this.#checkKey(key);
      }
      return await work();
    } finally {
      this.#latches.release(ticket);
    }
  }

  #checkKey(key: Key): void {
    if (!rangeContains(this.#region.region.range, key))
      throw this.#error('key-not-in-region', 'the region lacks the key');
  }

  #error(kind: 'key-not-in-region' | 'epoch-not-match', message: string): RegionError {
    const { regionId, region } = this.#region;
    return new RegionError(kind, regionId, message, { currentRegions: [region] });
  }
}
