/** A MySQL replica that follows a cluster by GTID while its processes are replaced. */

import assert from 'node:assert/strict';
import { type MySqlServer, startMySql } from '../support/mysql-server.ts';
import { eventually, query } from './followers.ts';

const TABLES = `SELECT CONCAT(table_schema, '.', table_name) AS name FROM information_schema.tables
  WHERE table_type = 'BASE TABLE' AND table_schema NOT IN ('mysql', 'sys', 'performance_schema')`;

export function startReplica(): Promise<MySqlServer> {
  return startMySql(['--gtid-mode=ON', '--enforce-gtid-consistency=ON']);
}

export async function follow(replica: MySqlServer, sqlPort: number): Promise<void> {
  const source = `SOURCE_HOST = '127.0.0.1', SOURCE_PORT = ${sqlPort}, SOURCE_USER = 'root'`;
  await query(replica.url, 'STOP REPLICA');
  await query(
    replica.url,
    `CHANGE REPLICATION SOURCE TO ${source}, SOURCE_AUTO_POSITION = 1, SOURCE_CONNECT_RETRY = 1`,
  );
  await query(replica.url, 'START REPLICA');
}

async function contentsOf(url: string): Promise<Readonly<Record<string, readonly string[]>>> {
  const contents: Record<string, readonly string[]> = {};
  for (const { name } of await query(url, TABLES))
    contents[name] = (await query(url, `SELECT * FROM ${name}`)).map((row) => JSON.stringify(row)).sort();
  return contents;
}

/** Asserts that the replica, without any help, gets all rows of the source. The source must have no writers. */
export async function checkReplicaEquals(replica: MySqlServer, url: string): Promise<void> {
  const executed = (await query(url, 'SHOW MASTER STATUS'))[0]?.['Executed_Gtid_Set'];
  await eventually(async () => {
    const [status] = await query(replica.url, 'SHOW REPLICA STATUS');
    assert.deepEqual([status?.['Last_IO_Error'], status?.['Last_SQL_Error']], ['', '']);
    const [applied] = await query(replica.url, `SELECT GTID_SUBSET('${executed}', @@gtid_executed) AS hasAll`);
    assert.equal(applied?.['hasAll'], 1);
  });
  assert.deepEqual(await contentsOf(replica.url), await contentsOf(url));
}
