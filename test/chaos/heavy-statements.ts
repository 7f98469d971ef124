/**
 * `npm run test:chaos -- --heavy [--nodes] [--rounds 42] [--minutes N] [--seed N]`
 *
 * Each round runs a statement over a whole table, first undisturbed in a twin database, and then with a fault at a random
 * time: kill -9, `KILL QUERY`, and a full disk or, on nodes, the death of the leader. The database must then equal its twin
 * before or after the statement, as the client was told, and no lock or spill file may stay. A MySQL replica and a columnar
 * replica must be equal after each round, and a restore from the binlog backup at the end. Finally, no key of a
 * dropped table may outlast garbage collection. The full disk needs root.
 */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, readdir, rm, statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { Connection, RowDataPacket } from 'mysql2/promise';
import { ResourceStack, realEnv, SeededRandom, withResource } from '../../base/index.ts';
import { GrpcPdClient } from '../../pd/rpc/index.ts';
import { AttachedReplica } from '../ecosystem/replica/attached-replica.ts';
import { startCluster } from '../support/cluster-process.ts';
import { busiestStore, untilReplicated } from '../support/cluster-view.ts';
import { freePorts } from '../support/free-ports.ts';
import { NODE_ARGUMENTS } from '../support/past/collection-watch.ts';
import { RANDOM_RUN_OPTIONS, RandomRun, repeatLine } from '../support/random-run.ts';
import { startServer } from '../support/server-process.ts';
import { eventually, query } from '../upgrade/followers.ts';
import { restoreFromLog, withConnection } from './large-transactions.ts';
import { ReturnedSpace, type Stores } from './returned-space.ts';
import { type Symptom, symptomOf } from './tolerance.ts';

const ROWS = 12_000;
const DISK_SIZE = '2g';
const FULL_DISK_MS = 2000;

const SETUP = [
  `SET cte_max_recursion_depth = ${ROWS}`,
  `CREATE TABLE item (id INT PRIMARY KEY, total INT, body CHAR(32), KEY (total))
     WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${ROWS})
     SELECT i id, i * 7919 % 1000 total, MD5(i) body FROM n`,
  'ALTER TABLE item SET TIFLASH REPLICA 1',
  'CREATE TABLE report (id INT PRIMARY KEY, total INT, body CHAR(32), UNIQUE (body))',
  'CREATE TABLE parent (id INT PRIMARY KEY)',
  'CREATE TABLE child (id INT PRIMARY KEY, parent INT, FOREIGN KEY (parent) REFERENCES parent (id) ON DELETE CASCADE)',
  'CREATE TABLE note (id INT PRIMARY KEY, parent INT, FOREIGN KEY (parent) REFERENCES parent (id) ON DELETE SET NULL)',
];

/** The last statement of each script is the one that is disturbed. */
const SCRIPTS: readonly ((round: number) => readonly string[])[] = [
  () => [
    'TRUNCATE report',
    'INSERT INTO report SELECT /*+ READ_FROM_STORAGE(TIFLASH[item]) */ id, SUM(total), MAX(body) FROM item GROUP BY id',
  ],
  (round) => [`UPDATE item SET total = total + ${round}`],
  () => [
    'INSERT IGNORE INTO parent SELECT id FROM item',
    ...['child', 'note'].map((table) => `REPLACE INTO ${table} SELECT id, 1 + id DIV 2 FROM item`),
    'DELETE FROM parent WHERE id % 4 > 0',
  ],
  () => ['DROP TABLE IF EXISTS made', 'CREATE TABLE made (PRIMARY KEY (id), UNIQUE (body)) SELECT * FROM item'],
  (round) => [`ALTER TABLE item PARTITION BY HASH (id) PARTITIONS ${2 + (round % 5)}`],
  () => ['DROP TABLE IF EXISTS made', 'CREATE TABLE made SELECT * FROM item', 'ALTER TABLE made ADD KEY (body)'],
  () => ['INSERT INTO report SELECT * FROM item ON DUPLICATE KEY UPDATE total = report.total + 1'],
];

interface Fault {
  readonly name: string;
  /** The errors that say that the statement had no effect, and those that leave it open. */
  readonly refusals: readonly Symptom[];
  readonly unknowns: readonly Symptom[];
  /** Resolves when the fault is over. */
  inject(connectionId: number): Promise<unknown>;
}

interface Target {
  readonly stores: Stores;
  readonly url: string;
  readonly sqlPort: number;
  readonly spillFolders: readonly string[];
  readonly faults: readonly Fault[];
}

function killQuery(url: string): Fault {
  return { name: 'KILL QUERY', refusals: [1317], unknowns: [], inject: (id) => query(url, `KILL QUERY ${id}`) };
}

