/**
 * Bloom filters that prove that a key does not exist, without reading the storage engine. They speed up bulk loads:
 * each insert first checks that its key is unused, and that check takes ten times as long in the engine.
 *
 * The filters cover only keys above the greatest key that the engine had at startup. Table and row ids ascend, so the
 * keys of a bulk load are in that range. The filters hold the keys written since startup. When one is full, a new one
 * eight times as large is added. At the memory quota, the last filter keeps accepting keys, and its false positive rate
 * rises.
 */

import type { Key } from '../../base/index.ts';
import { ABOVE_ALL_KEYS } from '../kv/key-tree.ts';
import type { SortedBatch } from '../kv/sorted-batch.ts';
import { Probe } from './probe.ts';

const FIRST_WORDS = 1 << 13;
const GROWTH = 8;
/** Each key sets four bits of one word, which gives about 1 % false positives. */
const KEYS_PER_WORD = 2;

export class AbsentKeyFilter {
  readonly #quotaBytes: number;
  /** The newest first. */
  readonly #filters: Int32Array[] = [new Int32Array(FIRST_WORDS)];
  /** The number of keys in the newest filter. */
  #count = 0;
  /** The greatest key at startup. Until it is known, all keys are recorded and none is reported as absent. */
  #greatestOld: Key | undefined;

  /** The filter must be created before the engine is asked for its greatest key. */
  constructor(quotaBytes: number) {
    this.#quotaBytes = quotaBytes;
  }

  beginBehind(greatestOld: Key): void {
    this.#greatestOld = greatestOld;
  }

  isAbsent(key: Key): boolean {
    return key > (this.#greatestOld ?? ABOVE_ALL_KEYS) && !this.#mayHold(hashOf(probe.set(key)));
  }

  note(key: Key): void {
    if (!this.#isOld(key)) this.#note(hashOf(probe.set(key)));
  }

  noteRun(run: SortedBatch): void {
    if (this.#isOld(run.lastKey)) return;
    enterAll(this.#filterWithRoom(), hashesOf(run));
    this.#count += run.count;
  }

  #isOld(key: Key): boolean {
    return this.#greatestOld !== undefined && key <= this.#greatestOld;
  }

  #note(hash: number): void {
    // Probing each filter costs a CPU cache miss, so a key that only an older filter holds is added again.
    if (holds(this.#filters[0]!, hash, bitsOf(hash))) return;
    enter(this.#filterWithRoom(), hash);
    this.#count++;
  }

  #filterWithRoom(): Int32Array {
    const newest = this.#filters[0]!;
    if (this.#count < newest.length * KEYS_PER_WORD || newest.byteLength * GROWTH > this.#quotaBytes) return newest;
    this.#filters.unshift(new Int32Array(newest.length * GROWTH));
    this.#count = 0;
    return this.#filters[0]!;
  }

  #mayHold(hash: number): boolean {
    const bits = bitsOf(hash);
    for (const filter of this.#filters) if (holds(filter, hash, bits)) return true;
    return false;
  }
}

function holds(filter: Int32Array, hash: number, bits: number): boolean {
  return (filter[hash & (filter.length - 1)]! & bits) === bits;
}

function enter(filter: Int32Array, hash: number): void {
  filter[hash & (filter.length - 1)]! |= bitsOf(hash);
}

/** A tight loop lets the CPU overlap the cache misses in a large filter. */
function enterAll(filter: Int32Array, hashes: Int32Array): void {
  for (let i = 0; i < hashes.length; i++) enter(filter, hashes[i]!);
}

function hashesOf(run: SortedBatch): Int32Array {
  const hashes = new Int32Array(run.count);
  for (let pair = 0; pair < hashes.length; pair++) hashes[pair] = hashOf(probe.setFrom(run, pair));
  return hashes;
}

const probe = new Probe();

/** Hashes four bytes at a time: copying a key is cheaper than reading each of its characters. */
function hashOf(key: Probe): number {
  return stirred(key.hash());
}

function stirred(hash: number): number {
  const once = Math.imul(hash ^ (hash >>> 16), 0x85eb_ca6b);
  const twice = Math.imul(once ^ (once >>> 13), 0xc2b2_ae35);
  return twice ^ (twice >>> 16);
}

/** A shift counts modulo 32. */
function bitsOf(hash: number): number {
  const other = stirred(hash + 1);
  return (1 << other) | (1 << (other >>> 5)) | (1 << (other >>> 10)) | (1 << (other >>> 15));
}
