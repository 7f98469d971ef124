/** Tests that random queries give the same results with and without pushdown, over one region and over many. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../base/index.ts';
import { QueryMaker } from './random-queries.ts';
import { TwoWays } from './regions.ts';

const QUERIES = Number(process.env['PUSHDOWN_QUERIES'] ?? 120);
const FIRST_SEED = Number(process.env['SEED'] ?? 1);

for (const overWire of [false, true]) {
  const seed = FIRST_SEED + (overWire ? 1 : 0);
  test(`pushdown changes no result of random queries, ${overWire ? 'with RPC encoding' : 'in process'}, seed ${seed}`, async (context) => {
    const maker = new QueryMaker(new SeededRandom(seed));
    const cut = { stride: 23, asyncScans: !overWire, overWire };
    const ways = await TwoWays.open((sql) => maker.fill(sql, 150), cut);
    context.after(() => ways.close());
    for (let at = 0; at < QUERIES; at++) {
      const text = maker.query();
      const [plain, pushed] = await ways.both(text);
      // With LIMIT, it is unspecified whether a row that raises an error is evaluated.
      if (text.includes(' limit ') && isError(pushed) !== isError(plain)) continue;
      assert.deepEqual(pushed, plain, `seed ${seed}, query ${at}: ${text}`);
    }
  });
}

function isError(outcome: unknown): boolean {
  return typeof outcome === 'object' && outcome !== null && 'error' in outcome;
}
