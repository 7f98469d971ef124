/**
 * Tests that an INSERT whose rows are parsed one at a time behaves like one whose rows are all parsed and bound first.
 */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Connection, ResultSetHeader } from 'mysql2/promise';
import { type SqlServer, startSqlServer } from '../session/sql-server.ts';

let server: SqlServer;
let connection: Connection;

before(async () => {
  server = await startSqlServer();
  connection = await server.connect();
  await connection.query('CREATE DATABASE plain');
  await connection.query('USE plain');
});

after(async () => {
  assert.deepEqual(server.internalErrors, []);
  await server.close();
});

/** Too long for the plan cache. */
const PADDING = `/* ${'x'.repeat(70_000)} */`;
const rows = (row: (i: number) => string): string => Array.from({ length: 20 }, (_, i) => `(${row(i + 1)})`).join();

async function outcome(sql: string): Promise<{ told: string; warnings: unknown; table: unknown }> {
  await connection.query('DROP TABLE IF EXISTS t');
  await connection.query(`CREATE TABLE t (id INT PRIMARY KEY AUTO_INCREMENT, d DECIMAL(6,2) NOT NULL DEFAULT 7, s VARCHAR(3),
    b VARBINARY(8), g INT AS (d + 1))`);
  await connection.query('INSERT INTO t (id) VALUES (100)');
  const told = await connection.query<ResultSetHeader>(sql + PADDING).then(
    ([{ affectedRows, insertId, info }]) => `${affectedRows} ${insertId} ${info}`,
    (error: Error) => error.message,
  );
  const [warnings] = await connection.query('SHOW WARNINGS');
  const [table] = await connection.query('SELECT * FROM t ORDER BY id');
  return { told, warnings, table };
}

const CASES: Readonly<Record<string, readonly [beginning: string, rest: string, told: RegExp]>> = {
  'all kinds of literals, followed by expressions': [
    'INSERT INTO t (id, d, s, b)',
    `${rows((i) => `NULL,-${i}.5,'é${i}',0x4${i % 10}`)},(7,1+1,DEFAULT,_binary'z'),(0,1e1,TRUE,x'41')`,
    /^22 101 Records: 22/,
  ],
  'a string that is too long': ['INSERT INTO t (s)', rows((i) => (i === 13 ? "'long'" : "'a'")), /row 13$/],
  'warnings under IGNORE': ['INSERT IGNORE INTO t (d, s)', rows((i) => `NULL,'abc${i}'`), /Warnings: \d\d$/],
  'a duplicate key': ['INSERT INTO t (id)', rows((i) => `${i * 10}`), /^Duplicate entry '100'/],
  'an upsert': [
    'INSERT INTO t (id, d)',
    `${rows((i) => `${i * 10},${i}`)} AS n ON DUPLICATE KEY UPDATE d = n.d`,
    /Duplicates: 1/,
  ],
  'too few values in all rows': ['INSERT INTO t (id, d)', rows(String), /value count at row 1$/],
  'too few values in the last row': [
    'INSERT INTO t (id, d)',
    `${rows((i) => `${i},1`)},(21)`,
    /value count at row 21$/,
  ],
  'a generated column': ['INSERT INTO t (g)', rows(String), /generated column 'g'/],
};

for (const [name, [beginning, rest, told]] of Object.entries(CASES)) {
  test(`the INSERT fast path for literals acts like the general path: ${name}`, async () => {
    const oneByOne = await outcome(`${beginning} VALUES ${rest}`);
    assert.match(oneByOne.told, told);
    assert.deepEqual(oneByOne, await outcome(`${beginning} VALUES /* the grammar reads on */ ${rest}`));
  });
}

test('a literal that is invalid in its character set raises one warning', async () => {
  await connection.query('SET NAMES utf8mb3');
  const rest = rows((i) => (i === 1 ? "'😀'" : "'a'"));
  const oneByOne = await outcome(`INSERT INTO t (b) VALUES ${rest}`);
  assert.match(oneByOne.told, /Warnings: 1$/);
  assert.deepEqual(oneByOne, await outcome(`INSERT INTO t (b) VALUES /* */ ${rest}`));
});

test('the INSERT fast path stores integers and ASCII strings like the general path, in every column type', async () => {
  const types = [
    ...['TINYINT', 'BIGINT UNSIGNED', 'DECIMAL(5,1)', 'FLOAT', 'BIT(9)', 'YEAR', 'DATE', 'DATETIME(1)', 'TIME'],
    ...['CHAR(3)', 'TEXT CHARSET utf16', 'BINARY(3)', "ENUM('1','a')", "SET('0','a')"],
  ];
  const values = [
    '0',
    '1',
    '0070',
    '20200102',
    '999999999999999',
    "''",
    "'0'",
    "'1'",
    "'a  '",
    "'2020-01-02 3:4:5.67'",
  ];
  const all = values.map((value) => `(${types.map(() => value)})`).join();
  const stored = async (rest: string): Promise<unknown> => {
    await connection.query('DROP TABLE IF EXISTS t');
    await connection.query(`CREATE TABLE t (${types.map((type, i) => `c${i} ${type}`)})`);
    await connection.query(`INSERT IGNORE INTO t VALUES ${rest} ${PADDING}`);
    const [warnings] = await connection.query('SHOW WARNINGS');
    const [table] = await connection.query({ sql: 'SELECT * FROM t', typeCast: false });
    return { warnings, table };
  };
  for (const names of ['latin1', 'binary', 'utf8mb4']) {
    await connection.query(`SET character_set_connection = ${names}`);
    assert.deepEqual(await stored(all), await stored(`/* */ ${all}`), names);
  }
});
