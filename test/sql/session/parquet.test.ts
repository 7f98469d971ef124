/** Parquet files out and in. Those of others were made by `parquet/make-files.py`. */

import assert from 'node:assert/strict';
import { copyFile, mkdtemp, readFile, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, sep } from 'node:path';
import { Readable } from 'node:stream';
import { after, before, test } from 'node:test';
import { parquetMetadata } from 'hyparquet';
import type { Connection, ResultSetHeader } from 'mysql2/promise';
import { realEnv, realOutsideFiles, TemporaryFiles } from '../../../base/index.ts';
import { type SqlServer, startSqlServer } from './sql-server.ts';

const FILES = join(import.meta.dirname, '..', '..', '..', '..', 'test', 'sql', 'session', 'parquet');

let folder: string;
let server: SqlServer;
let connection: Connection;

before(async () => {
  folder = await realpath(await mkdtemp(join(tmpdir(), 'shoal-parquet-')));
  server = await startSqlServer(undefined, {
    variables: { secure_file_priv: `${folder}${sep}` },
    outsideFiles: realOutsideFiles,
    temporaryFiles: new TemporaryFiles(realEnv.disk, { directory: join(folder, 'tmp'), quotaBytes: 2 ** 30 }),
  });
  connection = await server.connect({
    rowsAsArray: true,
    multipleStatements: true,
    flags: ['+LOCAL_FILES'],
    dateStrings: true,
    supportBigNumbers: true,
  });
  await connection.query("CREATE DATABASE d; USE d; SET time_zone = '+00:00'; SET GLOBAL local_infile = 1");
  for (const name of ['pandas', 'spark', 'zstd', 'nested', 'typed']) {
    await copyFile(join(FILES, `${name}.parquet`), join(folder, `${name}.parquet`));
  }
});

after(async () => {
  await server.close();
  await rm(folder, { recursive: true });
});

async function rowsOf(sql: string): Promise<unknown[][]> {
  return (await connection.query(sql))[0] as unknown[][];
}

const pathOf = (name: string): string => join(folder, name);

test('all types go out and come back the same', async () => {
  await connection.query(`
    CREATE TABLE one (id INT PRIMARY KEY, ti TINYINT UNSIGNED, bu BIGINT UNSIGNED, iu INT UNSIGNED, f FLOAT, r DOUBLE,
      small DECIMAL(8,2), middle DECIMAL(18,4), large DECIMAL(38,10), huge DECIMAL(65,30), b BIT(9), y YEAR, s VARCHAR(20),
      latin VARCHAR(9) CHARACTER SET latin1, raw VARBINARY(9), e ENUM('x','y'), st SET('p','q'), j JSON, da DATE, dt DATETIME(6),
      ts TIMESTAMP(3) NULL, t TIME(2));
    INSERT INTO one VALUES
      (1, 255, 18446744073709551615, 4294967295, 0.1, -1.5e300, -123456.78, 12345678901234.5678, -1234567890123456789012345678.0123456789,
        12345678901234567890123456789012345.123456789012345678901234567890, 511, 2024, 'größer 日本', 'é', x'00ff0a', 'y', 'p,q', '{"a": [1, 2.5, null]}',
        '9999-12-31', '1000-01-01 00:00:00.000001', '2024-07-01 12:00:00.123', '-838:59:59'),
      (2, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
      (3, 0, 0, 0, 0, -0.0, 0, 0, 0.0000000001, -1e-30, 0, 1901, '', '', '', 'x', '', '"text"', '2024-02-29', '2024-02-29 23:59:59.999999',
        '1970-01-01 00:00:01', '00:00:00.25')`);
  await connection.query("SET time_zone = '+05:30'");
  const [{ affectedRows }] = await connection.query<ResultSetHeader>(
    `SELECT * FROM one INTO OUTFILE '${pathOf('one.parquet')}' FORMAT PARQUET`,
  );
  assert.equal(affectedRows, 3);
  await connection.query("SET time_zone = '+00:00'; CREATE TABLE other LIKE one");
  await connection.query(`IMPORT INTO other FROM '${pathOf('one.parquet')}' FORMAT 'parquet'`);
  assert.deepEqual(await rowsOf('SELECT * FROM other ORDER BY id'), await rowsOf('SELECT * FROM one ORDER BY id'));
  assert.equal((await readFile(pathOf('one.parquet'))).toString('latin1', 0, 4), 'PAR1');
});