async function openServer(directory: string, { environment }: ReturnedSpace, opened: ResourceStack): Promise<Target> {
  const dataDirectory = join(directory, 'data');
  const mount = (options: string): unknown =>
    execFileSync('mount', ['-t', 'tmpfs', '-o', options, 'tmpfs', dataDirectory], { stdio: 'pipe' });
  await mkdir(dataDirectory);
  mount(`size=${DISK_SIZE}`);
  opened.add(dataDirectory, (it) => void execFileSync('umount', ['-l', it]));
  const [sqlPort = 0] = await freePorts(1);
  const options = { dataDirectory, sqlPort, environment, nodeArguments: NODE_ARGUMENTS };
  let server = await startServer(options);
  opened.add(dataDirectory, () => server.kill());
  const restart = async (): Promise<void> => {
    await server.kill();
    server = await startServer(options);
  };
  const fillDisk = async (): Promise<void> => {
    // The size must not be below what is in use at that moment.
    await eventually(async () => {
      const { blocks, bfree, bsize } = await statfs(dataDirectory);
      mount(`remount,size=${(blocks - bfree) * bsize}`);
    });
    await delay(FULL_DISK_MS);
    mount(`remount,size=${DISK_SIZE}`);
  };
  const faults: readonly Fault[] = [
    { name: 'kill -9', refusals: [], unknowns: ['lost connection'], inject: restart },
    killQuery(server.url),
    { name: 'a full disk', refusals: [1021], unknowns: [], inject: fillDisk },
  ];
  const stores = { directories: [dataDirectory], stop: () => server.stop() };
  return { stores, url: server.url, sqlPort, spillFolders: [join(dataDirectory, 'tmp')], faults };
}

async function openNodes(directory: string, { environment }: ReturnedSpace, opened: ResourceStack): Promise<Target> {
  const options = { nodes: 3, directory, environment, nodeArguments: () => NODE_ARGUMENTS };
  const cluster = opened.add(await startCluster(options), (it) => it.stop('SIGKILL'));
  await untilReplicated(cluster, 3);
  const gateway = cluster.nodes[0]!;
  // Otherwise the leaders follow the client, and their death would always be that of its gateway.
  const address = `${gateway.host}:${gateway.port}`;
  const pd = await GrpcPdClient.connect({ ...realEnv, endpoints: [address], security: await cluster.security() });
  const { storeId } = (await pd.getAllStores()).find((store) => store.address === address)!;
  await withResource(pd, () => pd.ask({ kind: 'evict-leaders', storeId }));
  const killing = (name: string, victimOf: () => ReturnType<typeof busiestStore>): Fault => ({
    name,
    refusals: [1030, 1213, 8027, 8028, 9001],
    unknowns: ['lost connection', 1180],
    inject: async () => {
      const victim = await victimOf();
      await victim.end('SIGKILL');
      await victim.start();
    },
  });
  const faults = [
    killing('kill -9 of the gateway', async () => gateway),
    killQuery(gateway.url),
    killing('kill -9 of a leader', () => busiestStore(cluster)),
  ];
  const stores = {
    directories: cluster.nodes.map(({ name }) => join(directory, name)),
    stop: () => cluster.stop('SIGTERM'),
  };
  return { stores, url: gateway.url, sqlPort: gateway.sqlPort, spillFolders: [], faults };
}

function inDatabase<T>(url: string, database: string, work: (connection: Connection) => Promise<T>): Promise<T> {
  return withConnection(`${url}/${database}`, async (connection) => {
    // The query of a write reads a columnar replica only if it takes no locks.
    await connection.query('SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED');
    return work(connection);
  });
}

/** Returns the definitions and the checksums of all tables, after checking their indexes. */
function stateOf(url: string, database: string): Promise<string> {
  return inDatabase(url, database, async (connection) => {
    const rowsOf = async (sql: string): Promise<unknown[][]> =>
      (await connection.query({ sql, rowsAsArray: true }))[0] as unknown[][];
    const lines: unknown[] = [];
    for (const [table] of await rowsOf('SHOW TABLES')) {
      await connection.query(`ADMIN CHECK TABLE ${table}`);
      lines.push(
        (await rowsOf(`SHOW CREATE TABLE ${table}`))[0]?.[1],
        (await rowsOf(`CHECKSUM TABLE ${table}`))[0]?.[1],
      );
    }
    return lines.join('\n');
  });
}

/** Waits until writes work, interrupted DDL has ended, and the statement has left nothing behind. */
function untilSettled({ url, spillFolders }: Target): Promise<void> {
  return eventually(() =>
    inDatabase(url, 'main', async (connection) => {
      const [jobs] = await connection.query("SELECT 1 FROM information_schema.ddl_jobs WHERE state = 'running'");
      assert.deepEqual(jobs, []);
      await connection.query('UPDATE probe.t SET n = n + 1');
      for (const table of ['item', 'report', 'parent', 'child', 'note'])
        await connection.query(`SELECT COUNT(*) FROM ${table} FOR UPDATE NOWAIT`);
      for (const folder of spillFolders) {
        const entries = await readdir(folder, { recursive: true, withFileTypes: true }).catch(() => []);
        assert.deepEqual(
          entries.filter((entry) => entry.isFile()).map(({ name }) => name),
          [],
        );
      }
    }),
  );
}

