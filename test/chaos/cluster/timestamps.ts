/**
 * Checks the TSO under faults: each timestamp is unique and greater than all that were returned before it was
 * requested.
 */

import { createLogger, physicalMsOf, realEnv, type Ts } from '../../../base/index.ts';
import { GrpcPdClient } from '../../../pd/rpc/index.ts';
import type { ClusterProcesses } from '../../support/cluster-process.ts';
import type { ServerTime } from '../../support/past/server-time.ts';
import { WrongResult } from './client.ts';

const ASKING = 4;
const PAUSE_MS = 5;
/** The number of timestamps kept for duplicate detection. */
const REMEMBERED = 100_000;
/** Each election puts timestamps up to three seconds ahead. */
const MAX_AHEAD_MS = 30_000;

export class TimestampWatch {
  readonly #seen = new Set<Ts>();
  #newest = 0n;
  #count = 0;
  #isOver = false;
  #problem: WrongResult | undefined;
  readonly #time: ServerTime;
  readonly #asking: Promise<void>;

  constructor(cluster: Pick<ClusterProcesses, 'drivers' | 'security'>, time: ServerTime) {
    this.#time = time;
    this.#asking = Promise.all(Array.from({ length: ASKING }, () => this.#ask(cluster))).then(() => undefined);
  }

  get count(): number {
    return this.#count;
  }

  /** Throws WrongResult when a timestamp was handed out twice, went back, or came from a wrong clock. */
  check(): void {
    if (this.#problem !== undefined) throw this.#problem;
  }

  async close(): Promise<void> {
    this.#isOver = true;
    await this.#asking;
  }

  async #ask(cluster: Pick<ClusterProcesses, 'drivers' | 'security'>): Promise<void> {
    const endpoints = cluster.drivers.map(({ address }) => address);
    const { clock, timers } = realEnv;
    const logger = createLogger({ level: 'silent' });
    const client = await GrpcPdClient.connect({ endpoints, clock, timers, security: await cluster.security(), logger });
    while (!this.#isOver) {
      const before = this.#newest;
      // There may be no PD leader at the moment.
      const ts = await Promise.resolve(client.getTs()).catch(() => undefined);
      if (ts !== undefined) this.#note(ts, before);
      await new Promise((resolve) => timers.after(PAUSE_MS, () => resolve(undefined)));
    }
    await client.close();
  }

  #note(ts: Ts, before: bigint): void {
    this.#count++;
    if (this.#seen.has(ts)) this.#problem ??= new WrongResult(`timestamp ${ts} was handed out twice`);
    if (ts <= before) this.#problem ??= new WrongResult(`timestamp ${ts} came after ${before}`);
    const aheadMs = physicalMsOf(ts) - this.#time.nowMs;
    if (aheadMs > MAX_AHEAD_MS) this.#problem ??= new WrongResult(`timestamp ${ts} is ${aheadMs} ms ahead`);
    this.#seen.add(ts);
    if (ts > this.#newest) this.#newest = ts;
    if (this.#seen.size <= REMEMBERED) return;
    for (const oldest of this.#seen) {
      this.#seen.delete(oldest);
      break;
    }
  }
}
