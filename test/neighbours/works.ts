/** Long-running statements, each with a size that can grow until it takes long enough on the current machine. */

import { Readable } from 'node:stream';
import type { Connection } from 'mysql2/promise';

export const ROWS = 50_000;
export const HUGE_ROWS = 1_000_000;
/** The rows of `copies`, which limit the size of a statement. */
export const MAX_SIZE = 8192;
const ROWS_PER_INSERT = 1000;
const FILL = 'lorem ipsum dolor sit amet consectetur adipiscing elit sed do eiusmod tempor incididunt ut labore';

export interface Work {
  readonly name: string;
  /** The statement in a size of 1 or more, to which its time is about proportional. Sizes only grow. */
  readonly sql: (size: number) => string;
  /** What it loads. */
  readonly file?: (size: number) => Readable;
  /** Runs until it is killed. */
  readonly isEndless?: boolean;
}

/** Inserts the rows of a batch into a table like `big`, with one statement. */
export async function insertBatch(
  connection: Connection,
  table: string,
  batch: number,
  size = ROWS_PER_INSERT,
): Promise<void> {
  const rows = Array.from({ length: size }, (_, i) => {
    const id = batch * size + i + 1;
    const k = Math.imul(id, 2654435761) >>> 8;
    return [id, k % 5000, `${k} ${FILL}`];
  });
  await connection.query(`INSERT INTO ${table} VALUES ?`, [rows]);
}

/**
 * Creates `big`, `copies` (joined to read `big` several times), and `huge`, which takes seconds to update on any
 * machine.
 */
export async function makeTables(connection: Connection, hugeRows: number): Promise<void> {
  await connection.query(`SET GLOBAL local_infile = 1; CREATE DATABASE neighbour; USE neighbour;
    CREATE TABLE point (id INT PRIMARY KEY, v INT); INSERT INTO point VALUES (7, 1);
    CREATE TABLE changed (id INT PRIMARY KEY, v INT); INSERT INTO changed VALUES (7, 1);
    CREATE TABLE copies (id INT PRIMARY KEY); INSERT INTO copies VALUES (1);
    CREATE TABLE big (id INT PRIMARY KEY, k INT NOT NULL, c VARCHAR(120) NOT NULL, KEY (k))`);
  for (let n = 1; n < MAX_SIZE; n *= 2) await connection.query(`INSERT INTO copies SELECT id + ${n} FROM copies`);
  for (let batch = 0; batch < ROWS / ROWS_PER_INSERT; batch++) await insertBatch(connection, 'big', batch);
  await connection.query(`CREATE TABLE huge LIKE big;
    INSERT INTO huge SELECT b.id + ${ROWS} * (copies.id - 1), b.k, b.c FROM big b JOIN copies ON copies.id <= ${hugeRows / ROWS}`);
}

/** Returns a join that has `size` times the rows of `big`. */
function times(size: number): string {
  return `big b JOIN copies ON copies.id <= ${size}`;
}

function* lines(count: number): Generator<Buffer> {
  for (let first = 0; first < count; first += ROWS_PER_INSERT) {
    yield Buffer.from(Array.from({ length: ROWS_PER_INSERT }, (_, i) => `${first + i}\t${i}\t${FILL}\n`).join(''));
  }
}

function newIndexes(size: number): string {
  return Array.from({ length: size }, (_, i) => `ADD INDEX (c(${size + i + 4}))`).join(', ');
}

export const WORKS: readonly Work[] = [
  { name: 'count', sql: (size) => `SELECT COUNT(*) FROM ${times(size)} WHERE b.c <> '' AND b.k + copies.id > 0` },
  { name: 'group', sql: (size) => `SELECT b.k, COUNT(*), MAX(b.c) FROM ${times(size)} GROUP BY b.k` },
  { name: 'order', sql: (size) => `SELECT b.* FROM ${times(size)} ORDER BY b.c, copies.id LIMIT 10` },
  { name: 'dump', sql: (size) => `SELECT b.* FROM ${times(size)}` },
  {
    name: 'insert-select',
    sql: (size) => `CREATE TABLE copy${size} (id INT, k INT, KEY (k)) SELECT b.id, b.k FROM ${times(size)}`,
  },
  {
    name: 'load',
    sql: (size) => `CREATE TABLE load${size} LIKE big; LOAD DATA LOCAL INFILE 'rows' INTO TABLE load${size}`,
    file: (size) => Readable.from(lines(size * ROWS)),
  },
  { name: 'update', sql: (size) => `UPDATE huge SET k = k + 1 WHERE id <= ${size * ROWS}` },
  { name: 'add-index', sql: (size) => `ALTER TABLE huge ${newIndexes(size)}` },
  { name: 'delete', sql: (size) => `DELETE FROM huge LIMIT ${size * ROWS}` },
  {
    name: 'pattern',
    sql: () => `SET GLOBAL regexp_time_limit = 0; SELECT CONCAT(REPEAT('a', 60), '!') REGEXP '^(a+)+$'`,
    isEndless: true,
  },
  { name: 'benchmark', sql: () => "SELECT BENCHMARK(1000000000000, SHA2('a', 256))", isEndless: true },
  {
    name: 'cross-join',
    sql: () => 'SELECT COUNT(*) FROM copies a, copies b, copies c, copies d WHERE a.id + b.id < c.id - d.id',
    isEndless: true,
  },
];