test('large results come in several row groups', async () => {
  await connection.query(
    'CREATE TABLE digit (d INT); INSERT INTO digit VALUES (0), (1), (2), (3), (4), (5), (6), (7), (8), (9)',
  );
  await connection.query(`SELECT a.d + 10 * b.d + 100 * c.d + 1000 * e.d + 10000 * f.d AS id, CONCAT('text ', e.d) AS note
    FROM digit a, digit b, digit c, digit e, digit f WHERE f.d < 4 INTO OUTFILE '${pathOf('many.parquet')}' FORMAT PARQUET`);
  await connection.query('CREATE TABLE many (note VARCHAR(20), id INT, more INT DEFAULT 7)');
  await connection.query(`LOAD DATA INFILE '${pathOf('many.parquet')}' FORMAT PARQUET INTO TABLE many`);
  assert.deepEqual(await rowsOf('SELECT COUNT(*), SUM(id), MAX(note), SUM(more) FROM many'), [
    [40000, '799980000', 'text 9', '280000'],
  ]);
});

test('a result without rows is a file without rows', async () => {
  await connection.query(`SELECT 1 AS a LIMIT 0 INTO OUTFILE '${pathOf('none.parquet')}' FORMAT 'parquet'`);
  await connection.query('CREATE TABLE none (a INT)');
  await connection.query(`IMPORT INTO none FROM '${pathOf('none.parquet')}' FORMAT 'parquet'`);
  assert.deepEqual(await rowsOf('SELECT COUNT(*) FROM none'), [[0]]);
});

test('files of pandas: fields find their columns by name, an index without one is left out', async () => {
  await connection.query(`CREATE TABLE pandas (kind CHAR(1), at DATETIME(6), id INT, seen TIMESTAMP NULL, name VARCHAR(9), price DECIMAL(5,2),
    isnew BOOL)`);
  await connection.query(`IMPORT INTO pandas FROM '${pathOf('pandas.parquet')}' FORMAT 'parquet'`);
  assert.deepEqual(await rowsOf('SELECT id, name, price, at, seen, kind, isnew FROM pandas ORDER BY id'), [
    [1, 'tea', '1.50', '2024-01-02 03:04:05.678901', '2024-07-01 12:00:00', 'a', 1],
    [2, null, null, null, '2024-01-01 00:00:00', 'b', null],
    [3, 'größer', '-0.25', '1969-12-31 23:59:59.000000', null, 'a', 0],
  ]);
});

test('files of Spark, with their old timestamps, sent by the client', async () => {
  await connection.query('CREATE TABLE spark (id INT, name VARCHAR(9), at DATETIME, amount DECIMAL(38,4))');
  const bytes = await readFile(pathOf('spark.parquet'));
  await connection.query({
    sql: "LOAD DATA LOCAL INFILE 'spark.parquet' FORMAT PARQUET INTO TABLE spark",
    infileStreamFactory: () => Readable.from([bytes.subarray(0, 100), bytes.subarray(100)]),
  });
  assert.deepEqual(await rowsOf('SELECT * FROM spark ORDER BY id'), [
    [1, 'tea', '2024-01-02 03:04:05', '12345678901234567890.1234'],
    [2, null, null, '-0.0001'],
    [3, 'größer', '1960-01-01 00:00:00', null],
  ]);
});

test('zstd, pages of the second version, unsigned numbers; fields go where the statement says', async () => {
  await connection.query(`CREATE TABLE zstd (a BIGINT, b BIGINT UNSIGNED, day DATE, clock TIME(6), small INT, note VARCHAR(9), raw BLOB,
    twice BIGINT)`);
  await connection.query(`IMPORT INTO zstd (a, b, day, clock, small, @n, raw) SET note = UPPER(@n), twice = a * 2
    FROM '${pathOf('zstd.parquet')}' FORMAT 'parquet'`);
  assert.deepEqual(
    await rowsOf('SELECT COUNT(*), SUM(a), MAX(b), MIN(b), COUNT(small), SUM(small), SUM(twice) FROM zstd'),
    [[20000, '199990000', '18446744073709551615', '18446744073709531616', 17142, '848529', '399980000']],
  );
  assert.deepEqual(await rowsOf('SELECT day, clock, note, HEX(raw) FROM zstd WHERE a = 19999'), [
    ['1999-12-31', '01:02:03.000004', 'NOTE 49', '1F'],
  ]);
});

