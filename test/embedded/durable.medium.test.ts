/** Tests an embedded database that is persisted in a data directory. */

import { deepEqual, equal, notEqual, ok, rejects } from 'node:assert/strict';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { createConnection, createPool, type RowDataPacket } from 'mysql2/promise';
import { Shoal } from '../../embedded/index.ts';
import { startServer } from '../support/server-process.ts';

test('a data directory keeps its rows when an embedded database and a server open it in turn', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-durable-'));
  const dataDir = join(directory, 'data');
  const db = await Shoal.create({ dataDir, database: 'shop' });
  await db.run('CREATE TABLE item (id INT PRIMARY KEY); INSERT INTO item VALUES (1)');
  await rejects(Shoal.create({ dataDir }), /already in use in this process/);
  await db.close();

  const server = await startServer({ dataDirectory: dataDir });
  const connection = await createConnection(`${server.url}/shop`);
  await connection.query('INSERT INTO item VALUES (2)');
  await connection.end();
  await server.stop();

  await using again = await Shoal.create({ dataDir, database: 'shop' });
  deepEqual((await again.query('SELECT id FROM item')).rows, [{ id: 1 }, { id: 2 }]);
  await again.close();
  await rm(directory, { recursive: true });
});

const idsOf = async (db: Shoal): Promise<unknown[]> =>
  (await db.query<{ id: number }>('SELECT id FROM item ORDER BY id')).rows.map(({ id }) => id);

test('a fork of a durable database is independent, and a reset to a snapshot survives a restart', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'shoal-durable-'));
  const db = await Shoal.create({ dataDir });
  await db.run(
    'CREATE TABLE item (id INT PRIMARY KEY AUTO_INCREMENT, note TEXT); INSERT INTO item (id) VALUES (1), (2)',
  );
  await rejects(db.reset(), /requires a snapshot/);
  const filled = await db.snapshot();
  const fork = await db.fork();
  await fork.query('DELETE FROM item WHERE id = 1');
  await db.query('INSERT INTO item (id) VALUES (3)');
  deepEqual(await idsOf(fork), [2]);
  await fork.close();

  const pool = createPool(db.mysql2);
  await pool.query('DROP TABLE item');
  const reset = db.reset(filled);
  // Queries that arrive during the reset wait for it.
  deepEqual(await idsOf(db), [1, 2]);
  await reset;
  deepEqual((await pool.query('SELECT id FROM item'))[0], [{ id: 1 }, { id: 2 }]);
  await pool.query('INSERT INTO item () VALUES ()');
  await pool.end();
  await db.close();

  await using again = await Shoal.create({ dataDir });
  const ids = await idsOf(again);
  deepEqual(ids.slice(0, 2), [1, 2]);
  equal(ids.length, 3);
  await again.close();
  deepEqual(
    (await readdir(dataDir)).filter((name) => name.startsWith('next')),
    [],
  );
  await rm(dataDir, { recursive: true });
});

test('a snapshot initializes a new data directory, but does not overwrite a used one', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-durable-'));
  const template = await Shoal.create();
  await template.run('CREATE TABLE item (id INT PRIMARY KEY); INSERT INTO item VALUES (7)');
  const options = { dataDir: join(directory, 'data'), from: await template.snapshot() };
  await template.close();
  for (const ids of [[7], [7, 8]]) {
    await using db = await Shoal.create(options);
    deepEqual(await idsOf(db), ids);
    if (ids.length === 1) await db.query('INSERT INTO item VALUES (8)');
    else await db.reset();
    deepEqual(await idsOf(db), ids.length === 1 ? [7, 8] : [7]);
  }
  const server = await startServer({ dataDirectory: options.dataDir });
  const connection = await createConnection(`${server.url}/test`);
  deepEqual((await connection.query('SELECT id FROM item'))[0], [{ id: 7 }]);
  await connection.end();
  await server.stop();
  await rm(directory, { recursive: true });
});

test("a server's binlog continues after embedded use of its directory, and restarts after a reset", async () => {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-durable-'));
  const dataDir = join(directory, 'data');
  /** Starts a server, runs a statement and returns the contents of its binlog. */
  const logAfter = async (statement: string) => {
    const server = await startServer({ dataDirectory: dataDir });
    const connection = await createConnection(server.url);
    await connection.query(statement);
    const [events] = await connection.query<RowDataPacket[]>('SHOW BINLOG EVENTS');
    const [[gtids]] = await connection.query<RowDataPacket[]>('SELECT @@gtid_purged AS purged');
    await connection.end();
    await server.stop();
    return { texts: events.map(({ Info: text }) => String(text)), purged: gtids?.['purged'] };
  };
  await logAfter('CREATE DATABASE shop');
  const db = await Shoal.create({ dataDir, database: 'shop' });
  await db.run('CREATE TABLE item (id INT PRIMARY KEY); INSERT INTO item VALUES (1)');
  await db.close();
  const { texts, purged } = await logAfter('DROP TABLE shop.item');
  const told = ['CREATE DATABASE shop', 'CREATE TABLE item', 'table_id: ', 'DROP TABLE'];
  const places = told.map((text) => texts.findIndex((line) => line.includes(text)));
  ok(
    places.every((place, i) => place > (places[i - 1] ?? 0)),
    texts.join('\n'),
  );
  equal(purged, '');

  const again = await Shoal.create({ dataDir, database: 'shop' });
  await again.run('CREATE TABLE fresh (id INT PRIMARY KEY)');
  const snapshot = await again.snapshot();
  await again.run('CREATE TABLE gone (id INT PRIMARY KEY)');
  await again.reset(snapshot);
  await again.close();
  const anew = await logAfter('DROP TABLE shop.fresh');
  // The changes that the reset undid are in the old binlog, so the new binlog begins after them.
  deepEqual(anew.texts.filter((text) => / TABLE /.test(text)).length, 1, anew.texts.join('\n'));
  notEqual(anew.purged, '');
  await rm(directory, { recursive: true });
});

test('opening a MySQL data directory fails and adds no files to it', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'shoal-durable-'));
  await writeFile(join(dataDir, 'ibdata1'), '');
  await rejects(Shoal.create({ dataDir }), /holds the data of MySQL/);
  deepEqual(await readdir(dataDir), ['ibdata1']);
  await rm(dataDir, { recursive: true });
});
