/**
 * Runs the SQL cases with columnar replicas of all tables. All case files share one server, and each leaves it without
 * databases.
 */

import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { realEnv } from '../../../base/index.ts';
import { SqlError } from '../../../engine/index.ts';
import { type ClientSession, openSql } from '../../../sql/index.ts';
import {
  type ColumnsMode,
  columnarProgram,
  copyAllTables,
  mayMakeTables,
  OWN_DATABASES,
  readsRowsRightly,
} from './columns.ts';
import { openMemoryStore } from './memory-store.ts';
import { SPILLING_VARIABLES, SqlHarness, type SqlResult } from './sql-harness.ts';

const ONLY_COLUMNS = 1815;
const MEGABYTES = 512;

export interface ColumnarSession {
  readonly session: ClientSession;
  readonly run: SqlHarness['run'];
  query(sql: string): Promise<SqlResult>;
  close(): Promise<void>;
}

export interface ColumnarHarness {
  /** One after the other. */
  open(): Promise<ColumnarSession>;
  close(): Promise<void>;
}

export async function openColumnarHarness(mode: ColumnsMode): Promise<ColumnarHarness> {
  const store = await openMemoryStore();
  const failures: string[] = [];
  const layer = await openSql({
    env: realEnv,
    storage: store.storage,
    cluster: store.cluster,
    version: '0.1.0',
    systemTimeZone: 'UTC',
    variables: { shoal_verify_plans: 1, ...(mode === 'spilling' ? SPILLING_VARIABLES : {}) },
    columnar: {
      feed: store.feed,
      ...columnarProgram(mode),
      heapMegabytes: MEGABYTES,
      copiesMegabytes: MEGABYTES,
      temporaryDirectory: join(tmpdir(), `shoal-columns-${process.pid}`),
      onFailure: (table, reason) => failures.push(`${table}: ${reason}`),
    },
  });
  const other = SqlHarness.over(layer, 1);
  const ask = async (sql: string): Promise<SqlResult['rows']> => (await other.query(sql)).rows;
  let sessions = 1;
  return {
    open: async () => {
      const own = SqlHarness.over(layer, ++sessions);
      const readFrom = (engine: string): Promise<SqlResult> =>
        own.query(`set tidb_isolation_read_engines = '${engine}'`);
      await readFrom('tiflash');
      return {
        session: own.session,
        run: (sql, writer) => own.run(sql, writer),
        query: async (sql) => {
          try {
            const result = await own.query(sql);
            if (mayMakeTables(sql)) await copyAllTables(ask);
            return result;
          } catch (error) {
            if (!(error instanceof SqlError) || error.errno !== ONLY_COLUMNS) throw error;
            if (!readsRowsRightly(error.message)) throw new Error([error.message, sql, ...failures].join('\n'));
          }
          await readFrom('tikv');
          try {
            return await own.query(sql);
          } finally {
            await readFrom('tiflash');
          }
        },
        close: async () => {
          await own.session.close();
          for (const [name] of await ask(`select schema_name from information_schema.schemata ${OWN_DATABASES}`)) {
            await ask(`drop database \`${name}\``);
          }
        },
      };
    },
    close: async () => {
      await other.close();
      await store.close();
    },
  };
}
