/** Writes the contents of the stored fixtures, and reads them back for comparison. */

import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';
import { LOOPBACK, NodeProcess } from '../support/cluster-process.ts';
import { freePorts } from '../support/free-ports.ts';
import { startRole } from '../support/role-process.ts';
import { startServer } from '../support/server-process.ts';
import { eventually, query } from './followers.ts';

export const FIXTURES = join(import.meta.dirname, '..', '..', '..', 'test', 'upgrade');
/** The scripts that the fixtures of nodes ran before their backup, and after it. */
export const BEFORE_BACKUP = ['contents.sql', 'nodes/before-backup.sql'];
export const AFTER_BACKUP = ['nodes/after-backup.sql'];
/** PD members store each other's addresses, so these ports are fixed. They are below those of `freePorts`. */
const NODE_PORTS = [9471, 9472, 9473];

/** Returns the nodes of the fixture in `directory`, without starting them. */
export function fixtureNodes(directory: string, checkout?: string): Promise<NodeProcess[]> {
  return Promise.all(
    NODE_PORTS.map(async (port, i) => {
      const name = `node${i + 1}`;
      const joins = i === 0 ? [] : ['--join', `${LOOPBACK.host}:${NODE_PORTS[0]}`];
      return new NodeProcess(name, LOOPBACK, join(directory, name), [port, ...(await freePorts(2))], (args) =>
        startRole('start', [...args, ...joins], { checkout }),
      );
    }),
  );
}

export async function runScripts(connection: Connection, scripts: readonly string[]): Promise<void> {
  for (const script of scripts) {
    const statements = (await readFile(join(FIXTURES, script), 'utf8')).split(/;\n/).filter((text) => text.trim());
    for (const statement of statements) await connection.query(statement);
  }
}

export async function connect(server: { readonly url: string }): Promise<Connection> {
  const connection = await createConnection({
    uri: server.url,
    rowsAsArray: true,
    typeCast: (field) => field.buffer()?.toString('latin1') ?? null,
  });
  await connection.query("SET time_zone = '+00:00'");
  return connection;
}

export async function rowsOf(connection: Connection, sql: string): Promise<readonly (string | null)[][]> {
  const [rows] = await connection.query<RowDataPacket[]>(sql);
  return rows as unknown as (string | null)[][];
}

/** Everything that users see of the schema `shop`, and of what else `contents.sql` sets. */
export async function show(connection: Connection): Promise<Record<string, unknown>> {
  const shown: Record<string, unknown> = {};
  for (const [table] of await rowsOf(connection, 'SHOW TABLES FROM shop')) {
    const rows = await rowsOf(connection, `SELECT * FROM shop.${table}`);
    shown[`${table}`] = rows.map((row) => JSON.stringify(row)).sort();
  }
  for (const sql of [
    `SELECT table_name, column_name, column_type, collation_name, is_nullable, column_default, extra
      FROM information_schema.columns WHERE table_schema = 'shop' ORDER BY table_name, ordinal_position`,
    `SELECT table_name, index_name, column_name, non_unique, sub_part
      FROM information_schema.statistics WHERE table_schema = 'shop' ORDER BY table_name, index_name, seq_in_index`,
    `SELECT constraint_name, table_name, referenced_table_name, update_rule, delete_rule
      FROM information_schema.referential_constraints WHERE constraint_schema = 'shop'`,
    "SELECT code FROM shop.texts FORCE INDEX (by_name) WHERE name = 'strasse'",
    'SELECT COUNT(*) FROM shop.many FORCE INDEX (v) WHERE v = 3',
    "SHOW GRANTS FOR 'reader'@'localhost'",
    'SELECT @@GLOBAL.max_connections',
  ]) {
    shown[sql] = await rowsOf(connection, sql);
  }
  return shown;
}

/** Returns the number of rows and a hash of their bytes for each table. It needs nothing that the earliest versions lack. */
export async function checksumsOf(connection: Connection, database: string): Promise<Record<string, string>> {
  const checksums: Record<string, string> = {};
  for (const [table] of await rowsOf(connection, `SHOW TABLES FROM ${database}`)) {
    const rows = (await rowsOf(connection, `SELECT * FROM ${database}.\`${table}\``)).map((row) => JSON.stringify(row));
    checksums[`${table}`] = `${rows.length} ${createHash('md5').update(rows.sort().join()).digest('hex')}`;
  }
  return checksums;
}

/** Returns the contents that the scripts produce on the current version. */
export async function contentsAfter(scripts: readonly string[]): Promise<Record<string, unknown>> {
  const server = await startServer();
  const connection = await connect(server);
  await runScripts(connection, scripts);
  const shown = await show(connection);
  await connection.end();
  await server.stop();
  return shown;
}

export function untilVectorsIndexed({ url }: { readonly url: string }): Promise<void> {
  return eventually(async () => {
    const indexes = await query(url, 'SELECT PROGRESS FROM information_schema.tiflash_indexes');
    if (Number(indexes[0]?.['PROGRESS']) !== 1) throw new Error('the vector index is not complete');
  });
}
