import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planBinlogCluster, runBinlogCluster } from '../binlog/cluster-run.ts';
import { planBinlog, runBinlog } from '../binlog/run.ts';
import type { Outcome } from '../support/outcome.ts';
import { datesWrongly, leavesOut, swapsCommits, tampered, tellsTwice } from './careless-feeds.ts';

const MAX_SEEDS = 10;

async function failureOf(run: (seed: number) => Promise<Outcome>): Promise<string> {
  for (let seed = 1; seed <= MAX_SEEDS; seed++) {
    const { failure } = await run(seed);
    if (failure !== undefined) return failure;
  }
  return assert.fail(`not found by ${MAX_SEEDS} seeds`);
}

for (const [name, tamper] of Object.entries({
  'a change that is left out': leavesOut,
  'a change that is told twice': tellsTwice,
  'two transactions that change places': swapsCommits,
})) {
  test(`the single-store simulation detects an injected bug: ${name}`, async () => {
    await failureOf((seed) => runBinlog(planBinlog(seed, 3), { followed: (feed) => tampered(feed, tamper) }));
  });

  test(`the cluster simulation detects a bug injected into both binlog nodes: ${name}`, async () => {
    const failure = await failureOf((seed) =>
      runBinlogCluster(planBinlogCluster(seed, 3), { followed: (feed) => tampered(feed, tamper) }),
    );
    assert.doesNotMatch(failure, /differs/);
  });
}

test('the simulation detects a binlog node that writes different bytes', async () => {
  const failure = await failureOf((seed) =>
    runBinlogCluster(planBinlogCluster(seed, 3), {
      followed: (feed, node) => (node === 'binlog-b' ? tampered(feed, datesWrongly) : feed),
    }),
  );
  assert.match(failure, /differs/);
});
