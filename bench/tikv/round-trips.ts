/**
 * Counts the sequential round trips of ordinary statements from a gateway to PD and the stores, without a clock.
 *
 * The gateway's SQL layer runs in this process. Its requests are held until it has nothing else to do, and are then sent
 * together, as one round trip. Their responses are delivered together too. The result is the least of several runs.
 */

import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { realEnv } from '../../base/index.ts';
import { GrpcPdClient } from '../../pd/rpc/index.ts';
import { openSql } from '../../sql/index.ts';
import { SqlHarness } from '../../test/sql/support/sql-harness.ts';
import { clusterViewOf, hasTikvStores, openClusterStorage } from '../../tikv-lite/index.ts';
import { GrpcStoreClient } from '../../tikv-lite/server/index.ts';

const RUNS = 5;
/** The event loop iterations after which the gateway counts as idle. */
const IDLE_TURNS = 20;
/** The time for the background work of the previous statement, such as the commit of secondary keys. */
const SETTLE_MS = 100;

const SCHEMA = [
  'CREATE TABLE t (id INT PRIMARY KEY AUTO_INCREMENT, v INT)',
  'CREATE TABLE a (id INT PRIMARY KEY, u INT, k INT, v INT, UNIQUE (u), KEY (k))',
  'CREATE TABLE b (id INT PRIMARY KEY AUTO_INCREMENT, a INT, FOREIGN KEY (a) REFERENCES a (id))',
  `INSERT INTO a VALUES ${Array.from({ length: 200 }, (_, i) => `(${i}, ${i}, ${i}, 0)`).join(', ')}`,
];

/** `n` differs in each run. */
const WORK: Readonly<Record<string, (n: number) => readonly string[]>> = {
  'point select': () => ['SELECT v FROM a WHERE id = 7'],
  'select by index': () => ['SELECT v FROM a WHERE k = 7'],
  'range select': () => ['SELECT * FROM a WHERE id BETWEEN 10 AND 109'],
  'filtered aggregate, 200 rows': () => ['SELECT COUNT(*), SUM(v) FROM a WHERE v + u > 10'],
  'top-N': () => ['SELECT * FROM a ORDER BY v DESC LIMIT 10'],
  insert: () => ['INSERT INTO t (v) VALUES (1)'],
  'insert, two indexes': (n) => [`INSERT INTO a VALUES (${1000 + n}, ${1000 + n}, 1, 0)`],
  'insert, foreign key': (n) => [`INSERT INTO b (a) VALUES (${n})`],
  'update by key': (n) => [`UPDATE a SET v = v + 1 WHERE id = ${n}`],
  'update by index': (n) => [`UPDATE a SET v = v + 1 WHERE k = ${20 + n}`],
  'delete by key': (n) => [`DELETE FROM a WHERE id = ${1000 + n}`],
  'transaction of five statements': (n) => [
    'BEGIN',
    'SELECT v FROM a WHERE id = 1',
    `SELECT v FROM a WHERE id = ${n} FOR UPDATE`,
    `UPDATE a SET v = v + 1 WHERE id = ${n}`,
    `UPDATE a SET k = k + 1000 WHERE id = ${100 + n}`,
    'INSERT INTO t (v) VALUES (1)',
    'COMMIT',
  ],
};

/** The most round trips that each kind of work may need. */
export const ROUND_TRIP_GOALS: Readonly<Record<string, readonly [tikv: number, shoal: number]>> = {
  'point select': [1, 1],
  'select by index': [3, 2],
  'range select': [2, 2],
  'filtered aggregate, 200 rows': [2, 2],
  'top-N': [2, 2],
  insert: [4, 3],
  'insert, two indexes': [4, 3],
  'insert, foreign key': [6, 5],
  'update by key': [4, 4],
  'update by index': [8, 5],
  'delete by key': [9, 7],
  'transaction of five statements': [13, 8],
};

class Rounds {
  /** Each function sends a request, and resolves to the function that delivers its response. */
  #held: (() => Promise<() => void>)[] | undefined;

  /** Returns the client with its calls of `method` passing through the rounds. */
  gate<T extends object>(client: T, method: keyof T): T {
    return new Proxy(client, {
      get: (target, name) => {
        const value: unknown = Reflect.get(target, name, target);
        if (typeof value !== 'function') return value;
        const send = (...args: unknown[]): unknown => Reflect.apply(value, target, args);
        return name === method ? (...args: unknown[]) => this.#hold(() => send(...args)) : send;
      },
    });
  }

  #hold(send: () => unknown): unknown {
    const held = this.#held;
    if (held === undefined) return send();
    return new Promise((resolve) => {
      held.push(async () => {
        const response = (async () => send())();
        await Promise.allSettled([response]);
        return () => resolve(response);
      });
    });
  }

  async count(work: () => Promise<unknown>): Promise<number> {
    const held: (() => Promise<() => void>)[] = [];
    this.#held = held;
    const state = { isDone: false, rounds: 0 };
    const done = work();
    void Promise.allSettled([done]).then(() => {
      state.isDone = true;
      this.#held = undefined;
    });
    while (!state.isDone || held.length > 0) {
      for (let turn = 0; turn < IDLE_TURNS; turn++) await nextTurn();
      if (held.length > 0 && !state.isDone) state.rounds++;
      for (const deliver of await Promise.all(held.splice(0).map((send) => send()))) deliver();
    }
    await done;
    return state.rounds;
  }
}

async function measure(sql: SqlHarness, rounds: Rounds): Promise<Map<string, number>> {
  for (const text of ['DROP DATABASE IF EXISTS', 'CREATE DATABASE', 'USE']) await sql.query(`${text} tikv_bench`);
  for (const text of SCHEMA) await sql.query(text);
  const counts = new Map<string, number>();
  for (const [name, statements] of Object.entries(WORK)) {
    for (let run = 1; run <= RUNS; run++) {
      let sum = 0;
      for (const text of statements(run)) {
        await sleep(SETTLE_MS);
        sum += await rounds.count(() => sql.query(text));
      }
      counts.set(name, Math.min(sum, counts.get(name) ?? sum));
    }
  }
  await sql.query('DROP DATABASE tikv_bench');
  return counts;
}

/** Returns the round trips by the name of the work, on a gateway that records its changes for a binlog. */
export async function countRoundTrips(pdAddress: string): Promise<Map<string, number>> {
  const { clock, timers, random } = realEnv;
  const rounds = new Rounds();
  const pd = await GrpcPdClient.connect({ endpoints: pdAddress.split(','), clock, timers });
  const stores = new GrpcStoreClient({ pd, clock, timers });
  const isTikv = await hasTikvStores({ pd, timers });
  const gated = { pd: rounds.gate(pd, 'getTs'), stores: rounds.gate(stores, 'call') };
  const storage = openClusterStorage({ ...gated, isTikv, recordsOrder: isTikv, clock, timers, random });
  try {
    const shared = { isShared: true, cluster: clusterViewOf(pd), variables: { log_bin: 1 } };
    const sql = SqlHarness.over(
      await openSql({ env: realEnv, storage, version: '0.1.0', systemTimeZone: 'UTC', ...shared }),
    );
    try {
      return await measure(sql, rounds);
    } finally {
      await sql.close();
    }
  } finally {
    await storage.close();
    await stores.close();
    await pd.close();
  }
}
