/**
 * The stores that the SQL cases run on. `SHOAL_TEST_STORE` chooses one: `memory` (the default), `leveldb`, `cached`,
 * `thread`, `cluster` or `nodes`. With `TEST_TIKV_DIR`, the default is a cluster of TiKV. `SHOAL_TEST_SHORTCUTS=off` turns off
 * their caches and shortcuts.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MessageChannel } from 'node:worker_threads';
import {
  createLogger,
  keyOf,
  MIN_KEY,
  NO_TS,
  pause,
  ResourceStack,
  realEnv,
  type TableId,
  type ThreadLink,
} from '../../../base/index.ts';
import { openLink } from '../../../cli/threads/thread-protocol.ts';
import { recordPrefix } from '../../../engine/index.ts';
import { GrpcPdClient } from '../../../pd/rpc/index.ts';
import {
  type ClusterView,
  clusterViewOf,
  openClusterStorage,
  openStandaloneStore,
  openStorage,
  type Storage,
  waitUntilStorageReady,
} from '../../../tikv-lite/index.ts';
import { GrpcStoreClient } from '../../../tikv-lite/server/index.ts';
import { SharedStore, ThreadStorage, ThreadStores } from '../../../tikv-lite/threads/index.ts';
import { startCluster } from '../../support/cluster-process.ts';
import { pauseSchedulers, placeLeaders } from '../../support/leader-placement.ts';
import { isOnTikv } from '../../support/tikv.ts';
import { openTestStorage } from '../support/test-storage.ts';
import type { OwnNode } from './own-node.ts';

export interface CaseStores {
  /** Other gateways could use the same storage, so schema changes take the steps that they take in a cluster. */
  readonly isShared: boolean;
  /** Returns an empty storage. What the caller has to close after its file is added to `opened`. */
  empty(opened: ResourceStack): Promise<Storage>;
  close(): Promise<void>;
}

const { clock, timers, random } = realEnv;
const shortcuts = process.env['SHOAL_TEST_SHORTCUTS'] !== 'off';
const shortcutsSetting = shortcuts ? 'on' : 'off';
const logger = createLogger({ level: 'error' });
const REPLICAS = 3;
/** The rows of these tables begin a region, so that rows, indexes and the catalog are in different regions. */
const SPLIT_TABLES = Array.from({ length: 12 }, (_, i) => (2 * i + 1) as TableId);
/** The metadata begins with `m`, and the tables with `t`. */
const ALL_DATA = { start: keyOf('m'), end: keyOf('u') };
const REPLICATION_TIMEOUT_MS = 120_000;

/** Without the range cache, so that reads reach LevelDB. */
async function openLevelDb(opened: ResourceStack, cacheBytes: number): Promise<Storage> {
  const directory = opened.add(await mkdtemp(join(tmpdir(), 'shoal-cases-')), (it) => rm(it, { recursive: true }));
  const options = { directory, pdDirectory: join(directory, 'pd'), address: '127.0.0.1:0', cacheBytes, shortcuts };
  const { node, pd } = opened.add(await openStandaloneStore(realEnv, options), (it) => it.close());
  return opened.add(await openStorage({ host: node.host, oracle: pd, clock, timers }), (it) => it.close());
}

/** The storage of a SQL thread, with its store at the other end of a link on this thread. */
async function openThreadStorage(opened: ResourceStack): Promise<Storage> {
  const directory = opened.add(await mkdtemp(join(tmpdir(), 'shoal-cases-')), (it) => rm(it, { recursive: true }));
  const options = { directory, pdDirectory: join(directory, 'pd'), address: '127.0.0.1:0', writeBufferBytes: 1 << 20 };
  const { node, pd } = opened.add(await openStandaloneStore(realEnv, options), (it) => it.close());
  await node.host.untilServing();
  const { port1, port2 } = new MessageChannel();
  opened.add(port1, (it) => it.close());
  const [ofStore, link] = [port1, port2].map((port) =>
    openLink(
      {
        send: (message, moved) => port.postMessage(message, moved as ArrayBuffer[]),
        onMessage: (listener) => void port.on('message', listener),
        close: () => port.close(),
        onClose: () => undefined,
      },
      timers,
    ),
  ) as [ThreadLink, ThreadLink];
  const store = opened.add(new SharedStore(node, timers, 8 << 20));
  opened.add(store.serve(ofStore), (ended) => ended());
  const stores = opened.add(new ThreadStores({ ...realEnv, link, memory: store.memory, cacheBytes: 1 << 20 }));
  return opened.add(
    new ThreadStorage({ ...realEnv, link, pd, stores, safePoint: NO_TS, neededAfter: () => undefined }),
  );
}

