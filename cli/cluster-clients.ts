/** The options that all clients of a cluster's processes take, and clients that serve a single task. */

import { createLogger, type Env, type Logger, realEnv, withResource } from '../base/index.ts';
import type { RpcSecurity } from '../base/rpc/index.ts';
import type { GrpcPdClient } from '../pd/rpc/index.ts';
import { type ClusterStorage, openClusterStorage } from '../tikv-lite/index.ts';
import { GrpcStoreClient } from '../tikv-lite/server/index.ts';

export interface ClientOptions extends Pick<Env, 'clock' | 'timers' | 'random'> {
  readonly security: RpcSecurity | undefined;
  readonly logger: Logger;
}

export interface PdAccess extends ClientOptions {
  readonly pd: GrpcPdClient;
}

export interface StorageAccess extends PdAccess {
  readonly storage: ClusterStorage;
}

/** Returns the options for a command that reports failures itself, and therefore logs nothing. */
export function commandClientOptions(security?: RpcSecurity): ClientOptions {
  const { clock, timers, random } = realEnv;
  return { clock, timers, random, security, logger: createLogger({ level: 'silent' }) };
}

/** Lends `use` a storage without garbage collection, which would write to PD. */
export function withStorage<T>(
  access: PdAccess,
  isTikv: boolean,
  use: (storage: ClusterStorage) => Promise<T>,
): Promise<T> {
  return withResource(new GrpcStoreClient(access), (stores) =>
    withResource(openClusterStorage({ ...access, stores, isTikv }), use),
  );
}
