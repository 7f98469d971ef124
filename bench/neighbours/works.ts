/**
 * The heavy workloads of the noisy neighbour benchmark. Each runs alone on a table of `rows` rows of about 200 bytes.
 */

import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { Connection as CallbackConnection } from 'mysql2';
import type { Connection } from 'mysql2/promise';

export interface Work {
  readonly name: string;
  run(connection: Connection, rows: number): Promise<unknown>;
  /** Cleanup outside the server, which is not measured. */
  cleanUp?(): Promise<void>;
}

/** The number of rows that UPDATE and DELETE change, and that INSERT and LOAD DATA add. */
const CHANGED_ROWS = 100_000;
const LINES_PER_PIECE = 500;
const ROWS_PER_INSERT = 1000;
const COPIES = 10;
const BACKUP_TARGET = join(tmpdir(), `shoal-neighbours-${process.pid}`);

const COLUMNS = '(id INT PRIMARY KEY, k INT NOT NULL, c CHAR(120) NOT NULL, pad CHAR(60) NOT NULL, KEY (k))';
const FILL =
  'lorem ipsum dolor sit amet consectetur adipiscing elit sed do eiusmod tempor incididunt ut labore et magna';

/** `k` repeats every thousand rows or so, in no order. */
function valuesOf(id: number): readonly [number, number, string, string] {
  const k = Math.imul(id, 2654435761) >>> 8;
  return [id, k % 100_000, `${k}-${FILL}`, `${id}-${FILL.slice(0, 45)}`];
}

function* pieces(first: number, count: number): Generator<Buffer> {
  for (let at = 0; at < count; at += LINES_PER_PIECE) {
    const lines = Math.min(LINES_PER_PIECE, count - at);
    const text = Array.from({ length: lines }, (_, i) => `${valuesOf(first + at + i).join('\t')}\n`);
    yield Buffer.from(text.join(''));
  }
}

function load(connection: Connection, table: string, first: number, count: number): Promise<unknown> {
  return connection.query({
    sql: `LOAD DATA LOCAL INFILE 'rows' INTO TABLE ${table}`,
    infileStreamFactory: () => Readable.from(pieces(first, count)),
  });
}

/** Creates the probe's tables and the large table. */
export async function prepare(connection: Connection, rows: number): Promise<void> {
  await connection.query('SET GLOBAL local_infile = 1; DROP DATABASE IF EXISTS neighbour; CREATE DATABASE neighbour');
  await connection.query(`USE neighbour; CREATE TABLE point (id INT PRIMARY KEY, v INT);
    CREATE TABLE changed (id INT PRIMARY KEY, v INT); INSERT INTO point VALUES (7, 1); INSERT INTO changed VALUES (7, 1);
    CREATE TABLE big ${COLUMNS}; CREATE TABLE small ${COLUMNS}; CREATE TABLE loaded ${COLUMNS}`);
  await load(connection, 'big', 1, rows);
}

async function insertMany(connection: Connection): Promise<void> {
  for (let at = 0; at < CHANGED_ROWS; at += ROWS_PER_INSERT) {
    const rows = Array.from({ length: ROWS_PER_INSERT }, (_, i) => valuesOf(at + i + 1));
    await connection.query('INSERT INTO small VALUES ?', [rows]);
  }
}

/** Reads all rows as mysqldump does, without keeping them. */
async function dump(connection: Connection): Promise<void> {
  await connection.query('START TRANSACTION WITH CONSISTENT SNAPSHOT');
  const { connection: callbacks } = connection as unknown as { readonly connection: CallbackConnection };
  const rows = callbacks.query('SELECT * FROM big').stream();
  for await (const _ of rows);
  await connection.query('COMMIT');
}

/** Runs several backups, so that the workload lasts long enough. */
async function backUp(connection: Connection): Promise<void> {
  for (let copy = 0; copy < COPIES; copy++) await connection.query(`BACKUP DATABASE * TO 'local://${BACKUP_TARGET}'`);
}

function sql(name: string, text: string): Work {
  return { name, run: (connection) => connection.query(text) };
}

export const WORKS: readonly Work[] = [
  { name: 'nothing', run: () => new Promise((resolve) => setTimeout(resolve, 3000)) },
  sql('count', 'SELECT COUNT(*) FROM big WHERE pad <> ""'),
  sql('group', 'SELECT k, COUNT(*), MAX(c) FROM big GROUP BY k ORDER BY 2 DESC LIMIT 10'),
  sql('order', 'SELECT * FROM big ORDER BY c, pad LIMIT 10'),
  sql('update', `UPDATE big SET k = k + 1 WHERE id <= ${CHANGED_ROWS}`),
  { name: 'insert', run: insertMany },
  sql('insert-select', `INSERT INTO loaded SELECT * FROM big WHERE id <= ${CHANGED_ROWS}`),
  sql('delete', `DELETE FROM big WHERE id <= ${CHANGED_ROWS}`),
  { name: 'load', run: (connection) => load(connection, 'loaded', CHANGED_ROWS + 1, CHANGED_ROWS) },
  { name: 'dump', run: dump },
  // Works on Shoal only, so it needs `--alone`.
  { name: 'backup', run: backUp, cleanUp: () => rm(BACKUP_TARGET, { recursive: true, force: true }) },
  sql('add-index', 'ALTER TABLE big ADD INDEX (pad)'),
  sql('pattern', "SELECT CONCAT(REPEAT('a', 40), '!') REGEXP '^(a+)+$'"),
  sql('benchmark', "SELECT BENCHMARK(1000000000, SHA2('a', 256))"),
  sql('cross-join', 'SELECT COUNT(*) FROM big a, big b WHERE a.c < b.pad'),
];
