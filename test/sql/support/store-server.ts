/** Starts a SQL server over its own real store. */

import type { LocalStorage } from '../../../tikv-lite/index.ts';
import { type SqlServer, startSqlServer } from '../session/sql-server.ts';
import { openMemoryStore } from './memory-store.ts';

export interface StoreServer extends SqlServer {
  readonly storage: LocalStorage;
}

export async function startStoreServer(): Promise<StoreServer> {
  const { storage, cluster, close } = await openMemoryStore();
  const server = await startSqlServer(undefined, { storage, cluster });
  return {
    ...server,
    storage,
    close: async () => {
      await server.close();
      await close();
    },
  };
}
