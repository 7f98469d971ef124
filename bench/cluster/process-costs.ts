/** Measures the CPU time, the messages and the Raft entries per transaction of several processes. */

import { readFileSync } from 'node:fs';
import { cpuMicros } from '../oltp/cpu-time.ts';
import { type Deployment, REPLICAS } from './deployments.ts';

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

export interface Counts {
  /** Requests of a node's gateway to the stores of other nodes. */
  readonly remoteRequests: number;
  /** Each message to a client or to another process takes one system call. */
  readonly writeCalls: number;
  /** An entry counts once, although each replica applies it. */
  readonly raftEntries: number;
  readonly logSyncs: number;
}

/** Returns the totals so far. */
export async function countsOf({ pids, storePorts }: Deployment): Promise<Counts> {
  const sum = (texts: readonly string[], pattern: RegExp): number =>
    texts.reduce((count, text) => count + Number(pattern.exec(text)?.[1] ?? 0), 0);
  const io = [...pids.values()].map((pid) => readFileSync(`/proc/${pid}/io`, 'latin1'));
  const pages = storePorts.map(async (port) => (await fetch(`http://127.0.0.1:${port}/metrics`)).text());
  const metrics = await Promise.all(pages);
  return {
    remoteRequests: sum(metrics, /^shoal_node_requests\S*"remote"\S* (\d+)/m),
    writeCalls: sum(io, /syscw: (\d+)/),
    raftEntries: sum(metrics, /^shoal_raft_applied_entries (\d+)/m) / (storePorts.length > 1 ? REPLICAS : 1),
    logSyncs: sum(metrics, /^shoal_raft_log_writes (\d+)/m),
  };
}

export function countsPer(transactions: number, before: Counts, after: Counts): Counts {
  const each = (name: keyof Counts): number => (after[name] - before[name]) / transactions;
  return {
    remoteRequests: each('remoteRequests'),
    writeCalls: each('writeCalls'),
    raftEntries: each('raftEntries'),
    logSyncs: each('logSyncs'),
  };
}
