/** Runs the latency probe of `probe-worker.ts` during another workload and summarizes the latencies. */

import { once } from 'node:events';
import { Worker } from 'node:worker_threads';

export interface ProbeOptions {
  readonly host: string;
  readonly port: number;
}

export interface ProbeReport {
  /** Milliseconds: `SELECT 1`, a row by its key, a change of one row. */
  readonly latencies: readonly [readonly number[], readonly number[], readonly number[]];
  readonly failures: number;
}

export interface Latencies {
  readonly count: number;
  readonly p50: number;
  readonly p99: number;
  readonly max: number;
}

export class Probe {
  readonly #worker: Worker;

  private constructor(worker: Worker) {
    this.#worker = worker;
  }

  /** Resolves once the probe is connected and sending requests. */
  static async start(options: ProbeOptions): Promise<Probe> {
    const { host, port } = options;
    const worker = new Worker(new URL('./probe-worker.js', import.meta.url), { workerData: { host, port } });
    await once(worker, 'message');
    return new Probe(worker);
  }

  /** Waits for the requests in flight. */
  async stop(): Promise<ProbeReport> {
    const report = once(this.#worker, 'message');
    this.#worker.postMessage('stop');
    const [answer] = await report;
    return answer as ProbeReport;
  }
}

export function summarize(latencies: readonly number[]): Latencies {
  const sorted = latencies.toSorted((a, b) => a - b);
  const at = (share: number): number => sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? 0;
  return { count: sorted.length, p50: at(0.5), p99: at(0.99), max: at(1) };
}
