/** The SQL workload of the binlog simulations: repeated changes to the rows of a few tables, and occasional DDL. */

import { DiskError, type Random } from '../../../base/index.ts';
import { SqlError } from '../../../engine/index.ts';
import { PdError } from '../../../pd/index.ts';
import { CapturingWriter, type ClientSession, type SqlLayer } from '../../../sql/index.ts';
import { TransactionError } from '../../../tikv-lite/index.ts';

/** Returns true for errors that injected faults can cause. */
export function isRefusal(error: unknown): boolean {
  return [DiskError, PdError, TransactionError, SqlError].some((kind) => error instanceof kind);
}

export const TABLES = ['t0', 't1', 't2'] as const;
const KEYS = 40;

export function openSession({ sessions }: SqlLayer, id: number): ClientSession {
  return sessions.openInternal(id, {
    disconnect: () => undefined,
    requestLocalFile: () => {
      throw new Error('no client to ask for a file');
    },
    tlsDetails: () => undefined,
  });
}

/** Throws SqlError. */
export async function query(session: Pick<ClientSession, 'query'>, text: string): Promise<CapturingWriter> {
  const writer = new CapturingWriter();
  await session.query(Buffer.from(text), writer);
  return writer;
}

export async function makeTables(session: ClientSession): Promise<void> {
  await query(session, 'CREATE DATABASE IF NOT EXISTS d');
  await query(session, 'USE d');
  for (const table of TABLES)
    await query(session, `CREATE TABLE IF NOT EXISTS ${table} (id INT PRIMARY KEY, n INT, s VARCHAR(300), KEY (n))`);
}

function changeOf(random: Random): string {
  const table = TABLES[random.below(TABLES.length)];
  const [id, other, n] = [random.below(KEYS), random.below(KEYS), random.below(1000)];
  switch (random.below(9)) {
    case 0:
    case 1:
      return `INSERT INTO ${table} (id, n, s) VALUES (${id}, ${n}, 'new'), (${id + KEYS}, ${n}, REPEAT('x', ${n % 200}))`;
    case 2:
      return `REPLACE INTO ${table} (id, n, s) VALUES (${id}, ${n}, 'replaced')`;
    case 3:
      return `INSERT INTO ${table} (id, n) VALUES (${id}, 0) ON DUPLICATE KEY UPDATE n = n + 1`;
    case 4:
      return `UPDATE ${table} SET n = n + 1 WHERE id BETWEEN ${id} AND ${id + 3}`;
    case 5:
      return `UPDATE IGNORE ${table} SET id = ${other}, s = 'moved' WHERE id = ${id}`;
    case 6:
      return `DELETE FROM ${table} WHERE n < ${n} ORDER BY id LIMIT 3`;
    case 7:
      return `INSERT IGNORE INTO ${table} (id, n, s) SELECT id + 1, n, s FROM ${TABLES[random.below(3)]} WHERE n > ${n} ORDER BY id LIMIT 4`;
    default:
      return `DELETE FROM ${table} WHERE id = ${id}`;
  }
}

function definitionOf(random: Random, number: number): readonly string[] {
  const table = TABLES[random.below(TABLES.length)];
  const column = `c${number}`;
  switch (random.below(4)) {
    case 0:
      return [`TRUNCATE TABLE ${table}`];
    case 1:
      return [`ALTER TABLE ${table} ADD INDEX ${column} (s(5))`, `ALTER TABLE ${table} DROP INDEX ${column}`];
    default:
      return [
        `ALTER TABLE ${table} ADD COLUMN ${column} INT NOT NULL DEFAULT ${number}`,
        changeOf(random),
        `ALTER TABLE ${table} DROP COLUMN ${column}`,
      ];
  }
}

/** Runs one transaction or one DDL statement. Errors from the server are expected. */
export async function step(session: ClientSession, random: Random, number: number): Promise<void> {
  if (random.below(25) === 0) {
    for (const text of definitionOf(random, number)) await refusable(session, text);
    return;
  }
  const count = 1 + random.below(5);
  if (count === 1) return refusable(session, changeOf(random));
  await query(session, 'BEGIN');
  for (let i = 0; i < count; i++) {
    if (random.below(6) === 0) await query(session, 'SAVEPOINT p');
    await refusable(session, changeOf(random));
    if (random.below(8) === 0) await refusable(session, 'ROLLBACK TO p');
  }
  await query(session, random.below(8) === 0 ? 'ROLLBACK' : 'COMMIT');
}

export async function refusable(session: ClientSession, text: string): Promise<void> {
  try {
    await query(session, text);
  } catch (error) {
    if (!(error instanceof SqlError)) throw error;
  }
}
