/**
 * `npm run test:chaos -- --nodes --large [--rounds 30] [--minutes N] [--seed N]`
 *
 * Each round runs one large transaction over several regions of three nodes, and kills its gateway, a leader or all nodes
 * in one of its phases. The transaction must then be wholly present or wholly absent, as its client and a reader were told.
 * A MySQL replica must have the same rows after each round, and a restore from the binlog backup at the end.
 */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';
import { ResourceStack, SeededRandom } from '../../base/index.ts';
import { AttachedReplica } from '../ecosystem/replica/attached-replica.ts';
import type { ClusterProcesses, Member } from '../support/cluster-process.ts';
import { startCluster } from '../support/cluster-process.ts';
import { busiestStore, untilReplicated } from '../support/cluster-view.ts';
import { requireIdenticalBinlogs } from '../support/identical-binlogs.ts';
import { RANDOM_RUN_OPTIONS, RandomRun, repeatLine } from '../support/random-run.ts';
import { startServer } from '../support/server-process.ts';
import { checked, type Outcome } from './cluster/client.ts';
import { symptomOf, Tolerance } from './tolerance.ts';

const ROWS = 3000;
const ADDED_ROWS = 200;
const POLL_MS = 10;
const MAX_BACKUP_POLLS = 600;
/** A round without a kill also measures how long the prewrites take. */
const PHASES = ['none', 'cleanup', 'prewrite', 'statement', 'cleanup', 'prewrite'] as const;
type Phase = (typeof PHASES)[number];

const SETUP = [
  'CREATE DATABASE large',
  'CREATE TABLE large.ledger (round INT PRIMARY KEY)',
  'CREATE TABLE large.item (id INT PRIMARY KEY, total INT, body CHAR(64), KEY total (total))',
  'CREATE TABLE large.added (round INT, id INT, PRIMARY KEY (round, id))',
  `SET cte_max_recursion_depth = ${ROWS}`,
  `INSERT INTO large.item WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${ROWS})
     SELECT i, 0, SHA2(i, 256) FROM n`,
  `SPLIT TABLE large.item BETWEEN (0) AND (${ROWS}) REGIONS 3`,
];

export async function withConnection<T>(uri: string, work: (connection: Connection) => Promise<T>): Promise<T> {
  const connection = await createConnection({ uri });
  connection.on('error', () => undefined);
  try {
    return await work(connection);
  } finally {
    connection.destroy();
  }
}

/** Returns the rounds that have committed, after checking that the tables and the index agree on them. */
async function committedRounds(url: string, tolerance: Tolerance): Promise<readonly number[]> {
  let rounds: number[] = [];
  await checked(url, tolerance, async (query) => {
    rounds = (await query('SELECT round FROM large.ledger ORDER BY round')).map(([round]) => Number(round));
    const total = rounds.reduce((sum, round) => sum + round, 0);
    for (const index of ['PRIMARY', 'total'])
      assert.deepEqual(await query(`SELECT total, COUNT(*) FROM large.item FORCE INDEX (${index}) GROUP BY total`), [
        [total, ROWS],
      ]);
    assert.deepEqual(
      await query('SELECT round, COUNT(*) FROM large.added GROUP BY round ORDER BY round'),
      rounds.map((round) => [round, ADDED_ROWS]),
    );
  });
  return rounds;
}

class LargeTransactionRounds {
  readonly tolerance = new Tolerance();
  /** The number of kills, by the phase that they were seen to hit. */
  readonly kills = new Map<string, number>();
  committed: readonly number[] = [];
  readonly #cluster: ClusterProcesses;
  readonly #random: SeededRandom;
  #prewriteMs = Number.POSITIVE_INFINITY;

  constructor(cluster: ClusterProcesses, seed: number) {
    this.#cluster = cluster;
    this.#random = new SeededRandom(seed);
  }

