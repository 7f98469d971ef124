/**
 * `npm run test:ecosystem -- dumps`
 *
 * Dumps and loads a database with many edge cases between MySQL and Shoal, using the MySQL and MariaDB tools with
 * common options, and checks that it is unchanged. Also tests point-in-time recovery and the Sakila sample database. A
 * MySQL replica follows Shoal throughout and is compared with it after each load. Needs Debian's mariadb-client and
 * mydumper, and the network for the first run.
 */

import { createHash } from 'node:crypto';
import { chmodSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Connection } from 'mysql2/promise';
import { startMySql } from '../../support/mysql-server.ts';
import { startServer } from '../../support/server-process.ts';
import { AttachedReplica } from '../replica/attached-replica.ts';
import { connect, FOR_MYSQL, install, run, type Server } from './programs.ts';
import { recover } from './recovery.ts';
import { carrySakila } from './sakila.ts';

const SOURCE = 'dumped';
const COPY = 'copied';
/** The databases that this suite loads into Shoal. */
const REPLICATED = [SOURCE, COPY, 'kept', 'sakila', 'sakila_copy'];

/** Whatever would raise a compatibility warning is refused, and so fails the load. */
const STRICT = { extraArguments: ['--strict-compatibility'] };

const TABLES = `
CREATE TABLE bytes (id BINARY(4) PRIMARY KEY, b LONGBLOB, v VARBINARY(300), t TEXT, n BIT(8), KEY (v(10)));
CREATE TABLE people (id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(50) NOT NULL, l VARCHAR(50) CHARACTER SET latin1,
  born DATE, made TIMESTAMP(3) NULL DEFAULT CURRENT_TIMESTAMP(3), price DECIMAL(10,2), f DOUBLE, j JSON,
  kind ENUM('a','b''c'), s SET('x','y'), UNIQUE KEY u (name)) COMMENT='"quoted" \\\\ é';
CREATE TABLE child (id INT PRIMARY KEY, p INT, CONSTRAINT fk FOREIGN KEY (p) REFERENCES people (id) ON DELETE CASCADE);
CREATE TABLE nobody (a INT) PARTITION BY HASH (a) PARTITIONS 2;
CREATE VIEW named AS SELECT id, name FROM people WHERE id > 1`;

const TEXTS = ['tab\there', 'new\nline', 'quote \' " \\ back', 'é ü ß', '\\N', 'NULL', ''];

async function fill(connection: Connection): Promise<void> {
  await connection.query(`DROP DATABASE IF EXISTS ${SOURCE}; CREATE DATABASE ${SOURCE}; USE ${SOURCE}; ${TABLES}`);
  const everyByte = Buffer.from(Array.from({ length: 256 }, (_, i) => i));
  for (let i = 0; i < 40; i++) {
    const id = Buffer.from([0xff - i, i, 0x5c, 0x27]);
    const long = i % 9 === 0 ? null : Buffer.concat(Array.from({ length: i }, () => everyByte));
    const values = [id, long, everyByte.subarray(i), TEXTS[i % TEXTS.length], Buffer.from([i])];
    await connection.query('INSERT INTO bytes VALUES (?)', [values]);
    const made = i % 5 === 0 ? null : '2021-03-04 05:06:07.089';
    const person = [`n${i} é`, 'café', '2020-02-29', made, i * 1.25, i / 7, '{"a": [1, "ü", null]}', "b'c", 'x,y'];
    await connection.query('INSERT INTO people (name, l, born, made, price, f, j, kind, s) VALUES (?)', [person]);
    await connection.query('INSERT INTO child VALUES (?, ?)', [i, i % 3 === 0 ? null : i]);
  }
}

/** Only Shoal has vectors. One column returns packed floats, and the other text. */
async function fillWithVectors(connection: Connection): Promise<void> {
  await connection.query(`DROP DATABASE IF EXISTS ${SOURCE}; CREATE DATABASE ${SOURCE}; USE ${SOURCE};
    CREATE TABLE vectors (id INT PRIMARY KEY, packed VECTOR(2), written VECTOR, VECTOR INDEX (packed));
    INSERT INTO vectors VALUES (1, NULL, NULL), (2, x'5c270a00ff0d223f', '[0.1,-0,3e38]'), (3, '[2,0]', '[]')`);
}

/** Names, rows and their order; equal databases have equal sums. */
async function sumOf(connection: Connection, database: string): Promise<string> {
  const hash = createHash('sha256');
  await connection.query(`USE ${database}`);
  const [tables] = await connection.query({ sql: 'SHOW TABLES', rowsAsArray: true });
  for (const [table] of tables as [string][]) {
    const [rows] = await connection.query({
      sql: `SELECT * FROM ${table} ORDER BY 1`,
      rowsAsArray: true,
      typeCast: (field) => field.buffer()?.toString('hex') ?? null,
    });
    hash.update(JSON.stringify([table, rows]));
  }
  return hash.digest('hex');
}

interface Way {
  readonly dump: 'mariadb-dump' | 'mysqldump';
  readonly client: 'mariadb' | 'mysql';
  readonly options: readonly string[];
}

