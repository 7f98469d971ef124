/** Tests how a server without `--cores` starts its SQL threads. */

import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import { type Connection, createConnection } from 'mysql2/promise';
import { canMoveSockets } from '../../base/index.ts';
import { startServer } from '../support/server-process.ts';
import { eventually } from '../upgrade/followers.ts';
import { columnOf, threadConnections } from './thread-connections.ts';

async function start(context: TestContext, budgetMb: number) {
  const server = await startServer({
    nodeArguments: ['--import', new URL('../support/many-cores.js', import.meta.url).href],
    environment: { TEST_CORES: '4', SHOAL_SERVER_CORES: '0' },
    extraArguments: ['--memory-budget-mb', `${budgetMb}`],
  });
  context.after(() => server.stop());
  const connect = async (count: number): Promise<Connection[]> => {
    const opened = [];
    while (opened.length < count)
      opened.push((await createConnection({ uri: server.url, multipleStatements: true })).on('error', () => undefined));
    return opened;
  };
  /** Connects until a connection is on another thread than the store's. */
  const connectElsewhere = async (): Promise<Connection> => {
    await eventually(async () => assert.ok((await threadConnections(server)).length > 1));
    const [connection] = await connect(1);
    assert.ok((await threadConnections(server)).slice(1).some((count) => count > 0));
    return connection!;
  };
  return { connect, connectElsewhere, spread: () => threadConnections(server) };
}

describe('SQL threads on demand', { skip: !canMoveSockets() && 'this Node.js cannot move sockets' }, () => {
  test('four connections stay on one thread, and a larger pool is spread and finds what they have done', async (context) => {
    const { connect, connectElsewhere, spread } = await start(context, 4096);
    const [first, writer] = (await connect(4)) as [Connection, Connection];
    await first.query(`
      CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY AUTO_INCREMENT); INSERT INTO d.t VALUES (), ();
      SET GLOBAL long_query_time = 3; SET PERSIST_ONLY wait_timeout = 99; DO GET_LOCK('held', 0)`);
    await writer.query('BEGIN; INSERT INTO d.t VALUES ()');
    assert.deepEqual(await spread(), [4]);
    await connect(1);
    const other = await connectElsewhere();
    await other.query('INSERT INTO d.t VALUES ()');
    assert.deepEqual(await columnOf(other, 'SELECT id FROM d.t'), [1, 2, 4]);
    const limits = 'SELECT CONCAT_WS(",", @@long_query_time + 0, @@global.wait_timeout, @@max_allowed_packet)';
    assert.deepEqual(await columnOf(other, limits), await columnOf(first, limits.replace('@@long', '@@global.long')));
    assert.deepEqual(await columnOf(other, "SELECT IS_USED_LOCK('held')"), [first.threadId]);
    await assert.rejects(other.query('SET lock_wait_timeout = 1; TRUNCATE d.t'), { errno: 1205 });
    await other.query(`KILL ${writer.threadId}; SET lock_wait_timeout = 60; TRUNCATE d.t`);
    assert.deepEqual(await columnOf(first, 'SELECT COUNT(*) FROM d.t'), [0]);
  });

  for (const [begin, end] of [
    ['LOCK TABLES d.t WRITE', 'UNLOCK TABLES'],
    ["XA START 'x'; INSERT INTO d.t VALUES (1)", "XA END 'x'; XA PREPARE 'x'; XA COMMIT 'x'"],
  ] as const) {
    test(`${begin} delays the threads, and not the connections`, async (context) => {
      const { connect, connectElsewhere, spread } = await start(context, 4096);
      const [holder] = (await connect(1)) as [Connection];
      await holder.query(`CREATE DATABASE d; CREATE TABLE d.t (a INT); ${begin}`);
      await connect(8);
      assert.deepEqual(await spread(), [9]);
      await holder.query(end);
      const other = await connectElsewhere();
      await holder.query('LOCK TABLES d.t WRITE');
      await assert.rejects(other.query('SET lock_wait_timeout = 1; INSERT INTO d.t VALUES (2)'), { errno: 1205 });
    });
  }

  test('a small memory budget keeps the server on one thread', async (context) => {
    const { connect, spread } = await start(context, 1024);
    await connect(9);
    assert.deepEqual(await spread(), []);
  });
});
