/**
 * Simulates one server with its binlog. Clients run DML and DDL during power losses, restarts, splits and merges, and
 * one of two binlog nodes stops and starts. Periodically the clients pause. Then a replica built from the binlog must
 * match the tables, and both nodes must have written the same bytes.
 */

import { DiskError, type SeededRandom } from '../../../base/index.ts';
import { type BinlogNode, MAGIC } from '../../../binlog/index.ts';
import { SqlError } from '../../../engine/index.ts';
import type { ClientSession } from '../../../sql/index.ts';
import { type ChangeFeed, TransactionError } from '../../../tikv-lite/index.ts';
import { CrashableEngine } from '../../tikv-lite/kv/crashable-engine.ts';
import { SimulatedWorld } from '../env/index.ts';
import { check, describeFailure, type Outcome, outcomeOf } from '../support/outcome.ts';
import { type PlannedFault, planFaults, type RunPlan } from '../support/plan.ts';
import { Trace } from '../support/trace.ts';
import { Replica } from './replica.ts';
import { bootServer, type ServerLife } from './server-process.ts';
import { makeTables, openSession, query, step, TABLES } from './tables.ts';

export interface BinlogRunOptions {
  /** Replaces the change feed that the binlog nodes subscribe to. */
  readonly followed?: ((feed: ChangeFeed) => ChangeFeed) | undefined;
}

const FAULTS = ['crash', 'outage', 'restart', 'node', 'node', 'slow-disk', 'clock-jump'] as const;
const LONGEST_CALM_MS = 3000;
/** An outage lasts longer than the GC life time. */
const OUTAGE_MS = 2500;
const CLIENTS = 3;
const THINKING_MS = 60;
const CHECK_EVERY_MS = 2500;
const LIMIT_MS = 120_000;

export function planBinlog(seed: number, seconds: number): RunPlan {
  return { seed, seconds, faults: planFaults(seed, seconds, FAULTS, LONGEST_CALM_MS) };
}

export function runBinlog(plan: RunPlan, options: BinlogRunOptions = {}): Promise<Outcome> {
  const run = new BinlogRun(plan, options);
  return outcomeOf(plan.seed, run.trace, run, () => run.run());
}

class BinlogRun {
  readonly trace: Trace;
  readonly #world: SimulatedWorld;
  readonly #plan: RunPlan;
  readonly #options: BinlogRunOptions;
  readonly #random: SeededRandom;
  readonly #machine: ReturnType<SimulatedWorld['machine']>;
  readonly #memory = new CrashableEngine();
  readonly #replica = new Replica();
  /** How far the replica has read. */
  #read = { file: 'binlog.000001', position: MAGIC.length };
  #life: ServerLife | undefined;
  #era = 0;
  #steps = 0;
  /** Clients that are in the middle of something. */
  #busy = 0;
  #isStill = false;
  #failure: { readonly error: unknown } | undefined;

  constructor(plan: RunPlan, options: BinlogRunOptions) {
    this.#plan = plan;
    this.#options = options;
    this.#world = new SimulatedWorld(plan.seed);
    this.trace = new Trace(() => this.#world.queue.nowMs);
    this.#random = this.#world.random.fork();
    this.#machine = this.#world.machine('server');
  }

  nowMs(): number {
    return this.#world.queue.nowMs;
  }

  acknowledged(): number {
    return this.#steps;
  }

  async run(): Promise<void> {
    this.#boot();
    await this.#until(() => this.#life !== undefined, 'the server does not start');
    for (const fault of this.#plan.faults) this.#world.queue.schedule(fault.atMs, () => this.#strike(fault));
    const endMs = this.nowMs() + this.#plan.seconds * 1000;
    while (this.nowMs() < endMs) {
      await this.#world.run(CHECK_EVERY_MS, () => this.#failure !== undefined);
      await this.#compare();
    }
    const life = this.#life;
    this.#life = undefined;
    if (life !== undefined) await this.#world.settle(life.close(), LIMIT_MS);
  }

  // ---- lives ------------------------------------------------------------------------------------------------------------

  #boot(): void {
    const era = ++this.#era;
    const { followed = (feed: ChangeFeed) => feed } = this.#options;
    const booted = bootServer({
      machine: this.#machine,
      memory: this.#memory,
      followed,
    });
    this.#settle(booted, async (life) => {
      if (era !== this.#era) return;
      const session = openSession(life.sql, 1);
      await makeTables(session);
      this.#life = life;
      this.trace.note('serving');
      for (let client = 0; client < CLIENTS; client++)
        this.#settle(this.#client(life, openSession(life.sql, 2 + client)));
    });
  }

