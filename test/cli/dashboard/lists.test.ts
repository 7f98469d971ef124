/** Tests how the dashboard cuts its lists. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { topByEach } from '../../../dashboard/reports/lists.ts';

test('a cut list begins like the whole list, by whichever measure it is sorted', () => {
  const measures = [(n: number) => n % 7, (n: number) => -n, (n: number) => (n * 37) % 101];
  for (const length of [0, 3, 5, 500]) {
    const all = Array.from({ length }, (_, at) => at);
    const top = topByEach(all, 5, measures);
    assert.ok(top.length <= 5 * measures.length);
    for (const measure of measures) {
      const highest = (rows: readonly number[]): number[] =>
        rows
          .map(measure)
          .sort((a, b) => b - a)
          .slice(0, 5);
      assert.deepEqual(highest(top), highest(all));
    }
  }
});
