/** Random reads of an engine or a snapshot, each compared with the same read of the model at the time of the call. */

import assert from 'node:assert/strict';
import type { Key, KvPair, Random } from '../../../../base/index.ts';
import type { KvReader } from '../../../../tikv-lite/kv/kv-engine.ts';
import type { MemoryEngine } from '../../../../tikv-lite/kv/memory-engine.ts';
import { describeValue, differenceOf, isSameValue } from './history.ts';
import { pick, type Workload } from './workload.ts';

export interface ReadCheck {
  readonly reader: KvReader;
  /** It does not change during the read. */
  readonly model: MemoryEngine;
  readonly workload: Workload;
  readonly random: Random;
}

const LIMITS = [1, 2, 10, 100, 600, 100_000];

export function assertSamePairs(actual: readonly KvPair[], expected: readonly KvPair[], what: string): void {
  const difference = differenceOf(actual, expected);
  if (difference !== undefined) assert.fail(`${what}: ${difference}`);
}

function assertValue({ model }: ReadCheck, key: Key, value: Uint8Array | undefined): void {
  const expected = model.get(key);
  if (!isSameValue(value, expected))
    assert.fail(`${JSON.stringify(key)} has ${describeValue(value)} instead of ${describeValue(expected)}`);
}

/** Half of the keys exist, if the model has any. */
function someKeys({ model, workload, random }: ReadCheck): Key[] {
  return Array.from({ length: 1 + random.below(30) }, () => {
    const key = workload.key();
    return random.below(2) === 0 ? key : (model.scan({ start: key }, 1, false)[0]?.key ?? key);
  });
}

export function checkGets(check: ReadCheck): void {
  for (const key of someKeys(check)) assertValue(check, key, check.reader.get(key));
}

/** Nothing may be written until it has ended. */
export async function checkFetch(check: ReadCheck): Promise<void> {
  const keys = someKeys(check).slice(0, pick(check.random, [1, 30]));
  const values = await check.reader.fetch!(keys);
  assert.equal(values.length, keys.length);
  for (const [at, key] of keys.entries()) assertValue(check, key, values[at]);
}

export async function checkScan({ reader, model, workload, random }: ReadCheck): Promise<void> {
  const [range, limit, reverse] = [workload.range(), pick(random, LIMITS), random.below(2) === 0];
  const what = `a ${reverse ? 'reverse ' : ''}scan of ${limit} pairs in ${JSON.stringify(range)}`;
  assertSamePairs(await reader.scan(range, limit, reverse), model.scan(range, limit, reverse), what);
}

/** A page has all pairs up to the key at which the next one begins. */
export async function checkPackedScan({ reader, model, workload, random }: ReadCheck): Promise<void> {
  const [range, limit] = [workload.range(), pick(random, LIMITS)];
  const page = await reader.scanPacked!(range, limit);
  if (page === undefined) return;
  const what = `a packed scan of ${limit} pairs in ${JSON.stringify(range)}`;
  assert.ok(page.pairs.count <= limit, `${what} keeps its limit`);
  assert.ok(page.next === undefined || page.next > range.start, `${what} makes progress`);
  const covered = page.next === undefined ? range : { start: range.start, end: page.next };
  assertSamePairs(page.pairs.toPairs(), model.scan(covered, Number.POSITIVE_INFINITY, false), what);
  page.pairs.release();
}
