/** Measures the CPU time per transaction of several processes. */

import { cpuMicros } from '../oltp/cpu-time.ts';

/** CPU microseconds per transaction, by process. */
export type Costs = Readonly<Record<string, number>>;

/** `work` returns the number of its transactions. */
export async function costsOf(
  pids: ReadonlyMap<string, number | undefined>,
  work: () => Promise<number>,
): Promise<Costs> {
  const before = new Map([...pids].map(([name, pid]) => [name, cpuMicros(pid) ?? Number.NaN]));
  const count = await work();
  const since = (name: string): number => (cpuMicros(pids.get(name)) ?? Number.NaN) - (before.get(name) ?? 0);
  return Object.fromEntries([...pids.keys()].map((name) => [name, since(name) / count]));
}

export function total(costs: Costs): number {
  return Object.values(costs).reduce((sum, micros) => sum + micros, 0);
}
