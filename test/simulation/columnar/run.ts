/**
 * Checks a columnar replica against the row store at the same timestamp. Clients write to a table under all faults
 * while regions split, merge and change leaders, and the replica's machine crashes and has disk faults. Every result from the
 * replica must match the row store, and after healing the replica must be available.
 */

import { isDeepStrictEqual } from 'node:util';
import type { KvPair, Ts } from '../../../base/index.ts';
import { type Datum, fieldTypes, recordRange } from '../../../engine/index.ts';
import { encodePairs, rowsOf as packedRowsOf } from '../../../sql/offload/pairs.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import { regionKeyOf } from '../../../tikv-lite/raftstore/region-keys.ts';
import { encodedRow, keyOfRow, replicaOf, rowsOf, tableOf } from '../../sql/columnar/storage/small-tables.ts';
import { Churn, shapeOf } from '../cluster/churn.ts';
import { ClientProcess } from '../cluster/client-process.ts';
import { clusterOf } from '../cluster/cluster-of.ts';
import { ClusterFaults } from '../cluster/faults.ts';
import { Host } from '../cluster/host.ts';
import type { ClusterWorld } from '../cluster/world.ts';
import { CheckFailed, check, type Outcome, outcomeOf } from '../support/outcome.ts';
import type { RunPlan } from '../support/plan.ts';
import { attempt, TRANSACTION_MEMORY } from '../workload/workload.ts';
import { type Carrier, ColumnarProcess, DAMAGED, RESUMED } from './columnar-process.ts';

const TABLE = tableOf([fieldTypes.int(), fieldTypes.varchar(20), fieldTypes.decimal(10, 2)]);
const HANDLES = 60;
const SPLIT_KEYS = [10, 20, 30, 45, 55].map((handle) => regionKeyOf(keyOfRow(TABLE, handle)));
const WRITERS = 3;
const MAX_CHANGES = 6;
const LONGEST_THINKING_MS = 250;
const COMPARE_EVERY_MS = 400;
const PAGE = 32;
const LONGEST_LIFE_MS = 6000;
const LONGEST_SOUND_DISK_MS = 5000;
const LONGEST_DEATH_MS = 1500;
/** The time within which the replica must be available after healing, even if it has to be rebuilt. */
const ANSWER_LIMIT_MS = 120_000;

export const COLUMNAR_MARKS = ['columns compared with rows', RESUMED, DAMAGED] as const;

export function runColumnar(
  plan: RunPlan,
  carry: Carrier = (order) => order,
  { isTikvOnly = false } = {},
): Promise<Outcome> {
  const run = new ColumnarRun(plan, carry, isTikvOnly);
  return outcomeOf(plan.seed, run.cluster.trace, run, () => run.run());
}

class ColumnarRun {
  readonly cluster: ClusterWorld;
  readonly #plan: RunPlan;
  readonly #client: ClientProcess;
  readonly #copy: ColumnarProcess;
  #written = 0;
  #compared = 0;
  #isOver = false;

