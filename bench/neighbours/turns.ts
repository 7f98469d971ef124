/** Fetches the longest event-loop iterations from a server that runs with `turn-watch.ts`. */

import { existsSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

export function turnsFile(pid: number): string {
  return join(tmpdir(), `shoal-turns-${pid}.json`);
}

/** Returns the node arguments that enable the profiler in a process. */
export function watchTurns(): readonly string[] {
  return ['--import', fileURLToPath(new URL('./turn-watch.js', import.meta.url))];
}

/** Returns descriptions of the longest iterations since the last call. */
export async function takeTurns(pid: number): Promise<readonly string[]> {
  const file = turnsFile(pid);
  process.kill(pid, 'SIGUSR2');
  while (!existsSync(file)) await setTimeout(20);
  const turns = JSON.parse(readFileSync(file, 'utf8')) as readonly string[];
  rmSync(file);
  return turns;
}
