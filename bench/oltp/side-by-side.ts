/** What the benchmarks share that run the same work on a new Shoal server and on a peer. */

import { type Connection, createConnection } from 'mysql2/promise';
import { type ServerOptions, startServer } from '../../test/support/server-process.ts';
import { equalCaches } from './cache-size.ts';
import { cpuMicros } from './cpu-time.ts';
import { openPeer } from './peer.ts';
import { untilAtRest } from './rest.ts';
import type { Target } from './sysbench.ts';

export interface Cost<T> {
  readonly value: T;
  readonly seconds: number;
  /** The server's CPU time, including the background work that follows. NaN if it is not available. */
  readonly cpuMicros: number;
}

/** Starts both servers, and stops them after `work`. A server that `peerUrl` names keeps its own cache size. */
export async function withServers<T>(
  peerUrl: string | undefined,
  work: (shoal: Target, peer: Target) => Promise<T>,
  cacheMb?: number,
  options: Pick<ServerOptions, 'sqlPort' | 'extraArguments'> = {},
): Promise<T> {
  const { environment, peerOptions } = equalCaches(cacheMb);
  const peer = await openPeer(peerUrl, peerOptions);
  try {
    const server = await startServer({ ...options, environment });
    const shoal: Target = { name: 'Shoal', host: server.host, port: server.sqlPort, pid: server.child.pid };
    try {
      return await work(shoal, peer);
    } finally {
      await server.stop();
    }
  } finally {
    await peer.close();
  }
}

export function connect({ host, port }: Target, database?: string): Promise<Connection> {
  return createConnection({ host, port, user: 'root', ...(database === undefined ? {} : { database }) });
}

/** Returns a connection that uses the database, which is dropped first if it exists. */
export async function connectToEmpty(target: Target, database: string): Promise<Connection> {
  const connection = await connect(target);
  for (const verb of ['DROP DATABASE IF EXISTS', 'CREATE DATABASE', 'USE'])
    await connection.query(`${verb} ${database}`);
  return connection;
}

/** Runs `work`, and then waits until the server is idle. */
export async function costOf<T>({ pid }: Target, work: () => Promise<T>): Promise<Cost<T>> {
  const [cpuBefore, startedAt] = [cpuMicros(pid) ?? Number.NaN, performance.now()];
  const value = await work();
  const seconds = (performance.now() - startedAt) / 1000;
  await untilAtRest(pid);
  return { value, seconds, cpuMicros: (cpuMicros(pid) ?? Number.NaN) - cpuBefore };
}

export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? Number.NaN;
}

export function geometricMean(values: readonly number[]): number {
  return Math.exp(values.reduce((sum, value) => sum + Math.log(value), 0) / values.length);
}
