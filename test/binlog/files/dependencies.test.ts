import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../base/index.ts';
import { Dependencies } from '../../../binlog/files/dependencies.ts';

test('a transaction depends on earlier ones whose write set overlaps its own or is unknown', () => {
  const dependencies = new Dependencies(0, undefined);
  const waits = (sequence: number, second: number, ...names: string[]): number =>
    dependencies.lastCommittedFor(sequence, second, new Set(names));
  assert.equal(waits(1, 5, 'a'), 0);
  assert.equal(waits(2, 5, 'b'), 0);
  assert.equal(waits(3, 5, 'c', 'a'), 1);
  assert.equal(waits(4, 5, 'b', 'a'), 3);
  assert.equal(dependencies.lastCommittedFor(5, 5, undefined), 4);
  assert.equal(waits(6, 5, 'd'), 5);
  assert.equal(waits(7, 5, 'e'), 5);
  assert.equal(waits(8, 6, 'f'), 7);
  assert.equal(waits(9, 6, 'g'), 7);
  dependencies.beginFile();
  assert.equal(waits(1, 6, 'g'), 0);
});

test('dependency tracking that resumes from a saved state computes the same last_committed values', () => {
  const random = new SeededRandom(3);
  for (let round = 0; round < 200; round++) {
    const all = new Dependencies(0, undefined);
    let resumed: Dependencies | undefined;
    let second = 0;
    const from = random.below(30);
    for (let sequence = 1; sequence < 40; sequence++) {
      second += random.below(3) === 0 ? 1 : 0;
      if (sequence - 1 === from) {
        resumed = new Dependencies(from, all.state(from, second));
        if (all.needsNoHistory(from, second)) assert.equal(all.state(from, second), undefined);
      }
      const names = random.below(9) === 0 ? undefined : new Set([String(random.below(5)), String(random.below(5))]);
      const last = all.lastCommittedFor(sequence, second, names);
      assert.ok(last < sequence);
      if (resumed !== undefined) assert.equal(resumed.lastCommittedFor(sequence, second, names), last);
    }
  }
});
