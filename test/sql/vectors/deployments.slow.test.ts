import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { createConnection } from 'mysql2/promise';
import { SeededRandom } from '../../../base/index.ts';
import { Shoal } from '../../../embedded/index.ts';
import { decodeManifest } from '../../../sql/columnar/worker/manifest.ts';
import { withConnection } from '../../ecosystem/copies/round.ts';
import { ReplicaPair } from '../../ecosystem/sources/replica-pair.ts';
import { untilAcceptsSource } from '../../ecosystem/sources/servers.ts';
import { startCluster, TIKV_ONLY } from '../../support/cluster-process.ts';
import { startServer } from '../../support/server-process.ts';
import { normalVector } from '../../support/vectors.ts';
import { COLUMNS, DIMENSION, INDEX, SearchedTable } from './searched-table.ts';

async function connect(t: TestContext, port: number): Promise<SearchedTable> {
  const client = await createConnection({ host: '127.0.0.1', port, user: 'root' });
  client.on('error', () => undefined);
  t.after(() => client.destroy());
  const table = new SearchedTable(client);
  await table.run('CREATE DATABASE IF NOT EXISTS d', 'USE d', `CREATE TABLE IF NOT EXISTS t (${COLUMNS})`);
  return table;
}

async function checkSearches(table: SearchedTable): Promise<void> {
  await table.write(0, 3000);
  await table.run(`ALTER TABLE t ADD ${INDEX}`);
  await table.write(2500, 1000);
  await table.untilIndexed();
  await table.assertRecall('', undefined, 4);
  await table.run('SET shoal_vector_search_effort = 10000', 'BEGIN', 'DELETE FROM t WHERE tenant = 1');
  await table.check(`SELECT id FROM t WHERE tenant < 3 ORDER BY ${table.distance()} LIMIT 10`);
  await table.run('COMMIT');
}

for (const [name, options] of Object.entries({
  'on two columnar nodes': { columnars: 2 },
  'on TiKV': { environment: TIKV_ONLY },
})) {
  test(`a vector index serves searches ${name}`, async (t) => {
    const cluster = await startCluster({ stores: 1, gateways: 1, ...options });
    t.after(() => cluster.stop('SIGKILL'));
    await checkSearches(await connect(t, cluster.gateways[0]!.port));
  });
}

test('a vector index serves searches in an embedded database', async (t) => {
  await using db = await Shoal.create();
  await checkSearches(await connect(t, (await db.listen(0)).port));
});

test('VECTOR columns keep their text or binary format on other SQL servers, on a replica, and after RESTORE or kill -9', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-vectors-'));
  const options = { dataDirectory: join(directory, 'data') };
  const cluster = await startCluster({ stores: 1, gateways: 2, binlogs: 1 });
  t.after(() => cluster.stop('SIGKILL'));
  let server = await startServer(options);
  t.after(() => server.stop().then(() => rm(directory, { recursive: true })));
  const [first, second] = cluster.gateways.map(({ port }) => port) as [number, number];
  await untilAcceptsSource(first);
  const pair = await ReplicaPair.open(first, server.sqlPort);
  await pair.follow();
  const packed = Buffer.from(Float32Array.of(1).buffer);
  const assertFormats = async (port: number, name: string): Promise<void> => {
    const [rows] = await withConnection(port, (client) => client.query(`SELECT e, f FROM ${name}`));
    assert.deepEqual(rows, [{ e: packed, f: '[1]' }], name);
  };
  const writer = await connect(t, first);
  await writer.run('CREATE TABLE v (id INT PRIMARY KEY, e VECTOR(1), f VECTOR(1))');
  await writer.client.query("INSERT INTO v VALUES (1, ?, '[1]')", [packed]);
  await assertFormats(second, 'd.v');
  const backup = `'local://${join(directory, 'backup')}'`;
  await writer.run(
    'CREATE TABLE selected SELECT * FROM v',
    `BACKUP DATABASE d TO ${backup}`,
    `RESTORE DATABASE d AS restored FROM ${backup}`,
  );
  await assertFormats(second, 'restored.v');
  await pair.catchUp();
  pair.close();
  await server.kill();
  server = await startServer(options);
  for (const name of ['d.v', 'd.selected', 'restored.v']) await assertFormats(server.sqlPort, name);
});

/** Waits until a manifest lists index files, and returns their paths. */
async function savedIndexFiles(directory: string): Promise<string[]> {
  for (;;) {
    const manifest = (await readdir(directory, { recursive: true })).find((path) => path.endsWith('manifest'));
    const saved =
      manifest === undefined
        ? undefined
        : decodeManifest(await readFile(join(directory, manifest)), (name) => join(directory, dirname(manifest), name));
    const paths = saved?.blocks.flatMap(({ vectorIndexes = [] }) => vectorIndexes.map(({ file }) => file.path!)) ?? [];
    if (paths.length > 0) return paths;
    await delay(100);
  }
}

test('a vector index that exceeds its memory survives kill -9 and damage to its files', {
  timeout: 300_000,
}, async (t) => {
  const dataDirectory = await mkdtemp(join(tmpdir(), 'shoal-vectors-'));
  const options = { dataDirectory, environment: { SHOAL_COLUMNAR_MEMORY_MB: '1' } };
  let server = await startServer(options);
  t.after(() => server.stop().then(() => rm(dataDirectory, { recursive: true })));
  let table = await connect(t, server.sqlPort);
  // Vectors without any clusters are the hardest case for the index.
  const random = new SeededRandom(3);
  table.nextVector = () => normalVector(random, DIMENSION);
  const restart = async (whileDown?: () => Promise<void>): Promise<void> => {
    await server.kill();
    await whileDown?.();
    server = await startServer(options);
    table = await connect(t, server.sqlPort);
    await table.untilIndexed();
  };
  await table.write(0, 30_000);
  await table.run(`ALTER TABLE t ADD ${INDEX}`);
  await restart();
  await table.assertRecall('WHERE tenant < 20');
  assert.ok(Number(await table.values('SELECT MEMORY_BYTES FROM information_schema.columnar_copies')) < 2 ** 20);

  const file = (await savedIndexFiles(join(dataDirectory, 'columnar')))[0]!;
  const { size, mtimeMs } = await stat(file);
  await table.run('DELETE FROM t WHERE tenant < 10');
  await restart();
  await table.assertRecall();
  assert.equal((await stat(file)).mtimeMs, mtimeMs, 'the saved index is used again');

  await restart(() => writeFile(file, Buffer.alloc(size)));
  const sql = `SELECT id FROM t ORDER BY ${table.distance()} LIMIT 10`;
  assert.deepEqual(await table.values(sql), await table.exact(sql));
});
