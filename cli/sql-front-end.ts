/**
 * Opens the SQL layer with its MySQL, status, HTTP and Flight listeners and its metrics. A single-process server and a
 * gateway share this code.
 */

import { join, resolve } from 'node:path';
import { BackupService, type GcHold } from '../backup/index.ts';
import {
  type Disk,
  keyOf,
  MEGABYTE,
  Metrics,
  type MetricValue,
  memoryShares,
  messageOf,
  pause,
  realOutsideFiles,
  reportIfBug,
  SECOND_MS,
  TemporaryFiles,
  version,
} from '../base/index.ts';
import type { RpcSecurity } from '../base/rpc/index.ts';
import { SessionDecoder, SourceDecoder } from '../binlog/index.ts';
import { gatewayReportProviders, type ReportProviders, threadReportProviders } from '../dashboard/index.ts';
import { SqlError } from '../engine/index.ts';
import {
  type BinaryLog,
  type ClientTls,
  type ClockSkew,
  type ClusterMembers,
  MySqlServer,
  type MySqlServerOptions,
  openSql,
  type ProxyProtocolOptions,
  requireVariable,
  type SqlLayer,
  type SqlOptions,
  TransferMemory,
  TrustedProxies,
} from '../sql/index.ts';
import type { LinkedPeers } from '../sql/threads/index.ts';
import type { ChangeFeed, ClusterView, Storage } from '../tikv-lite/index.ts';
import type { Assembly } from './assembly/assembly.ts';
import type { OpenedRole } from './assembly/process.ts';
import { warnIfBlocked } from './blocked-ports.ts';
import { startReloading } from './certificates/reloading.ts';
import { RevocationLists } from './certificates/revocation-lists.ts';
import { ServerCertificate } from './certificates/server-certificate.ts';
import { watchClock } from './clock-watch.ts';
import type { Config } from './config.ts';
import { connectionLimit, socketLimits } from './connection-limit.ts';
import { openFlight } from './flight.ts';
import { serverGreeting } from './greeting.ts';
import { columnarSettings, queryWorkerSettings } from './helper-settings.ts';
import { runInitScript } from './init-script.ts';
import { type LocalClusterMember, localMemberReport } from './members/own-report.ts';
import { loadRootPassword, rootPasswordHint } from './root-password.ts';
import { resolveSecureFilePriv } from './secure-folder.ts';
import { openHttpPort } from './sql-over-http/http-port.ts';
import { MetricHistory } from './status/metric-history.ts';
import { registerProcessMetrics } from './status/process-metrics.ts';
import { registerSqlMetrics } from './status/sql-metrics.ts';
import type { StatusSource } from './status/status-server.ts';
import { loadPasswordKey } from './tls-files.ts';

/** The health check reads this key, which is at the start of the schema metadata. */
const CATALOG_KEY = keyOf('m');
const CONNECT_TIMEOUT_MS = 10_000;

export interface SqlFrontEndOptions
  extends Pick<
    SqlOptions,
    'featureVersion' | 'openDeployment' | 'binlogVersions' | 'sequencerLink' | 'sharedLogFile' | 'sharedReplicas'
  > {
  readonly storage: Storage;
  readonly threads?: LinkedPeers | undefined;
  /** Whether other gateways use the same storage. */
  readonly isShared: boolean;
  /** Access to the regions and stores of the cluster. */
  readonly cluster: ClusterView;
  /** Protects the snapshot of a running backup from garbage collection. */
  readonly garbage: GcHold;
  /** The CDC feed that updates columnar replicas. Without it there are no replicas. */
  readonly feed?: ChangeFeed | undefined;
  /** The connections to the columnar nodes. Absent in a single-process server. */
  readonly columnarNodes?: SqlOptions['columnarNodes'];
  /** Collects reports from the other processes of the cluster. Absent in a single-process server. */
  readonly members?: ((own: () => LocalClusterMember) => ClusterMembers) | undefined;
  /** Registers a listener for the server UUID that an unsafe recovery gives to a cluster. */
  readonly onNewServerUuid?: (listener: (uuid: string) => void) => void;
  /** Absent if log_bin is OFF. */
  readonly binlog?: BinaryLog | undefined;
  /** The certificates for mutual TLS within the cluster. */
  readonly clusterSecurity?: RpcSecurity | undefined;
  /** The disk that stores the server certificate. The default is `env.disk`. */
  readonly certificateDisk?: Disk | undefined;
  /** The folder for spill files. The default is `tmp/` in the data directory. */
  readonly temporaryDirectory?: string | undefined;
  /** Registers the metrics that the reports of the earlier roles lack. */
  registerMetrics(metrics: Metrics, timestamps: ClockSkew): void;
  /** Returns additional fields for `/status`. */
  status?(): Readonly<Record<string, unknown>>;
}

