/**
 * `npm run sim:pd -- [--stores 1000] [--regions 1000000] [--seed 1] [--heartbeat-seconds 60] [--store-limit 200]
 *                    [--leader-limit 64]`
 *
 * Simulates how PD's production schedulers rebalance a cluster after stores join, leave or fail, and under skew and hot
 * spots. Prints the virtual time taken, the number of moves, and PD's cost. The limits are PD settings, raised above
 * their defaults as in large clusters.
 */

import { parseArgs } from 'node:util';
import type { Fleet } from './fleet.ts';
import { type PhaseReport, runPhases } from './phases.ts';

const { values } = parseArgs({
  options: {
    stores: { type: 'string', default: '100' },
    regions: { type: 'string', default: '20000' },
    seed: { type: 'string', default: '1' },
    'heartbeat-seconds': { type: 'string', default: '60' },
    'store-limit': { type: 'string', default: '200' },
    'leader-limit': { type: 'string', default: '64' },
  },
});
const [stores, regions, seed, heartbeatSeconds, storeLimitPerMinute, leaderLimit] = [
  Number(values.stores),
  Number(values.regions),
  Number(values.seed),
  Number(values['heartbeat-seconds']),
  Number(values['store-limit']),
  Number(values['leader-limit']),
];

const MEGABYTE = 1e6;
const startedMs = performance.now();
/** The memory used before any regions exist. */
const emptyBytes = memoryUsed();

function memoryUsed(): number {
  globalThis.gc?.();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

function print(text: string): void {
  const minutes = ((performance.now() - startedMs) / 60_000).toFixed(1);
  process.stdout.write(`[${minutes.padStart(5)} min] ${text}\n`);
}

function loaded({ heartbeats }: Fleet): void {
  const used = ((memoryUsed() - emptyBytes) / MEGABYTE).toFixed(0);
  const resident = (process.memoryUsage().rss / MEGABYTE).toFixed(0);
  print(`${stores} stores, ${regions} regions, seed ${seed}: ${used} MB of objects, ${resident} MB resident`);
  print(`first heartbeats: ${heartbeats.microsEach.toFixed(1)} µs of CPU each`);
}

function ended(report: PhaseReport): void {
  const { name, evenAfterSeconds, restAfterSeconds, moves, leastMoves, transfers, share } = report;
  const even = evenAfterSeconds === undefined ? 'never even' : `even after ${evenAfterSeconds.toFixed(0)} s`;
  print(
    `${name}: ${even}, at rest after ${restAfterSeconds.toFixed(0)} s; ${moves} regions moved, ${leastMoves} for equal shares; ` +
      `${transfers} leaders moved; scheduling takes ${(100 * share).toFixed(1)} % of a core`,
  );
}

const schedule = {
  storeLimitPerMinute,
  leaderScheduleLimit: leaderLimit,
  hotRegionScheduleLimit: leaderLimit,
  replicaScheduleLimit: Math.max(64, stores / 2),
  maxStoreDownMs: 10 * 60_000,
};
let fleet: Fleet | undefined;
const reports = await runPhases(
  { seed, stores, regions, heartbeatSeconds, schedule },
  {
    loaded: (made) => {
      fleet = made;
      loaded(made);
    },
    ended,
  },
);
if (fleet !== undefined) {
  const { heartbeats } = fleet;
  print(`${heartbeats.count} heartbeats, ${heartbeats.microsEach.toFixed(1)} µs of CPU each`);
  print(
    `${(memoryUsed() / MEGABYTE).toFixed(0)} MB of objects, ${(process.resourceUsage().maxRSS / 1000).toFixed(0)} MB resident at most`,
  );
}
const failed = reports.filter(({ evenAfterSeconds }) => evenAfterSeconds === undefined).length;
process.stdout.write(`${reports.length - failed} passed, ${failed} failed\n`);
process.exit(failed === 0 ? 0 : 1);