  constructor(plan: RunPlan, carry: Carrier, isTikvOnly: boolean) {
    this.#plan = plan;
    this.cluster = clusterOf(plan, undefined, { isTikvOnly });
    const { cluster } = this;
    const { fabric, pd, world } = cluster;
    this.#copy = new ColumnarProcess(cluster, TABLE, carry);
    this.#client = new ClientProcess({
      host: new Host(world, 'client'),
      fabric,
      pd,
      hostOf: (storeId) => cluster.store(storeId)?.host,
      serviceOf: (storeId) => cluster.store(storeId)?.life?.kv,
      marks: cluster.marks,
      traced: (text) => cluster.trace.digest(text),
      neededAfter: () => this.#copy.reachedTs,
    });
  }

  nowMs(): number {
    return this.cluster.nowMs;
  }

  acknowledged(): number {
    return this.#written;
  }

  async run(): Promise<void> {
    const { cluster } = this;
    await cluster.start();
    this.#client.boot();
    this.#copy.boot();
    for (let i = 0; i < WRITERS; i++) this.#always(LONGEST_THINKING_MS, () => this.#write());
    this.#always(COMPARE_EVERY_MS, () => this.#compare());
    const churn = new Churn(cluster, {
      splitKeys: SPLIT_KEYS,
      maxRegions: 8,
      longestCalmMs: 1500,
      ...shapeOf(this.#plan.seed).churn,
    });
    const hosts = [this.#client.host, this.#copy.host];
    const faults = new ClusterFaults(cluster, churn, hosts, this.#plan.faults);
    this.#dieLater();
    this.#harmDiskLater();
    await cluster.run(this.#plan.seconds * 1000);
    cluster.trace.note('healed');
    this.#isOver = true;
    churn.stop();
    faults.end();
    cluster.restartAll();
    const before = this.#compared;
    const hasAnswered = await cluster.run(ANSWER_LIMIT_MS, () => this.#compared > before + 1);
    check(hasAnswered, () => `the copy does not answer within ${ANSWER_LIMIT_MS} ms after everything healed`);
  }

  /** Again and again, with pauses; what fails because of faults is tried again. */
  #always(longestPauseMs: number, step: () => Promise<void>): void {
    const { queue, random } = this.cluster.world;
    const dice = random.fork();
    const next = (): void => {
      queue.schedule(1 + dice.below(longestPauseMs), () => {
        attempt(step).then(next, (error: unknown) => this.cluster.fail(error));
      });
    };
    next();
  }

  get #storage(): Storage {
    const { storage } = this.#client;
    if (storage === undefined) throw new Error('the client is up');
    return storage;
  }

  async #write(): Promise<void> {
    const storage = this.#storage;
    const { random } = this.#client.host;
    const txn = storage.begin(await storage.currentTs(), { mode: 'optimistic', maxMemoryBytes: TRANSACTION_MEMORY });
    try {
      for (let i = 1 + random.below(MAX_CHANGES); i > 0; i--) {
        const key = keyOfRow(TABLE, random.below(HANDLES));
        const number = random.below(1000);
        const row: Datum[] = [number, random.below(5) === 0 ? null : `text ${number % 7}`, null];
        if (random.below(4) === 0) txn.delete(key);
        else txn.put(key, encodedRow(TABLE, row));
      }
      await txn.commit();
      this.#written++;
    } catch (error) {
      await attempt(async () => txn.rollback());
      throw error;
    }
  }

  async #compare(): Promise<void> {
    const ts = await this.#storage.currentTs();
    const columns = await this.#copy.rows(ts);
    if (columns === undefined) return;
    const rows = await this.#rowsAt(ts);
    if (!isDeepStrictEqual(columns, rows)) {
      throw new CheckFailed(`at ${ts} the rows are ${JSON.stringify(rows)}, the columns ${JSON.stringify(columns)}`);
    }
    this.#compared++;
    this.cluster.trace.mark('columns compared with rows');
  }

  /** Loads the row store's rows into a new columnar table, so that the values have the same representation. */
  async #rowsAt(ts: Ts): Promise<Datum[][]> {
    const scanner = this.#storage.snapshot(ts).scan(recordRange(TABLE.id), {});
    const pairs: KvPair[] = [];
    try {
      for (let page = await scanner.next(PAGE); page.length > 0; page = await scanner.next(PAGE)) pairs.push(...page);
    } finally {
      scanner.close();
    }
    const table = replicaOf(TABLE, ts);
    table.load(packedRowsOf(encodePairs(pairs)));
    table.advanceResolvedTs(ts);
    return rowsOf(table.view(ts), TABLE);
  }

  #harmDiskLater(): void {
    const { world, random } = this.cluster;
    world.queue.schedule(500 + random.below(LONGEST_SOUND_DISK_MS), () => {
      if (this.#isOver) return;
      this.#copy.harmDisk().catch((error: unknown) => this.cluster.fail(error));
      this.#harmDiskLater();
    });
  }

  #dieLater(): void {
    const { world, random, trace } = this.cluster;
    world.queue.schedule(500 + random.below(LONGEST_LIFE_MS), () => {
      if (this.#isOver) return;
      trace.note('the columnar copy dies');
      this.#copy.crash();
      world.queue.schedule(random.below(LONGEST_DEATH_MS), () => {
        this.#copy.boot();
        this.#dieLater();
      });
    });
  }
}
