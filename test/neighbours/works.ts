/** Statements that take long, each in a size that can grow until it takes long enough on the machine at hand. */

import type { Connection } from 'mysql2/promise';

export const ROWS = 50_000;
const ROWS_PER_INSERT = 1000;
const FILL = 'lorem ipsum dolor sit amet consectetur adipiscing elit sed do eiusmod tempor incididunt ut labore';

export interface Work {
  readonly name: string;
  /** The statement in its first, second, third … size. */
  readonly sql: (size: number) => string;
  /** Runs until it is killed. */
  readonly isEndless?: boolean;
}

/** `big`; `copies`, with which it is read several times; `huge`, whose change takes seconds on any machine. */
export async function makeTables(connection: Connection): Promise<void> {
  await connection.query(`CREATE DATABASE neighbour; USE neighbour;
    CREATE TABLE point (id INT PRIMARY KEY, v INT); INSERT INTO point VALUES (7, 1);
    CREATE TABLE changed (id INT PRIMARY KEY, v INT); INSERT INTO changed VALUES (7, 1);
    CREATE TABLE copies (id INT PRIMARY KEY); INSERT INTO copies VALUES (1);
    CREATE TABLE big (id INT PRIMARY KEY, k INT NOT NULL, c VARCHAR(120) NOT NULL, KEY (k))`);
  for (let n = 1; n < 1024; n *= 2) await connection.query(`INSERT INTO copies SELECT id + ${n} FROM copies`);
  for (let first = 1; first <= ROWS; first += ROWS_PER_INSERT) {
    const rows = Array.from({ length: ROWS_PER_INSERT }, (_, i) => {
      const k = Math.imul(first + i, 2654435761) >>> 8;
      return [first + i, k % 5000, `${k} ${FILL}`];
    });
    await connection.query('INSERT INTO big VALUES ?', [rows]);
  }
  await connection.query(`CREATE TABLE huge LIKE big;
    INSERT INTO huge SELECT b.id + ${ROWS} * (copies.id - 1), b.k, b.c FROM big b JOIN copies ON copies.id <= 8`);
}

/** So many times the rows of `big`. */
function times(size: number): string {
  return `big b JOIN copies ON copies.id <= ${4 ** size}`;
}

export const WORKS: readonly Work[] = [
  { name: 'count', sql: (size) => `SELECT COUNT(*) FROM ${times(size)} WHERE b.c <> ''` },
  { name: 'group', sql: (size) => `SELECT b.k, COUNT(*), MAX(b.c) FROM ${times(size)} GROUP BY b.k` },
  { name: 'order', sql: (size) => `SELECT b.* FROM ${times(size)} ORDER BY b.c, copies.id LIMIT 10` },
  { name: 'dump', sql: (size) => `SELECT b.* FROM ${times(size)}` },
  { name: 'update', sql: (size) => `UPDATE big SET k = k + 1 WHERE id <= ${Math.min(ROWS, 12_500 * 4 ** size)}` },
  {
    name: 'insert-select',
    sql: (size) => `CREATE TABLE copy${size} (id INT, k INT, KEY (k)) SELECT b.id, b.k FROM ${times(size)}`,
  },
  { name: 'delete', sql: () => 'DELETE FROM big' },
  { name: 'benchmark', sql: () => "SELECT BENCHMARK(1000000000000, SHA2('a', 256))", isEndless: true },
  {
    name: 'cross-join',
    sql: () => 'SELECT COUNT(*) FROM copies a, copies b, copies c, copies d WHERE a.id + b.id < c.id - d.id',
    isEndless: true,
  },
];
