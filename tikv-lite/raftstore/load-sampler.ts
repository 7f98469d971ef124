/**
 * Key sampling for load-based splits. The leader of a region samples its requests in proportion to their load. The store
 * heartbeat reports the quantiles of the sampled keys, and PD decides whether to split the region at some of them.
 *
 * No keys are reported if a split would not relieve the store: if the load is on one key, if it moves along the key
 * space, as with increasing keys, or if most of it comes from writes that would then span two regions.
 */

import type { Key } from '../../base/index.ts';
import { LOAD_SAMPLE_KEY_COUNT, loadOfRead, loadOfWrite } from '../../pd/index.ts';
import type { WriteOperation } from '../kv/kv-engine.ts';
import { DATA_FAMILY, LOCK_FAMILY } from '../mvcc/keys.ts';
import { regionKeyOf } from './region-keys.ts';

/** The initial load per sample. It doubles whenever the samples reach their limit. */
const INITIAL_SAMPLING_STRIDE = 4;
const MAX_SAMPLES = 512;
export const MIN_SAMPLES = 2 * LOAD_SAMPLE_KEY_COUNT;
/** Longer keys are truncated, which bounds the size of a heartbeat. A prefix is a valid split key too. */
export const MAX_KEY_BYTES = 256;
/** A split is useful if neither side keeps more than this fraction of the load. */
const MAX_LOAD_SHARE_AFTER_SPLIT = 0.8;
/** Multiples of the golden ratio vary the stride, so that the samples do not follow the period of a workload. */
const GOLDEN_RATIO = 0.618_033_988_75;

/** One sampled request. Its keys are user keys. */
export interface LoadSample {
  readonly isWrite: boolean;
  /** The key to which the load is attributed. */
  readonly key: Key;
  /** The smallest and the largest key of the request. */
  readonly first: Key;
  readonly last: Key;
  /** The fraction of the request's load that does not depend on the number of its keys. */
  readonly fixedShare: number;
  /** True for a one-phase commit, which takes two writes per region once it spans regions. */
  readonly isOnePhase: boolean;
}

export class LoadSampler {
  /** In the order of their arrival. */
  #samples: LoadSample[] = [];
  #stride = INITIAL_SAMPLING_STRIDE;
  #requestsUntilSample = INITIAL_SAMPLING_STRIDE;
  #totalSampleCount = 0;

  /** Records a read or a lock request at a user key. */
  noteRead(key: Key, keys: number, bytes: number): void {
    this.#requestsUntilSample -= loadOfRead(1, keys, bytes);
    if (this.#requestsUntilSample > 0) return;
    this.#add({ isWrite: false, key, first: key, last: key, fixedShare: 0, isOnePhase: false });
  }

  /** Records an applied write. It counts twice, because the leader both prepares and applies it. */
  noteWrite(operations: readonly WriteOperation[], keys: number, bytes: number): void {
    const load = loadOfWrite(1, keys, bytes);
    this.#requestsUntilSample -= 2 * load;
    if (this.#requestsUntilSample > 0) return;
    const sample = sampleOfWrite(operations, loadOfWrite(1, 0, 0) / load, this.#nextQuasiRandom());
    if (sample === undefined) this.#requestsUntilSample = this.#stride;
    else this.#add(sample);
  }

  /** Returns the samples since the last call, and starts again. */
  take(): readonly LoadSample[] {
    const samples = this.#samples;
    this.#samples = [];
    this.#stride = INITIAL_SAMPLING_STRIDE;
    this.#requestsUntilSample = INITIAL_SAMPLING_STRIDE;
    return samples;
  }

  /** Adds the sample once for each stride that its request has covered. */
  #add(sample: LoadSample): void {
    while (this.#requestsUntilSample <= 0) {
      this.#samples.push(sample);
      if (this.#samples.length >= MAX_SAMPLES) {
        this.#samples = this.#samples.filter((_, at) => at % 2 === 0);
        this.#stride *= 2;
      }
      this.#requestsUntilSample += this.#stride * (0.5 + this.#nextQuasiRandom());
    }
  }

  #nextQuasiRandom(): number {
    return (++this.#totalSampleCount * GOLDEN_RATIO) % 1;
  }
}

/** `position`, from 0 to 1, selects the key that represents the write. Returns undefined if it has no such key. */
function sampleOfWrite(
  operations: readonly WriteOperation[],
  fixedShare: number,
  position: number,
): LoadSample | undefined {
  const keys: Key[] = [];
  const families = new Set<string>();
  for (const { key } of operations) {
    const family = key.charAt(0);
    if (family !== DATA_FAMILY && family !== LOCK_FAMILY) continue;
    families.add(family);
    keys.push(key.slice(1) as Key);
  }
  const key = keys[Math.floor(position * keys.length)];
  if (key === undefined) return undefined;
  const first = keys.reduce((a, b) => (b < a ? b : a));
  const last = keys.reduce((a, b) => (b > a ? b : a));
  return { isWrite: true, key, first, last, fixedShare, isOnePhase: !families.has(LOCK_FAMILY) };
}

/**
 * Returns LOAD_SAMPLE_KEY_COUNT ascending region keys, each of which stands for an equal part of the sampled load, or no keys if a
 * split would not divide the load.
 */
export function loadQuantileKeys(samples: readonly LoadSample[]): readonly Key[] {
  if (samples.length < MIN_SAMPLES) return [];
  const located = samples.map(withRegionKeys);
  const sorted = located.map(({ key }) => key).sort();
  const quantiles = Array.from(
    { length: LOAD_SAMPLE_KEY_COUNT },
    (_, at) => sorted[Math.floor((at * sorted.length) / LOAD_SAMPLE_KEY_COUNT)] as Key,
  );
  // A key must divide both the earlier and the later requests. Otherwise, the load has already moved past it.
  const halves = [located.slice(0, located.length >> 1), located.slice(located.length >> 1)];
  return quantiles.some((key) => halves.every((half) => largerSideLoadShare(half, key) <= MAX_LOAD_SHARE_AFTER_SPLIT))
    ? quantiles
    : [];
}

/** Returns the fraction of the sampled writes that a split at the region key would cut in two. */
export function writesSpanningSplit(samples: readonly LoadSample[], splitKey: Key): number {
  const writes = samples.filter(({ isWrite }) => isWrite).map(withRegionKeys);
  return writes.filter(({ first, last }) => first < splitKey && splitKey <= last).length / Math.max(1, writes.length);
}

function withRegionKeys(sample: LoadSample): LoadSample {
  const convert = (key: Key): Key => regionKeyOf(key.slice(0, MAX_KEY_BYTES) as Key);
  return { ...sample, key: convert(sample.key), first: convert(sample.first), last: convert(sample.last) };
}

/** Returns the load of the busier side after a split at the key, as a fraction of the present load. */
function largerSideLoadShare(samples: readonly LoadSample[], splitKey: Key): number {
  let [left, right] = [0, 0];
  for (const { key, first, last, fixedShare, isOnePhase } of samples) {
    const isCut = first < splitKey && splitKey <= last;
    const onBoth = isCut ? fixedShare * (isOnePhase ? 2 : 1) : 0;
    const onOne = isCut ? 1 - fixedShare : 1;
    left += onBoth + (key < splitKey ? onOne : 0);
    right += onBoth + (key < splitKey ? 0 : onOne);
  }
  return Math.max(left, right) / samples.length;
}
