import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { keyOf, realEnv, SeededRandom } from '../../../base/index.ts';
import { openLevelEngine } from '../../../tikv-lite/index.ts';
import { uncompress } from '../../../tikv-lite/leveldb/sstable/snappy.ts';
import { temporaryDirectory } from '../kv/temporary-directory.ts';

/** Returns a mix of random bytes and of repeats at short and long distances. */
function mixed(random: SeededRandom, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  for (let at = 0; at < length;) {
    const back = random.below(2) * random.below(1 << random.below(17));
    for (const end = Math.min(length, at + random.below(1 << random.below(18))); at < end; at++)
      bytes[at] = back === 0 || back > at ? random.below(256) : bytes[at - back]!;
  }
  return bytes;
}

test('Snappy blocks that LevelDB wrote are decompressed correctly, with one fragment or many', async (t) => {
  const directory = await temporaryDirectory();
  const engine = await openLevelEngine({ ...realEnv, directory: join(directory.path, 'db') });
  t.after(() => engine.close().then(() => directory.remove()));
  const random = new SeededRandom(1);
  const lengths = [5000, 200_000, 3_000_000, ...Array.from({ length: 40 }, (_, i) => 65_500 + i)];
  const puts = lengths.map((length) => ({
    kind: 'put' as const,
    key: keyOf(`${length}`),
    value: mixed(random, length),
  }));
  await engine.write(puts, { sync: false });
  await engine.flush();
  for (const { key, value } of puts) {
    const page = await engine.scanPacked({ start: key }, 1);
    assert.ok(page.pairs.value(0).equals(value), `${key} bytes`);
  }
});

test('a corrupt Snappy block is rejected with a RangeError', () => {
  assert.equal(Buffer.from(uncompress(Buffer.of(5, 0, 97, 1, 1))).toString(), 'aaaaa');
  const damaged = {
    'a copy from before the beginning': [5, 0, 97, 1, 2],
    'a copy of itself': [5, 0, 97, 1, 0],
    'more than it says': [4, 0, 97, 1, 1],
    'less than it says': [6, 0, 97, 1, 1],
    'a literal that is cut off': [3, 8, 97],
    'bytes behind the end': [1, 0, 97, 0],
  };
  for (const [name, bytes] of Object.entries(damaged))
    assert.throws(() => uncompress(Buffer.from(bytes)), RangeError, name);
});
