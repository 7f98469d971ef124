/** A SQL thread: a gateway that serves the sockets which the store's thread gives it. */

import { join } from 'node:path';
import {
  createLogger,
  type Env,
  type MetricValue,
  type ParentThreadLink,
  PeriodicTask,
  RECOVERED_BUG,
  ResourceStack,
  realEnv,
  reportBugsTo,
  type ThreadLink,
} from '../../base/index.ts';
import { LinkedPeers, SharedLogFile, SharedReplicas } from '../../sql/threads/index.ts';
import { Assembly } from '../assembly/assembly.ts';
import { sqlThreadMemorySettings } from '../memory-settings.ts';
import { openMySqlService, type SqlFrontEndOptions } from '../sql-front-end.ts';
import { threadMetricsOf } from '../status/sql-metrics.ts';
import { tracerOf } from '../tracing/configured-tracer.ts';
import { openStandaloneClients } from './standalone-clients.ts';
import {
  openLink,
  SERVER_SERVICE,
  type ServerService,
  type SocketMessage,
  THREAD_SERVICE,
  type ThreadFigures,
  type ThreadService,
  type ThreadSpec,
} from './thread-protocol.ts';

const REPORT_INTERVAL_MS = 1000;

export interface ThreadParts extends Pick<ThreadSpec, 'firstThread'> {
  readonly assembly: Assembly;
  /** It delivers calls from the first `await` on, so services must be added before that. */
  readonly link: ThreadLink;
  readonly peers: LinkedPeers;
}

export interface ThreadClients {
  readonly options: SqlFrontEndOptions;
  readonly stores?: { readonly calls: ThreadFigures['storeRequests'] };
}

/** A single server does not load gRPC. */
async function clientsOf({ storage }: ThreadSpec): Promise<(parts: ThreadParts) => Promise<ThreadClients>> {
  if (storage.kind === 'standalone') return (parts) => openStandaloneClients(parts, storage);
  const { openNodeClients } = await import('./node-clients.ts');
  return (parts) => openNodeClients(parts, storage);
}

async function newAssembly(spec: ThreadSpec): Promise<Assembly> {
  const { description } = spec;
  const log = createLogger({ level: description.config.log.level }).child({ thread: spec.number });
  reportBugsTo((err) => log.error({ err }, RECOVERED_BUG));
  const withoutInit = { ...description.config, server: { ...description.config.server, init: '' } };
  const { config, memory } = sqlThreadMemorySettings(withoutInit, spec, realEnv.host);
  const opened = new ResourceStack();
  const tracer = await tracerOf(config, log);
  const env: Env = { ...realEnv, host: memory.host, tracer: tracer && opened.add(tracer) };
  env.timers.scheduler.shareRequestTimes(spec.requestTimes);
  return new Assembly({ env, config, log, memory }, description, opened);
}

export async function runSqlThread({ port, data }: ParentThreadLink): Promise<void> {
  const spec = data as ThreadSpec;
  const [assembly, openClients] = await Promise.all([newAssembly(spec), clientsOf(spec)]);
  const { process, opened } = assembly;
  const { env, config } = process;
  const link = openLink(port, env.timers);
  const owner = link.notified<ServerService>(SERVER_SERVICE);
  const peers = new LinkedPeers(spec.number, spec.counters, env.timers);
  peers.connect(0, link);
  const sharedReplicas = config.columnar.mode === 'on' ? opened.add(new SharedReplicas(link, env.timers)) : undefined;
  const { options, stores } = await openClients({ assembly, link, peers, firstThread: spec.firstThread });
  const { sql, server } = await openMySqlService(assembly, {
    ...options,
    threads: peers,
    sharedReplicas,
    sharedLogFile: (number) => new SharedLogFile(link, number),
    temporaryDirectory: join(config.server['data-dir'], 'tmp', `thread-${spec.number}`),
  });
  opened.add(server).watchTimeouts();
  const readers = Object.entries<() => MetricValue>(threadMetricsOf(sql, server));
  const round = (): void =>
    owner.report({
      metrics: Object.fromEntries(readers.map(([name, read]) => [name, read()])),
      heapBytes: env.host.heapUsedBytes(),
      storeRequests: stores?.calls,
    });
  opened.add(new PeriodicTask({ timers: env.timers, intervalMs: REPORT_INTERVAL_MS, round })).start();
  port.onMessage((message) => {
    if (typeof message === 'object' && 'socket' in message!)
      server.acceptPaused((message as SocketMessage).socket.once('close', () => owner.socketClosed()));
  });
  link.serve<ThreadService>(THREAD_SERVICE, { drain: (limitMs) => server.drain(limitMs), stop: () => opened.close() });
  owner.ready();
}