  #powerCycle(downMs = 0): void {
    this.#life = undefined;
    this.#busy = 0;
    this.#era++;
    this.#machine.crash();
    this.#memory.crash(this.#random);
    this.#world.queue.schedule(downMs + this.#random.below(200), () => this.#boot());
  }

  #strike({ kind, dice }: PlannedFault): void {
    const life = this.#life;
    if (life === undefined || this.#isStill) return;
    this.trace.note(`fault ${kind}`);
    if (kind === 'crash') this.#powerCycle();
    else if (kind === 'outage') this.#powerCycle(OUTAGE_MS);
    else if (kind === 'restart') {
      this.#life = undefined;
      const era = this.#era;
      this.#settle(life.close(), () => {
        // Uses a separate event, so that promise reactions of the stopped process do not run.
        this.#world.queue.schedule(0, () => era === this.#era && this.#powerCycle());
      });
    } else if (kind === 'node') {
      const node = life.nodes.get('binlog-b');
      life.nodes.delete('binlog-b');
      if (node !== undefined) this.#settle(node.close(), () => this.#reopen(life, dice % 2000));
    } else if (kind === 'slow-disk') {
      this.#machine.disk.slowdown = 2 + (dice % 50);
      this.#world.queue.schedule(1000, () => {
        this.#machine.disk.slowdown = 1;
      });
    } else this.#machine.jumpClock((dice % 4000) - 2000);
  }

  #reopen(life: ServerLife, delayMs: number): void {
    this.#world.queue.schedule(delayMs, () => {
      if (this.#life === life) this.#settle(life.openNode('binlog-b'));
    });
  }

  // ---- clients ----------------------------------------------------------------------------------------------------------

  async #client(life: ServerLife, session: ClientSession): Promise<void> {
    await query(session, 'USE d');
    while (this.#life === life) {
      await new Promise<void>((resolve) => {
        this.#machine.timers.after(this.#random.below(THINKING_MS), resolve);
      });
      if (this.#isStill) continue;
      this.#busy++;
      await step(session, this.#random, this.#steps);
      if (this.#life === life) this.#busy--;
      this.#steps++;
    }
  }

  // ---- checks -----------------------------------------------------------------------------------------------------------

  async #compare(): Promise<void> {
    this.#isStill = true;
    await this.#until(
      () => this.#life !== undefined && this.#busy === 0 && this.#life.nodes.size === 2,
      'the clients do not come to rest',
    );
    const life = this.#life as ServerLife;
    const [a, b] = [...life.nodes.values()] as [BinlogNode, BinlogNode];
    const [status, other] = await this.#world.settle(Promise.all([a.status(), b.status()]), LIMIT_MS);
    check(String(status.executed) === String(other.executed), () => `${status.executed} here, ${other.executed} there`);
    const placeOf = ({ file, position }: typeof status): string => `${file}:${position}`;
    check(
      placeOf(status) === placeOf(other),
      () => `one log ends at ${placeOf(status)}, the other at ${placeOf(other)}`,
    );
    await this.#world.settle(this.#follow([a, b]), LIMIT_MS);
    this.#read = { file: status.file, position: status.position };
    const session = openSession(life.sql, 1000);
    for (const table of TABLES) {
      const found = await this.#world.settle(query(session, `SELECT * FROM d.${table} ORDER BY id`), LIMIT_MS);
      this.#replica.requireEqual(table, found);
    }
    this.trace.note(`equal after ${this.#replica.transactions} transactions`);
    this.#isStill = false;
  }

  /** Reads both logs on to their end, as clients do. */
  async #follow(nodes: readonly BinlogNode[]): Promise<void> {
    const { file, position } = this.#read;
    const request = { file, position, gtids: undefined, waits: false, checksum: 'CRC32', heartbeatMs: 0 } as const;
    const [ours, theirs] = await Promise.all(
      nodes.map(async (node) => {
        const events: Uint8Array[] = [];
        const send = (event: Uint8Array): undefined => void events.push(Buffer.from(event));
        await node.dump(request, { send, isGone: false, onDisconnect: () => undefined });
        return Buffer.concat(events);
      }),
    );
    check(ours !== undefined && theirs?.equals(ours) === true, () => `the logs differ behind ${file}:${position}`);
    this.#replica.apply(ours);
  }

  async #until(condition: () => boolean, failure: string): Promise<void> {
    const reached = await this.#world.run(LIMIT_MS, () => this.#failure !== undefined || condition());
    if (this.#failure !== undefined) throw this.#failure.error;
    check(reached, () => failure);
  }

  /** Errors caused by injected faults do not fail the run. */
  #settle<T>(work: Promise<T>, next: (result: T) => unknown = () => undefined): void {
    work.then(next).catch((error: unknown) => {
      if (error instanceof DiskError || error instanceof TransactionError || error instanceof SqlError) {
        this.trace.note(`${describeFailure(error).split('\n')[0]}`);
      } else this.#failure ??= { error };
    });
  }
}
