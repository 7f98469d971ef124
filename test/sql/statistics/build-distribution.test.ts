/** Tests that building a distribution lets other statements run, however large the sample is. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { buildDistribution } from '../../../sql/schema/statistics/build-distribution.ts';
import { ValueCounter } from '../../../sql/schema/statistics/distinct-values.ts';

const ROWS_PER_PAGE = 100;

class WatchedCounter extends ValueCounter {
  lookups = 0;

  override rowsOf(key: string): number {
    this.lookups++;
    return super.rowsOf(key);
  }

  override pagesOf(key: string): number {
    this.lookups++;
    return super.pagesOf(key);
  }
}

/** Returns the most lookups of values between two yield points. */
async function longestStep(rows: number): Promise<number> {
  const values = new WatchedCounter();
  for (let row = 0; row < rows; row++) values.add(String(row).padStart(6, '0'), Math.floor(row / ROWS_PER_PAGE));
  let most = 0;
  const endStep = (): undefined => {
    most = Math.max(most, values.lookups);
    values.lookups = 0;
    return undefined;
  };
  const { bounds } = await buildDistribution({ values, nulls: 0, rows, fraction: 1 }, endStep);
  endStep();
  assert.deepEqual([bounds.length, bounds.at(-1)], [101, String(rows - 1).padStart(6, '0')]);
  return most;
}

describe('building a distribution', () => {
  it('does as much work between two yield points for 30,000 values as for 1,000', async () => {
    assert.equal(await longestStep(30_000), await longestStep(1000));
  });
});