/** The heap bytes that a transaction needs for each byte it writes, including locks, versions and Raft entries. */
const HEAP_PER_WRITTEN_BYTE = 12;

/** MySQL's default. A small heap lowers it. */
const MAX_ALLOWED_PACKET = 64 * MEGABYTE;

/** Temporary files must leave this much disk space free for data. */
const RESERVED_DISK_BYTES = 128 * MEGABYTE;

/** The configuration sections that a gateway and a single-process server use. */
const SQL_SECTIONS = ['server', 'http', 'proxy-protocol', 'limits', 'helper', 'columnar'] as const;
const GATEWAY_SECTIONS = [...SQL_SECTIONS, 'security', 'log'] as const;
const SERVER_CONFIG_SECTIONS = [...SQL_SECTIONS, 'pd', 'store', 'binlog', 'log'] as const;

function socketPathOf({ server }: Config): string | undefined {
  return server.socket === '' ? undefined : resolve(server.socket);
}

function proxyProtocolOf({ 'proxy-protocol': settings }: Config): ProxyProtocolOptions | undefined {
  const { networks, fallbackable, 'header-timeout-s': timeoutSeconds } = settings;
  if (networks.length === 0) return undefined;
  return { networks, isHeaderOptional: fallbackable, headerTimeoutMs: timeoutSeconds * SECOND_MS };
}

function singleServerMembers(own: () => LocalClusterMember): ClusterMembers {
  return { own: (request) => localMemberReport(own(), request), others: async () => [] };
}

async function openConfiguredSqlLayer(
  assembly: Assembly,
  maxConnections: number,
  options: SqlFrontEndOptions,
  { history, clientTls }: { readonly history: MetricHistory; readonly clientTls: ClientTls },
): Promise<SqlLayer> {
  const { process: parts, description, status } = assembly;
  const { env, config, log, memory: memoryBudget } = parts;
  const { storage, cluster, binlog, garbage, members = singleServerMembers } = options;
  const { 'sql-port': port, 'status-port': statusPort } = config.server;
  const { advertisedHost: host = config.server.host } = description.listeners;
  const moreTables = status.reports.flatMap(({ tables = [] }) => tables);
  const moreTopics = Object.fromEntries(status.reports.flatMap(({ topics = {} }) => Object.entries(topics)));
  // Other gateways can ask for a report while the layer is still opening.
  let sqlTopics: ReportProviders = {};
  let migrator: SqlLayer['migrator'] | undefined;
  const own = (): LocalClusterMember => ({
    type: 'tidb',
    instance: `${host}:${port}`,
    statusAddress: `${host}:${statusPort}`,
    config,
    memory: memoryBudget,
    tables: options.isShared ? [...GATEWAY_SECTIONS, ...moreTables] : SERVER_CONFIG_SECTIONS,
    topics:
      options.threads?.isFirst === false
        ? sqlTopics
        : {
            metrics: async (sinceMs) => ({ ...(await history.report(sinceMs)), migration: migrator?.status }),
            ...sqlTopics,
            ...moreTopics,
          },
  });
  assembly.find('server')?.addMember(own, assembly.opened);
  const shares = memoryShares(env.host);
  const directory = options.temporaryDirectory ?? join(config.server['data-dir'], 'tmp');
  const temporaryFiles = await TemporaryFiles.open(env.disk, {
    directory,
    quotaBytes: Number.MAX_SAFE_INTEGER,
    reserveBytes: RESERVED_DISK_BYTES,
  });
  const memory = {
    statementBytes: config.limits['statement-memory-mb'] * MEGABYTE,
    serverBytes: config.limits['server-memory-mb'] * MEGABYTE,
    transactionBytes: Math.floor(env.host.heapLimitBytes / HEAP_PER_WRITTEN_BYTE),
  };
  const systemTimeZone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  const scratch = { env, directory: join(directory, 'restore'), systemTimeZone, memory };
  const dataDirectory = options.isShared ? undefined : resolve(config.server['data-dir']);
  const backups = new BackupService({
    env,
    logger: log,
    storage,
    cluster,
    binlog,
    garbage,
    version,
    scratch,
    dataDirectory,
  });
  const layer = await openSql({
    ...options,
    env,
    logger: log,
    advertisedHost: host,
    holdsUpgrade: config.server['hold-upgrade'],
    members: members(own),
    backups,
    openDecoder: () => new SessionDecoder(),
    openSourceDecoder: () => new SourceDecoder(),
    onEventFailure: (event, error) => {
      // The message of an SQL error may quote data.
      const cause = error instanceof SqlError ? { errno: error.errno } : { err: error };
      log.warn({ event, ...cause }, 'a scheduled event failed; it runs again when it is next due');
    },
    helpers: queryWorkerSettings(parts, directory, options.threads?.helperTurns),
    columnar: columnarSettings(parts, directory, { ...options, copiesDirectory: description.directories.replicas }),
    version,
    mysqlVersion: config.server['mysql-version'] === 'stored' ? undefined : config.server['mysql-version'],
    systemTimeZone,
    variables: {
      max_connections: maxConnections,
      shoal_strict_compatibility: Number(config.server['strict-compatibility']),
      port: config.server['sql-port'],
      socket: socketPathOf(config) ?? '',
      datadir: `${config.server['data-dir']}/`,
      bind_address: config.server.host,
      tmpdir: directory,
      secure_file_priv: await resolveSecureFilePriv(realOutsideFiles, config.server['secure-file-priv']),
      max_allowed_packet: Math.min(MAX_ALLOWED_PACKET, Math.floor(shares.valueBytes / 1024) * 1024),
    },
    temporaryFiles,
    clientTls,
    outsideFiles: realOutsideFiles,
    memory,
    memoryBudget,
    transfers: new TransferMemory(shares.transferBytes, env.timers, () => memoryBudget.areWriteBuffersOverfull()),
  });
  const { offload } = layer;
  if (offload !== undefined) memoryBudget.trackProcessUsage('helpers', () => offload.helpers.processIds);
  options.onNewServerUuid?.((uuid) => layer.context.globals.set(requireVariable('server_uuid'), uuid));
  backups.attachSqlLayer(layer);
  sqlTopics = options.threads?.isFirst === false ? threadReportProviders(layer) : gatewayReportProviders(layer);
  ({ migrator } = layer);
  const close = async (): Promise<void> => {
    await backups.close();
    await layer.close();
  };
  return { ...layer, close };
}

