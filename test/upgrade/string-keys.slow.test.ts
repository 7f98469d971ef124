/** Tests the migration of the keys of Shoal 0.18.0 with real processes. See `string-keys.medium.test.ts` for the fixture. */

import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { version } from '../../base/index.ts';
import { freePorts } from '../support/free-ports.ts';
import { startMySql } from '../support/mysql-server.ts';
import { unpackDirectory } from '../support/packed-directory.ts';
import { startServer } from '../support/server-process.ts';
import { eventually, query } from './followers.ts';
import { checksumsOf, connect, FIXTURES, rowsOf } from './stored-contents.ts';

async function contentsOf(connection: Connection, tables: readonly string[]): Promise<unknown> {
  const contents: unknown[] = [];
  for (const table of tables)
    contents.push((await rowsOf(connection, `SELECT * FROM places.${table}`)).map(String).sort());
  return contents;
}

test('a MySQL replica stays equal through the migration', async (t) => {
  const dataDirectory = await unpackDirectory(join(FIXTURES, 'string-keys', 'data'));
  const [sqlPort = 0] = await freePorts(1);
  const server = await startServer({ dataDirectory, sqlPort });
  t.after(() => server.kill().then(() => rm(dataDirectory, { recursive: true, maxRetries: 5 })));
  // MySQL cannot hold the duplicates in `twins`.
  const replica = await startMySql([
    '--server-id=7',
    '--gtid-mode=ON',
    '--enforce-gtid-consistency',
    '--replicate-ignore-db=twins',
  ]);
  t.after(() => replica.stop());
  await query(
    replica.url,
    `CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT = ${sqlPort}, SOURCE_USER = 'root',
      SOURCE_AUTO_POSITION = 1, SOURCE_CONNECT_RETRY = 1, GET_SOURCE_PUBLIC_KEY = 1`,
  );
  await query(replica.url, 'START REPLICA');

  const connection = await connect(server);
  await connection.query("INSERT IGNORE INTO places.by_unique VALUES (20, 'paris', 0)");
  await connection.query("DELETE FROM places.by_primary WHERE name = 'oslo'");
  await connection.query("UPDATE places.many SET n = -n, name = 'k1' WHERE name = 'k1'");
  const tables = (await rowsOf(connection, 'SHOW TABLES FROM places')).map(String);
  await connection.query("UPDATE places.by_hash SET n = 0 WHERE name = 'paris'");
  await connection.query("DELETE FROM places.parent WHERE name = 'zug'");
  await connection.query("INSERT INTO places.words (id, ja) VALUES (4, 'ばし')");
  await connection.query('FLUSH BINARY LOGS');
  const [file] = (await rowsOf(connection, 'SHOW BINARY LOGS')).at(-1) ?? [];
  const [header] = await rowsOf(connection, `SHOW BINLOG EVENTS IN '${file}' LIMIT 1`);
  assert.ok(String(header).includes(`-Shoal-${version}`));
  const [[executed] = []] = await rowsOf(connection, 'SELECT @@gtid_executed');
  const follower = await connect(replica);
  await eventually(async () => {
    const [status] = await query(replica.url, 'SHOW REPLICA STATUS');
    const done = await rowsOf(follower, `SELECT GTID_SUBSET('${executed}', @@gtid_executed)`);
    assert.deepEqual([String(done), status?.['Last_SQL_Error']], ['1', '']);
  });
  assert.deepEqual(await contentsOf(follower, tables), await contentsOf(connection, tables));
  await Promise.all([follower.end(), connection.end()]);
});

test('a backup of 0.18.0 and its binlog are restored with their duplicates, and migrated', async (t) => {
  const directory = await unpackDirectory(join(FIXTURES, 'string-keys', 'backup'));
  const server = await startServer();
  t.after(() => server.stop().then(() => rm(directory, { recursive: true })));
  const connection = await connect(server);
  const valuesOf = async (sql: string): Promise<string> => String(await rowsOf(connection, sql));
  await connection.query("RESTORE DATABASE * FROM ? RESTORED_TS = 'end'", [`local://${directory}`]);
  await connection.query("RESTORE TABLE places.by_hash AS hashed FROM ? BACKUP_TS = 'newest'", [
    `local://${directory}`,
  ]);
  assert.equal(await valuesOf("SELECT id FROM twins.tags WHERE name = 'rome' ORDER BY id"), '3,4');
  assert.equal(await valuesOf("SELECT COUNT(*) FROM twins.late WHERE name = 'a'"), '2');
  for (const table of ['places.by_primary', 'places.by_global', 'places.hashed']) {
    assert.equal(await valuesOf(`SELECT id FROM ${table} WHERE name = 'paris'`), '1');
    assert.equal(await valuesOf(`CHECK TABLE ${table}`), `${table},check,status,OK`);
    assert.equal(await valuesOf(`SELECT id FROM ${table} WHERE name = 'paris'`), '1');
  }
  await connection.query('BACKUP DATABASE places TO ?', [`local://${directory}`]);
  await connection.query("RESTORE DATABASE places AS again FROM ? BACKUP_TS = 'newest'", [`local://${directory}`]);
  assert.equal(await valuesOf('CHECK TABLE again.hashed'), 'again.hashed,check,status,OK');
  assert.equal(await valuesOf("SELECT id FROM again.by_unique WHERE name = 'paris'"), '1');
  await connection.end();
});

test('a Shoal replica takes the duplicates in a binlog of 0.18.0, and follows their repair', async (t) => {
  const dataDirectory = await unpackDirectory(join(FIXTURES, 'string-keys', 'data'));
  const source = await startServer({ dataDirectory });
  t.after(() => source.kill().then(() => rm(dataDirectory, { recursive: true, maxRetries: 5 })));
  const replica = await startServer();
  t.after(() => replica.stop());
  const [connection, follower] = await Promise.all([connect(source), connect(replica)]);
  await follower.query(
    `CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT = ${source.sqlPort}, SOURCE_USER = 'root',
      SOURCE_AUTO_POSITION = 1, GET_SOURCE_PUBLIC_KEY = 1`,
  );
  await follower.query('START REPLICA');
  const stateOf = async (server: Connection): Promise<unknown> => [
    await checksumsOf(server, 'twins'),
    await rowsOf(
      server,
      "SELECT table_name, index_name, non_unique FROM information_schema.statistics WHERE table_schema = 'twins' ORDER BY 1, 2",
    ),
  ];
  const untilEqual = (): Promise<void> =>
    eventually(async () => {
      const [status] = await query(replica.url, 'SHOW REPLICA STATUS');
      assert.deepEqual([status?.['Last_IO_Error'], status?.['Last_SQL_Error']], ['', '']);
      assert.deepEqual(await stateOf(follower), await stateOf(connection));
    });
  await untilEqual();
  await connection.query('UPDATE twins.codes SET n = n + 10');
  await connection.query('DELETE FROM twins.codes WHERE n = 12');
  await connection.query('DELETE FROM twins.kana WHERE id = 2');
  for (const table of ['codes', 'kana']) await connection.query(`ALTER TABLE twins.${table} FORCE`);
  await untilEqual();
  await Promise.all([follower.end(), connection.end()]);
});
