/** A whole server in process: wire protocol, sessions, planner, a store in memory. */

import assert from 'node:assert/strict';
import mysql, { type Connection, type ConnectionOptions } from 'mysql2/promise';
import { realEnv } from '../../../base/index.ts';
import type { SessionLayerOptions } from '../../../sql/index.ts';
import { openSql, type SqlLayer, type SqlOptions } from '../../../sql/open-sql.ts';
import { MySqlServer } from '../../../sql/protocol/mysql/mysql-server.ts';
import { helpersOfTests } from '../support/helpers.ts';
import { openTestStorage } from '../support/test-storage.ts';

export interface SqlServer {
  readonly sql: SqlLayer;
  readonly port: number;
  readonly internalErrors: unknown[];
  connect(options?: ConnectionOptions): Promise<Connection>;
  close(): Promise<void>;
}

export async function startSqlServer(
  memory?: SessionLayerOptions['memory'],
  options: Partial<SqlOptions> = {},
): Promise<SqlServer> {
  const sql = await openSql({
    env: realEnv,
    version: '0.1.0',
    systemTimeZone: 'UTC',
    variables: {},
    memory,
    helpers: helpersOfTests,
    ...options,
    storage: options.storage ?? (await openTestStorage()),
  });
  const internalErrors: unknown[] = [];
  const server = new MySqlServer(realEnv, sql.sessions, {
    host: '127.0.0.1',
    port: 0,
    version: sql.context.version,
    maxConnections: 100,
    connectTimeoutMs: 10_000,
    onInternalError: (error) => internalErrors.push(error),
  });
  const { port } = await server.listen();
  const open: Connection[] = [];
  return {
    sql,
    port,
    internalErrors,
    async connect(options = {}) {
      const connection = await mysql.createConnection({ host: '127.0.0.1', port, user: 'root', ...options });
      open.push(connection);
      return connection;
    },
    async close() {
      for (const connection of open) connection.destroy();
      await server.close();
      await sql.close();
      assert.deepEqual(internalErrors, [], 'the server raised internal errors');
    },
  };
}

/** The rows as plain objects. */
export async function rowsOf(connection: Connection, sql: string): Promise<Record<string, unknown>[]> {
  const [rows] = await connection.query(sql);
  return (rows as Record<string, unknown>[]).map((row) => ({ ...row }));
}
