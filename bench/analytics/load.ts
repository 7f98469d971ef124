/** Copies the tables of a workload from DuckDB into a server. */

import { createReadStream } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Connection } from 'mysql2/promise';
import type { DuckDb } from './duckdb.ts';
import type { Workload } from './workload.ts';

export async function tablesIn(duckDb: DuckDb): Promise<readonly string[]> {
  return (await duckDb.query('SHOW TABLES')).map(([name]) => String(name));
}

/** DuckDB's VARCHAR has no length, so the longest value decides it. */
async function definitionsOf(duckDb: DuckDb, workload: Workload, table: string): Promise<Map<string, string>> {
  const definitions = new Map<string, string>();
  for (const [name, type] of (await duckDb.query(`DESCRIBE ${table}`)) as [string, string][]) {
    const longest = type === 'VARCHAR' ? await duckDb.query(`SELECT MAX(LENGTH(${name})) FROM ${table}`) : undefined;
    const text = longest && `VARCHAR(${Number(longest[0]![0]) + 4})`;
    definitions.set(name, `${name} ${text ?? workload.columnType(type, name) ?? type}`);
  }
  return definitions;
}

/** Replaces the workload's database on the server, and leaves it as the connection's current database. */
export async function copyTables(duckDb: DuckDb, workload: Workload, connection: Connection): Promise<void> {
  await connection.query('SET GLOBAL local_infile = 1');
  await connection.query(`DROP DATABASE IF EXISTS ${workload.database}`);
  await connection.query(`CREATE DATABASE ${workload.database}`);
  await connection.query(`USE ${workload.database}`);
  const directory = await mkdtemp(join(tmpdir(), 'shoal-analytics-'));
  const file = join(directory, 'rows');
  try {
    for (const table of await tablesIn(duckDb)) {
      const columns = await definitionsOf(duckDb, workload, table);
      const key = workload.primaryKey(table, [...columns.keys()]).join(', ');
      await connection.query(`CREATE TABLE ${table} (${[...columns.values()].join(', ')}, PRIMARY KEY (${key}))`);
      const format = "DELIMITER '\t', HEADER false, QUOTE '', NULLSTR '\\N'";
      await duckDb.query(`COPY (FROM ${table} ORDER BY ${key}) TO '${file}' (${format})`);
      await connection.query({
        sql: `LOAD DATA LOCAL INFILE 'rows' INTO TABLE ${table} CHARACTER SET utf8mb4`,
        infileStreamFactory: () => createReadStream(file),
      });
      for (const column of workload.indexes?.[table] ?? [])
        await connection.query(`ALTER TABLE ${table} ADD KEY (${column})`);
      await connection.query(`ANALYZE TABLE ${table}`);
    }
  } finally {
    await rm(directory, { recursive: true });
  }
}
