/** Tests `--cores`, `--stores` and `--gateways` with real processes. */

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { EVENT } from '../../../binlog/index.ts';
import { loggedIn, packet } from '../../sql/server/raw-client.ts';
import { unpackDirectory } from '../../support/packed-directory.ts';
import { createToken } from '../../support/role-process.ts';
import { digestOf } from '../../upgrade/directory-digest.ts';
import { eventually } from '../../upgrade/followers.ts';
import { columnOf, LocalServer } from './local-server.ts';

/** Each of up to three servers takes 100 ports. */
const PORT = 20_000 + (process.pid % 40) * 300;
/** Written with `--stores 2 --gateways 2`. */
const FIXTURE = join(import.meta.dirname, '../../../../test/cli/local-nodes/stores-0.15.0');
const SETUP = ['CREATE DATABASE d', 'CREATE TABLE d.t (id INT PRIMARY KEY)', 'INSERT INTO d.t VALUES (1), (2)'];
const IDS = 'SELECT id FROM d.t ORDER BY id';
const OWN_NODE = 'SELECT instance FROM information_schema.cluster_processlist WHERE id = CONNECTION_ID()';

function instancesOf(server: LocalServer, type: string): Promise<unknown[]> {
  return server.column(`SELECT instance FROM information_schema.cluster_info WHERE type = '${type}' ORDER BY 1`);
}

/** Reads the binlog from its start as a replica does, until it has seen `commits` transactions. */
async function dumpBinlog(port: number, commits: number): Promise<void> {
  const client = await loggedIn(port);
  try {
    client.send(packet(0, Buffer.from("\x03SET @source_binlog_checksum = 'CRC32'")));
    await client.receive();
    client.send(packet(0, Buffer.from([0x12, 4, 0, 0, 0, 0, 0, 7, 0, 0, 0])));
    for (let seen = 0; seen < commits;) {
      const event = await client.receive();
      assert.equal(event?.[0], 0, event?.toString('latin1'));
      if (event?.[5] === EVENT.xid) seen++;
    }
  } finally {
    client.destroy();
  }
}

test('local nodes restarted with --cores serve every kind of client on all nodes through one port', async (context) => {
  const server = await LocalServer.create(context, PORT);
  await server.restart();
  await server.column(...SETUP, "CREATE USER far@'192.0.2.7' IDENTIFIED BY 'secret'");
  const gtids = await server.executedGtids();
  const socketPath = join(server.directory, 'mysql.sock');
  const flags = ['--socket', socketPath, '--proxy-protocol-networks', '127.0.0.1', '--mysql-version', '8.0'];
  await server.restart('--stores', '2');
  const { child, roles } = await server.restart('--cores', '2', ...flags);
  assert.deepEqual([...roles.keys()], ['sql', 'status', 'node']);
  const ca = await readFile(join(server.directory, 'server-cert.pem'), 'utf8');
  const stream = (): unknown => {
    const socket = connect(PORT, '127.0.0.1');
    socket.write('PROXY TCP4 192.0.2.7 127.0.0.1 1234 3306\r\n');
    return socket;
  };
  for (const [options, user] of [
    [{}, 'root@localhost'],
    [{ socketPath }, 'root@localhost'],
    [{ ssl: { ca, rejectUnauthorized: true } }, 'root@localhost'],
    [{ stream, user: 'far', password: 'secret' }, 'far@192.0.2.7'],
  ] as const) {
    for (const port of [PORT, PORT + 21]) {
      const client = await server.connect(options);
      assert.deepEqual(await columnOf(client, OWN_NODE), [`127.0.0.1:${port}`]);
      const session = await columnOf(client, "SELECT CONCAT_WS(' ', USER(), @@port, LEFT(VERSION(), 3))");
      assert.deepEqual(session, [`${user} ${PORT} 8.0`]);
    }
  }
  const [killer, victim] = [await server.connect(), await server.connect()];
  await victim.query('INSERT INTO d.t VALUES (3)');
  for (const sql of ['SHOW PROCESSLIST', 'SELECT id FROM information_schema.processlist'])
    assert.ok((await columnOf(killer, sql)).includes(victim.threadId), sql);
  await killer.query(`KILL ${victim.threadId}`);
  await assert.rejects(victim.query('SELECT 1'));
  await dumpBinlog(PORT, 2);
  assert.equal(await server.executedGtids(), gtids.replace(/4$/, '5'));
  for (const type of ['pd', 'binlog']) assert.deepEqual(await instancesOf(server, type), [`127.0.0.1:${PORT + 10}`]);
  await server.stop();
  assert.deepEqual([child.exitCode, existsSync(socketPath)], [0, false]);

  await server.restart();
  assert.deepEqual(await server.column(IDS), [1, 2, 3]);
  assert.equal((await instancesOf(server, 'tidb')).length, 2);
});

