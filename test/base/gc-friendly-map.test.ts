import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GcFriendlyMap, GcFriendlySet, SeededRandom } from '../../base/index.ts';

test('GcFriendlyMap and GcFriendlySet match a Map in contents and order under random inserts and deletes', () => {
  const random = new SeededRandom(1);
  const [map, set, model] = [
    new GcFriendlyMap<number, number>(),
    new GcFriendlySet<number>(),
    new Map<number, number>(),
  ];
  for (let step = 0; step < 3000; step++) {
    const key = random.below(40);
    if (random.below(2) === 0) {
      model.set(key, step);
      map.set(key, step);
      set.add(key);
    } else {
      const was = model.delete(key);
      assert.deepEqual([map.delete(key), set.delete(key)], [was, was]);
    }
    assert.deepEqual([...map], [...model]);
    assert.deepEqual([...set], [...model.keys()]);
  }
});
