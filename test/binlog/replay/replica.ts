/** Helpers for replay tests: a server that executes BINLOG statements, and a dump of a server's tables. */

import { realEnv } from '../../../base/index.ts';
import { SessionDecoder } from '../../../binlog/index.ts';
import { openSql } from '../../../sql/index.ts';
import { helpersOfTests } from '../../sql/support/helpers.ts';
import { SqlHarness } from '../../sql/support/sql-harness.ts';
import { openTestStorage } from '../../sql/support/test-storage.ts';

export type Replica = SqlHarness;

export async function openReplica(): Promise<Replica> {
  return SqlHarness.over(
    await openSql({
      env: realEnv,
      storage: await openTestStorage(),
      version: '0.1.0',
      systemTimeZone: 'UTC',
      variables: {},
      helpers: helpersOfTests,
      openDecoder: () => new SessionDecoder(),
    }),
  );
}

/** Definitions and rows, in no order of their own. */
export async function tablesOf(server: SqlHarness): Promise<Record<string, readonly string[]>> {
  await server.query("SET time_zone = '+00:00'");
  const tables = await server.query(
    `SELECT table_schema, table_name, table_type FROM information_schema.tables
     WHERE table_schema NOT IN ('mysql', 'information_schema', 'performance_schema', 'sys') ORDER BY 1, 2`,
  );
  const found: Record<string, readonly string[]> = {};
  for (const [schema, name, type] of tables.rows) {
    const full = `\`${schema}\`.\`${name}\``;
    const { rows: definition } = await server.query(`SHOW CREATE TABLE ${full}`);
    const rows = type === 'VIEW' ? [] : (await server.query(`SELECT * FROM ${full}`)).rows;
    found[full] = [String(definition[0]?.[1]), ...rows.map((row) => JSON.stringify(row)).sort()];
  }
  return found;
}
