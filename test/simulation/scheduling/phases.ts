/**
 * The phases of the scheduling simulation. Each disturbs the cluster and measures the time and moves needed to
 * rebalance it.
 */

import type { SimulatedWorld } from '../env/index.ts';
import { Fleet, type FleetOptions, type Load } from './fleet.ts';

export interface PhaseReport {
  readonly name: string;
  /** Virtual seconds until all serving stores were within a tenth of the average; undefined when that never came. */
  readonly evenAfterSeconds: number | undefined;
  /** The virtual seconds until the last move. */
  readonly restAfterSeconds: number;
  /** The number of replica moves, and the minimum that would have balanced the stores. */
  readonly moves: number;
  readonly leastMoves: number;
  readonly transfers: number;
  /** PD's CPU time excluding heartbeats, as a share of one core in virtual time. */
  readonly share: number;
}

interface Phase {
  readonly name: string;
  begin(fleet: Fleet): Promise<void>;
}

const LOOK_MS = 5000;
/** Longer than any scheduler pauses, and than a copy takes. */
const REST_MS = 30_000;
const MAX_PHASE_MS = 6 * 3_600_000;
const TOLERANCE = 0.1;
/** Few things cannot be even to a tenth. */
const SLACK_LEADERS = 2;
const SLACK_MIB = 256;
const HOT_PER_STORE = 10;
/** A store is let be with so much more to do than the average. */
const TOLERATED_HEAT = 0.2;

/** A share of the stores that something happens to. */
function some(fleet: Fleet, share: number): readonly number[] {
  const { serving } = fleet;
  return serving.slice(0, Math.max(1, Math.round(serving.length * share)));
}

const PHASES: readonly Phase[] = [
  { name: 'skewed', begin: async () => {} },
  {
    name: 'stores join',
    begin: async (fleet) => {
      const highest = Math.max(...fleet.serving);
      const count = some(fleet, 0.05).length;
      for (let id = highest + 1; id <= highest + count; id++) await fleet.join(id);
    },
  },
  {
    name: 'stores leave',
    begin: async (fleet) => {
      for (const id of some(fleet, 0.01)) await fleet.remove(id);
    },
  },
  { name: 'stores fail', begin: async (fleet) => fleet.kill(new Set(some(fleet, 0.01))) },
  { name: 'hot spots', begin: async (fleet) => heat(fleet, new Set(some(fleet, 0.05))) },
];

/** Some regions that these stores lead are read and written as much as if there were ten such on every store. */
function heat({ cells, world, serving }: Fleet, stores: ReadonlySet<number>): void {
  for (let at = 0; at < cells.count && cells.busy.size < HOT_PER_STORE * serving.length; at++) {
    if (!stores.has(cells.leaderOf(at))) continue;
    cells.busy.set(at, { reads: 200 + world.random.below(400), writes: 50 + world.random.below(100) });
  }
}

/** Three stores of those there are; the first fifth is taken twice as often, and leads. */
function skewed(stores: number): (world: SimulatedWorld) => readonly number[] {
  const favoured = Math.ceil(stores / 5);
  return ({ random }) => {
    const found = new Set<number>();
    while (found.size < 3) {
      const at = random.below(stores + favoured);
      found.add(1 + (at < stores ? at : at - stores));
    }
    return [...found].sort((a, b) => a - b);
  };
}

function isWithin(value: number, average: number, slack: number): boolean {
  return Math.abs(value - average) <= Math.max(slack, average * TOLERANCE);
}

function servingLoads(fleet: Fleet): readonly Load[] {
  const loads = fleet.loads();
  return fleet.serving.flatMap((id) => loads.get(id) ?? []);
}

/** Every region has three voters on serving stores, and these have equal shares. */
function isEven(fleet: Fleet): boolean {
  const loads = servingLoads(fleet);
  const { cells } = fleet;
  const leaders = cells.count / loads.length;
  const peers = loads.reduce((sum, load) => sum + load.peers, 0);
  const size = loads.reduce((sum, load) => sum + load.sizeMib, 0) / loads.length;
  if (peers < 3 * cells.count) return false;
  const requests = loads.reduce((sum, load) => sum + load.requests, 0) / loads.length;
  if (loads.some((load) => load.requests > requests * (1 + TOLERATED_HEAT))) return false;
  return loads.every(
    (load) => isWithin(load.leaders, leaders, SLACK_LEADERS) && isWithin(load.sizeMib, size, SLACK_MIB),
  );
}

/** Returns the minimum number of regions that must move to underfilled stores. */
function leastMoves(fleet: Fleet): number {
  const all = [...fleet.loads().values()].reduce((sum, { sizeMib }) => sum + sizeMib, 0);
  const loads = servingLoads(fleet);
  const missing = loads.reduce((sum, { sizeMib }) => sum + Math.max(0, all / loads.length - sizeMib), 0);
  return Math.round(missing / (all / (3 * fleet.cells.count)));
}

async function runPhase(fleet: Fleet, { name, begin }: Phase): Promise<PhaseReport> {
  const { world } = fleet;
  await begin(fleet);
  const startMs = world.queue.nowMs;
  const before = { moves: fleet.moves, transfers: fleet.transfers, seconds: fleet.ticks.seconds };
  const least = leastMoves(fleet);
  let evenAfterSeconds: number | undefined;
  let changes = -1;
  let changedAtMs = startMs;
  while (world.queue.nowMs - startMs < MAX_PHASE_MS) {
    if (evenAfterSeconds === undefined && isEven(fleet)) evenAfterSeconds = (world.queue.nowMs - startMs) / 1000;
    if (fleet.moves + fleet.transfers > changes) changedAtMs = world.queue.nowMs;
    changes = fleet.moves + fleet.transfers;
    if (evenAfterSeconds !== undefined && world.queue.nowMs - changedAtMs >= REST_MS) break;
    await world.run(LOOK_MS);
  }
  const elapsedSeconds = (world.queue.nowMs - startMs) / 1000;
  return {
    name,
    evenAfterSeconds,
    restAfterSeconds: (changedAtMs - startMs) / 1000,
    moves: fleet.moves - before.moves,
    leastMoves: least,
    transfers: fleet.transfers - before.transfers,
    share: elapsedSeconds === 0 ? 0 : (fleet.ticks.seconds - before.seconds) / elapsedSeconds,
  };
}

export interface FleetListener {
  loaded?(fleet: Fleet): void;
  ended?(report: PhaseReport): void;
}

export async function runPhases(options: FleetOptions, listener: FleetListener = {}): Promise<readonly PhaseReport[]> {
  const fleet = await Fleet.make(options, skewed(options.stores));
  listener.loaded?.(fleet);
  const reports: PhaseReport[] = [];
  for (const phase of PHASES) {
    const report = await runPhase(fleet, phase);
    reports.push(report);
    listener.ended?.(report);
  }
  return reports;
}
