/**
 * Which keys are certainly not there, of those behind the greatest one that the engine had at its start. Tables and their rows
 * are numbered upwards, so those of a load lie there, and each asks first whether its key is free: the engine takes ten times
 * as long to say so.
 *
 * Bloom filters of what has been put since, each eight times as large as the one before; the last one takes whatever comes, and
 * says "perhaps" the more often.
 */

import type { Key } from '../../base/index.ts';
import { ABOVE_ALL_KEYS } from '../kv/key-tree.ts';
import type { SortedBatch } from '../kv/sorted-batch.ts';
import { Probe } from './probe.ts';

const FIRST_WORDS = 1 << 13;
const GROWTH = 8;
/** With four bits of a word each, one key in a hundred is mistaken for another. */
const KEYS_PER_WORD = 2;

export class AbsentKeyFilter {
  readonly #quotaBytes: number;
  /** The newest first. */
  readonly #filters: Int32Array[] = [new Int32Array(FIRST_WORDS)];
  /** In the newest filter. */
  #count = 0;
  /** Undefined while it is not known: all keys are noted, and nothing is said of any. */
  #greatestOld: Key | undefined;

  /** To be made before the engine is asked for its greatest key. */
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
    // Each filter that is asked is a miss in the processor's cache: a key that only an older one has enters once more.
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

/** In a loop that does nothing else the processor waits for many words of a large filter at once. */
function enterAll(filter: Int32Array, hashes: Int32Array): void {
  for (let i = 0; i < hashes.length; i++) enter(filter, hashes[i]!);
}

function hashesOf(run: SortedBatch): Int32Array {
  const hashes = new Int32Array(run.count);
  for (let pair = 0; pair < hashes.length; pair++) hashes[pair] = hashOf(probe.setFrom(run, pair));
  return hashes;
}

const probe = new Probe();

/** Four bytes at a time: copying a key costs less than asking for each of its characters. */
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
