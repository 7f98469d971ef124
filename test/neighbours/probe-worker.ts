/**
 * The latency probe: a worker thread with its own connections that sends a small request every 10 ms, rotating among
 * `SELECT 1`, a point select and a single-row update. Latency counts from the time the request was due, which avoids
 * coordinated omission.
 */

import { parentPort, workerData } from 'node:worker_threads';
import { type Connection, createConnection } from 'mysql2/promise';
import type { ProbeOptions, ProbeReport } from './probe.ts';

const EVERY_MS = 10;
/** Rounds before anything is measured: a server that has just started is slower. */
const WARM_UP_ROUNDS = 200;
const STATEMENTS = [
  'SELECT 1',
  'SELECT v FROM neighbour.point WHERE id = 7',
  'UPDATE neighbour.changed SET v = v + 1 WHERE id = 7',
] as const;

const { host, port } = workerData as ProbeOptions;
const connections = await Promise.all(
  STATEMENTS.map((): Promise<Connection> => createConnection({ host, port, user: 'root' })),
);
for (let round = 0; round < WARM_UP_ROUNDS; round++) {
  for (const [kind, connection] of connections.entries()) await connection.query(STATEMENTS[kind] as string);
}
const latencies: [number[], number[], number[]] = [[], [], []];
let failures = 0;
let startedAtMs = performance.now();
let asked = 0;
let isOver = false;

async function ask(kind: 0 | 1 | 2, dueAtMs: number): Promise<void> {
  try {
    await connections[kind]?.query(STATEMENTS[kind]);
    latencies[kind].push(performance.now() - dueAtMs);
  } catch {
    failures++;
  }
}

const underWay = new Set<Promise<void>>();

function askWhatIsDue(): void {
  for (; !isOver && startedAtMs + asked * EVERY_MS <= performance.now(); asked++) {
    const answer = ask((asked % 3) as 0 | 1 | 2, startedAtMs + asked * EVERY_MS);
    underWay.add(answer);
    answer.finally(() => underWay.delete(answer)).catch(() => undefined);
  }
}

const timer = setInterval(askWhatIsDue, 2);

async function finish(): Promise<void> {
  isOver = true;
  clearInterval(timer);
  await Promise.all(underWay);
  parentPort?.postMessage({ latencies, failures } satisfies ProbeReport);
  await Promise.all(connections.map((connection) => connection.end()));
  parentPort?.close();
}

parentPort?.once('message', () => void finish().catch((error: unknown) => console.error(error)));
parentPort?.postMessage('ready');
startedAtMs = performance.now();