async function untilReplicated(cluster: ClusterView): Promise<void> {
  const deadlineMs = clock.monotonicMs() + REPLICATION_TIMEOUT_MS;
  while ((await cluster.regions({ start: MIN_KEY })).some(({ region }) => region.peers.length < REPLICAS)) {
    if (clock.monotonicMs() > deadlineMs) throw new Error('the regions did not get three replicas');
    await pause(timers, 100);
  }
}

/** Starts a PD and three stores in processes of their own. */
async function startRoles(opened: ResourceStack): Promise<GrpcPdClient> {
  const storeArguments = ['--shortcuts', shortcutsSetting];
  const processes = opened.add(await startCluster({ stores: REPLICAS, gateways: 0, storeArguments }), (it) =>
    it.stop(),
  );
  const endpoints = [`${processes.pd.host}:${processes.pd.port}`];
  return opened.add(await GrpcPdClient.connect({ endpoints, clock, timers, logger }), (it) => it.close());
}

/** The node leads all regions for every second file, and a changing third of them for the others. */
function placeLeadersFor(file: number, { pd, addresses }: OwnNode): Promise<void> {
  return placeLeaders(pd, (region) => addresses[file % 2 === 0 ? 0 : (file + region) % REPLICAS] ?? '');
}

/** The gateway is the test's process. */
async function openCluster(kind: 'cluster' | 'nodes'): Promise<CaseStores> {
  const opened = new ResourceStack();
  // The other configurations need not load the code of a whole server.
  const own =
    kind === 'nodes' ? await (await import('./own-node.ts')).openOwnNode(shortcutsSetting, logger, opened) : undefined;
  const pd = own?.pd ?? (await startRoles(opened));
  const stores = opened.add(new GrpcStoreClient({ pd, clock, timers, logger }), (it) => it.close());
  const options = { pd, stores, ownStore: own?.node.own, clock, timers, random, isTikv: isOnTikv };
  const storage = opened.add(openClusterStorage(options), (it) => it.close());
  await waitUntilStorageReady({ storage, timers, logger });
  const cluster = clusterViewOf(pd);
  await untilReplicated(cluster);
  const { regionIds } = await cluster.split(SPLIT_TABLES.map(recordPrefix));
  await (own === undefined ? cluster.scatter(regionIds) : pauseSchedulers(pd));
  let files = 0;
  return {
    isShared: true,
    empty: async (ofFile) => {
      await storage.destroyRange(ALL_DATA);
      if (own !== undefined) await placeLeadersFor(files++, own);
      return ofFile.add(openClusterStorage(options), (it) => it.close());
    },
    close: () => opened.close(),
  };
}

export async function openCaseStores(kind: string): Promise<CaseStores> {
  if (kind === 'cluster' || kind === 'nodes') return openCluster(kind);
  if (kind === 'thread') return { isShared: false, empty: openThreadStorage, close: async () => undefined };
  if (kind !== 'memory' && kind !== 'leveldb' && kind !== 'cached')
    throw new Error(`SHOAL_TEST_STORE is memory, leveldb, cached, thread, cluster or nodes: ${kind}`);
  const empty = (opened: ResourceStack): Promise<Storage> =>
    kind === 'memory' ? openTestStorage({ shortcuts }) : openLevelDb(opened, kind === 'cached' ? 8 << 20 : 0);
  return { isShared: false, empty, close: async () => undefined };
}
