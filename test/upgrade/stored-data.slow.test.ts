/**
 * Tests opening data stored by earlier versions. Each adjacent folder is the data directory of the version it is named
 * after, which ran `contents.sql` and was killed while a transaction held locks. The current version must show the same
 * contents as a new database built from the same statements.
 */

import assert from 'node:assert/strict';
import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';
import { unpackDirectory } from '../support/packed-directory.ts';
import { type ServerProcess, startServer } from '../support/server-process.ts';

const here = join(import.meta.dirname, '..', '..', '..', 'test', 'upgrade');

async function connect(server: ServerProcess): Promise<Connection> {
  const connection = await createConnection({
    uri: server.url,
    rowsAsArray: true,
    typeCast: (field) => field.buffer()?.toString('latin1') ?? null,
  });
  await connection.query("SET time_zone = '+00:00'");
  return connection;
}

async function rowsOf(connection: Connection, sql: string): Promise<readonly (string | null)[][]> {
  const [rows] = await connection.query<RowDataPacket[]>(sql);
  return rows as unknown as (string | null)[][];
}

/** Everything that users see of the schema `shop`, and of what else `contents.sql` sets. */
async function show(connection: Connection): Promise<Record<string, unknown>> {
  const shown: Record<string, unknown> = {};
  for (const [table] of await rowsOf(connection, 'SHOW TABLES FROM shop')) {
    const rows = await rowsOf(connection, `SELECT * FROM shop.${table}`);
    shown[`${table}`] = rows.map((row) => JSON.stringify(row)).sort();
  }
  for (const sql of [
    `SELECT table_name, column_name, column_type, collation_name, is_nullable, column_default, extra
      FROM information_schema.columns WHERE table_schema = 'shop' ORDER BY table_name, ordinal_position`,
    `SELECT table_name, index_name, column_name, non_unique, sub_part
      FROM information_schema.statistics WHERE table_schema = 'shop' ORDER BY table_name, index_name, seq_in_index`,
    `SELECT constraint_name, table_name, referenced_table_name, update_rule, delete_rule
      FROM information_schema.referential_constraints WHERE constraint_schema = 'shop'`,
    "SELECT code FROM shop.texts FORCE INDEX (by_name) WHERE name = 'strasse'",
    'SELECT COUNT(*) FROM shop.many FORCE INDEX (v) WHERE v = 3',
    "SHOW GRANTS FOR 'reader'@'localhost'",
    'SELECT @@GLOBAL.max_connections',
  ]) {
    shown[sql] = await rowsOf(connection, sql);
  }
  return shown;
}

/** Returns the contents that `contents.sql` produces on the current version. */
async function makeAnew(): Promise<Record<string, unknown>> {
  const server = await startServer();
  const connection = await connect(server);
  const statements = (await readFile(join(here, 'contents.sql'), 'utf8')).split(/;\n/).filter((text) => text.trim());
  for (const statement of statements) await connection.query(statement);
  const shown = await show(connection);
  await connection.end();
  await server.stop();
  return shown;
}

test('the current version reads, changes and keeps the data that earlier versions stored', async () => {
  const expected = await makeAnew();
  const versions = (await readdir(here, { withFileTypes: true })).filter((entry) => entry.isDirectory());
  assert.ok(versions.length > 0);
  for (const { name } of versions) {
    const dataDirectory = await unpackDirectory(join(here, name));
    let server = await startServer({ dataDirectory });
    let connection = await connect(server);
    assert.deepEqual(await show(connection), expected, name);
    await connection.query('USE shop');
    await connection.query('INSERT INTO orders (customer, price, amount) VALUES (20, 2, 2)');
    await connection.query('UPDATE many SET v = 9 WHERE id < 100');
    await connection.query('ALTER TABLE many ADD KEY by_pad (pad)');
    await connection.query('DELETE FROM customers WHERE id = 1');
    const changed = await show(connection);
    connection.destroy();
    await server.kill();
    server = await startServer({ dataDirectory });
    connection = await connect(server);
    assert.deepEqual(await show(connection), changed, name);
    await connection.end();
    await server.stop();
    await rm(dataDirectory, { recursive: true, force: true });
  }
});
