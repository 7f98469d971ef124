/**
 * An in-process server with a binlog, for backup tests. Several such servers can share the disk that holds the backups.
 */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { BackupService } from '../../backup/backup-service.ts';
import { LocalGcHold } from '../../backup/gc-holds.ts';
import { createLogger, type Disk, keyOf, prefixRange, realEnv, TemporaryFiles } from '../../base/index.ts';
import { BinlogNode, SessionDecoder } from '../../binlog/index.ts';
import { SqlError } from '../../engine/index.ts';
import { openSql, type SqlLayer } from '../../sql/index.ts';
import { scanAll } from '../../sql/metadata/range-scans.ts';
import { openMemoryStore } from '../sql/support/memory-store.ts';
import { SqlHarness } from '../sql/support/sql-harness.ts';

export interface BackedServer extends AsyncDisposable {
  readonly sql: SqlHarness;
  readonly layer: SqlLayer;
  readonly binlog: BinlogNode;
  readonly backups: BackupService;
  /** Values of the first column, or of all, with spaces between them. */
  rows(sql: string): Promise<readonly string[]>;
  /** The number of stored keys with this prefix. */
  countKeys(prefix: string): Promise<number>;
}

type Store = Omit<Awaited<ReturnType<typeof openMemoryStore>>, 'forget' | 'committed' | 'pd'>;

export async function openBackedServer(
  disk: Disk,
  uuid: string,
  given?: Store,
  featureVersion?: number,
  maxFileBytes?: number,
): Promise<BackedServer> {
  const store = given ?? (await openMemoryStore());
  const { storage, cluster, feed, directory } = store;
  const logger = createLogger({ level: 'silent' });
  const temporaryFiles = new TemporaryFiles(realEnv.disk, { directory: join(directory, 'tmp'), quotaBytes: 1 << 30 });
  const binlog = await BinlogNode.open({
    env: realEnv,
    logger,
    directory: join(directory, 'log'),
    storage,
    feed,
    temporaryFiles,
    memoryBytes: 1 << 26,
    serverUuid: uuid,
    settings: { serverId: 7, serverVersion: '8.0.44', maxFileBytes: 1 << 30, rowMetadata: 'full' },
  });
  const env = { ...realEnv, disk };
  const garbage = new LocalGcHold();
  const scratch = { env: realEnv, directory: join(directory, 'restore'), systemTimeZone: 'UTC' };
  const backups = new BackupService({
    env,
    logger,
    storage,
    cluster,
    binlog,
    garbage,
    version: '0.1.0',
    scratch,
    maxFileBytes,
  });
  const layer = await openSql({
    env: realEnv,
    storage,
    cluster,
    version: '0.1.0',
    systemTimeZone: 'UTC',
    variables: {},
    featureVersion,
    binlog,
    backups,
    openSourceDecoder: () => assert.fail('no channel is started'),
    openDecoder: () => new SessionDecoder(),
  });
  backups.attachSqlLayer(layer);
  const sql = SqlHarness.over(layer);
  return {
    sql,
    layer,
    binlog,
    backups,
    rows: async (text) => (await sql.query(text)).rows.map((row) => row.join(' ')),
    countKeys: async (prefix) =>
      (await scanAll(storage.snapshot(await storage.currentTs()), prefixRange(keyOf(prefix)))).length,
    [Symbol.asyncDispose]: async () => {
      await backups.close();
      await sql.close();
      await binlog.close();
      await temporaryFiles.close();
      await store.close();
    },
  };
}

export async function refusal({ sql }: BackedServer, text: string): Promise<string> {
  const error = await sql.query(text).catch((failure: unknown) => failure);
  assert.ok(error instanceof SqlError, String(error));
  return `${error.errno} ${error.message}`;
}

export async function run({ sql }: BackedServer, ...statements: readonly string[]): Promise<void> {
  for (const statement of statements) await sql.query(statement);
}

/** Waits until everything committed before the call is in the backup target. */
export async function untilShipped({ backups }: BackedServer): Promise<void> {
  const nowMs = Date.now();
  while (((await backups.logStatus())?.reachedMs ?? 0) <= nowMs) await delay(20);
}