/** The status port needs no login, so it names no tables. */
function migrationProgress({ migrator }: SqlLayer): Readonly<Record<string, number>> {
  const { tablesLeft, rowsCopied, tablesToRepair } = migrator.status;
  return { tablesLeft, rowsCopied, tablesToRepair: tablesToRepair.length };
}

/** The SQL layer of one thread, with its server of the MySQL protocol. */
export interface MySqlService {
  readonly sql: SqlLayer;
  /** It does not listen yet. */
  readonly server: MySqlServer;
  readonly certificate: ServerCertificate;
  readonly history: MetricHistory;
}

/** The further SQL threads of a server, as its first thread sees them. */
export interface FurtherThreads extends Pick<MySqlServerOptions, 'handOver' | 'connectionsElsewhere'> {
  start(first: MySqlService): Promise<void>;
  /** Returns the number of connections of each. */
  connectionCounts(): readonly number[];
  /** Returns their values of a metric. */
  metricValues(name: string): readonly MetricValue[];
  drain(limitMs: number): Promise<void>;
  close(): Promise<void>;
}

export async function openMySqlService(
  assembly: Assembly,
  options: SqlFrontEndOptions,
  further?: FurtherThreads,
): Promise<MySqlService> {
  const { process: parts, description, opened } = assembly;
  const { env, config, log } = parts;
  const { server: settings } = config;
  const sockets = socketLimits(env.host, config.http.mode === 'on');
  const maxConnections = connectionLimit(sockets.mysql, settings['max-connections'], log);
  const history = opened.add(new MetricHistory(env));
  const keys = options.certificateDisk ?? env.disk;
  const keyDirectory = description.directories.data;
  const certificate = await ServerCertificate.open(keys, env.clock, keyDirectory);
  const revocations = new RevocationLists(env.disk, realOutsideFiles, keyDirectory);
  const reloadRevocations = (): Promise<void> =>
    revocations.reload(() => ({
      ssl_crl: sql.context.globals.text('ssl_crl'),
      ssl_crlpath: sql.context.globals.text('ssl_crlpath'),
    }));
  const clientTls: ClientTls = {
    reload: () => Promise.all([certificate.reload(), reloadRevocations()]),
    checkRevocationLists: (variable, path) => revocations.read({ [variable]: path }),
  };
  const sql = opened.add(await openConfiguredSqlLayer(assembly, maxConnections, options, { history, clientTls }));
  const rootPassword = await loadRootPassword(env, config, keyDirectory);
  if (rootPassword !== undefined) sql.sessions.loaded.acceptOwnerPassword(rootPassword);
  if (settings.init !== '') await runInitScript(sql, settings.init, log);
  await reloadRevocations().catch((error: unknown) => {
    reportIfBug(error);
    log.error(messageOf(error));
  });
  opened.add(
    startReloading(env.timers, log, async () => (await Promise.all([certificate.reload(), reloadRevocations()]))[0]),
  );
  const server = new MySqlServer(env, sql.sessions, {
    host: settings.host,
    port: settings['sql-port'],
    socketPath: socketPathOf(config),
    get version() {
      return sql.context.version;
    },
    maxConnections: sockets.mysql,
    handOver: further?.handOver,
    connectionsElsewhere: further?.connectionsElsewhere,
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
    proxyProtocol: proxyProtocolOf(config),
    tls: async () => revocations.addTo(await certificate.current()),
    passwordKey: () => loadPasswordKey(keys, keyDirectory),
    onInternalError: (error, connectionId) => log.error({ err: error, connectionId }, 'a command failed unexpectedly'),
  });
  return { sql, server, certificate, history };
}

