/**
 * Loads the test tables: `t` with 40,000 rows of 700 bytes, and `wide` with 40 rows of 2 MB. Both exceed a statement's
 * memory limit.
 */

import { createConnection } from 'mysql2/promise';
import type { ServerProcess } from '../support/server-process.ts';

export const ROWS = 40_000;
const ROWS_PER_INSERT = 2000;
export const WIDE_ROWS = 40;

export async function loadTables({ url }: ServerProcess): Promise<void> {
  const connection = await createConnection({ uri: url });
  await connection.query('CREATE DATABASE hostile');
  await connection.query('USE hostile');
  await connection.query(
    'CREATE TABLE t (id INT PRIMARY KEY, k INT NOT NULL, c VARCHAR(600) NOT NULL, pad CHAR(60) NOT NULL)',
  );
  for (let first = 0; first < ROWS; first += ROWS_PER_INSERT) {
    const rows = Array.from({ length: ROWS_PER_INSERT }, (_, i) => rowOf(first + i));
    await connection.query('INSERT INTO t VALUES ?', [rows]);
  }
  await connection.query('CREATE TABLE wide (id INT PRIMARY KEY, data LONGBLOB NOT NULL)');
  for (let id = 0; id < WIDE_ROWS; id++) {
    await connection.query('INSERT INTO wide VALUES (?, ?)', [id, Buffer.alloc(2_000_000, id + 1)]);
  }
  await connection.end();
}

function rowOf(id: number): readonly (number | string)[] {
  const mixed = Math.imul(id, 0x9e37_79b1) >>> 0;
  const digits = String(mixed).padStart(10, '0');
  return [id, mixed % 1000, `${digits}-`.repeat(55).slice(0, 600), `${digits.slice(5)}-`.repeat(9).slice(0, 59)];
}
