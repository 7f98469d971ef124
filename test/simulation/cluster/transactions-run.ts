/**
 * Simulates a whole cluster: stores, PD, and clients of all workloads on separate machines, under all faults. Regions
 * are constantly reorganized and so small that most transactions span several. After healing, every workload must make
 * progress, replicas must converge, and the clients' histories are checked against the stored data.
 *
 * With `hasNodes`, each machine is a node, whose clients call its store and its PD member directly. With `hangsDisks`,
 * the only faults are disks that hang, one at a time, until all clients and the change feed have made progress.
 */

import {
  defined,
  type Key,
  keyOf,
  MIN_KEY,
  NO_TS,
  reportIfBug,
  SeededRandom,
  type StoreId,
} from '../../../base/index.ts';
import { localPdClient } from '../../../pd/index.ts';
import { TransactionError } from '../../../tikv-lite/index.ts';
import { regionKeyOf } from '../../../tikv-lite/raftstore/region-keys.ts';
import { checkPercolator } from '../check/percolator.ts';
import { CheckFailed, check, type Outcome, outcomeOf } from '../support/outcome.ts';
import type { RunPlan } from '../support/plan.ts';
import { Bank } from '../workload/bank.ts';
import { ListAppend } from '../workload/list-append.ts';
import { Register } from '../workload/register.ts';
import { UniqueInsert } from '../workload/unique-insert.ts';
import { attempt, pause, type Session, type Workload } from '../workload/workload.ts';
import { Churn, shapeOf } from './churn.ts';
import { ClientProcess } from './client-process.ts';
import { clusterOf } from './cluster-of.ts';
import { clusterRecords } from './cluster-records.ts';
import { ClusterFaults } from './faults.ts';
import { FeedProcess } from './feed-process.ts';
import { Host } from './host.ts';
import { leaderless, requirePlacement } from './placement-checks.ts';
import { requireRest, state } from './rest.ts';
import type { StoreComponents } from './store-process.ts';
import type { ClusterWorld } from './world.ts';

export interface TransactionsOptions {
  readonly components?: Partial<StoreComponents>;
  readonly hasNodes?: boolean;
  readonly hangsDisks?: boolean;
  /** How long transactions hesitate at most between their locks and their end, in milliseconds. */
  readonly longestHesitationMs?: number | undefined;
  /** How long a client thinks at most between two transactions, in milliseconds. By default the seed chooses. */
  readonly thinkingMs?: number | undefined;
}

const LONG_KEY_BYTES = 2100;
const LOOK_EVERY_MS = 200;
const LOOKS_PER_COMPARISON = 10;
const LOOKS_PER_RECORD_CHECK = 25;
const CLIENT_CRASH_MS = 15_000;
const SET_UP_LIMIT_MS = 60_000;
const PROGRESS_LIMIT_MS = 120_000;
const PROGRESS_STEPS = 5;
const VERIFY_LIMIT_MS = 240_000;
const FEED_LIMIT_MS = 60_000;
/** After so much time every lock of a dead client has expired, whatever the clocks did. */
const LOCK_LIFETIME_MS = 60_000;

/** The longest time that a client or the change feed may stand still while one disk hangs. */
const HUNG_DISK_LIMIT_MS = 18_000;
const HUNG_DISK_CHECKS = 3;
const SECONDS_PER_HUNG_DISK = 10;
const LONG_ELECTION_TIMEOUT_MS = 3000;

const SPLIT_KEYS: readonly Key[] = [
  'bank/2',
  'bank/3',
  'bank/5',
  'list/1',
  'list/14',
  'list/2',
  'list/25',
  'list/3',
  'register/1',
  'unique/2/',
].map((key) => regionKeyOf(keyOf(key)));

/** The plan has one fault for each period. A fault lasts as long as its checks take. */
export function planHungDisks(seed: number, seconds: number): RunPlan {
  const random = new SeededRandom(seed);
  const faults = Array.from({ length: Math.ceil(seconds / SECONDS_PER_HUNG_DISK) }, (_, at) => ({
    atMs: at * SECONDS_PER_HUNG_DISK * 1000,
    kind: 'hung-disk',
    dice: random.below(2 ** 31),
  }));
  return { seed, seconds, faults };
}

export function runTransactions(plan: RunPlan, options: TransactionsOptions = {}): Promise<Outcome> {
  const run = new TransactionsRun(plan, options);
  return outcomeOf(plan.seed, run.cluster.trace, run, () => run.run());
}