test('what cannot be read or written is refused', async () => {
  const importing = (name: string, table = 'none'): Promise<unknown> =>
    connection.query(`IMPORT INTO ${table} FROM '${pathOf(name)}' FORMAT 'parquet'`);
  await assert.rejects(importing('nested.parquet'), { errno: 1235, message: /column tags .* nested values/ });
  await assert.rejects(importing('pandas.parquet'), { errno: 1054, message: /'id'/ });
  await writeFile(pathOf('text'), 'a text\n'.repeat(10));
  await assert.rejects(importing('text'), { errno: 1105, message: /cannot be read as Parquet/ });
  const damaged = await readFile(pathOf('zstd.parquet'));
  damaged.fill(0xff, 100, 4000);
  await writeFile(pathOf('damaged'), damaged);
  await assert.rejects(importing('damaged', 'zstd'));
  await assert.rejects(importing('missing.parquet'), { errno: 13 });
  await assert.rejects(connection.query("IMPORT INTO none FROM '/etc/hostname' FORMAT 'parquet'"), { errno: 1290 });
  const out = (query: string, name = 'new'): Promise<unknown> =>
    connection.query(`${query} INTO OUTFILE '${pathOf(name)}' FORMAT PARQUET`);
  await assert.rejects(out('SELECT 1 AS a, 2 AS A'), { errno: 1060 });
  await assert.rejects(out('SELECT 1', 'text'), { errno: 1086 });
  await assert.rejects(connection.query(`SELECT 1 INTO OUTFILE '${pathOf('x')}' FORMAT ORC`), { errno: 1064 });
  await connection.query('CREATE USER reader; GRANT SELECT, INSERT ON d.* TO reader');
  const reader = await server.connect({ user: 'reader', database: 'd' });
  await assert.rejects(reader.query(`SELECT 1 INTO OUTFILE '${pathOf('y')}' FORMAT PARQUET`), { errno: 1227 });
  await assert.rejects(reader.query(`IMPORT INTO none FROM '${pathOf('none.parquet')}' FORMAT 'parquet'`), {
    errno: 1045,
  });
});

test('IMPORT INTO takes text with commas, too', async () => {
  await writeFile(pathOf('a.csv'), '1,"two, three"\n2,four\n');
  await connection.query('CREATE TABLE csv (a INT, b VARCHAR(20))');
  await connection.query(`IMPORT INTO csv FROM '${pathOf('a.csv')}'`);
  assert.deepEqual(await rowsOf('SELECT * FROM csv ORDER BY a'), [
    [1, 'two, three'],
    [2, 'four'],
  ]);
});

test('values keep their meaning in TIME, BIT, YEAR and BINARY columns', async () => {
  await connection.query(`
    CREATE TABLE typed (seconds TIME, micros TIME(6), nanos TIME(6), bits BIT(9), flag BIT(1), year YEAR, uuid BINARY(16), half FLOAT, note TEXT);
    IMPORT INTO typed FROM '${pathOf('typed.parquet')}' FORMAT 'parquet'`);
  assert.deepEqual(
    await rowsOf(
      'SELECT seconds, micros, nanos, bits + 0, flag + 0, year + 0, CONVERT(uuid USING ascii), half, note FROM typed ORDER BY bits',
    ),
    [
      ['00:02:10', '00:00:00.001500', '00:00:01.000001', 5, 1, 0, '0123456789abcdef', 1.5, 'ab'.repeat(300)],
      ['-02:00:00', '100:00:00.000000', null, 258, 0, 2024, null, -0.25, 'a text that is checked'],
    ],
  );
});

test('a duration stays a count of its units in a numeric column', async () => {
  await connection.query(`
    CREATE TABLE counted (seconds BIGINT);
    LOAD DATA INFILE '${pathOf('typed.parquet')}' FORMAT PARQUET INTO TABLE counted (seconds, @a, @a, @a, @a, @a, @a, @a, @a)`);
  assert.deepEqual(await rowsOf('SELECT seconds FROM counted ORDER BY 1'), [[-7200], [130]]);
});

test('a page with a wrong checksum is refused', async () => {
  const bytes = await readFile(pathOf('typed.parquet'));
  bytes.write('T', bytes.indexOf('text that is checked'));
  await writeFile(pathOf('flipped'), bytes);
  await assert.rejects(connection.query(`IMPORT INTO typed FROM '${pathOf('flipped')}' FORMAT 'parquet'`), {
    message: /the checksum of the page at \d+ of column note is wrong/,
  });
});

test('BIGINT UNSIGNED is marked only by its converted type, which every reader accepts', async () => {
  await connection.query(`SELECT CAST(1 AS UNSIGNED) AS id INTO OUTFILE '${pathOf('unsigned')}' FORMAT PARQUET`);
  const { schema } = parquetMetadata(new Uint8Array(await readFile(pathOf('unsigned'))).buffer);
  assert.deepEqual([schema[1]?.converted_type, schema[1]?.logical_type], ['UINT_64', undefined]);
});
