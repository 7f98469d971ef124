/** Reads the files of the workload, and creates the tables that are older than every consumer. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import mysql, { type Connection, type RowDataPacket } from 'mysql2/promise';
import { isOnTikv } from '../../support/tikv.ts';
import { folders } from '../clients/folders.ts';
import { statementsOf } from '../clients/statements.ts';
import { type Copy, FOLLOWED, type Source } from './consumer.ts';

/** The tables with Shoal's extensions exist twice: created before the consumers start, and afterwards. */
export type TableSet = 'early' | 'late';

export function workloadStatements(file: string, set: TableSet = 'late'): readonly string[] {
  const text = readFileSync(join(folders.sources, '..', 'cdc', 'workload', file), 'utf8');
  // TiKV's PD takes placement rules only from pd-ctl.
  const supported = isOnTikv ? text.replaceAll(' PLACEMENT POLICY = cdc_policy', '') : text;
  return [...statementsOf(supported.replaceAll('$SET', set))];
}

export async function hasExtensions(connection: Connection): Promise<boolean> {
  const [rows] = await connection.query<RowDataPacket[]>("SHOW VARIABLES LIKE 'shoal_vector_format'");
  return rows.length > 0;
}

function createDatabaseSql(): string {
  return workloadStatements('begin.sql')[0] ?? '';
}

export async function createEarlyTables(connection: Connection): Promise<void> {
  for (const sql of [createDatabaseSql(), ...workloadStatements('extension-tables.sql', 'early')])
    await connection.query(sql);
}

/** Gives a copy that takes no snapshot the early tables, as the consumer's account sees them. They are still empty. */
export async function copyEarlyTables(
  { host, port, user, password }: Source,
  { connection, prefix }: Copy,
): Promise<void> {
  const source = await mysql.createConnection({ host, port, user, password, database: FOLLOWED, rowsAsArray: true });
  const rowsOf = async (sql: string): Promise<RowDataPacket[]> => (await source.query<RowDataPacket[]>(sql))[0];
  const definitionOf = async (object: string): Promise<string> => (await rowsOf(`SHOW CREATE ${object}`))[0]?.[1];
  try {
    await connection.query(createDatabaseSql().replace(FOLLOWED, prefix));
    for (const row of await rowsOf('SHOW TABLES'))
      await connection.query((await definitionOf(`TABLE ${row[0]}`)).replace('TABLE ', `TABLE ${prefix}.`));
  } finally {
    await source.end();
  }
}
