/** Tests LOAD DATA LOCAL INFILE over the wire. Rows, counts and warnings must match MySQL's for the same file. */

import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { after, before, test } from 'node:test';
import type { Connection, ResultSetHeader } from 'mysql2/promise';
import { type SqlServer, startSqlServer } from './sql-server.ts';

let server: SqlServer;
let connection: Connection;

before(async () => {
  server = await startSqlServer();
  connection = await server.connect({ rowsAsArray: true, dateStrings: true, multipleStatements: true });
  await connection.query('CREATE DATABASE db; USE db; SET GLOBAL local_infile = 1');
});

after(() => server.close());

/** `text`: one character per byte. */
async function load(into: string, text: string): Promise<readonly unknown[]> {
  const [result] = await connection.query({
    sql: `LOAD DATA LOCAL INFILE 'x' ${into}`,
    infileStreamFactory: () => Readable.from([Buffer.from(text, 'latin1')]),
  });
  const [warnings] = await connection.query('SHOW WARNINGS');
  const { info } = result as ResultSetHeader;
  return [info, ...(warnings as unknown[][]).map(([, errno, message]) => `${errno} ${message}`)];
}

async function rows(sql: string): Promise<unknown> {
  return (await connection.query(sql))[0];
}

const counts = (records: number, deleted: number, skipped: number, warnings: number): string =>
  `Records: ${records}  Deleted: ${deleted}  Skipped: ${skipped}  Warnings: ${warnings}`;

test('LOAD DATA LOCAL warns of each invalid or truncated value with its row number', async () => {
  await connection.query(
    'CREATE TABLE n (a INT NOT NULL, b VARCHAR(5) NOT NULL, c DATETIME, d DECIMAL(5,2) DEFAULT 3)',
  );
  assert.deepEqual(await load('INTO TABLE n', 'x\tabcdefgh\t2020-13-01\t9\t9\n\\N\t\\N\n12abc\tcaf\xe9\t\\N\t1e9'), [
    counts(3, 0, 0, 11),
    "1366 Incorrect integer value: 'x' for column 'a' at row 1",
    "1265 Data truncated for column 'b' at row 1",
    "1265 Data truncated for column 'c' at row 1",
    '1262 Row 1 was truncated; it contained more data than there were input columns',
    "1263 Column set to default value; NULL supplied to NOT NULL column 'a' at row 2",
    "1263 Column set to default value; NULL supplied to NOT NULL column 'b' at row 2",
    "1261 Row 2 doesn't contain data for all columns",
    "1261 Row 2 doesn't contain data for all columns",
    "1265 Data truncated for column 'a' at row 3",
    "1366 Incorrect string value: '\\xE9' for column 'b' at row 3",
    "1264 Out of range value for column 'd' at row 3",
  ]);
  assert.deepEqual(await rows('SELECT * FROM n ORDER BY a, b DESC'), [
    [0, 'abcde', '0000-00-00 00:00:00', '9.00'],
    [0, '', null, '0.00'],
    [12, 'caf', null, '999.99'],
  ]);
});

test('LOAD DATA LOCAL skips duplicate keys, or replaces their rows with REPLACE', async () => {
  await connection.query('CREATE TABLE k (id INT PRIMARY KEY, v VARCHAR(9) UNIQUE)');
  assert.deepEqual(await load('INTO TABLE k', '1\ta\n1\tb\n2\ta\n3\tc\n'), [
    counts(4, 0, 2, 2),
    "1062 Duplicate entry '1' for key 'k.PRIMARY'",
    "1062 Duplicate entry 'a' for key 'k.v'",
  ]);
  assert.deepEqual(await load('REPLACE INTO TABLE k', '1\tb\n2\tc\n'), [counts(2, 2, 0, 0)]);
  assert.deepEqual(await rows('SELECT * FROM k ORDER BY id'), [
    [1, 'b'],
    [2, 'c'],
  ]);
  await assert.rejects(load('REPLACE INTO TABLE k', '7\tx\nseven\ty\n'), { errno: 1366 });
  assert.deepEqual(await rows('SELECT COUNT(*) FROM k'), [[2]]);
});

