/**
 * `npm run test:chaos -- --nodes --builds [--rounds 20] [--minutes N] [--seed N]`
 *
 * Each round runs CREATE TABLE … SELECT or a copying ALTER TABLE on three nodes, and kills its gateway, a leader or all nodes
 * at a random time. Another client changes the altered table and a twin of it in the same transactions. A new table must then be
 * whole or absent, and the altered one equal to its twin. So must be its columnar replica, a MySQL replica after each
 * round, and a restore from the binlog backup at the end.
 */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { ResourceStack, SeededRandom } from '../../base/index.ts';
import { AttachedReplica } from '../ecosystem/replica/attached-replica.ts';
import { type ClusterProcesses, startCluster } from '../support/cluster-process.ts';
import { busiestStore, untilReplicated } from '../support/cluster-view.ts';
import { RANDOM_RUN_OPTIONS, RandomRun, repeatLine } from '../support/random-run.ts';
import { ChaosClient, checked } from './cluster/client.ts';
import { restoreFromLog, withConnection } from './large-transactions.ts';
import { symptomOf, Tolerance } from './tolerance.ts';

const ROWS = 30_000;
const POLL_MS = 200;
const MAX_POLLS = 900;
const WRITE_PAUSE_MS = 20;
const SUMS = "COUNT(*), SUM(CRC32(CONCAT_WS('-', id, total, body)))";

const SETUP = [
  'CREATE DATABASE builds',
  `SET cte_max_recursion_depth = ${ROWS}`,
  `CREATE TABLE builds.source (id INT PRIMARY KEY, total INT, body CHAR(32))
     WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${ROWS})
     SELECT i id, i * 7919 % 1000 total, MD5(i) body FROM n`,
  'CREATE TABLE builds.twin (PRIMARY KEY (id)) SELECT * FROM builds.source',
  'CREATE TABLE builds.item (PRIMARY KEY (id), KEY (total)) SELECT * FROM builds.source',
  'ALTER TABLE builds.item SET TIFLASH REPLICA 1',
];

/** None of them depends on whether an earlier one has succeeded. */
const STATEMENTS: readonly ((round: number) => string)[] = [
  (round) => `ALTER TABLE builds.item PARTITION BY HASH (id) PARTITIONS ${2 + (round % 5)}`,
  () => 'CREATE TABLE builds.made (PRIMARY KEY (id), UNIQUE (body), KEY (total)) SELECT * FROM builds.source',
  (round) => `ALTER TABLE builds.item MODIFY total DECIMAL(${12 + (round % 40)})`,
];

async function untilTrue(url: string, tolerance: Tolerance, sql: string): Promise<void> {
  for (let polls = 0, isTrue = false; !isTrue; polls++) {
    assert.ok(polls < MAX_POLLS, `it stays false: ${sql}`);
    await delay(POLL_MS);
    await checked(url, tolerance, async (query) => {
      isTrue = Number((await query(sql))[0]?.[0]) === 1;
    });
  }
}

/** Returns whether the table `made` exists, after checking all tables. */
async function checkTables(url: string, tolerance: Tolerance): Promise<boolean> {
  let isMade = false;
  await checked(url, tolerance, async (query) => {
    const sumsOf = (table: string) => query(`SELECT ${SUMS} FROM builds.${table}`);
    assert.deepEqual(await sumsOf('item'), await sumsOf('twin'));
    isMade = (await query("SHOW TABLES FROM builds LIKE 'made'")).length > 0;
    if (isMade) assert.deepEqual(await sumsOf('made'), await sumsOf('source'));
    for (const table of isMade ? ['item', 'made'] : ['item']) await query(`ADMIN CHECK TABLE builds.${table}`);
  });
  return isMade;
}

async function checkColumnarReplica(url: string, tolerance: Tolerance): Promise<void> {
  await untilTrue(url, tolerance, 'SELECT MIN(available) FROM information_schema.tiflash_replica');
  const compare: Parameters<typeof checked>[2] = async (query) =>
    assert.deepEqual(
      await query(`SELECT /*+ READ_FROM_STORAGE(TIFLASH[item]) */ ${SUMS} FROM builds.item`),
      await query(`SELECT ${SUMS} FROM builds.twin`),
    );
  await checked(url, tolerance, compare);
}

async function write(url: string, tolerance: Tolerance, random: SeededRandom, isOver: () => boolean): Promise<void> {
  const client = new ChaosClient(url, tolerance);
  for (; !isOver(); await delay(WRITE_PAUSE_MS)) {
    const [changed, deleted, added] = [random.below(ROWS), random.below(ROWS), random.below(2 * ROWS)];
    await client.transaction('BEGIN', async (query) => {
      for (const table of ['builds.item', 'builds.twin']) {
        await query(`UPDATE ${table} SET total = total + 1 WHERE id = ${changed}`);
        await query(`DELETE FROM ${table} WHERE id = ${deleted}`);
        await query(`REPLACE INTO ${table} VALUES (${added}, 0, 'added')`);
      }
    });
  }
  client.close();
}

