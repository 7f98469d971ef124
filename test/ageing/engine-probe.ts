/** Counts the records of the storage engine in this process, and the work that it does for tables. */

import {
  chain,
  composeTs,
  defined,
  type Key,
  type KeyRange,
  type KvPair,
  keyFromHex,
  nextKey,
  type Ts,
} from '../../base/index.ts';
import { decodeRecord } from '../../sql/metadata/json-records.ts';
import { discardedRanges } from '../../sql/metadata/meta-keys.ts';
import { CachedEngine } from '../../tikv-lite/cache/cached-engine.ts';
import { rangeContains } from '../../tikv-lite/kv/key-tree.ts';
import { plainUserKey, tsOfVersionedKey, userKeyOfVersionedKey } from '../../tikv-lite/mvcc/keys.ts';
import { commitTsOf, isPut, newestTsOf, valueBytesOf } from '../../tikv-lite/mvcc/version.ts';
import type { Sample } from './growth.ts';

const PAGE_SIZE = 1024;

/** Names the kind of a user key, without its ids. */
function kindOf(key: Key): string {
  if (key.startsWith('t')) return 'tables';
  const name = /^mshoal(:[a-z-]+){1,2}/.exec(key)?.[0] ?? /^[a-z]*/i.exec(key.replaceAll('\xff', ''))![0];
  return name.slice(1).replace(/:[a-f]*$/, '');
}

function increment(counts: Record<string, number>, name: string): void {
  counts[name] = (counts[name] ?? 0) + 1;
}

export class EngineProbe {
  #engine: CachedEngine | undefined;
  #scanned = 0;
  #written = 0;

  /** Wraps the methods of the engine, which must not have been opened yet. */
  constructor() {
    const probe = this;
    const { scan, scanPacked, write } = CachedEngine.prototype;
    CachedEngine.prototype.scan = function (range, limit, reverse) {
      probe.#engine = this;
      return chain(scan.call(this, range, limit, reverse), (page) => {
        if (range.start.startsWith('dt')) probe.#scanned += page.length;
        return page;
      });
    };
    CachedEngine.prototype.scanPacked = function (range, limit) {
      return chain(scanPacked.call(this, range, limit), (page) => {
        if (range.start.startsWith('dt')) probe.#scanned += page?.pairs.count ?? 0;
        return page;
      });
    };
    CachedEngine.prototype.write = function (operations, options) {
      probe.#engine = this;
      for (const operation of operations)
        if (operation.key[1] === 't') probe.#written += operation.kind === 'run' ? operation.count : 1;
      return write.call(this, operations, options);
    };
  }

  /** Returns the work since the last call. */
  takeWork(): Sample {
    const work = { 'records scanned': this.#scanned, 'records written': this.#written };
    [this.#scanned, this.#written] = [0, 0];
    return work;
  }

  /** Counts, by kind, the live keys that were last written before the time, and the records that are not versioned. */
  async keysBefore(cutoffMs: number): Promise<Sample> {
    const counts: Record<string, number> = {};
    /** The rows of dropped tables do not count. The records of their ranges sort before them. */
    const discarded: KeyRange[] = [];
    await this.#forEachRecord(({ key, value }) => {
      if (!/^[dhs]/.test(key)) increment(counts, 'unversioned records');
      if (key[0] !== 'd' || !isPut(value)) return;
      const userKey = plainUserKey(key);
      if (rangeContains(discardedRanges, userKey)) {
        const { start, end } = decodeRecord<{ start: string; end: string }>(valueBytesOf(value));
        discarded.push({ start: keyFromHex(start), end: keyFromHex(end) });
      }
      if (commitTsOf(value) <= composeTs(cutoffMs, 0) && !discarded.some((range) => rangeContains(range, userKey)))
        increment(counts, `keys of ${kindOf(userKey)}`);
    });
    return counts;
  }

  /** Counts, by kind, the records that no read at or after the time can need. */
  async garbageBefore(cutoffMs: number): Promise<Sample> {
    const cutoff = composeTs(cutoffMs, 0);
    const counts: Record<string, number> = {};
    /** For each key, the commit timestamp of the version before the current record. Versions come newest first. */
    const replacedAt = new Map<Key, Ts>();
    await this.#forEachRecord(({ key, value }) => {
      if (!/^[dhs]/.test(key)) return;
      const userKey = key[0] === 'd' ? plainUserKey(key) : userKeyOfVersionedKey(key);
      let isGarbage: boolean;
      if (key[0] === 's') isGarbage = tsOfVersionedKey(key) <= cutoff;
      else if (key[0] === 'h') isGarbage = (replacedAt.get(userKey) ?? cutoff) <= cutoff;
      else isGarbage = (!isPut(value) || rangeContains(discardedRanges, userKey)) && newestTsOf(value) <= cutoff;
      if (key[0] !== 's') replacedAt.set(userKey, commitTsOf(value));
      if (isGarbage) increment(counts, `${key[0]} records of ${kindOf(userKey)}`);
    });
    return counts;
  }

  /** Reads a snapshot, which bypasses the range cache. */
  async #forEachRecord(visit: (record: KvPair) => void): Promise<void> {
    const snapshot = defined(this.#engine, 'the store is open').snapshot();
    try {
      for (let start: Key | undefined = '' as Key; start !== undefined;) {
        const page: readonly KvPair[] = await snapshot.scan({ start }, PAGE_SIZE, false);
        for (const record of page) visit(record);
        start = page.length < PAGE_SIZE ? undefined : nextKey(page.at(-1)!.key);
      }
    } finally {
      snapshot.release();
    }
  }
}
