/**
 * The `shoal` command with a probe, through which the ageing test moves the clocks, runs background tasks early and
 * takes measurements. It runs the unbundled modules, so that the probe can reach the environment and the storage engine.
 */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { defined, realEnv, type TimerHandle } from '../../base/index.ts';
import { runCommand } from '../../cli/main.ts';
import { SAFE_POINT_TIMES } from '../../tikv-lite/client/cluster-storage.ts';
import { EngineProbe } from './engine-probe.ts';
import type { Sample } from './growth.ts';

/** Periodic tasks with intervals in this range run early. */
const [MIN_INTERVAL_MS, MAX_INTERVAL_MS] = [1000, 600_000];

const directory = defined(process.env['AGEING_DIRECTORY'], 'the test names its directory');
const engine = new EngineProbe();
const waitingTasks = new Set<() => void>();
let shiftMs = readShiftMs();

function readShiftMs(): number {
  return Number(readFileSync(join(directory, 'clock'), 'utf8'));
}

/** Both clocks jump together, as on a machine that was suspended. */
function shiftClocks(): void {
  const systemNow = Date.now;
  Date.now = () => systemNow() + shiftMs;
  realEnv.clock.monotonicMs = () => performance.now() + shiftMs;
}

/** Lists the timers of periodic tasks, which call `coalesce` first, and that of GC's wait for readers. Timeouts stay as they are. */
function trackTimers(): void {
  const { after } = realEnv.timers;
  let periodicMs: number | undefined;
  Object.assign(realEnv.timers, {
    coalesce(intervalMs: number): number {
      periodicMs = intervalMs >= MIN_INTERVAL_MS && intervalMs <= MAX_INTERVAL_MS ? intervalMs : undefined;
      return intervalMs;
    },
    after(delayMs: number, callback: () => void): TimerHandle {
      const isTracked = delayMs === periodicMs || delayMs === SAFE_POINT_TIMES.graceMs;
      periodicMs = undefined;
      if (!isTracked) return after(delayMs, callback);
      const cancel = (): boolean => {
        timer.cancel();
        return waitingTasks.delete(run);
      };
      const run = (): void => {
        if (cancel()) callback();
      };
      const timer = after(delayMs, run);
      waitingTasks.add(run);
      return { cancel };
    },
  });
}

function processSample(): Sample {
  defined(globalThis.gc, 'the server runs with --expose-gc')();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return {
    'heap KB': heapUsed >> 10,
    'buffer KB': arrayBuffers >> 10,
    timers: process.getActiveResourcesInfo().filter((kind) => kind === 'Timeout').length,
    ...(existsSync('/dev/fd') && { descriptors: readdirSync('/dev/fd').length }),
  };
}

const commands = {
  readClock: async (): Promise<Sample> => {
    shiftMs = readShiftMs();
    return {};
  },
  runTasks: async (): Promise<Sample> => {
    for (const run of [...waitingTasks]) run();
    return {};
  },
  garbage: (cutoffMs: number): Promise<Sample> => engine.garbageBefore(cutoffMs),
  work: async (): Promise<Sample> => engine.takeWork(),
  state: async (cutoffMs: number): Promise<Sample> => ({ ...(await engine.keysBefore(cutoffMs)), ...processSample() }),
};

export type ProbeCommand = keyof typeof commands;

shiftClocks();
trackTimers();
createServer(({ url = '' }, response) => {
  const [, name, cutoffMs] = url.split('/');
  void commands[name as ProbeCommand](Number(cutoffMs)).then((sample) => response.end(JSON.stringify(sample)));
})
  .listen(join(directory, `${process.pid}.sock`))
  .unref();
// This script was put in front of the usual one.
process.argv.splice(1, 1);
await runCommand();
