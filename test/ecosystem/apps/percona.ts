/** Debian's Percona Toolkit. Its tools read EXPLAIN, SHOW CREATE TABLE and server variables to decide how to work. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { createConnection, type RowDataPacket } from 'mysql2/promise';
import { type Application, type Site, unpackCommand, unpacked } from './application.ts';

const ORDERS = 1000;
const CHUNK_ROWS = 100;
/** Replica discovery is off, so that the tools connect to no other server. */
const IN_CHUNKS = ['--chunk-size', String(CHUNK_ROWS), '--recursion-method', 'none'];
/** The exit code of pt-table-sync when it finds differences. */
const ROWS_DIFFER = 2;

function tool(site: Site, name: string, args: readonly string[], expectedCode = 0): Promise<string> {
  // pt-show-grants has no version check, and so no option to turn it off.
  const offline = name === 'show-grants' ? [] : ['--no-version-check'];
  return site.run(['perl', join(unpacked('percona'), 'usr/bin', `pt-${name}`), ...offline, ...args], {}, expectedCode);
}

function dsn({ port, database }: Pick<Site, 'port' | 'database'>, table?: string): string {
  return `h=127.0.0.1,P=${port},u=root${table === undefined ? '' : `,D=${database},t=${table}`}`;
}

async function firstRow({ sql }: Site, query: string): Promise<readonly number[]> {
  const [[row]] = await sql.query<RowDataPacket[]>(query);
  return Object.values(row ?? {}).map(Number);
}

function fingerprint(site: Site, table: string): Promise<readonly number[]> {
  return firstRow(site, `SELECT COUNT(*), SUM(CRC32(CONCAT_WS(',', id, customer, total, note))) FROM ${table}`);
}

async function createTables({ sql }: Site): Promise<void> {
  await sql.query(`CREATE TABLE orders (
    id INT PRIMARY KEY, customer INT NOT NULL, total DECIMAL(8, 2) NOT NULL, note VARCHAR(40),
    KEY by_customer (customer), KEY by_customer_total (customer, total))`);
  await sql.query(`CREATE TABLE items (
    order_id INT, line INT, product VARCHAR(20) NOT NULL, PRIMARY KEY (order_id, line),
    CONSTRAINT item_order FOREIGN KEY (order_id) REFERENCES orders (id))`);
  const ids = Array.from({ length: ORDERS }, (_, i) => i + 1);
  await sql.query('INSERT INTO orders VALUES ?', [
    ids.map((id) => [id, id % 37, id / 4, id % 5 ? `note ${id}` : null]),
  ]);
  await sql.query('INSERT INTO items VALUES ?', [ids.map((id) => [1 + (id >> 2), id & 3, `product ${id % 11}`])]);
  await sql.query('ANALYZE TABLE orders, items');
}

async function changeSchema(site: Site): Promise<void> {
  const before = await fingerprint(site, 'orders');
  const change = [
    '--alter',
    'ADD paid TINYINT NOT NULL DEFAULT 1',
    '--alter-foreign-keys-method',
    'rebuild_constraints',
  ];
  const output = await tool(site, 'online-schema-change', [
    ...IN_CHUNKS,
    ...change,
    '--execute',
    '--statistics',
    dsn(site, 'orders'),
  ]);
  assert.match(output, /Successfully altered/);
  assert(Number(/^# INSERT +(\d+)/m.exec(output)?.[1]) >= ORDERS / CHUNK_ROWS, `too few chunks:\n${output}`);
  assert.deepEqual(await fingerprint(site, 'orders'), before);
  assert.deepEqual(await firstRow(site, 'SELECT SUM(paid) FROM orders'), [ORDERS]);
  await assert.rejects(site.sql.query('DELETE FROM orders WHERE id = 1'), { code: 'ER_ROW_IS_REFERENCED_2' });
}

/** The tool needs statement-based logging. With row events, it would find every replica equal to its source. */
async function refuseChecksum(site: Site, port: number): Promise<void> {
  const { database } = site;
  const tables = ['--databases', database, '--replicate', `${database}.checksums`];
  const args = [...IN_CHUNKS, ...tables, '--no-check-binlog-format', dsn({ port, database })];
  await assert.rejects(tool(site, 'table-checksum', args), /binlog_format/);
}

async function syncAndArchive(site: Site): Promise<void> {
  for (const table of ['copy', 'archive']) await site.sql.query(`CREATE TABLE ${table} LIKE orders`);
  await site.sql.query('INSERT INTO copy SELECT * FROM orders WHERE id % 100 <> 0');
  await site.sql.query("UPDATE copy SET note = 'stale' WHERE id % 333 = 0");
  const [orders, copy, archive] = [dsn(site, 'orders'), dsn(site, 'copy'), dsn(site, 'archive')];
  await tool(site, 'table-sync', ['--execute', '--chunk-size', String(CHUNK_ROWS), orders, copy], ROWS_DIFFER);
  assert.deepEqual(await fingerprint(site, 'copy'), await fingerprint(site, 'orders'));
  const batches = ['--where', 'id <= 150', '--limit', '40', '--commit-each', '--no-check-charset'];
  await tool(site, 'archiver', ['--source', copy, '--dest', archive, ...batches]);
  assert.deepEqual(await fingerprint(site, 'archive'), await fingerprint(site, 'orders WHERE id <= 150'));
  assert.deepEqual(await fingerprint(site, 'copy'), await fingerprint(site, 'orders WHERE id > 150'));
}

async function inspect(site: Site): Promise<void> {
  const duplicates = await tool(site, 'duplicate-key-checker', ['--databases', site.database, dsn(site)]);
  assert.match(duplicates, /by_customer is a left-prefix of by_customer_total/);
  await site.sql.query("CREATE USER clerk@'127.0.0.1'");
  await site.sql.query("GRANT SELECT, UPDATE ON orders TO clerk@'127.0.0.1'");
  assert.match(await tool(site, 'show-grants', ['--only', 'clerk', dsn(site)]), /GRANT SELECT, UPDATE ON .*`orders`/);
}

/** Connects to Shoal directly, because each server has its own connection ids, victim and monitor output. */
async function logDeadlock(site: Site, port: number): Promise<void> {
  const { database } = site;
  const connect = () => createConnection({ host: '127.0.0.1', port, user: 'root', database });
  const [sql, other] = [await connect(), await connect()];
  const update = (id: number): string => `UPDATE orders SET paid = 0 WHERE id = ${id}`;
  for (const statement of ['BEGIN', update(1)]) await sql.query(statement);
  for (const statement of ['BEGIN', update(2)]) await other.query(statement);
  await Promise.allSettled([sql.query(update(2)), other.query(update(1))]);
  for (const connection of [sql, other]) await connection.end();
  const columns = ['--tab', '--columns', 'thread,user,db,tbl,idx,lock_type,query'];
  const output = await tool(site, 'deadlock-logger', ['--iterations', '1', ...columns, dsn({ port, database })]);
  assert.ok(
    output.includes([other.threadId, 'root', database, 'orders', 'PRIMARY', 'RECORD', update(1)].join('\t')),
    output,
  );
}

export const percona: Application = {
  name: 'percona',
  tools: ['perl'],
  debian: ['libdbd-mysql-perl'],
  prepare: [unpackCommand('percona', ['percona-toolkit'])],
  async check(site, shoalPort) {
    for (const step of [createTables, changeSchema, syncAndArchive, inspect]) await step(site);
    await refuseChecksum(site, shoalPort);
    await logDeadlock(site, shoalPort);
  },
};
