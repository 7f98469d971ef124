/**
 * Simulates a cluster with its binlog: stores, PD, SQL gateways and two binlog nodes on separate machines, under
 * faults, while regions split, merge and change leaders. Periodically the tables are read in a snapshot together with
 * its binlog position, as a dump does. A replica built from the binlog up to that position must have the same rows. At
 * the end, both nodes' files must be identical.
 */

import { type Key, SeededRandom } from '../../../base/index.ts';
import { readEvents } from '../../../binlog/index.ts';
import { encodeIntHandle, recordKey, tablePrefix } from '../../../engine/index.ts';
import type { CapturingWriter, ClientSession, LogPosition } from '../../../sql/index.ts';
import type { ChangeFeed } from '../../../tikv-lite/index.ts';
import { regionKeyOf } from '../../../tikv-lite/raftstore/region-keys.ts';
import { Churn } from '../cluster/churn.ts';
import { type ClusterFaultKind, ClusterFaults, planCluster } from '../cluster/faults.ts';
import type { Host } from '../cluster/host.ts';
import { state } from '../cluster/rest.ts';
import { ClusterWorld } from '../cluster/world.ts';
import { check, type Outcome, outcomeOf } from '../support/outcome.ts';
import { type PlannedFault, planFaults, type RunPlan } from '../support/plan.ts';
import { CLUSTER_TABLES, clusterStep, makeClusterTables } from './cluster-steps.ts';
import { GatewayClients } from './gateway-clients.ts';
import { type GatewayLife, GatewayProcess } from './gateway-process.ts';
import { LogCopy } from './log-copy.ts';
import { NodeProcess } from './node-process.ts';
import { isRefusal, query } from './tables.ts';

export interface BinlogClusterOptions {
  /** Replaces the change feed that a binlog node subscribes to. */
  readonly followed?: ((feed: ChangeFeed, node: string) => ChangeFeed) | undefined;
  /** Runs the stores in the TiKV-only mode. */
  readonly isTikvOnly?: boolean | undefined;
}

/** Disk faults are covered by the `cluster` scenario. */
const CLUSTER_FAULTS: readonly ClusterFaultKind[] = [
  'crash-store',
  'crash-store',
  'crash-store',
  'restart-store',
  'crash-pd',
  'pause',
  'pause',
  'cut',
  'cut',
  'isolate',
  'isolate',
  'disturb-messages',
  'disturb-calls',
  'slow-network',
  'slow-disk',
  'clock-jump',
];
const OWN_FAULTS = [
  'crash-node',
  'crash-node',
  'crash-node',
  'crash-node',
  'crash-node',
  'crash-node',
  'fill-node-disk',
  'crash-gateway',
] as const;
/** The free space left on a full disk, and the longest time that it stays full. */
const LAST_BYTES = 1 << 12;
const LONGEST_FULL_MS = 1500;
const LONGEST_ABSENCE_MS = 1500;
/** The longest downtime of a node for which the cluster does not retain history. */
const LONGEST_REST_MS = 8000;
const LONGEST_OWN_CALM_MS = 2000;
const CLIENTS = 3;
const THINKING_MS = 250;
const CHECK_EVERY_MS = 1500;
const CHECK_LIMIT_MS = 2000;
const LIMIT_MS = 120_000;

/** Rows of the tables lie in several such regions. */
const SMALL_REGIONS = { splitBytes: 1 << 14, splitKeys: 60 };
/** Disables PD's scheduling, so that only the test moves regions. */
const IDLE = { leaderScheduleLimit: 0, regionScheduleLimit: 0, replicaScheduleLimit: 0 };
/** Ids of rows at which regions are split. */
const SPLIT_IDS = [0, 15, 30, 45, 200] as const;