/** Its status port also reports the earlier roles of the process. Rejects if a step fails. */
export async function openSqlFrontEnd(
  assembly: Assembly,
  options: SqlFrontEndOptions,
  further?: FurtherThreads,
): Promise<OpenedRole> {
  const { process: parts, description, opened, status: processStatus } = assembly;
  const { env, config, log } = parts;
  const { server: settings } = config;
  const service = await openMySqlService(assembly, options, further);
  const { sql, server, certificate, history } = service;
  if (further !== undefined) await opened.add(further).start(service);
  const sqlAddress = await server.listen();
  opened.add(server);
  let isStopping = false;
  const metrics = new Metrics();
  registerSqlMetrics(metrics, sql, server, further?.metricValues);
  registerProcessMetrics(metrics, parts, settings['data-dir'], {
    clients: async () => (await certificate.current()).certificate,
    security: options.clusterSecurity,
  });
  const { clockHistory } = sql.context;
  const { skew } = clockHistory;
  const watch = watchClock({ timers: env.timers, logger: log, metrics, skew, sample: () => clockHistory.observe() });
  opened.add(watch);
  options.registerMetrics(metrics, skew);
  processStatus.exportMetricsTo(metrics);
  history.start(metrics);
  const proxies = new TrustedProxies({ networks: config.http['trusted-proxies'] });
  const source: StatusSource = {
    role: 'SQL server',
    metrics,
    health: async () => {
      if (isStopping) throw new Error('the server is stopping');
      await processStatus.checkHealth();
      await options.storage.currentTs();
      await options.storage.getLatest(CATALOG_KEY);
    },
    isPreferred: () => !options.isShared || processStatus.reports.some((report) => report.isPreferred?.() === true),
    outageCause: () => options.storage.outageCause?.(),
    secureContext: () => server.secureContext(),
    dashboard: async () => {
      const { Dashboard } = await import('../dashboard/server/index.ts');
      return Dashboard.open({ env, sql, server, proxies, address: sqlAddress });
    },
    status: () => ({
      version: sql.context.version,
      connections: server.connectionCount + (further?.connectionsElsewhere?.() ?? 0),
      threadConnections: further && [server.connectionCount, ...further.connectionCounts()],
      featureVersion: sql.catalog.features.version,
      upgradeWaitsFor: sql.upgrade?.upgradeBlockers,
      migration: migrationProgress(sql),
      ...processStatus.fields(),
      ...options.status?.(),
    }),
  };
  const status = await processStatus.serve(source, opened);
  const flight = await openFlight(parts, { sql, server, certificate, proxies }, opened);
  const { advertisedHost } = description.listeners;
  const http = await openHttpPort(
    parts,
    { sql, server, certificate, advertisedHost, proxies, maxSockets: socketLimits(env.host, true).http },
    opened,
  );
  warnIfBlocked(log, status.address, '--status-port');
  if (http !== undefined) warnIfBlocked(log, http.address, '--http-port');
  return {
    listeners: [
      { role: 'sql', address: sqlAddress },
      { role: 'status', address: status.address },
      ...(flight === undefined ? [] : [{ role: 'flight', address: flight }]),
      ...(http === undefined ? [] : [{ role: 'http', address: http.address }]),
    ],
    greeting:
      serverGreeting(sqlAddress, status.address, http?.address) +
      (await rootPasswordHint(env, description.directories.data)),
    settle: async () => {
      await status.settle();
      await certificate.current();
    },
    drain: async () => {
      isStopping = true;
      // A single server does not drain: clients have no other gateway to go to, so a fast restart serves them best.
      if (!options.isShared) return;
      if (settings['graceful-wait-s'] > 0) await pause(env.timers, settings['graceful-wait-s'] * SECOND_MS);
      const drainMs = settings['drain-s'] * SECOND_MS;
      await Promise.all([server.drain(drainMs), further?.drain(drainMs), http?.drain(drainMs)]);
    },
  };
}
