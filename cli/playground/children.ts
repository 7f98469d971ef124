/** Tells the supervisor how to start and stop each process of a playground. */

import type { ChildProcess } from 'node:child_process';
import { type ChildPlan, spawnShoal, untilShoalIsReady } from './child.ts';
import type { PlannedProcess, PlaygroundRole } from './layout.ts';
import { isTikvLogNoise, spawnTikvNode, untilTikvServes } from './tikv/launch.ts';

/** Clients are stopped before the processes that serve them. */
const SHUTDOWN_ORDER: readonly PlaygroundRole[] = ['sql', 'columnar', 'binlog', 'store', 'pd', 'node'];
/** TiKV's shutdown waits for PD without a limit. */
const TIKV_SHUTDOWN_MS = 15_000;

/** The flags that are passed on to every child process. */
export interface ChildFlags {
  readonly config?: string;
  readonly logLevel?: string;
}

export function childPlanOf({ name, role, words, tikv }: PlannedProcess, { config, logLevel }: ChildFlags): ChildPlan {
  const common = { name, stopStage: SHUTDOWN_ORDER.indexOf(role) };
  if (tikv !== undefined)
    return { ...common, spawn: () => spawnTikvNode(tikv), killAfterMs: TIKV_SHUTDOWN_MS, isLogNoise: isTikvLogNoise };
  const all = [...words];
  if (config !== undefined) all.push('--config', config);
  if (logLevel !== undefined) all.push('--log-level', logLevel);
  return { ...common, spawn: () => spawnShoal(all) };
}

/** Resolves with true when the process is ready, or with false if it exits first. */
export function untilReady({ tikv }: PlannedProcess, process: ChildProcess): Promise<boolean> {
  return tikv === undefined ? untilShoalIsReady(process) : untilTikvServes(tikv, process);
}