function worldOf(seed: number, isTikvOnly: boolean): ClusterWorld {
  const dice = new SeededRandom(seed ^ 0x5be0cd19);
  return new ClusterWorld({
    seed,
    stores: 3,
    cacheBytes: dice.below(2) << 20,
    splitLimits: dice.below(2) === 0 ? SMALL_REGIONS : {},
    regionHeartbeatSeconds: 60,
    schedule: IDLE,
    isTikvOnly,
    keepsLogs: dice.below(3) > 0,
  });
}

export function planBinlogCluster(seed: number, seconds: number): RunPlan {
  const { faults } = planCluster(seed, seconds, CLUSTER_FAULTS);
  const own = planFaults(seed ^ 0x1f83d9ab, seconds, OWN_FAULTS, LONGEST_OWN_CALM_MS);
  return { seed, seconds, faults: [...faults, ...own].sort((a, b) => a.atMs - b.atMs) };
}

export function runBinlogCluster(plan: RunPlan, options: BinlogClusterOptions = {}): Promise<Outcome> {
  const run = new BinlogClusterRun(plan, options);
  return outcomeOf(plan.seed, run.cluster.trace, run, () => run.run());
}

class BinlogClusterRun {
  readonly cluster: ClusterWorld;
  readonly #plan: RunPlan;
  readonly #random: SeededRandom;
  readonly #nodes: readonly NodeProcess[];
  readonly #gateways: readonly GatewayProcess[];
  readonly #copy = new LogCopy();
  readonly #clients: GatewayClients;
  /** Begun so far; one that faults held up is passed over when it ends. */
  #checks = 0;
  #clientsRun = true;

