/** Runs each statement on the single server and on a node of the cluster, and requires the same outcome. */

import assert from 'node:assert/strict';
import { defined, SeededRandom } from '../../base/index.ts';
import { fullIdSeries } from '../../sql/coordination/ids/id-series.ts';
import type { ClientSession, SqlLayer } from '../../sql/index.ts';
import { allTables } from '../../sql/schema/catalog/catalog-snapshot.ts';
import { binlogLines, connect, type Deployment, LIMIT_MS, outcomeOf } from './deployment.ts';
import { SingleServer } from './single-server.ts';
import { NODES, type Shape, ThreeNodes } from './three-nodes.ts';

/** A sequencer's reserve has an absolute limit, and one relative to the column's range. */
const MAX_RESERVE = 1000n;
const RANGE_PER_RESERVED_ID = 256n;
/** The ids that a failed statement of the workload has returned are lost together with the reserve. */
const MAX_RETURNED_IDS = 40n;
const POLL_MS = 500;

/** The same session on both deployments. */
export interface Client {
  readonly name: string;
  readonly node: number;
  readonly layer: SqlLayer;
  readonly sessions: ReadonlyMap<Deployment, ClientSession>;
}

export function sessionOn(deployment: Deployment, { sessions }: Client): ClientSession {
  return defined(sessions.get(deployment), 'a client is connected to both deployments');
}

export class Comparison {
  readonly random: SeededRandom;
  readonly single: SingleServer;
  readonly cluster: ThreeNodes;
  readonly history: string[] = [];
  /** The numbers of compared outcomes, and of the errors among them. */
  readonly counts = { compared: 0, errors: 0 };
  readonly #clients = new Map<string, Client>();
  /** The PD leader when the counters were last aligned. */
  #pdLeader: unknown;
  #lastNumber = 0;

  constructor(seed: number, shape: Shape) {
    this.random = new SeededRandom(seed);
    this.single = new SingleServer(seed);
    this.cluster = new ThreeNodes(seed, shape);
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.random.below(choices.length)] as T;
  }

  newNumber(): number {
    return ++this.#lastNumber;
  }

  note(text: string): void {
    this.history.push(`${Math.round(this.cluster.world.nowMs)} ms: ${text}`);
  }

  /** Returns a session that stays open for as long as its node runs. Sessions with different slots can run at once. */
  async client(user = 'root', slot = 0, node = this.pick(this.cluster.available)): Promise<Client> {
    const name = `${user}#${slot} on node ${node}`;
    const layer = this.cluster.layer(node);
    const known = this.#clients.get(name);
    if (known?.layer === layer) return known;
    const sessions = new Map<Deployment, ClientSession>();
    for (const on of [this.single, this.cluster]) sessions.set(on, await on.settle(connect(on.layer(node), user)));
    const client = { name, node, layer, sessions };
    this.#clients.set(name, client);
    return client;
  }

  async disconnect(client: Client): Promise<void> {
    this.#clients.delete(client.name);
    for (const [on, session] of client.sessions) await on.settle(Promise.resolve(session.close()));
  }

  /** Runs `observe` on both deployments, and returns its result if they agree. */
  async compare(what: string, observe: (on: Deployment) => Promise<string>): Promise<string> {
    if (this.cluster.world.pd.driver !== this.#pdLeader) await this.alignIdCounters();
    this.note(what);
    const [expected, actual] = [await observe(this.single), await observe(this.cluster)];
    assert.ok(actual === expected, `${what}\n  one server:  ${expected}\n  the cluster: ${actual}`);
    assert.doesNotMatch(actual, /ERROR (1064|1205)/, 'the workload has neither syntax errors nor endless waits');
    this.history.push(`    ${actual.slice(0, 200)}`);
    this.counts.compared++;
    if (actual.includes('ERROR')) this.counts.errors++;
    return actual;
  }

  /** Returns the outcome of the last statement. */
  async run(client: Client, ...statements: readonly string[]): Promise<string> {
    let outcome = '';
    for (const sql of statements)
      outcome = await this.compare(`${client.name}: ${sql}`, (on) => on.settle(outcomeOf(sessionOn(on, client), sql)));
    return outcome;
  }

  /** Waits on both deployments until a background job has made the query return 1. */
  async until(client: Client, sql: string): Promise<void> {
    const outcome = await this.compare(`until ${sql}`, async (on) => {
      for (let waitedMs = 0; ; waitedMs += POLL_MS) {
        const found = await on.settle(outcomeOf(sessionOn(on, client), sql));
        if (found === '1' || waitedMs > LIMIT_MS) return found;
        await on.run(POLL_MS);
      }
    });
    assert.equal(outcome, '1', sql);
  }

  /** The loss of a sequencer may leave small gaps in the ids. This checks their size, and repeats them on the server. */
  async alignIdCounters(): Promise<void> {
    const { single, cluster } = this;
    const [own, shared] = [single.layer().catalog, cluster.layer(cluster.available[0] ?? 0).catalog];
    await cluster.settle(Promise.resolve(shared.storage.currentTs()));
    for (const table of allTables(own.snapshot().databases)) {
      const column = table.columns.find(({ autoIncrement }) => autoIncrement);
      if (column === undefined || (table.options['auto_id_cache'] ?? '1') !== '1') continue;
      const database = own.snapshot().databaseOf(table)?.info.name ?? '';
      const twin = defined(shared.snapshot().table(database, table.name), 'both have the same tables');
      // A gateway that has failed loses its counters only when another one asks for them.
      if (cluster.shape === 'tikv' && cluster.available.length < NODES.length)
        await cluster.settle(shared.ids.release(twin));
      const expected = await single.settle(Promise.resolve(own.ids.peek(table)));
      const actual = await cluster.settle(Promise.resolve(shared.ids.peek(twin)));
      if (actual === expected) continue;
      this.note(`the next id of ${table.name} is ${actual} instead of ${expected}`);
      const gap = actual - expected;
      const reserve = gap - MAX_RETURNED_IDS;
      assert.ok(
        gap > 0n && reserve <= MAX_RESERVE && reserve <= fullIdSeries(column.type).max / RANGE_PER_RESERVED_ID,
        `a gap of ${gap} ids in ${table.name}`,
      );
      await single.settle(Promise.resolve(own.ids.advancePast(table, actual - 1n)));
    }
    this.#pdLeader = cluster.world.pd.driver;
  }

  async compareBinlogs(): Promise<void> {
    const expected = await this.single.settle(binlogLines(this.single.binlog));
    assert.ok(expected.length > 0);
    assert.deepEqual(await this.cluster.settle(binlogLines(this.cluster.binlog)), expected);
  }
}