const WAYS: readonly Way[] = [
  { dump: 'mariadb-dump', client: 'mariadb', options: [] },
  { dump: 'mariadb-dump', client: 'mysql', options: ['--hex-blob', '--single-transaction', '--routines', '--events'] },
  { dump: 'mariadb-dump', client: 'mariadb', options: ['--default-character-set=latin1'] },
  { dump: 'mysqldump', client: 'mysql', options: [...FOR_MYSQL, '--extended-insert=0'] },
  { dump: 'mysqldump', client: 'mariadb', options: [...FOR_MYSQL, '--single-transaction', '--hex-blob'] },
  { dump: 'mysqldump', client: 'mysql', options: [...FOR_MYSQL, '--default-character-set=latin1'] },
];

async function carry(from: Server, to: Server, { dump, client, options }: Way): Promise<void> {
  const text = run(dump, from, [...options, SOURCE]);
  await to.connection.query(`DROP DATABASE IF EXISTS ${COPY}; CREATE DATABASE ${COPY}`);
  run(client, to, [COPY], text);
}

/** The server writes the rows into files, which another tool loads: as bytes, which is why MySQL takes no JSON that way. */
async function carryInFiles(from: Server, to: Server): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'shoal-dump-'));
  try {
    chmodSync(directory, 0o777);
    await from.connection.query(`ALTER TABLE ${SOURCE}.people DROP COLUMN j`);
    // MySQL 8.0 does not escape BIT values, so no server can read back those that equal a tab or a newline.
    await from.connection.query(`UPDATE ${SOURCE}.bytes SET n = n + 100 WHERE n IN (9, 10)`);
    run('mysqldump', from, [...FOR_MYSQL, `--tab=${directory}`, SOURCE]);
    await to.connection.query(`DROP DATABASE IF EXISTS ${COPY}; CREATE DATABASE ${COPY}; SET GLOBAL local_infile = 1`);
    const files = readdirSync(directory).map((name) => join(directory, name));
    const rows = files.filter((name) => name.endsWith('.txt'));
    const isView = (name: string): boolean => !rows.includes(name.replace(/sql$/, 'txt'));
    const definitions = files.filter((name) => name.endsWith('.sql'));
    definitions.sort((a, b) => Number(isView(a)) - Number(isView(b)));
    const text = definitions.map((name) => `source ${name}\n`).join('');
    run('mariadb', to, [COPY], Buffer.from(`SET foreign_key_checks = 0;\n${text}`));
    rows.sort((a, b) => Number(a.includes('child')) - Number(b.includes('child')));
    run('mariadb-import', to, ['--local', COPY, ...rows]);
  } finally {
    rmSync(directory, { recursive: true });
  }
}

/** Prints `N passed, N failed` and returns the exit code. */
export async function runDumps(): Promise<number> {
  const missing = install('mariadb-dump', 'mariadb-client');
  if (missing !== undefined) {
    console.error(missing);
    return 2;
  }
  const [peer, shoal] = await Promise.all([startMySql(['--log-bin=binlog']), startServer(STRICT)]);
  const replica = await AttachedReplica.start(shoal.sqlPort);
  let passed = 0;
  let failed = 0;
  const attempt = async (name: string, from: Server, to: Server, work: () => Promise<void>): Promise<void> => {
    const compare = async (): Promise<void> => {
      await work();
      const isSame = (await sumOf(from.connection, SOURCE)) === (await sumOf(to.connection, COPY));
      if (!isSame) throw new Error('the copy is another');
    };
    await report(name, from, to, compare);
  };
  const report = async (name: string, from: Server, to: Server, work: () => Promise<void>): Promise<void> => {
    let problem: string | undefined;
    try {
      await work();
      if (to.port === shoal.sqlPort) await replica.verify(...REPLICATED);
    } catch (error) {
      problem = String(error);
    }
    if (problem === undefined) passed++;
    else failed++;
    console.log(`${from.name} to ${to.name}, ${name}: ${problem ?? 'ok'}`);
  };
  try {
    const servers = [await connect('MySQL', peer.port), await connect('Shoal', shoal.sqlPort)] as const;
    for (const [from, to] of [servers, [servers[1], servers[0]]] as const) {
      await fill(from.connection);
      for (const way of WAYS) {
        const name = [way.dump, ...way.options, 'into', way.client].join(' ');
        await attempt(name, from, to, () => carry(from, to, way));
      }
    }
    const [mySql, own] = servers;
    await attempt('--tab and mariadb-import', mySql, own, () => carryInFiles(mySql, own));
    const recoveries = [
      [own, own],
      [own, mySql],
      [mySql, own],
    ] as const;
    for (const [from, to] of recoveries) {
      await report('a dump and the binary log up to a moment', from, to, () => recover(from.port, to.port));
    }
    await carrySakila(own, mySql, report);
    await fillWithVectors(own.connection);
    for (const way of WAYS)
      await attempt(['vectors with', way.dump, ...way.options].join(' '), own, own, () => carry(own, own, way));
    for (const { connection } of servers) connection.destroy();
  } finally {
    await Promise.all([peer.stop(), replica.stop(), shoal.stop()]);
  }
  console.log(`${passed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}