test('LOAD DATA applies user variables and SET to a file of many batches', async () => {
  await connection.query('CREATE TABLE s (a INT, b VARCHAR(20), c INT DEFAULT 7)');
  const many = Array.from({ length: 3000 }, (_, i) => `${i},"x,""${i}"\r\n`).join('');
  assert.deepEqual(
    await load(
      "INTO TABLE s FIELDS TERMINATED BY ',' ENCLOSED BY '\"' LINES TERMINATED BY '\\r\\n' IGNORE 1 LINES (@a, b) SET a = @a + 1",
      `a,b\r\n${many}`,
    ),
    [counts(3000, 0, 0, 0)],
  );
  assert.deepEqual(await rows('SELECT COUNT(*), SUM(a), MIN(b), SUM(c), @a FROM s'), [
    [3000, '4501500', 'x,"0', '21000', '2999'],
  ]);
});

test('LOAD DATA decodes the file according to its CHARACTER SET clause', async () => {
  await connection.query('CREATE TABLE c (t VARCHAR(9), b VARBINARY(9))');
  await load('INTO TABLE c CHARACTER SET latin1', 'caf\xe9\tcaf\xe9\n');
  await load('INTO TABLE c CHARACTER SET gbk', '\xd5\x5c\t\xd5\x5c\n');
  await load('INTO TABLE c CHARACTER SET binary', '\xc3\xa9\t\xff\\0\n');
  assert.deepEqual(await rows('SELECT HEX(t), HEX(b) FROM c'), [
    ['636166C3A9', '636166E9'],
    ['E8AAA0', 'D55C'],
    ['C3A9', 'FF00'],
  ]);
  await assert.rejects(load('INTO TABLE c', 'ok\t1\n\xa3 5\t2\n'), {
    errno: 1300,
    message: "Invalid utf8mb4 character string: ''",
  });
  assert.deepEqual(await rows('SELECT COUNT(*) FROM c'), [[3]]);
});

test('a failed LOAD DATA keeps the earlier writes of its transaction', async () => {
  await connection.query('CREATE TABLE x (a INT PRIMARY KEY); BEGIN; INSERT INTO x VALUES (1)');
  const good = Array.from({ length: 2000 }, (_, i) => `${i + 10}\n`).join('');
  await assert.rejects(load('REPLACE INTO TABLE x', `${good}bad\n`), { errno: 1366 });
  await connection.query('COMMIT');
  assert.deepEqual(await rows('SELECT * FROM x'), [[1]]);
});

test('LOAD DATA refuses invalid separators and unknown columns', async () => {
  await connection.query('CREATE TABLE f (a INT, b TEXT)');
  await assert.rejects(load("INTO TABLE f FIELDS ENCLOSED BY 'ab'", ''), { errno: 1083 });
  await assert.rejects(load("INTO TABLE f FIELDS TERMINATED BY ''", ''), { errno: 1084 });
  await assert.rejects(load("INTO TABLE f FIELDS TERMINATED BY '' (a, @x)", ''), { errno: 1409 });
  await assert.rejects(load('INTO TABLE f (nope)', ''), { errno: 1054 });
});

test('LOAD DATA with only variables in its column list fills columns from SET and defaults', async () => {
  await connection.query('CREATE TABLE variables (a INT, b VARCHAR(5), c INT DEFAULT 7)');
  assert.deepEqual(await load('INTO TABLE variables (@x, @y) SET a = @x + 10, b = UPPER(@y)', '1\tx\n2\ty\n'), [
    counts(2, 0, 0, 0),
  ]);
  assert.deepEqual(await rows('SELECT * FROM variables ORDER BY a'), [
    [11, 'X', 7],
    [12, 'Y', 7],
  ]);
});

test('subqueries and stored functions in the SET clause of LOAD DATA run for every row', async () => {
  await connection.query('CREATE TABLE cities (id INT PRIMARY KEY, name VARCHAR(9))');
  await connection.query("INSERT INTO cities VALUES (1, 'Oslo'), (2, 'Lima')");
  await connection.query('CREATE TABLE people (id INT, city INT, twice INT, turn INT)');
  await connection.query('CREATE FUNCTION twice(n INT) RETURNS INT DETERMINISTIC RETURN 2 * n');
  await connection.query('CREATE FUNCTION turn() RETURNS INT NO SQL RETURN @turn := IFNULL(@turn, 0) + 1');
  await load(
    'INTO TABLE people (@id, @city) SET id = @id, city = (SELECT id FROM cities WHERE name = @city), twice = twice(@id)',
    '1\tLima\n2\tOslo\n3\tRome\n',
  );
  await load('INTO TABLE people (id) SET turn = turn()', '4\n5\n');
  assert.deepEqual(await rows('SELECT * FROM people ORDER BY id'), [
    [1, 2, 2, null],
    [2, 1, 4, null],
    [3, null, 6, null],
    [4, null, null, 1],
    [5, null, null, 2],
  ]);
});
