/**
 * Tests statements with bytes that are not UTF-8, from clients with various character sets. The expected results are
 * MySQL's.
 */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { findCharset } from '../../../engine/index.ts';
import { toUtf8 } from '../../../sql/session/state/client-text.ts';
import { parseSqlMode } from '../../../sql/session/variables/sql-mode.ts';
import { type SqlServer, startSqlServer } from './sql-server.ts';

let server: SqlServer;

before(async () => {
  server = await startSqlServer();
  const connection = await server.connect();
  await connection.query('CREATE DATABASE db');
});

after(() => server.close());

/** A connection that sends each character of a statement as one byte, whatever the server takes it for. */
async function clientOf(charset: string): Promise<Connection> {
  const connection = await server.connect({
    database: 'db',
    charset: 'LATIN1_SWEDISH_CI',
    flags: ['-SESSION_TRACK'],
    rowsAsArray: true,
  });
  await connection.query(`SET NAMES ${charset}`);
  return connection;
}

/** The only value, and the warnings, or the error's number. */
async function answer(connection: Connection, sql: string): Promise<readonly unknown[]> {
  const [rows] = await connection.query(sql);
  const [warnings] = await connection.query('SHOW WARNINGS');
  const shown = (warnings as unknown[][]).map(([, errno, message]) => `${errno} ${message}`);
  return [...(Array.isArray(rows) ? (rows as unknown[][]).flat() : []), ...shown];
}

const INVALID = (charset: string, bytes: string): string => `1300 Invalid ${charset} character string: '${bytes}'`;

test('invalid UTF-8 bytes in a literal are kept, with a warning', async () => {
  const client = await clientOf('utf8mb4');
  const ask = (sql: string): Promise<readonly unknown[]> => answer(client, sql);
  assert.deepEqual(await ask("SELECT HEX('a\xffb\xfec')"), ['61FF62FE63', INVALID('utf8mb4', 'FF62FE')]);
  assert.deepEqual(await ask("SELECT HEX(_utf8mb4'\xe9')"), ['E9', INVALID('utf8mb4', 'E9')]);
  assert.deepEqual(await ask("SELECT HEX(_binary'\xe9')"), ['E9']);
  await assert.rejects(ask("SELECT _utf8mb4 x'ff'"), { errno: 1300 });
  await client.query('CREATE TABLE blobs (id BINARY(2) PRIMARY KEY, b BLOB, v VARCHAR(9))');
  assert.deepEqual(await ask("INSERT INTO blobs (id, b) VALUES ('\xff\\'', '\xff\\0\xe9')"), [
    INVALID('utf8mb4', 'FF27'),
    INVALID('utf8mb4', 'FF00E9'),
  ]);
  assert.deepEqual(await ask("SELECT HEX(b) FROM blobs WHERE id = '\xff\\''"), ['FF00E9', INVALID('utf8mb4', 'FF27')]);
  await assert.rejects(ask("INSERT INTO blobs (id, v) VALUES ('1', 'a\xff')"), {
    errno: 1366,
    message: "Incorrect string value: '\\xFF' for column 'v' at row 1",
  });
  await client.query('ALTER TABLE blobs ADD l VARCHAR(9) CHARACTER SET latin1');
  await assert.rejects(ask("INSERT INTO blobs (id, l) VALUES ('2', 'a\xff')"), { errno: 1366 });
  await client.query("SET @kept = '\xff'");
  assert.deepEqual(await ask('SELECT HEX(@kept)'), ['FF']);
});

test('a literal with an introducer keeps its bytes, and other literals use the client character set', async () => {
  const latin1 = await clientOf('latin1');
  assert.deepEqual(await answer(latin1, "SELECT HEX(_binary'\xff\xe9'), HEX('\xe9'), HEX(_utf8mb4 '\xc3\xa9')"), [
    'FFE9',
    'E9',
    'C3A9',
  ]);
  assert.deepEqual(await answer(latin1, "SELECT CHAR_LENGTH(N'\xc3\xa9'), HEX(CONVERT('\xe9' USING utf8mb4))"), [
    1,
    'C3A9',
  ]);
  const binary = await clientOf('binary');
  await binary.query('CREATE TABLE names (l VARCHAR(9) CHARACTER SET latin1)');
  await binary.query("INSERT INTO names VALUES ('\xc3\xa9')");
  // Text comes as bytes to such a client.
  assert.deepEqual((await answer(binary, 'SELECT HEX(l) FROM names')).map(String), ['C3A9']);
});

test('a backslash byte inside a GBK, SJIS or Big5 character is not an escape', async () => {
  for (const [charset, wide] of [
    ['gbk', '\xd5\x5c'],
    ['sjis', '\x95\x5c'],
    ['big5', '\xa5\x5c'],
  ] as const) {
    const client = await clientOf(charset);
    const hex = Buffer.from(wide, 'latin1').toString('hex').toUpperCase();
    assert.deepEqual(
      await answer(client, `SELECT HEX('${wide}'), HEX(_binary'${wide}\\'${wide}'), HEX('\xff') /* _binary'${wide} */`),
      [hex, `${hex}27${hex}`, 'FF'],
      charset,
    );
  }
});

test('a 4-byte character on a utf8mb3 connection keeps its bytes, with a warning', async () => {
  const client = await clientOf('utf8mb3');
  assert.deepEqual(await answer(client, "SELECT HEX('\xf0\x9f\x98\x80')"), ['F09F9880', INVALID('utf8mb3', 'F09F98')]);
});

test('an introducer inside a comment or an identifier has no effect', () => {
  const latin1 = findCharset('latin1');
  assert.ok(latin1 !== undefined);
  const convert = (sql: string): string =>
    toUtf8(Buffer.from(sql, 'latin1'), latin1, parseSqlMode('')).toString('latin1');
  const utf8 = '\xc3\xa9';
  assert.equal(convert("-- _binary'\n'\xe9'"), `-- _binary'\n'${utf8}'`);
  assert.equal(convert("/* _binary' */ '\xe9', _binary'\xe9'"), `/* _binary' */ '${utf8}', _binary'\xe9'`);
  assert.equal(convert("/*!40000 _binary'\xe9' */"), "/*!40000 _binary'\xe9' */");
  assert.equal(convert("`_binary'\xe9`, x_binary'\xe9'"), `\`_binary'${utf8}\`, x_binary'${utf8}'`);
  assert.equal(convert("_binary'\xe9\\'\xe9' '\xe9"), `_binary'\xe9\\'\xe9' '${utf8}`);
});
