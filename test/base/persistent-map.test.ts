/** Compares PersistentMap with Map. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PersistentMap } from '../../base/index.ts';

const KEYS: Readonly<Record<string, (n: number) => string | number>> = {
  strings: (n) => `table${n}`,
  numbers: (n) => n,
  'numbers with equal hashes': (n) => n * 2 ** 32,
};

for (const [name, keyOf] of Object.entries(KEYS)) {
  test(`all versions of a persistent map of ${name} keep their entries, order and differences`, () => {
    let map = new PersistentMap<string | number, object>();
    const model = new Map<string | number, object>();
    const versions = [{ map, model: new Map(model) }];
    for (let step = 1; step <= 1500; step++) {
      const key = keyOf((step * step) % 601);
      const value = step % 4 === 0 ? undefined : { step };
      map = map.with([[key, value]]);
      if (value === undefined) model.delete(key);
      else model.set(key, value);
      if (step % 300 < 2) versions.push({ map, model: new Map(model) });
    }
    for (const old of versions) {
      assert.deepEqual([...old.map], [...old.model]);
      assert.equal(old.map.size, old.model.size);
      const keys = [...new Set([...old.model.keys(), ...model.keys()])];
      const changes = keys.map((key) => [key, old.model.get(key), model.get(key)]).filter(([, a, b]) => a !== b);
      for (const before of [old.map, old.model, PersistentMap.from(old.model)])
        assert.deepEqual(PersistentMap.diff(before, map).sort(), changes.sort());
    }
  });
}