  constructor(plan: RunPlan, { followed = (feed) => feed, isTikvOnly = false }: BinlogClusterOptions) {
    this.#plan = plan;
    this.cluster = worldOf(plan.seed, isTikvOnly);
    const { cluster } = this;
    this.#random = cluster.world.random.fork();
    const first = new NodeProcess(cluster, 'binlog-a', (feed) => followed(feed, 'binlog-a'));
    // In some seeds the cluster discards the history for the second node while it is down.
    const other = plan.seed % 3 === 1 ? first : undefined;
    this.#nodes = [first, new NodeProcess(cluster, 'binlog-b', (feed) => followed(feed, 'binlog-b'), other)];
    const gateways = ['gateway-1', 'gateway-2'].slice(0, plan.seed % 3 === 0 ? 2 : 1);
    this.#gateways = gateways.map((name) => new GatewayProcess(cluster, name, this.#nodes));
    const done = (mark: string): void => cluster.trace.mark(mark);
    this.#clients = new GatewayClients(cluster, {
      random: this.#random,
      count: CLIENTS,
      thinkingMs: THINKING_MS,
      step: (context) => clusterStep({ ...context, done }, this.#clients.steps),
    });
  }

  nowMs(): number {
    return this.cluster.nowMs;
  }

  acknowledged(): number {
    return this.#clients.steps;
  }

  async run(): Promise<void> {
    const { cluster } = this;
    await cluster.start();
    for (const process of [...this.#nodes, ...this.#gateways]) cluster.boot(process);
    await this.#until(() => this.#isUp(), 'gateways and binlog nodes do not start');
    await this.#setUp();
    const churn = new Churn(cluster, {
      splitKeys: this.#splitKeys(),
      maxRegions: 8,
      longestCalmMs: 500,
      merges: true,
      movesReplicas: this.#plan.seed % 4 === 0,
    });
    for (const gateway of this.#gateways) this.#clients.serve(gateway);
    const isOwn = ({ kind }: PlannedFault): boolean => (OWN_FAULTS as readonly string[]).includes(kind);
    const { faults: planned } = this.#plan;
    const hosts = [...this.#gateways, ...this.#nodes].map(({ host }) => host);
    const faults = new ClusterFaults(
      cluster,
      churn,
      hosts,
      planned.filter((fault) => !isOwn(fault)),
    );
    for (const fault of planned.filter(isOwn)) cluster.world.queue.schedule(fault.atMs, () => this.#strike(fault));
    const endMs = this.nowMs() + this.#plan.seconds * 1000;
    while (this.nowMs() < endMs) {
      await cluster.run(Math.min(CHECK_EVERY_MS, endMs - this.nowMs()));
      await this.#check(CHECK_LIMIT_MS);
    }
    cluster.trace.note('healed');
    churn.stop();
    faults.end();
    for (const { host } of this.#nodes) host.machine.disk.capacityBytes = Number.MAX_SAFE_INTEGER;
    this.#clientsRun = false;
    this.#clients.stop();
    await this.#until(() => this.#isUp(), 'gateways and binlog nodes do not come back');
    await this.#until(() => this.#clients.areDone, 'the clients do not come to an end');
    const endCheckMs = this.nowMs() + LIMIT_MS;
    while (!(await this.#check(LIMIT_MS)))
      check(this.nowMs() < endCheckMs, () => `the tables cannot be read: ${this.#holdUps()}`);
    await this.#compareFiles();
  }

  #isUp(): boolean {
    return this.#nodes.every(({ node }) => node) && this.#gateways.every(({ life }) => life);
  }

  get #upGateway(): GatewayLife | undefined {
    return this.#gateways.find(({ life }) => life)?.life;
  }

  async #setUp(): Promise<void> {
    const gateway = this.#upGateway;
    if (gateway === undefined) throw new Error('a gateway is up');
    await this.cluster.world.settle(makeClusterTables(this.#clients.open(gateway)), LIMIT_MS);
  }

  /** In the middle of the tables, and between them; TRUNCATE gives a table the next number. */
  #splitKeys(): readonly Key[] {
    const tables = this.#upGateway?.sql.catalog.snapshot().databases.get('d')?.tables.values() ?? [];
    const ids = [...tables].map(({ id }) => id);
    const last = Math.max(...ids);
    const later = [1, 2, 3].map((more) => (last + more) as (typeof ids)[0]);
    const keys = [...ids, ...later].flatMap((id) => [
      tablePrefix(id),
      ...SPLIT_IDS.map((row) => recordKey(id, encodeIntHandle(row))),
    ]);
    return keys.map(regionKeyOf);
  }

  #strike({ kind, dice }: PlannedFault): void {
    if (!this.#clientsRun) return;
    const processes = kind === 'crash-gateway' ? this.#gateways : this.#nodes;
    const process = processes[dice % processes.length];
    if (process === undefined) return;
    if (kind === 'fill-node-disk') this.#fillDisk(process.host, dice >> 4);
    else this.cluster.powerCycle(process, (dice >> 4) % (process.isForgotten ? LONGEST_REST_MS : LONGEST_ABSENCE_MS));
  }

  #fillDisk({ name, machine: { disk } }: Host, dice: number): void {
    this.cluster.trace.note(`${name}: the disk is nearly full`);
    disk.capacityBytes = disk.usedBytes + (dice % LAST_BYTES);
    this.cluster.world.queue.schedule(dice % LONGEST_FULL_MS, () => {
      disk.capacityBytes = Number.MAX_SAFE_INTEGER;
    });
  }

  // ---- checks -----------------------------------------------------------------------------------------------------------

  /** Returns false if faults prevented the check. */
  async #check(limitMs: number): Promise<boolean> {
    let outcome: boolean | undefined;
    this.#compare().then(
      (isDone) => {
        outcome = isDone;
      },
      (error: unknown) => {
        outcome = false;
        this.cluster.trace.note(`not compared: ${String(error).split('\n')[0]}`);
        if (!isRefusal(error)) this.cluster.fail(error);
      },
    );
    await this.cluster.run(limitMs, () => outcome !== undefined);
    return outcome === true;
  }

  async #compare(): Promise<boolean> {
    const number = ++this.#checks;
    const gateway = this.#upGateway;
    const { node } = this.#nodes[number % this.#nodes.length] as NodeProcess;
    if (gateway === undefined || node === undefined) return false;
    const { place, tables } = await this.#snapshot(this.#clients.open(gateway));
    if (!(await this.#copy.readOn(node, () => number === this.#checks))) return false;
    this.#copy.applyUpTo(place);
    for (const [i, table] of CLUSTER_TABLES.entries()) {
      const found = tables[i];
      if (found !== undefined) this.#copy.replica.requireEqual(table, found);
    }
    this.cluster.trace.note(`equal after ${this.#copy.replica.transactions} transactions`);
    return true;
  }

  /** The tables, and where in the log they are like that. */
  async #snapshot(
    session: ClientSession,
  ): Promise<{ readonly place: LogPosition; readonly tables: readonly CapturingWriter[] }> {
    await query(session, 'START TRANSACTION WITH CONSISTENT SNAPSHOT');
    try {
      const { resultRows: status } = await query(session, "SHOW STATUS LIKE 'Binlog_snapshot_%'");
      const place = { file: String(status[0]?.[1]), position: Number(status[2]?.[1]) };
      const tables: CapturingWriter[] = [];
      for (const table of CLUSTER_TABLES) tables.push(await query(session, `SELECT * FROM d.${table} ORDER BY id`));
      return { place, tables };
    } finally {
      // DDL waits for transactions that have read the tables.
      await query(session, 'ROLLBACK');
    }
  }

  async #compareFiles(): Promise<void> {
    const { world } = this.cluster;
    await world.settle(Promise.all(this.#nodes.map((process) => this.#untilServed(process))), LIMIT_MS);
    const [ours, theirs] = await world.settle(
      Promise.all(
        this.#nodes.map(async (process) => {
          await process.node?.close();
          return process.files();
        }),
      ),
      LIMIT_MS,
    );
    if (ours === undefined || theirs === undefined) throw new Error('there are two nodes');
    check(
      [...ours.keys()].join() === [...theirs.keys()].join(),
      () => `${[...ours.keys()]} here, ${[...theirs.keys()]} there`,
    );
    for (const [name, bytes] of ours) {
      check(theirs.get(name)?.equals(bytes) === true, () => `${name} differs: ${difference(bytes, theirs.get(name))}`);
    }
    this.cluster.trace.note(`${ours.size} files are equal`);
  }

  /**
   * A node whose history was discarded recovers its log from the other node once that is healthy. It retries
   * periodically.
   */
  async #untilServed({ node, host }: NodeProcess): Promise<void> {
    for (;;) {
      try {
        await node?.status();
        return;
      } catch (error) {
        if (!isRefusal(error)) throw error;
        await new Promise<void>((resolve) => void host.machine.timers.after(CHECK_EVERY_MS, resolve));
      }
    }
  }

  /** Describes what each node is waiting for, for a failure message. */
  #holdUps(): string {
    const held = this.#nodes.map(({ host, node }) => {
      const { regionId, transaction } = node?.feedStall ?? {};
      return `${host.name} waits for region ${regionId}, ${transaction?.startTs}`;
    });
    return [...held, state(this.cluster)].join('; ');
  }

  async #until(condition: () => boolean, failure: string): Promise<void> {
    check(await this.cluster.run(LIMIT_MS, condition), () => `${failure}: ${this.#holdUps()}`);
  }
}

/** Describes the first differing event, for a failure message. */
function difference(ours: Buffer, theirs: Buffer | undefined): string {
  const [left, right] = [ours, theirs].map((bytes) => (bytes === undefined ? [] : [...readEvents(bytes)]));
  const at = (left ?? []).findIndex(({ body }, i) => right?.[i]?.body.equals(body) !== true);
  const [one, other] = [left?.[at], right?.[at]].map(
    (event) => event && `${event.type} ${event.body.toString('latin1')}`,
  );
  return `event ${at} of ${left?.length} and ${right?.length}, ${JSON.stringify(one)} and ${JSON.stringify(other)}`;
}
