/** A test server over a real store, with support for columnar replicas. */

import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Connection } from 'mysql2/promise';
import { pause, realEnv, realProcesses } from '../../../base/index.ts';
import type { ColumnarSettings, SqlOptions } from '../../../sql/index.ts';
import { rowsOf, type SqlServer, startSqlServer } from '../session/sql-server.ts';
import { helperSettings } from '../support/helpers.ts';
import { openMemoryStore } from '../support/memory-store.ts';

type Store = Awaited<ReturnType<typeof openMemoryStore>>;

export interface ColumnarServer extends SqlServer {
  readonly store: Store;
  /** The reasons for which columnar replicas failed. */
  readonly failures: string[];
  /** Another server on the same store, as after a restart. */
  again(): Promise<ColumnarServer>;
  /** The directory of its columnar replicas. */
  readonly directory: string;
}

export async function startColumnarServer(
  known?: Store,
  settings?: Partial<ColumnarSettings>,
  variables: SqlOptions['variables'] = {},
  logger?: SqlOptions['logger'],
): Promise<ColumnarServer> {
  const store = known ?? (await openMemoryStore());
  const failures: string[] = [];
  const directory = join(store.directory, 'columnar');
  const server = await startSqlServer(undefined, {
    storage: store.storage,
    cluster: store.cluster,
    variables,
    logger,
    columnar: {
      feed: store.feed,
      processes: realProcesses,
      script: helperSettings.script,
      heapMegabytes: 512,
      copiesMegabytes: 256,
      directory,
      ...settings,
      temporaryDirectory: join(tmpdir(), `shoal-columnar-${process.pid}`),
      onFailure: (table, reason) => failures.push(`${table}: ${reason}`),
    },
  });
  const stop = server.close;
  return {
    ...server,
    store,
    failures,
    directory,
    again: async () => {
      await stop();
      return startColumnarServer(store, settings, variables, logger);
    },
    close: async () => {
      await stop();
      await store.close();
    },
  };
}

const PATIENCE_MS = 60_000;

/** Waits until all requested columnar replicas are available. */
export function untilAvailable(client: Connection): Promise<void> {
  return untilAllReplicas(client, 'AVAILABLE = 1');
}

/** Waits until a condition holds for every row of information_schema.tiflash_replica. */
export async function untilAllReplicas(client: Connection, condition: string): Promise<void> {
  const others = `select TABLE_NAME from information_schema.tiflash_replica where not (${condition})`;
  const endMs = realEnv.clock.monotonicMs() + PATIENCE_MS;
  while ((await rowsOf(client, others)).length > 0) {
    if (realEnv.clock.monotonicMs() > endMs) throw new Error(`the columnar replicas did not reach ${condition}`);
    await pause(realEnv.timers, 10);
  }
}

/** Returns the query's columnar result, after checking that the row store gives the same. */
export async function answerOf(client: Connection, sql: string): Promise<Record<string, unknown>[]> {
  await client.query("set tidb_isolation_read_engines = 'tiflash'");
  const columns = await rowsOf(client, sql);
  await client.query("set tidb_isolation_read_engines = 'tikv'");
  const rows = await rowsOf(client, sql);
  await client.query('set tidb_isolation_read_engines = default');
  const texts = [columns, rows].map((found) => found.map((row) => JSON.stringify(row)).sort());
  if (texts[0]!.join('\n') !== texts[1]!.join('\n')) {
    throw new Error(`${sql}\nfrom columns: ${texts[0]!.join(' ')}\nfrom rows: ${texts[1]!.join(' ')}`);
  }
  return columns;
}
