/** A SQL thread: a gateway that reads the store's memory, and serves the sockets that the store's thread gives it. */

import { join } from 'node:path';
import { LocalGcHold } from '../../backup/index.ts';
import {
  createLogger,
  type Env,
  MEGABYTE,
  type MetricValue,
  type ParentThreadLink,
  PeriodicTask,
  RECOVERED_BUG,
  ResourceStack,
  realEnv,
  reportBugsTo,
  reportIfBug,
  type ThreadLink,
  type Ts,
  withTimeout,
} from '../../base/index.ts';
import { ThreadLog } from '../../binlog/index.ts';
import { type PdClient, ThreadTimestampOracle } from '../../pd/index.ts';
import { ThreadDeployment } from '../../sql/index.ts';
import { LinkedPeers, SharedLogFile, SharedReplicas } from '../../sql/threads/index.ts';
import { type ClusterView, clusterViewOf } from '../../tikv-lite/index.ts';
import { ThreadStorage, ThreadStores } from '../../tikv-lite/threads/index.ts';
import { Assembly } from '../assembly/assembly.ts';
import { sqlThreadMemorySettings } from '../memory-settings.ts';
import { openMySqlService, type SqlFrontEndOptions } from '../sql-front-end.ts';
import { threadMetricsOf } from '../status/sql-metrics.ts';
import {
  openLink,
  PD_SERVICE,
  SERVER_SERVICE,
  type ServerService,
  type SocketMessage,
  THREAD_SERVICE,
  type ThreadService,
  type ThreadSpec,
} from './thread-protocol.ts';

const REPORT_INTERVAL_MS = 1000;
const KILL_CHECK_MS = 100;

function pdOver(link: ThreadLink, { clock }: Env, { clusterId, timestamps }: ThreadSpec): PdClient {
  const remote = link.remote<PdClient>(PD_SERVICE);
  const oracle = new ThreadTimestampOracle(clock, timestamps, remote.getTs);
  return Object.create(remote, {
    clusterId: { value: clusterId },
    getTs: { value: () => oracle.getTs() },
    majorityTimeMs: { value: undefined },
  });
}

/** An interrupted statement stops waiting, and the compaction goes on. */
function compactionOver(link: ThreadLink, { timers }: Env): NonNullable<ClusterView['compact']> {
  return async (ranges, checkInterrupted) => {
    const compacted = link.remote<ServerService>(SERVER_SERVICE).compact(ranges);
    compacted.catch(reportIfBug);
    for (;;) {
      const failures = await withTimeout(timers, KILL_CHECK_MS, compacted);
      if (failures !== undefined) return failures;
      checkInterrupted();
    }
  };
}

async function openClients(
  { process: { env, config }, opened }: Assembly,
  link: ThreadLink,
  spec: ThreadSpec,
  stores: ThreadStores,
): Promise<SqlFrontEndOptions> {
  const pd = pdOver(link, env, spec);
  const threads = new LinkedPeers(spec.number, spec.counters, env.timers);
  threads.connect(0, link);
  const sharedReplicas = config.columnar.mode === 'on' ? opened.add(new SharedReplicas(link, env.timers)) : undefined;
  const binlog =
    spec.serverUuid === undefined ? undefined : opened.add(new ThreadLog(link, env.timers, spec.serverUuid));
  const garbage = new LocalGcHold();
  const neededAfter = (): Ts | undefined => garbage.neededAfter(undefined);
  const storage = opened.add(new ThreadStorage({ ...env, link, pd, stores, safePoint: spec.safePoint, neededAfter }));
  // The link delivers calls from here on, so all its services must have been added.
  await binlog?.refresh();
  return {
    storage,
    isShared: false,
    openDeployment: new ThreadDeployment(threads, spec.gatewayId).open,
    featureVersion: spec.featureVersion,
    threads,
    cluster: { ...clusterViewOf(pd), compact: compactionOver(link, env) },
    garbage,
    binlog,
    sharedReplicas,
    sharedLogFile: (number) => new SharedLogFile(link, number),
    temporaryDirectory: join(config.server['data-dir'], 'tmp', `thread-${spec.number}`),
    registerMetrics: () => undefined,
  };
}

export async function runSqlThread({ port, data }: ParentThreadLink): Promise<void> {
  const spec = data as ThreadSpec;
  const { description, plan } = spec;
  const log = createLogger({ level: description.config.log.level }).child({ thread: spec.number });
  reportBugsTo((err) => log.error({ err }, RECOVERED_BUG));
  const withoutInit = { ...description.config, server: { ...description.config.server, init: '' } };
  const { config, memory } = sqlThreadMemorySettings(withoutInit, spec, realEnv.host);
  const env: Env = { ...realEnv, host: memory.host };
  env.timers.scheduler.shareRequestTimes(spec.requestTimes);
  const opened = new ResourceStack();
  const assembly = new Assembly({ env, config, log, memory }, description, opened);
  const link = openLink(port, env.timers);
  const owner = link.notified<ServerService>(SERVER_SERVICE);
  const cacheBytes = plan.parts.blockCache * MEGABYTE;
  const stores = opened.add(new ThreadStores({ ...env, link, memory: spec.writeLog, cacheBytes }));
  const { sql, server } = await openMySqlService(assembly, await openClients(assembly, link, spec, stores));
  opened.add(server).watchTimeouts();
  const readers = Object.entries<() => MetricValue>(threadMetricsOf(sql, server));
  const round = (): void =>
    owner.report({
      metrics: Object.fromEntries(readers.map(([name, read]) => [name, read()])),
      heapBytes: env.host.heapUsedBytes(),
      storeRequests: stores.calls,
    });
  opened.add(new PeriodicTask({ timers: env.timers, intervalMs: REPORT_INTERVAL_MS, round })).start();
  port.onMessage((message) => {
    if (typeof message === 'object' && 'socket' in message!)
      server.acceptPaused((message as SocketMessage).socket.once('close', () => owner.socketClosed()));
  });
  link.serve<ThreadService>(THREAD_SERVICE, { stop: () => opened.close() });
  owner.ready();
}