class BuildRounds {
  readonly tolerance = new Tolerance();
  readonly #cluster: ClusterProcesses;
  readonly #random: SeededRandom;
  /** The first run of each statement is not disturbed, and measures its duration. */
  readonly #durationsMs: number[] = [];

  constructor(cluster: ClusterProcesses, seed: number) {
    this.#cluster = cluster;
    this.#random = new SeededRandom(seed);
  }

  async run(round: number): Promise<void> {
    const { tolerance } = this;
    const random = this.#random;
    const { nodes } = this.#cluster;
    const kind = (round - 1) % STATEMENTS.length;
    const statement = STATEMENTS[kind]!(round);
    const durationMs = this.#durationsMs[kind];
    const gateway = nodes[random.below(nodes.length)]!;
    const { url } = gateway;
    const victims =
      durationMs === undefined ? [] : [[gateway], [await busiestStore(this.#cluster)], nodes][random.below(3)]!;
    await withConnection(url, (connection) => connection.query('DROP TABLE IF EXISTS builds.made'));
    tolerance.allow(
      victims.flatMap(({ url }) => [{ kind: 'storage unreachable' }, { kind: 'server down', url }] as const),
    );
    let isOver = false;
    const writing = write(nodes[random.below(nodes.length)]!.url, tolerance, random.fork(), () => isOver);
    const beganAt = performance.now();
    const running = this.#execute(url, statement).finally(() => {
      this.#durationsMs[kind] ??= performance.now() - beganAt;
    });
    try {
      await delay((durationMs ?? 0) * 0.8 * random.float());
      await Promise.all(victims.map((victim) => victim.end('SIGKILL')));
      await Promise.all([running, ...victims.map((victim) => victim.start())]);
      await untilTrue(url, tolerance, "SELECT COUNT(*) = 0 FROM information_schema.ddl_jobs WHERE state = 'running'");
    } finally {
      isOver = true;
      await writing;
    }
    const outcome = await running;
    const isMade = await checkTables(url, tolerance);
    if (statement.startsWith('CREATE') && outcome !== 'unknown') assert.equal(isMade, outcome === 'succeeded');
    await checkColumnarReplica(url, tolerance);
    tolerance.check();
    const killed = victims.map(({ name }) => name).join(', ') || 'none';
    console.log(`round ${round} on ${gateway.name}: killed ${killed}; ${outcome}: ${statement.slice(0, 50)}`);
  }

  async #execute(url: string, statement: string): Promise<'succeeded' | 'failed' | 'unknown'> {
    try {
      await withConnection(url, (connection) => connection.query(statement));
      return 'succeeded';
    } catch (error) {
      const symptom = symptomOf(error);
      if (symptom === undefined) throw error;
      this.tolerance.observe(url, symptom, String(error));
      return typeof symptom === 'number' && symptom !== 1180 ? 'failed' : 'unknown';
    }
  }
}

/** Prints `N passed, N failed` and returns the exit status. */
export async function runTableBuilds(argv: readonly string[]): Promise<number> {
  const flag = { type: 'boolean' } as const;
  const options = { nodes: flag, builds: flag, rounds: { type: 'string' }, ...RANDOM_RUN_OPTIONS } as const;
  const { values } = parseArgs({ args: [...argv], options });
  const run = new RandomRun({ ...values, steps: values.rounds, defaultSteps: 20 });
  const opened = new ResourceStack();
  let round = 0;
  try {
    const cluster = opened.add(await startCluster({ nodes: 3 }), (it) => it.stop('SIGKILL'));
    await untilReplicated(cluster, 3);
    const { url, sqlPort } = cluster.nodes[0]!;
    const replica = opened.add(await AttachedReplica.start(sqlPort), (it) => it.stop());
    const target = `local://${join(cluster.directory, 'backup')}`;
    await withConnection(url, async (connection) => {
      for (const what of ['LOGS', 'DATABASE *']) await connection.query(`BACKUP ${what} TO ?`, [target]);
      for (const sql of SETUP) await connection.query(sql);
    });
    const rounds = new BuildRounds(cluster, run.seed);
    while (run.hasMore(round)) {
      await rounds.run(++round);
      await replica.reconnect();
      await replica.verify('builds');
    }
    const restored = await restoreFromLog(url, target, opened);
    assert.equal(await checkTables(restored, rounds.tolerance), await checkTables(url, rounds.tolerance));
    const [found, expected] = await Promise.all(
      [restored, url].map((each) => withConnection(each, (it) => it.query(`SELECT ${SUMS} FROM builds.item`))),
    );
    assert.deepEqual(found?.[0], expected?.[0]);
    console.log(`seed ${run.seed}\n${round} passed, 0 failed`);
    return 0;
  } catch (error) {
    console.log(error);
    console.log(`${repeatLine('test:chaos', { seed: run.seed, rounds: round })}\n0 passed, 1 failed`);
    return 1;
  } finally {
    await opened.close();
  }
}