  async run(round: number): Promise<void> {
    const { nodes } = this.#cluster;
    const phase = PHASES[(round - 1) % PHASES.length]!;
    const gateway = nodes[this.#random.below(nodes.length)]!;
    const leader = await busiestStore(this.#cluster);
    const victims = phase === 'none' ? [] : [[gateway], [gateway], [leader], [leader], nodes][this.#random.below(5)]!;
    this.tolerance.allow(
      victims.flatMap(({ url }) => [{ kind: 'storage unreachable' }, { kind: 'server down', url }] as const),
    );
    const { outcome, hit } = await withConnection(gateway.url, (connection) =>
      this.#runAndKill(connection, gateway.url, round, phase, victims),
    );
    const found = await committedRounds(gateway.url, this.tolerance);
    const isCommitted = outcome === 'unknown' ? found.includes(round) : outcome === 'committed';
    assert.deepEqual(found, isCommitted ? [...this.committed, round] : this.committed);
    assert.ok(isCommitted || phase !== 'none', 'an undisturbed transaction commits');
    this.committed = found;
    this.tolerance.check();
    if (phase !== 'none') this.kills.set(hit, (this.kills.get(hit) ?? 0) + 1);
    const killed = phase === 'none' ? 'no kill' : `killed ${victims.map(({ name }) => name).join(', ')} (${hit})`;
    console.log(`round ${round} on ${gateway.name}: ${killed}; ${outcome}, and ${isCommitted ? 'present' : 'absent'}`);
  }

  async #runAndKill(
    connection: Connection,
    url: string,
    round: number,
    phase: Phase,
    victims: readonly Member[],
  ): Promise<{ readonly outcome: Outcome; readonly hit: string }> {
    await connection.query('BEGIN');
    await connection.query('UPDATE large.item SET total = total + ?', [round]);
    await connection.query('INSERT INTO large.added SELECT ?, id FROM large.item WHERE id <= ?', [round, ADDED_ROWS]);
    await connection.query('INSERT INTO large.ledger VALUES (?)', [round]);
    let isOver = false;
    const commit = async (): Promise<Outcome> => {
      try {
        await connection.query('COMMIT');
        return 'committed';
      } catch (error) {
        const symptom = symptomOf(error);
        if (symptom === undefined) throw error;
        this.tolerance.observe(url, symptom, String(error));
        return typeof symptom === 'number' && symptom !== 1180 ? 'aborted' : 'unknown';
      } finally {
        isOver = true;
      }
    };
    const committing = phase === 'statement' ? undefined : commit();
    const limitMs =
      phase === 'prewrite' ? this.#prewriteMs * (0.2 + 0.7 * this.#random.float()) : Number.POSITIVE_INFINITY;
    const isVisible = committing !== undefined && (await this.#untilVisible(url, round, limitMs, () => isOver));
    // COMMIT returns when the cleanup has ended.
    const hit = committing === undefined ? 'statement' : isOver ? 'afterwards' : isVisible ? 'cleanup' : 'prewrite';
    await Promise.all(victims.map((victim) => victim.end('SIGKILL')));
    const [outcome] = await Promise.all([committing ?? commit(), ...victims.map((victim) => victim.start())]);
    assert.ok(!isVisible || outcome !== 'aborted', 'a transaction that was read does not fail');
    return { outcome: isVisible ? 'committed' : outcome, hit };
  }

  /** Returns whether another session has seen the transaction within the time. */
  #untilVisible(url: string, round: number, limitMs: number, isOver: () => boolean): Promise<boolean> {
    const beganAt = performance.now();
    return withConnection(url, async (reader) => {
      while (!isOver() && performance.now() - beganAt < limitMs) {
        await delay(POLL_MS);
        const [rows] = await reader.query<RowDataPacket[]>('SELECT 1 FROM large.ledger WHERE round >= ?', [round]);
        if (rows.length === 0) continue;
        this.#prewriteMs = Math.min(this.#prewriteMs, performance.now() - beganAt);
        return true;
      }
      return false;
    });
  }
}

/** Returns the URL of a new server with everything that the cluster has committed. */
export async function restoreFromLog(url: string, target: string, opened: ResourceStack): Promise<string> {
  await withConnection(url, async (connection) => {
    const beganAt = performance.now();
    for (let polls = 0; ; polls++) {
      const waitedSeconds = (performance.now() - beganAt) / 1000;
      const [[status]] = await connection.query<RowDataPacket[]>('SHOW BACKUP LOGS STATUS');
      if (Number(status?.['Lag_seconds'] ?? Number.NaN) + 1 < waitedSeconds) return;
      assert.ok(polls < MAX_BACKUP_POLLS, `the binlog backup lags: ${JSON.stringify(status)}`);
      await delay(200);
    }
  });
  const server = opened.add(await startServer(), (it) => it.stop());
  await withConnection(server.url, (connection) =>
    connection.query("RESTORE DATABASE * FROM ? RESTORED_TS = 'end'", [target]),
  );
  return server.url;
}

/** Prints `N passed, N failed` and returns the exit status. */
export async function runLargeTransactions(argv: readonly string[]): Promise<number> {
  const flag = { type: 'boolean' } as const;
  const options = { nodes: flag, large: flag, rounds: { type: 'string' }, ...RANDOM_RUN_OPTIONS } as const;
  const { values } = parseArgs({ args: [...argv], options });
  const run = new RandomRun({ ...values, steps: values.rounds, defaultSteps: 30 });
  const opened = new ResourceStack();
  let round = 0;
  try {
    const cluster = opened.add(await startCluster({ nodes: 3 }), (it) => it.stop('SIGKILL'));
    await untilReplicated(cluster, 3);
    const { url, sqlPort } = cluster.nodes[0]!;
    const replica = opened.add(await AttachedReplica.start(sqlPort), (it) => it.stop());
    const target = `local://${join(cluster.directory, 'backup')}`;
    await withConnection(url, async (connection) => {
      for (const sql of SETUP) await connection.query(sql);
      for (const what of ['LOGS', 'DATABASE *']) await connection.query(`BACKUP ${what} TO ?`, [target]);
    });
    const rounds = new LargeTransactionRounds(cluster, run.seed);
    while (run.hasMore(round)) {
      await rounds.run(++round);
      await replica.reconnect();
      await replica.verify('large');
    }
    // A replica would apply a repeated update of a row without an error.
    await requireIdenticalBinlogs(cluster, url);
    assert.deepEqual(
      await committedRounds(await restoreFromLog(url, target, opened), rounds.tolerance),
      rounds.committed,
    );
    const kills = [...rounds.kills].map(([phase, count]) => `${phase} ${count}`).join(', ');
    console.log(
      `seed ${run.seed}: ${rounds.committed.length} committed; kills by phase: ${kills}\n${round} passed, 0 failed`,
    );
    return 0;
  } catch (error) {
    console.log(error);
    console.log(`${repeatLine('test:chaos', { seed: run.seed, rounds: round })}\n0 passed, 1 failed`);
    return 1;
  } finally {
    await opened.close();
  }
}
