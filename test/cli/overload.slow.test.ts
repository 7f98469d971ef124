/** Tests real processes under overload: a store that hangs, and an account that floods the server with statements. */

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';
import { startCluster } from '../support/cluster-process.ts';
import { startServer } from '../support/server-process.ts';
import { threadConnections } from './thread-connections.ts';

/** Allows for an election on a busy machine. */
const MOST_MS = 15_000;
const STORM_CONNECTIONS = 64;

const open: Connection[] = [];
after(() => {
  for (const connection of open) connection.destroy();
});

async function connect(uri: string, database = 'mysql'): Promise<Connection> {
  const connection = await createConnection({ uri, database, multipleStatements: true });
  open.push(connection);
  return connection;
}

/**
 * Lets this process read the data already in its sockets. The second event-loop iteration is preceded by a fresh poll.
 */
async function readWhatHasArrived(): Promise<void> {
  await setImmediate();
  await setImmediate();
}

test('a hung store delays at most two statements, for a bounded time', async () => {
  const cluster = await startCluster({ stores: 3, gateways: 1 });
  try {
    const gateway = cluster.gateways[0]!;
    const root = await connect(gateway.url);
    await root.query('CREATE DATABASE d; USE d; CREATE TABLE t (id INT PRIMARY KEY, v INT)');
    await root.query(`INSERT INTO t VALUES ${Array.from({ length: 100 }, (_, id) => `(${id}, 0)`).join()}`);
    const voters = 'SELECT COUNT(*) AS count FROM information_schema.tikv_region_peers WHERE is_learner = 0';
    for (let count = 0; count < 3;)
      count = Number(((await root.query<RowDataPacket[]>(voters))[0][0] as RowDataPacket)['count']);
    for (const store of cluster.stores) {
      process.kill(store.pid!, 'SIGSTOP');
      const took: number[] = [];
      for (let id = 0; id < 100; id++) {
        const startedMs = performance.now();
        await root.query('UPDATE t SET v = v + 1 WHERE id = ?; SELECT v FROM t WHERE id = ?', [id, id]);
        took.push(performance.now() - startedMs);
      }
      process.kill(store.pid!, 'SIGCONT');
      const slow = took.filter((ms) => ms > MOST_MS / 5);
      assert.ok(Math.max(...took) < MOST_MS, `${Math.max(...took)} ms`);
      assert.ok(slow.length <= 2, `${slow.length} statements waited`);
    }
  } finally {
    await cluster.stop();
  }
});

async function floodOneGroup(cores: number): Promise<void> {
  const server = await startServer({ extraArguments: ['--cores', `${cores}`] });
  try {
    const root = await connect(server.url);
    await root.query('CREATE DATABASE d; USE d; CREATE TABLE t (id INT PRIMARY KEY, v INT)');
    await root.query(`INSERT INTO t VALUES ${Array.from({ length: 5000 }, (_, id) => `(${id}, ${id})`).join()}`);
    await root.query('CREATE RESOURCE GROUP calm; CREATE RESOURCE GROUP storm');
    for (const user of ['calm', 'storm']) {
      await root.query(`CREATE USER ${user} RESOURCE GROUP ${user}; GRANT ALL ON *.* TO ${user}`);
    }
    const connectAs = async (user: string) => {
      const before = await threadConnections(server);
      const connection = await connect(server.url.replace('root', user), 'd');
      const thread = (await threadConnections(server)).findIndex((count, at) => count > (before[at] ?? 0));
      return { connection, thread };
    };
    const { connection: calm, thread: calmThread } = await connectAs('calm');
    const flood = [];
    while (flood.length < STORM_CONNECTIONS) flood.push(await connectAs('storm'));
    assert.ok(flood.filter(({ thread }) => thread === calmThread).length >= STORM_CONNECTIONS / 4);
    let stormed = 0;
    let isOver = false;
    const storm = flood.map(async ({ connection, thread }) => {
      while (!isOver) {
        await connection.query('SELECT COUNT(*), SUM(v) FROM t WHERE v % 7 = 3');
        // The statements of another thread run in parallel, and do not overtake any on this one.
        if (thread === calmThread) stormed++;
      }
    });
    while (stormed < STORM_CONNECTIONS) await calm.query('SELECT 1');
    /**
     * Counts the flood's statements that completed during each of the other account's statements. This is independent
     * of the machine's speed.
     */
    const passed: number[] = [];
    for (let id = 0; id < 300; id++) {
      await readWhatHasArrived();
      const before = stormed;
      await calm.query('SELECT v FROM t WHERE id = ?', [id]);
      passed.push(stormed - before);
    }
    isOver = true;
    await Promise.all(storm);
    passed.sort((left, right) => left - right);
    const p99 = passed[Math.floor(passed.length * 0.99)]!;
    assert.ok(p99 < STORM_CONNECTIONS / 8, `${p99} statements passed by`);
  } finally {
    await server.stop();
  }
}

for (const cores of [1, 2])
  test(`a flood in one resource group delays another group by only a few statements, with --cores ${cores}`, () =>
    floodOneGroup(cores));
