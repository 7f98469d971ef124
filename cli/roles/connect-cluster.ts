/** The connection to PD and the stores, which the gateway, the binlog node and the columnar node of a process share. */

import { BASELINE_FEATURE_VERSION, ResourceStack, recoverWith, withTimeout } from '../../base/index.ts';
import { GrpcPdClient } from '../../pd/rpc/index.ts';
import { adoptBaselineVersion, migrateRecords } from '../../sql/index.ts';
import {
  type ChangeFeed,
  GARBAGE_COLLECTION,
  openClusterStorage,
  waitUntilStorageReady,
} from '../../tikv-lite/index.ts';
import { GrpcStoreClient, openGrpcFeed } from '../../tikv-lite/server/index.ts';
import type { Assembly } from '../assembly/assembly.ts';
import type { ProcessContext } from '../assembly/process.ts';
import type { StorageAccess } from '../cluster-clients.ts';
import { expectedBinlogNodes } from './binlog-members.ts';
import { ClusterHistory } from './cluster-history.ts';
import { detectTikv } from './detect-tikv.ts';
import { refuseEarlierReleases } from './earlier-releases.ts';

/** The limit for deregistering, which needs other nodes. They may be stopping too. */
const DEREGISTER_TIMEOUT_MS = 4000;

export interface ClusterConnection extends StorageAccess {
  readonly stores: GrpcStoreClient;
  readonly feed: ChangeFeed;
  readonly history: ClusterHistory;
}

/** The parts that write to the cluster when they close. Without a quorum they are abandoned, so that the store closes. */
class ClusterClients extends ResourceStack {
  readonly #process: ProcessContext;

  constructor(process: ProcessContext) {
    super();
    this.#process = process;
  }

  override async close(): Promise<void> {
    const closing = super.close().then(
      () => true,
      recoverWith(() => false),
    );
    if ((await withTimeout(this.#process.env.timers, DEREGISTER_TIMEOUT_MS, closing)) !== true)
      this.#process.log.warn('the cluster does not respond; stopping without deregistering this node');
  }
}

async function connectPd(assembly: Assembly): Promise<GrpcPdClient> {
  const pd = assembly.opened.add(
    await GrpcPdClient.connect({ ...assembly.need('network').links, ...assembly.pdAccess }),
  );
  const server = assembly.find('server');
  if (server !== undefined) server.cluster = pd;
  return pd;
}

/**
 * The first call waits for as long as the cluster is unreachable, and throws ConfigError if it has a version that is not
 * supported. Read `assembly.opened` only after it.
 */
export async function connectCluster(assembly: Assembly): Promise<ClusterConnection> {
  const connected = assembly.find('cluster');
  if (connected !== undefined) return connected;
  const { env, config } = assembly.process;
  const own = assembly.find('store');
  if (own !== undefined) assembly.continueIn(new ClusterClients(assembly.process));
  const { opened } = assembly;
  const links = { ...assembly.need('network').links, pd: own?.pd ?? (await connectPd(assembly)) };
  const hasGateway = assembly.description.roles.includes('gateway');
  const stores = opened.add(new GrpcStoreClient({ ...links, tracer: hasGateway ? env.tracer : undefined }));
  const isTikv = own === undefined && (await detectTikv(links));
  const storage = opened.add(
    openClusterStorage({
      ...links,
      stores,
      ownStore: own?.node.own,
      isTikv,
      recordsOrder: hasGateway && isTikv && config.binlog.mode === 'on',
      gc: GARBAGE_COLLECTION,
      zone: hasGateway ? config.server.labels['zone'] : undefined,
    }),
  );
  await waitUntilStorageReady({ ...links, storage });
  const refuseOthers = async (): Promise<void> =>
    refuseEarlierReleases(links, await expectedBinlogNodes({ ...links, storage }));
  await adoptBaselineVersion({ ...links, storage, refuseOthers });
  await migrateRecords({ ...links, storage, featureVersion: BASELINE_FEATURE_VERSION });
  const history = opened.add(await ClusterHistory.open({ ...links, storage }));
  const feed = openGrpcFeed({ ...links, storage, ownStore: own?.node });
  return assembly.provide('cluster', { ...links, stores, storage, history, feed });
}
