/** Tests the range cache against an uncached engine, over many pages and with keys and values of all lengths. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, type KeyRange, type KvPair, SeededRandom } from '../../../base/index.ts';
import { CachedEngine, MemoryEngine, type WriteOperation } from '../../../tikv-lite/index.ts';

const STEPS = 6000;
const BEGINNINGS = ['', 'a', 'a\0', 'a\0\0\0\0', '\xff\xff', 'shared'.repeat(10), 'long'.repeat(255)];

class Run {
  readonly inner = new MemoryEngine();
  readonly cached: CachedEngine;
  readonly #random: SeededRandom;
  /** All that was written at each key, the newest first. */
  readonly #written = new Map<Key, (Uint8Array | null)[]>();
  #rising = 0;

  constructor(seed: number, quotaBytes: number) {
    this.#random = new SeededRandom(seed);
    this.cached = new CachedEngine(this.inner, {
      cachedRange: { start: '' as Key },
      quotaBytes,
      bulkWrites: 30,
      rewrittenBy: () => undefined,
    });
  }

  async step(): Promise<void> {
    const choice = this.#random.below(400);
    if (choice === 0) await this.#destroy(this.#range());
    else if (choice < 10) await this.#write(Array.from({ length: 60 }, () => this.#put(this.#risingKey())));
    else if (choice < 20) await this.#write(Array.from({ length: 60 }, () => this.#operation()));
    else if (choice < 200) await this.#write([this.#operation()]);
    else if (choice < 300) this.#get(this.#key());
    else await this.#scan(this.#range(), 1 + this.#random.below(150));
  }

  #key(): Key {
    const random = this.#random;
    const bytes = Array.from({ length: random.below(7) }, () => '\0\x7f\x80\xff'[random.below(4)]);
    return `${BEGINNINGS[random.below(BEGINNINGS.length)]}${bytes.join('')}` as Key;
  }

  #risingKey(): Key {
    return `rising${String(this.#rising++).padStart(6, '0')}` as Key;
  }

  #range(): KeyRange {
    const [start, end] = [this.#key(), this.#key()].sort() as [Key, Key];
    return this.#random.below(10) === 0 ? { start } : { start, end };
  }

  #put(key: Key): WriteOperation {
    const random = this.#random;
    const length = random.below([4, 40, 300, 300, 300, 300, 3100, 20_000][random.below(8)] as number);
    return { kind: 'put', key, value: Buffer.alloc(length, String(random.below(1e9))) };
  }

  #operation(): WriteOperation {
    return this.#random.below(4) === 0 ? { kind: 'delete', key: this.#key() } : this.#put(this.#key());
  }

  #write(operations: readonly WriteOperation[]): Promise<void> {
    for (const operation of operations) {
      const before = this.#written.get(operation.key) ?? [null];
      this.#written.set(operation.key, operation.kind === 'put' ? [operation.value, ...before] : [null]);
    }
    return this.cached.write(operations, { sync: false });
  }

  #destroy(range: KeyRange): Promise<void> {
    for (const { key } of this.inner.scan(range, Number.POSITIVE_INFINITY, false)) this.#written.delete(key);
    return this.cached.destroyRange(range);
  }

  #get(key: Key): void {
    const past = [...this.cached.versions(key)];
    assert.deepEqual(past, (this.#written.get(key) ?? []).slice(0, past.length));
    assert.deepEqual(this.cached.get(key), this.inner.get(key));
  }

  async #scan(range: KeyRange, limit: number): Promise<void> {
    const reverse = this.#random.below(3) === 0;
    const expected = this.inner.scan(range, limit, reverse);
    assertSame(await this.cached.scan(range, limit, reverse), expected);
    assertSame(await this.cached.scan(range, limit, reverse), expected);
    const packed = reverse ? undefined : await this.cached.scanPacked(range, limit);
    if (packed === undefined) return;
    assertSame(packed.pairs.toPairs(), expected);
    assert.equal(packed.next, expected.length < limit ? undefined : `${expected.at(-1)?.key}\0`);
    packed.pairs.release();
  }
}

function assertSame(pairs: readonly KvPair[], expected: readonly KvPair[]): void {
  assert.equal(pairs.length, expected.length);
  for (const [i, { key, value }] of expected.entries()) {
    assert.equal(pairs[i]?.key, key);
    assert.equal(Buffer.compare(pairs[i].value, value), 0);
  }
}

for (const quotaBytes of [40_000, 400_000, 40_000_000]) {
  test(`random reads match the underlying engine, and the cache stays within ${quotaBytes} bytes`, async (t) => {
    const seed = Number(process.env['SEED'] ?? 1);
    t.diagnostic(`SEED=${seed}`);
    const run = new Run(seed, quotaBytes);
    for (let step = 0; step < STEPS; step++) {
      await run.step();
      assert.ok(run.cached.cacheStatistics.sizeBytes <= quotaBytes);
    }
    assert.ok(run.cached.cacheStatistics.hits > STEPS / 30, 'the cache had its part in it');
    await run.cached.destroyRange({ start: '' as Key });
    assert.ok(run.cached.cacheStatistics.sizeBytes <= 5 * 8192, 'a page of each level stays');
  });
}

test('rows cached in key order use little more memory than their own size', async () => {
  const cached = new CachedEngine(new MemoryEngine(), { cachedRange: { start: '' as Key }, quotaBytes: 64 << 20 });
  await cached.write([{ kind: 'put', key: 'z' as Key, value: Buffer.alloc(1) }], { sync: false });
  const rows = Array.from({ length: 20_000 }, (_, i): WriteOperation => {
    return { kind: 'put', key: String(i).padStart(20, '0') as Key, value: Buffer.alloc(200) };
  });
  await cached.write(rows, { sync: false });
  const perRow = cached.cacheStatistics.sizeBytes / rows.length;
  assert.ok(perRow > 220 && perRow < 260, `${perRow} bytes`);
});
