/** Starts a SQL server over its own real store. */

import { realEnv } from '../../../base/index.ts';
import { type LocalStorage, openClusterStorage } from '../../../tikv-lite/index.ts';
import type { StoreClient } from '../../../tikv-lite/txn/kv-service.ts';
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

/** Starts a server that uses a store in the TiKV-only mode as a gateway would, but without a network in between. */
export async function startTikvOnlyServer(): Promise<SqlServer> {
  const { pd, kv, cluster, close } = await openMemoryStore({ isTikvOnly: true });
  const stores: StoreClient = {
    call: (_storeId, context, method, args) => kv.handle(context, method, args),
    close: async () => undefined,
  };
  const storage = openClusterStorage({ ...realEnv, pd, stores, isTikv: true });
  const server = await startSqlServer(undefined, { storage, cluster });
  return {
    ...server,
    close: async () => {
      await server.close();
      await storage.close();
      await close();
    },
  };
}
