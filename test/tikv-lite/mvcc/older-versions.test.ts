/** Tests a scan concurrent with writes, where the latest version of many keys is newer than the snapshot. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type KeyRange, type KvPair, keyOf, type ValueOrPromise } from '../../../base/index.ts';
import type { KvReader } from '../../../tikv-lite/kv/kv-engine.ts';
import { readPage, readTsOf } from '../../../tikv-lite/mvcc/read.ts';
import { KeySpace, ts } from './key-space.ts';

for (const reverse of [false, true]) {
  test(`reading old versions of 100 keys takes at most four history scans${reverse ? ', in reverse' : ''}`, async () => {
    const space = new KeySpace();
    const names = Array.from({ length: 100 }, (_, i) => `k${String(i).padStart(3, '0')}`);
    // Every third key is there at 50, one of them with many versions since, and all of them later.
    for (const [i, name] of names.entries()) if (i % 3 === 0) space.put(name, 10, 11, { value: `old ${name}` });
    for (let at = 100; at < 700; at += 2) space.put('k030', at, at + 1, { value: `later ${at}` });
    for (const name of names) space.put(name, 1000, 1001, { value: `new ${name}` });
    let walks = 0;
    const engine: KvReader = {
      get: (key) => space.engine.get(key),
      scan: (range: KeyRange, limit: number, backwards: boolean): ValueOrPromise<readonly KvPair[]> => {
        walks++;
        return space.engine.scan(range, limit, backwards);
      },
    };
    const { pairs } = await readPage(engine, { start: keyOf('') }, readTsOf(ts(50)), 1000, reverse);
    const expected = names.filter((_, i) => i % 3 === 0).map((name) => [name, `old ${name}`]);
    assert.deepEqual(
      pairs.map(({ key, value }) => [key, Buffer.from(value).toString()]),
      reverse ? expected.reverse() : expected,
    );
    assert.ok(walks <= 4, `${walks} walks`);
  });
}
