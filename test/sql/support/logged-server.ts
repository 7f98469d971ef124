/** Starts a SQL server over its own real store, with a binlog. */

import { join } from 'node:path';
import { createLogger, realEnv, TemporaryFiles } from '../../../base/index.ts';
import { BinlogNode } from '../../../binlog/index.ts';
import { type SqlOptions, serverUuid } from '../../../sql/index.ts';
import { type SqlServer, startSqlServer } from '../session/sql-server.ts';
import { openMemoryStore } from './memory-store.ts';

export async function startLoggedServer(options: Partial<SqlOptions> = {}): Promise<SqlServer> {
  const { storage, cluster, feed, directory, close } = await openMemoryStore();
  const temporaryFiles = await TemporaryFiles.open(realEnv.disk, {
    directory: join(directory, 'tmp'),
    quotaBytes: 1 << 30,
  });
  const binlog = await BinlogNode.open({
    env: realEnv,
    logger: createLogger({ level: 'error' }),
    directory: join(directory, 'binlog'),
    storage,
    feed,
    temporaryFiles,
    memoryBytes: 1 << 24,
    serverUuid: await serverUuid(storage, realEnv.random),
    settings: { serverId: 1, serverVersion: '8.0.44-Shoal-0.1.0', maxFileBytes: 1 << 30, rowMetadata: 'full' },
  });
  const server = await startSqlServer(undefined, { ...options, storage, cluster, binlog });
  return {
    ...server,
    close: async () => {
      await server.close();
      await binlog.close();
      await temporaryFiles.close();
      await close();
    },
  };
}
