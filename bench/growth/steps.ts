/** The workload that `main.ts` times: it loads, reads and modifies one table with 200-byte rows. */

import type { Connection } from 'mysql2/promise';

const ROWS_PER_INSERT = 1000;
const CREATE = `
CREATE TABLE growth (id INT PRIMARY KEY, k INT NOT NULL, shop INT NOT NULL, name VARCHAR(40) NOT NULL,
  note VARCHAR(200) NOT NULL, KEY (k))`;

export interface Step {
  readonly name: string;
  run(connection: Connection, rows: number): Promise<unknown>;
}

/** A deterministic hash, so that both servers get the same rows in a scattered order. */
function scattered(id: number, below: number): number {
  return (Math.imul(id, 0x9e3779b1) >>> 0) % below;
}

const NOTE = 'lorem ipsum dolor sit amet consetetur sadipscing elitr sed diam nonumy eirmod tempor invidunt ut labore ';

function rowText(id: number, rows: number): string {
  const at = scattered(id, 40);
  const note = `${NOTE.slice(at)}${NOTE.slice(0, at)}${NOTE.slice(at, at + 40)}`;
  return `(${id},${scattered(id, rows)},${scattered(id, 500)},'customer ${scattered(id, 1e9)}','${note}')`;
}

/** Loads the table in INSERTs of 1,000 rows. Each is built while the server executes the previous one. */
async function load(connection: Connection, rows: number): Promise<void> {
  await connection.query('DROP TABLE IF EXISTS growth');
  await connection.query(CREATE);
  let sent: Promise<unknown> = Promise.resolve();
  for (let first = 1; first <= rows; first += ROWS_PER_INSERT) {
    const count = Math.min(ROWS_PER_INSERT, rows - first + 1);
    const values = Array.from({ length: count }, (_, i) => rowText(first + i, rows)).join(',');
    await sent;
    sent = connection.query(`INSERT INTO growth VALUES ${values}`);
  }
  await sent;
}

function statement(name: string, sql: string): Step {
  return { name, run: (connection) => connection.query(sql) };
}

export const STEPS: readonly Step[] = [
  { name: 'load', run: load },
  statement('count', 'SELECT COUNT(*) FROM growth'),
  statement('count where', 'SELECT COUNT(*) FROM growth WHERE shop < 250'),
  statement('group', 'SELECT shop, COUNT(*), SUM(k) FROM growth GROUP BY shop'),
  statement('order', 'SELECT * FROM growth ORDER BY name LIMIT 10'),
  statement('update', 'UPDATE growth SET k = k + 1 WHERE id % 10 = 3'),
  statement('delete', 'DELETE FROM growth WHERE id % 10 = 7'),
  statement('add index', 'ALTER TABLE growth ADD INDEX shops (shop)'),
];
