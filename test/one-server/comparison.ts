/** Runs each statement on the single server and on one of several nodes or threads, and requires the same outcome. */

import assert from 'node:assert/strict';
import { defined, SeededRandom } from '../../base/index.ts';
import { type Deployment, LIMIT_MS, outcomeOf, type Session, type Spread } from './deployment.ts';

const POLL_MS = 500;

/** The same session on both deployments. */
export interface Client {
  readonly name: string;
  readonly node: number;
  readonly incarnation: object;
  readonly sessions: ReadonlyMap<Deployment, Session>;
}

export function sessionOn(deployment: Deployment, { sessions }: Client): Session {
  return defined(sessions.get(deployment), 'a client is connected to both deployments');
}

export class Comparison<Single extends Deployment = Deployment, Many extends Spread = Spread> {
  readonly random: SeededRandom;
  readonly single: Single;
  readonly cluster: Many;
  readonly history: string[] = [];
  /** The numbers of compared outcomes, and of the errors among them. */
  readonly counts = { compared: 0, errors: 0 };
  readonly #clients = new Map<string, Client>();
  #lastNumber = 0;

  constructor(seed: number, single: Single, cluster: Many) {
    this.random = new SeededRandom(seed);
    this.single = single;
    this.cluster = cluster;
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.random.below(choices.length)] as T;
  }

  newNumber(): number {
    return ++this.#lastNumber;
  }

  note(text: string): void {
    this.history.push(`${Math.round(this.cluster.nowMs)} ms: ${text}`);
  }

  /** Returns a session that stays open for as long as its node runs. Sessions with different slots can run at once. */
  async client(user = 'root', slot = 0, node = this.pick(this.cluster.available)): Promise<Client> {
    const name = `${user}#${slot} on node ${node}`;
    const incarnation = this.cluster.incarnation(node);
    const known = this.#clients.get(name);
    if (known?.incarnation === incarnation) return known;
    const sessions = new Map<Deployment, Session>();
    for (const on of [this.single, this.cluster]) sessions.set(on, await on.settle(on.connect(node, user)));
    const client = { name, node, incarnation, sessions };
    this.#clients.set(name, client);
    return client;
  }

  async disconnect(client: Client): Promise<void> {
    this.#clients.delete(client.name);
    for (const [on, session] of client.sessions) await on.settle(Promise.resolve(session.close()));
  }

  /** Runs `observe` on both deployments, and returns its result if they agree. */
  async compare(what: string, observe: (on: Deployment) => Promise<string>): Promise<string> {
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

  async compareBinlogs(): Promise<void> {
    const expected = await this.single.settle(this.single.binlogLines());
    assert.ok(expected.length > 0);
    assert.deepEqual(await this.cluster.settle(this.cluster.binlogLines()), expected);
  }
}