test('a directory of --stores from 0.15.0 keeps its data, ports and binlog, but its upgrade cannot be held', async (context) => {
  const server = await LocalServer.create(context, PORT, await unpackDirectory(FIXTURE));
  const before = await digestOf(server.directory);
  await assert.rejects(server.tryRestart('--stores', '2', '--gateways', '2', '--hold-upgrade'), /can be held only/);
  assert.deepEqual(await digestOf(server.directory), before);
  const { roles } = await server.restart('--stores', '2', '--gateways', '2');
  assert.deepEqual([...roles.keys()], ['pd', 'store', 'binlog', 'sql']);
  assert.equal(roles.get('pd')?.port, PORT + 10);
  for (const offset of [51, 60, 70, 71, 90])
    assert.match(await (await fetch(`http://127.0.0.1:${PORT + offset}/metrics`)).text(), /^shoal_raft_log_writes/m);
  await (await server.connect({ port: PORT + 1 })).query('INSERT INTO d.t VALUES (3)');
  await server.stop();

  await server.restart('--stores', '3');
  assert.deepEqual(await server.column(IDS), [1, 2, 3, 200]);
  assert.equal(await server.executedGtids(), '46ae0bae-74b7-4748-afe6-19ba643e1c78:1-4');
  await dumpBinlog(PORT, 2);
  assert.equal((await instancesOf(server, 'tikv')).length, 3);
});

test('a server with --cores grows into a cluster, in which a machine gives up a core and another is lost', async (context) => {
  const [a, b, c] = await Promise.all([
    LocalServer.create(context, PORT),
    LocalServer.create(context, PORT + 100),
    LocalServer.create(context, PORT + 200),
  ]);
  const address = ({ port }: LocalServer): string => `127.0.0.1:${port + 30}`;
  const script = join(a.directory, 'init.sql');
  await writeFile(script, SETUP.join(';\n'));
  await a.restart('--stores', '2', '--init', script);
  await a.restart('--cores', '2');
  const gtids = await a.executedGtids();
  await a.restart('--addr', address(a));
  const token = ['--token', await createToken(a.directory)];
  await b.restart('--addr', address(b), '--join', address(a), ...token, '--cores', '2');
  await c.restart('--addr', address(c), '--join', address(a), ...token);
  const machinesOfVoters = `SELECT DISTINCT GROUP_CONCAT((RIGHT(address, 5) - ${PORT}) DIV 100 ORDER BY address)
    FROM information_schema.tikv_region_peers JOIN information_schema.tikv_store_status USING (store_id)
    WHERE NOT is_learner GROUP BY region_id`;
  await eventually(async () => {
    assert.deepEqual(await c.column(machinesOfVoters), ['0,1,2']);
    for (const type of ['pd', 'binlog']) assert.deepEqual(await instancesOf(c, type), [a, b, c].map(address));
  });
  await b.restart('--addr', address(b), '--cores', '1');
  assert.equal(existsSync(join(b.directory, 'store-2')), false);
  await b.restart('--addr', address(b));
  await eventually(async () => assert.deepEqual(await c.column(machinesOfVoters), ['0,1,2']));
  await a.stop();
  assert.deepEqual(await b.column('INSERT INTO d.t VALUES (3)', IDS), [1, 2, 3]);
  assert.equal(await b.executedGtids(), gtids.replace(/3$/, '4'));
  await Promise.all([b.stop(), c.stop()]);
});