function checkColumnarReplica(url: string): Promise<void> {
  const sums = (engine: string): Promise<readonly RowDataPacket[]> =>
    query(
      url,
      `SELECT /*+ READ_FROM_STORAGE(${engine}[t]) */ COUNT(*), SUM(CRC32(CONCAT(id, total, body))) FROM main.item t`,
    );
  return eventually(async () => {
    assert.deepEqual(await query(url, 'SELECT MIN(available) a FROM information_schema.tiflash_replica'), [{ a: 1 }]);
  }).then(async () => assert.deepEqual(await sums('TIFLASH'), await sums('TIKV')));
}

async function disturb(
  url: string,
  sql: string,
  fault: Fault,
  afterMs: number,
): Promise<'succeeded' | 'failed' | 'unknown'> {
  return inDatabase(url, 'main', async (connection) => {
    const running = Promise.allSettled([connection.query(sql)]);
    await delay(afterMs);
    await fault.inject(connection.threadId);
    const [result] = await running;
    if (result.status === 'fulfilled') return 'succeeded';
    const symptom = symptomOf(result.reason) ?? 0;
    if (fault.refusals.includes(symptom)) return 'failed';
    if (fault.unknowns.includes(symptom)) return 'unknown';
    throw result.reason;
  });
}

async function runRound(target: Target, round: number, random: SeededRandom): Promise<void> {
  const { url, faults } = target;
  const script = SCRIPTS[round % SCRIPTS.length]!(round);
  const [fault, sql] = [faults[round % faults.length]!, script.at(-1)!];
  for (const database of ['twin', 'main'])
    for (const step of script.slice(0, -1)) await inDatabase(url, database, (connection) => connection.query(step));
  const before = await stateOf(url, 'main');
  const beganAt = performance.now();
  await inDatabase(url, 'twin', (connection) => connection.query(sql));
  const afterMs = (performance.now() - beganAt) * 0.8 * random.float();
  const after = await stateOf(url, 'twin');
  assert.notEqual(after, before);
  const outcome = await disturb(url, sql, fault, afterMs);
  await untilSettled(target);
  const found = await stateOf(url, 'main');
  const isApplied = outcome === 'unknown' ? found !== before : outcome === 'succeeded';
  console.log(
    `round ${round}: ${fault.name}; ${outcome}, and ${isApplied ? 'present' : 'absent'}: ${sql.slice(0, 45)}`,
  );
  assert.equal(found, isApplied ? after : before);
  if (!isApplied) await inDatabase(url, 'main', (connection) => connection.query(sql));
  await checkColumnarReplica(url);
}

/** Prints `N passed, N failed` and returns the exit status. */
export async function runHeavyStatements(argv: readonly string[]): Promise<number> {
  const flag = { type: 'boolean' } as const;
  const options = { heavy: flag, nodes: flag, rounds: { type: 'string' }, ...RANDOM_RUN_OPTIONS } as const;
  const { values } = parseArgs({ args: [...argv], options });
  const run = new RandomRun({ ...values, steps: values.rounds, defaultSteps: 42 });
  const random = new SeededRandom(run.seed);
  const opened = new ResourceStack();
  let round = 0;
  try {
    const directory = opened.add(await mkdtemp(join(tmpdir(), 'shoal-heavy-')), (it) => rm(it, { recursive: true }));
    const space = new ReturnedSpace(directory);
    const target = await (values.nodes === true ? openNodes : openServer)(directory, space, opened);
    const { url } = target;
    const replica = opened.add(await AttachedReplica.start(target.sqlPort), (it) => it.stop());
    const backup = `local://${join(directory, 'backup')}`;
    for (const what of ['LOGS', 'DATABASE *']) await query(url, `BACKUP ${what} TO '${backup}'`);
    for (const database of ['twin', 'main', 'probe']) await query(url, `CREATE DATABASE ${database}`);
    await query(url, 'CREATE TABLE probe.t SELECT 0 n');
    for (const database of ['twin', 'main'])
      await inDatabase(url, database, async (connection) => {
        for (const sql of SETUP) await connection.query(sql);
      });
    await checkColumnarReplica(url);
    while (run.hasMore(round)) {
      await runRound(target, ++round, random);
      await replica.reconnect();
      await replica.verify('main');
    }
    assert.equal(await stateOf(await restoreFromLog(url, backup, opened), 'main'), await stateOf(url, 'main'));
    for (const database of ['twin', 'main', 'probe']) await query(url, `DROP DATABASE ${database}`);
    await space.verify(target.stores);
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
