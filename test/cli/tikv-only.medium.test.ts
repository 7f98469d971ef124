/** Runs a binlog node and a columnar node as processes, over a PD and a store in the TiKV-only mode. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { type Connection, createConnection } from 'mysql2/promise';
import { realEnv } from '../../base/index.ts';
import { GrpcPdClient } from '../../pd/rpc/index.ts';
import { answerOf, untilAvailable } from '../sql/columnar/columnar-server.ts';
import { rowsOf } from '../sql/session/sql-server.ts';
import { type ClusterProcesses, startCluster, TIKV_ONLY } from '../support/cluster-process.ts';

const mainScript = join(import.meta.dirname, '..', '..', 'cli', 'shoal.cjs');

const SHORTEST_ELECTION_MS = 10_000;

let cluster: ClusterProcesses;
let client: Connection;
let pdAddress: string;

before(async () => {
  cluster = await startCluster({ stores: 1, gateways: 1, binlogs: 1, columnars: 1, environment: TIKV_ONLY });
  pdAddress = `${cluster.pd.host}:${cluster.pd.port}`;
  client = await createConnection(cluster.gateways[0]?.url ?? '');
  client.on('error', () => undefined);
  await client.query('CREATE DATABASE d');
  await client.query('USE d');
  await client.query('CREATE TABLE a (id INT PRIMARY KEY, n INT)');
  await client.query('CREATE TABLE b (id INT PRIMARY KEY, n INT)');
});

after(async () => {
  client.destroy();
  await cluster.stop();
});

async function ctl(...words: readonly string[]): Promise<string> {
  return (await promisify(execFile)(process.execPath, [mainScript, 'ctl', '--pd', pdAddress, ...words])).stdout;
}

test('an emulated TiKV reports version 8.5.7 and refuses Shoal-only requests, and the binlog still holds back its GC', async (context) => {
  const pd = await GrpcPdClient.connect({ endpoints: [pdAddress], clock: realEnv.clock, timers: realEnv.timers });
  context.after(() => pd.close());
  assert.deepEqual(
    (await pd.getAllStores()).map(({ version }) => version),
    ['8.5.7'],
  );
  await assert.rejects(pd.ask({ kind: 'columnar-nodes' }), { kind: 'unsupported' });
  const now = await pd.getTs();
  assert.ok((await pd.advanceTxnSafePoint(now)) < now);
});

test('the binlog has the statements of a transaction in their order', async () => {
  const [start] = await rowsOf(client, 'SHOW MASTER STATUS');
  await client.query('BEGIN');
  for (const sql of ['INSERT INTO b VALUES (1, 1)', 'INSERT INTO a VALUES (1, 1)', 'UPDATE b SET n = 2'])
    await client.query(sql);
  await client.query('COMMIT');
  await client.query('SHOW MASTER STATUS');
  const events = await rowsOf(client, `SHOW BINLOG EVENTS IN '${start?.['File']}' FROM ${start?.['Position']}`);
  assert.deepEqual(
    events.map((event) => /\((d\.\w)\)/.exec(String(event['Info']))?.[1] ?? event['Event_type']),
    ['Gtid', 'Query', 'd.b', 'Write_rows', 'd.a', 'Write_rows', 'd.b', 'Update_rows', 'Xid'],
  );
});

test('a columnar node replicates a table, and `shoal ctl` lists and removes the node', async () => {
  await client.query('ALTER TABLE a SET TIFLASH REPLICA 1');
  await untilAvailable(client);
  await client.query(`INSERT INTO a VALUES ${Array.from({ length: 5000 }, (_, i) => `(${i + 2}, 1)`)}`);
  await client.query('DELETE FROM a WHERE id = 1');
  assert.deepEqual(await answerOf(client, 'SELECT COUNT(*) AS count, MIN(id) AS first FROM a'), [
    { count: 5000, first: 2 },
  ]);
  const address = `127.0.0.1:${cluster.columnars[0]?.port}`;
  assert.deepEqual(JSON.parse(await ctl('--json', 'columnar-nodes')), [{ share: 1, address }]);
  await ctl('columnar-node', 'remove', address);
  assert.deepEqual(JSON.parse(await ctl('--json', 'columnar-nodes')), []);
});

test('a table can be split at a value where a region already begins', async () => {
  await client.query('CREATE TABLE parts (id INT PRIMARY KEY, n INT, KEY (n))');
  const results = [];
  for (const values of ['(20)', '(20), (30)', '(30)'])
    results.push(...(await rowsOf(client, `SPLIT TABLE parts BY ${values}`)));
  assert.deepEqual(results.slice(1), [
    { TOTAL_SPLIT_REGION: 1, SCATTER_FINISH_RATIO: 1 },
    { TOTAL_SPLIT_REGION: 0, SCATTER_FINISH_RATIO: 1 },
  ]);
});

test('OPTIMIZE TABLE warns that it does not compact', async () => {
  await client.query('OPTIMIZE TABLE parts');
  assert.match(
    JSON.stringify(await rowsOf(client, 'SHOW WARNINGS')),
    /1235.*on TiKV.*only the statistics were updated/,
  );
});

test('region sizes are reported as NULL if the placement driver has no HTTP API', async () => {
  const sql = 'SELECT DISTINCT APPROXIMATE_SIZE, WRITTEN_BYTES FROM information_schema.TIKV_REGION_STATUS';
  assert.deepEqual(await rowsOf(client, sql), [{ APPROXIMATE_SIZE: null, WRITTEN_BYTES: null }]);
  assert.deepEqual(await rowsOf(client, 'SELECT * FROM information_schema.TIDB_HOT_REGIONS'), []);
});

test('a login succeeds even if the store is unresponsive for the duration of a TiKV leader election', async () => {
  const [store = assert.fail()] = cluster.stores;
  store.signal('SIGSTOP');
  const login = createConnection({ uri: cluster.gateways[0]?.url ?? '', connectTimeout: 60_000 });
  await Promise.race([login, delay(SHORTEST_ELECTION_MS)]).finally(() => store.signal('SIGCONT'));
  await (await login).end();
});

test("`shoal ctl health` reports a lost quorum, and suggests TiKV's recovery command", async () => {
  // Without the store, a graceful shutdown would wait for its timeout.
  const { gateways, binlogs, columnars, stores } = cluster;
  await Promise.all([...gateways, ...binlogs, ...columnars, ...stores].map((member) => member.end('SIGKILL')));
  await assert.rejects(ctl('health'), {
    stdout: /^quorum-lost: Without store \d+.*\n.*pd-ctl unsafe remove-failed-stores/m,
  });
});
