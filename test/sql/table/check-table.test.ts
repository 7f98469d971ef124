/** CHECK TABLE, CHECKSUM TABLE and their ADMIN forms read what is stored. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import type { Key } from '../../../base/index.ts';
import { indexRange } from '../../../engine/index.ts';
import { rowsOf, type SqlServer, startSqlServer } from '../session/sql-server.ts';
import { CHECKSUMS } from './mysql-checksums.ts';

let server: SqlServer;
let connection: Connection;

before(async () => {
  server = await startSqlServer();
  connection = await server.connect();
  await connection.query('CREATE DATABASE d');
  await connection.query('USE d');
});

after(() => server.close());

/** Takes the first entry of an index away, or puts one there that no row asks for. */
async function damage(table: string, index: string, kind: 'missing' | 'extra'): Promise<void> {
  const { storage } = server.sql.context;
  const info = server.sql.catalog.snapshot().table('d', table);
  const id = info?.indexes.find(({ name }) => name === index)?.id;
  assert.ok(info !== undefined && id !== undefined);
  const scanner = storage.snapshot(await storage.currentTs()).scan(indexRange(info.id, id), { limit: 1 });
  const [entry] = await scanner.next(1);
  scanner.close();
  assert.ok(entry !== undefined);
  const transaction = storage.begin(await storage.currentTs(), { mode: 'optimistic', maxMemoryBytes: 1 << 20 });
  const { key, value } = entry;
  if (kind === 'missing') transaction.delete(key);
  else transaction.put((key.slice(0, -1) + String.fromCharCode(key.charCodeAt(key.length - 1) ^ 64)) as Key, value);
  await transaction.commit();
}

test('CHECK TABLE accepts a consistent table, and reports an inconsistent index', async () => {
  await connection.query(
    'CREATE TABLE t (id INT PRIMARY KEY, a VARCHAR(20), b DECIMAL(10,2), UNIQUE KEY ua (a), KEY kb (b, a))',
  );
  const values = Array.from({ length: 1000 }, (_, i) => `(${i}, ${i % 7 === 0 ? 'NULL' : `'a${i}'`}, ${i / 4})`);
  await connection.query(`INSERT INTO t VALUES ${values.join(', ')}`);
  assert.deepEqual(await rowsOf(connection, 'CHECK TABLE t'), [
    { Table: 'd.t', Op: 'check', Msg_type: 'status', Msg_text: 'OK' },
  ]);
  await connection.query('ADMIN CHECK TABLE t');
  await damage('t', 'kb', 'missing');
  assert.deepEqual(
    (await rowsOf(connection, 'CHECK TABLE t')).map((row) => [row['Msg_type'], row['Msg_text']]),
    [
      ['Warning', "Index 'kb' contains 999 entries, should be 1000."],
      ['error', 'Corrupt'],
    ],
  );
  await assert.rejects(connection.query('ADMIN CHECK TABLE t'), {
    errno: 8223,
    message:
      /^data inconsistency in table: t, index: kb, handle: 0, index-values:"" != record-values:"handle: 0, values: \[0\.00 null\]"$/,
  });
  await damage('t', 'kb', 'extra');
  assert.match(String((await rowsOf(connection, 'CHECK TABLE t'))[0]?.['Msg_text']), /^Index 'kb' has wrong entries: /);
});

test('CHECKSUM TABLE returns the same values as MySQL for all types', async () => {
  for (const [i, [definition, rows, checksum]] of CHECKSUMS.entries()) {
    await connection.query(`CREATE TABLE sum${i} ${definition}`);
    await connection.query(`INSERT INTO sum${i} ${rows}`);
    const [answer] = await rowsOf(connection, `CHECKSUM TABLE sum${i}`);
    assert.equal(answer?.['Checksum'], checksum, definition);
  }
});

test('CHECKSUM TABLE covers the rows as the transaction sees them', async () => {
  await connection.query('CREATE TABLE c (id INT PRIMARY KEY, v VARCHAR(10))');
  const checksum = async (): Promise<unknown> => (await rowsOf(connection, 'CHECKSUM TABLE c'))[0]?.['Checksum'];
  assert.equal(await checksum(), 0);
  await connection.query("INSERT INTO c VALUES (2, 'b'), (1, 'a')");
  const before = await checksum();
  await connection.query('BEGIN');
  await connection.query('DELETE FROM c WHERE id = 1');
  assert.notEqual(await checksum(), before);
  await connection.query('ROLLBACK');
  assert.equal(await checksum(), before);
  assert.deepEqual(await rowsOf(connection, 'CHECKSUM TABLE c, nowhere'), [
    { Table: 'd.c', Checksum: before },
    { Table: 'd.nowhere', Checksum: null },
  ]);
  assert.match(String((await rowsOf(connection, 'SHOW WARNINGS'))[0]?.['Message']), /Table 'd.nowhere' doesn't exist/);
  const [row] = await rowsOf(connection, 'ADMIN CHECKSUM TABLE c');
  assert.deepEqual([row?.['Db_name'], row?.['Table_name'], Number(row?.['Total_kvs'])], ['d', 'c', 2]);
});