class TransactionsRun {
  readonly cluster: ClusterWorld;
  readonly #plan: RunPlan;
  readonly #clients: readonly ClientProcess[];
  readonly #workloads: readonly Workload[];
  readonly #thinkingMs: number;
  readonly #hangsDisks: boolean;
  readonly #steps = new Map<Workload | ClientProcess, number>();
  /** Half of the seeds have a CDC subscriber. In the others, nothing holds back GC. */
  #feed: FeedProcess | undefined;
  #acknowledged = 0;
  #instant = 0;
  #idleMs = 0;
  #looks = 0;
  #isCheckingRecords = false;
  #clientsRun = true;

  constructor(plan: RunPlan, options: TransactionsOptions) {
    const { components, longestHesitationMs, thinkingMs, hasNodes = false, hangsDisks = false } = options;
    this.#plan = plan;
    this.#hangsDisks = hangsDisks;
    const electionTimeoutMs = hangsDisks && plan.seed % 3 === 2 ? LONG_ELECTION_TIMEOUT_MS : undefined;
    this.cluster = clusterOf(plan, components, { hasNodes, electionTimeoutMs });
    const { cluster } = this;
    const { random, fabric, pd, world } = cluster;
    const chosenMs = [200, 800, 3000][random.below(hangsDisks ? 2 : 3)] ?? 400;
    this.#thinkingMs = thinkingMs ?? chosenMs;
    const keyBytes = random.below(3) === 0 ? LONG_KEY_BYTES : 0;
    this.#workloads = [
      new Bank({ keyBytes, longestHesitationMs }),
      new ListAppend({ longestHesitationMs }),
      new UniqueInsert(),
      new Register(),
    ];
    this.#clients = Array.from(
      { length: hasNodes ? cluster.nodes.length : 2 + random.below(2) },
      (_, i) =>
        new ClientProcess({
          host: cluster.nodes[i]?.host ?? new Host(world, `client-${i + 1}`),
          ownStore: () => cluster.nodes[i]?.store.life?.own,
          fabric,
          pd,
          hostOf: (storeId) => cluster.store(storeId)?.host,
          serviceOf: (storeId) => cluster.store(storeId)?.life?.kv,
          marks: cluster.marks,
          traced: (text) => cluster.trace.digest(text),
          neededAfter: () => this.#feed?.check.resolvedTs,
        }),
    );
  }

  /** Returns the virtual time, excluding idle periods. */
  nowMs(): number {
    return this.cluster.nowMs - this.#idleMs;
  }

  acknowledged(): number {
    return this.#acknowledged;
  }

  async run(): Promise<void> {
    const { cluster } = this;
    await cluster.start();
    if (this.#plan.seed % 2 === 1 || this.#hangsDisks) this.#feed = new FeedProcess(cluster, NO_TS);
    for (const client of this.#clients) client.boot();
    this.#look();
    await this.#setUp();
    const churn = new Churn(cluster, {
      splitKeys: SPLIT_KEYS,
      maxRegions: 12,
      longestCalmMs: 1500,
      ...shapeOf(this.#plan.seed).churn,
      // A region that is left with two voters cannot tolerate a hung disk.
      ...(this.#hangsDisks && { merges: true, movesReplicas: false }),
    });
    for (const client of this.#clients) this.#start(client);
    for (const client of this.#clients) this.#restartWithNode(client);
    const faults = new ClusterFaults(
      cluster,
      churn,
      this.#clients.map(({ host }) => host),
      this.#hangsDisks ? [] : this.#plan.faults,
    );
    if (cluster.nodes.length === 0) this.#crashClients();
    if (!this.#hangsDisks) await cluster.run(this.#plan.seconds * 1000);
    else for (const { dice } of this.#plan.faults) await this.#hangDisk(new SeededRandom(dice));
    cluster.trace.note('healed');
    churn.stop();
    faults.end();
    cluster.restartAll();
    await this.#requireProgress(PROGRESS_LIMIT_MS, 'after everything healed');
    await this.#verify();
  }

  async #hangDisk(random: SeededRandom): Promise<void> {
    const { cluster } = this;
    await cluster.run(random.below(SECONDS_PER_HUNG_DISK * 1000));
    const { host, storeId } = defined(cluster.stores[random.below(cluster.stores.length)], 'there are stores');
    const holdsReads = random.below(3) > 0;
    cluster.trace.note(`the disk of ${host.name} hangs${holdsReads ? ', also for reads' : ''}`);
    host.machine.disk.hang({ holdsReads });
    this.#sendLeadersTo(storeId);
    for (let checks = 0; checks < HUNG_DISK_CHECKS; checks++) {
      await this.#requireProgress(HUNG_DISK_LIMIT_MS, `while the disk of ${host.name} hangs`);
      await this.#untilFeedIsCurrent(HUNG_DISK_LIMIT_MS);
    }
    cluster.trace.note(`the disk of ${host.name} recovers`);
    host.machine.disk.resume();
  }

  /** PD's schedulers do so too, for as long as they know of no trouble. */
  #sendLeadersTo(storeId: StoreId): void {
    const { driver } = this.cluster.pd;
    for (const { region } of driver?.scanRegions({ start: MIN_KEY }, 0) ?? []) {
      const operator = { kind: 'transfer-leader', regionId: region.regionId, storeId } as const;
      if (driver !== undefined) localPdClient(driver).ask({ kind: 'add-operator', operator }).catch(reportIfBug);
    }
  }

  async #setUp(): Promise<void> {
    const [client] = this.#clients;
    if (client === undefined) throw new Error('there are clients');
    const session = this.#session(client);
    for (const workload of this.#workloads) {
      let isDone = false;
      const attempts = async (): Promise<void> => {
        while (!isDone) isDone = (await attempt(() => workload.setUp(session).then(() => true))) === true;
      };
      attempts().catch((error: unknown) => this.cluster.fail(error));
      const reached = await this.cluster.run(SET_UP_LIMIT_MS, () => isDone);
      check(reached, () => `${workload.name} cannot be set up within ${SET_UP_LIMIT_MS} ms`);
    }
  }

  #start(client: ClientProcess): void {
    for (const workload of this.#workloads) {
      this.#loop(client, workload).catch((error: unknown) => this.cluster.fail(error));
    }
  }

  async #loop(client: ClientProcess, workload: Workload): Promise<void> {
    const session = this.#session(client);
    const { life } = client.host;
    while (client.host.life === life && !this.cluster.hasFailed && this.#clientsRun) {
      await pause(session, this.#thinkingMs);
      const before = this.#acknowledged;
      await workload.step(session);
      if (this.#acknowledged === before) continue;
      for (const worker of [workload, client]) this.#steps.set(worker, (this.#steps.get(worker) ?? 0) + 1);
    }
  }

  /** A gateway dies with transactions under way, and another one takes its place. */
  #crashClients(): void {
    this.cluster.world.queue.schedule(1000 + this.cluster.random.below(CLIENT_CRASH_MS), () => {
      const client = this.#clients[this.cluster.random.below(this.#clients.length)];
      if (client === undefined || !this.#clientsRun) return;
      this.cluster.trace.note(`${client.host.name} crashes`);
      this.#restart(client);
      this.#crashClients();
    });
  }

  #restart(client: ClientProcess): void {
    client.crash();
    client.boot();
    this.#start(client);
  }

  #restartWithNode(client: ClientProcess): void {
    const node = this.cluster.nodeOn(client.host);
    if (node === undefined) return;
    const boot = async (): Promise<void> => {
      if (!this.#clientsRun) return;
      client.boot();
      this.#start(client);
    };
    node.gateway = { host: client.host, boot, crash: () => client.crash() };
  }

  #session(client: ClientProcess): Session {
    const { storage, host } = client;
    const { life } = host;
    if (storage === undefined) throw new Error(`${host.name} is up`);
    return {
      storage,
      machine: host.machine,
      random: host.random,
      instant: () => ++this.#instant,
      acknowledged: (label) => {
        if (host.life !== life) this.cluster.fail(new Error(`${host.name} lives on after its end`));
        this.#acknowledged++;
        this.cluster.trace.digest(`${this.cluster.nowMs} ${label}`);
      },
    };
  }

  #look(): void {
    const { cluster } = this;
    this.#looks++;
    try {
      cluster.checks.look({ compareContents: this.#looks % LOOKS_PER_COMPARISON === 0 });
    } catch (error) {
      cluster.fail(error);
    }
    if (this.#looks % LOOKS_PER_RECORD_CHECK === 0 && !this.#isCheckingRecords) {
      this.#isCheckingRecords = true;
      this.#checkRecords().then(
        () => {
          this.#isCheckingRecords = false;
        },
        (error: unknown) => cluster.fail(error),
      );
    }
    cluster.world.queue.schedule(LOOK_EVERY_MS, () => this.#look());
  }

  async #checkRecords(): Promise<void> {
    const records = clusterRecords(this.cluster);
    await checkPercolator(records);
    await this.#feed?.check.requireTold(records);
  }

  /** Checks that the feed delivers all changes soon after the writes stop. */
  async #requireFeed(): Promise<void> {
    if (this.#feed === undefined) return;
    await this.#untilFeedIsCurrent(FEED_LIMIT_MS);
    this.cluster.trace.note(`the feed told ${this.#feed.check.count} versions`);
    await this.#feed.check.requireContents(clusterRecords(this.cluster));
  }

  async #untilFeedIsCurrent(limitMs: number): Promise<void> {
    const { cluster } = this;
    const feed = this.#feed;
    const session = this.#clients[0] && this.#session(this.#clients[0]);
    if (feed === undefined || session === undefined) return;
    let isReached = false;
    const reach = async (): Promise<void> => {
      await feed.subscription.waitForResolvedTs(await session.storage.currentTs());
      isReached = true;
    };
    reach().catch((error: unknown) => cluster.fail(error));
    const reached = await cluster.run(limitMs, () => isReached);
    const { holdUp, resolvedTs } = feed.subscription;
    const why = (): string => `it is at ${resolvedTs}, held up by ${holdUp?.cause}; ${state(cluster)}`;
    check(reached, () => `the feed does not get on within ${limitMs} ms: ${why()}`);
  }

  async #requireProgress(limitMs: number, when: string): Promise<void> {
    const before = new Map(this.#steps);
    const hasMoved = (worker: Workload | ClientProcess): boolean =>
      (this.#steps.get(worker) ?? 0) - (before.get(worker) ?? 0) >= PROGRESS_STEPS;
    const workers = [...this.#workloads, ...this.#clients];
    const { cluster } = this;
    const reached = await cluster.run(limitMs, () => workers.every(hasMoved) && leaderless(cluster) === undefined);
    const stuck = (): string =>
      [
        ...this.#workloads.filter((one) => !hasMoved(one)).map(({ name }) => name),
        ...this.#clients.filter((one) => !hasMoved(one)).map(({ host }) => host.name),
        leaderless(cluster) ?? state(cluster),
      ].join(', ');
    check(reached, () => `no progress within ${limitMs} ms ${when}: ${stuck()}`);
  }

  #unreadable({ name }: Workload, { message }: TransactionError): CheckFailed {
    return new CheckFailed(`${name} cannot be read back: ${message}; ${state(this.cluster)}`);
  }

  /** Kills the clients and lets their locks expire. A PD group is costly to simulate, so nodes skip that time. */
  async #endClients(): Promise<void> {
    const { cluster } = this;
    this.#clientsRun = false;
    if (cluster.nodes.length === 0) {
      for (const client of this.#clients) client.crash();
      await cluster.run(LOCK_LIFETIME_MS);
      this.#idleMs = LOCK_LIFETIME_MS;
      return;
    }
    for (const { host } of cluster.nodes) host.machine.jumpClock(LOCK_LIFETIME_MS);
    cluster.restartAll();
    await cluster.untilRestarted();
  }

  async #verify(): Promise<void> {
    const { cluster } = this;
    await this.#endClients();
    const [client] = this.#clients;
    if (client === undefined) throw new Error('there are clients');
    client.boot({ collects: false });
    const session = this.#session(client);
    for (const workload of this.#workloads) {
      let isVerified = false;
      workload.verify(session).then(
        () => {
          isVerified = true;
        },
        (error: unknown) => cluster.fail(error instanceof TransactionError ? this.#unreadable(workload, error) : error),
      );
      const reached = await cluster.run(VERIFY_LIMIT_MS, () => isVerified);
      check(reached, () => `${workload.name} cannot be read back within ${VERIFY_LIMIT_MS} ms; ${state(cluster)}`);
      cluster.trace.note(`${workload.name} verified`);
    }
    await requirePlacement(cluster);
    await requireRest(cluster);
    await this.#requireFeed();
    await checkPercolator(clusterRecords(cluster));
  }
}
