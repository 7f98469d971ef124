/** Builds the `ServerContext`: the state that all sessions of a server share. */

import { type Env, memoryShares, type OutsideFiles, randomHex, TemporaryFiles } from '../../../base/index.ts';
import { type Datum, findTimeZone, UTC } from '../../../engine/index.ts';
import { Normalizer } from '../../../parser/index.ts';
import type { ClusterClock } from '../../../tikv-lite/index.ts';
import type { Coordination } from '../../coordination/coordination.ts';
import { ServerFiles } from '../../execution/files/server-files.ts';
import { AccountStore } from '../../schema/privilege/account-store.ts';
import { AccountUsage } from '../../schema/privilege/account-usage.ts';
import { MemoryAccount } from '../../statement/memory-account.ts';
import { ClockHistory } from '../cluster/clock-history.ts';
import type { GatewayGroup, LocalGatewayServices } from '../cluster/gateway-group.ts';
import type { SharedGlobals, SharedGlobalsOptions } from '../cluster/shared-globals.ts';
import { AccountActivities } from '../monitoring/account-activity.ts';
import { DeadlockLog, MAX_REPORTED_LOCK_BYTES } from '../monitoring/locks/deadlock-log.ts';
import { defaultLogFiles, ServerLogs, type ServerLogsOptions } from '../monitoring/logs/server-logs.ts';
import { ProcessList } from '../monitoring/process-list.ts';
import { ServerStatus } from '../monitoring/server-status.ts';
import { StatementSummaries } from '../monitoring/statement-summaries.ts';
import { shareConnections } from '../monitoring/thread-connections.ts';
import { shareTotals } from '../monitoring/thread-totals.ts';
import { BindingStore } from '../plan-bindings/binding-store.ts';
import { PlanCache } from '../plan-cache/plan-cache.ts';
import { PlanCacheCounts } from '../plan-cache/prepared-plans.ts';
import { PreparedTextCache } from '../plan-cache/prepared-texts.ts';
import { RunningStatementMemory } from '../plan-cache/running-statement-memory.ts';
import { BinlogSettingsStore, computedBinlogVariables, fixedBinlogVariables } from '../replication/binlog-variables.ts';
import { GtidClaims } from '../replication/gtid-claims.ts';
import { ReplicaList } from '../replication/replica-list.ts';
import { serverUuid } from '../replication/server-uuid.ts';
import { ResourceGroupStore } from '../resource-groups/group-store.ts';
import { ResourceControl } from '../resource-groups/resource-control.ts';
import type { ColumnarStatus } from '../state/columnar-status.ts';
import { MAX_TRANSACTION_BYTES } from '../state/limits.ts';
import type { PlanOffload } from '../state/plan-offload.ts';
import type { ServerContext, ServerServices } from '../state/server-context.ts';
import type { StatementPlanner } from '../state/statement-planner.ts';
import { shareAccountUsage } from '../state/thread-accounts.ts';
import { XaTransactions } from '../state/xa-transactions.ts';
import { AnnouncedVersion, type MysqlVersion } from '../variables/announced-version.ts';
import { applyGlobal } from '../variables/global-value.ts';
import { PersistedVariables } from '../variables/persisted-variables.ts';
import { GlobalVariables } from '../variables/variable-store.ts';

export interface SessionLayerOptions extends ServerServices {
  /** Other gateways share the storage, so schema changes must be coordinated with them. The default is false. */
  readonly isShared?: boolean | undefined;
  /** The host under which the cluster lists this gateway. The default is `bind_address`. */
  readonly advertisedHost?: string | undefined;
  /** Present if another thread writes the statement logs. */
  readonly sharedLogFile?: ServerLogsOptions['sharedFile'];
  /** Shoal's own version, with which the version string ends. */
  readonly version: string;
  /** Changes the MySQL version that the database announces. */
  readonly mysqlVersion?: MysqlVersion | undefined;
  /** The IANA name of the SYSTEM time zone. */
  readonly systemTimeZone: string;
  /** Server-specific variable values, such as port, server_uuid, hostname, datadir, server_id and max_connections. */
  readonly variables: Readonly<Record<string, Datum>>;
  /** If absent, there are no columnar replicas. */
  readonly columnarStatus?: ColumnarStatus | undefined;
  /**
   * Spill files for statements that run out of memory. They default to the system's temporary directory, and are closed
   * with the layer.
   */
  readonly temporaryFiles?: TemporaryFiles | undefined;
  /**
   * Access to the server files that statements name, as restricted by secure_file_priv. If absent, there is no access.
   */
  readonly outsideFiles?: OutsideFiles | undefined;
  /**
   * The memory limits for one statement and for all together. Exceeding them gives error 1037. The defaults are derived
   * from the heap size.
   */
  readonly memory?:
    | {
        readonly statementBytes: number;
        readonly serverBytes: number;
        /**
         * The limit on the keys and values that one transaction writes. Buffering and committing them takes several
         * times as much memory.
         */
        readonly transactionBytes?: number;
      }
    | undefined;
}

/** The services that differ between a single server and a gateway, and the constructors of those that need sessions. */
export interface SessionCoordination {
  readonly coordination: Coordination;
  newGatewayGroup(local: LocalGatewayServices): GatewayGroup;
  newSharedGlobals(options: SharedGlobalsOptions): SharedGlobals;
}

/** Returns the host:port on which clients connect. */
export function addressOf({
  variables,
  advertisedHost,
}: Pick<SessionLayerOptions, 'variables' | 'advertisedHost'>): string {
  return `${advertisedHost ?? variables['bind_address'] ?? 'localhost'}:${variables['port'] ?? 0}`;
}

/** Creates the context, which loads the accounts and persisted variables. */
export async function openServerContext(
  options: SessionLayerOptions & { readonly env: { readonly clock: ClusterClock } },
  sharedPlanner: StatementPlanner,
  { coordination, newGatewayGroup, newSharedGlobals }: SessionCoordination,
  offload?: PlanOffload,
): Promise<ServerContext> {
  const { env, storage, binlog, members } = options;
  const { settings, userLocks } = coordination;
  const address = addressOf(options);
  const uuid = await serverUuid(storage, env.random);
  const announcedVersion = await AnnouncedVersion.open(storage, options.version, options.mysqlVersion);
  const directory = options.variables['datadir'] === undefined ? undefined : String(options.variables['datadir']);
  const fixed = new Map<string, Datum>([
    ...announcedVersion.variables,
    ['version_comment', 'Shoal'],
    ['system_time_zone', options.systemTimeZone],
    ['server_uuid', uuid],
    ...fixedBinlogVariables(binlog, options.variables['datadir'] ?? null),
    ...defaultLogFiles(directory),
    ...Object.entries(options.variables),
  ]);
  const globals = new GlobalVariables(fixed, computedBinlogVariables(binlog));
  const shares = memoryShares(env.host);
  const processes = new ProcessList(env.clock, (size) => options.threads?.noteSessions(size));
  const replicas = new ReplicaList();
  userLocks.onLocksLost((connectionId) => processes.find(connectionId)?.kill('connection'));
  const persisted = new PersistedVariables(storage);
  await persisted.reload();
  for (const [definition, value] of persisted.assignments()) globals.set(definition, value);
  for (const variable of persisted.ignoredNames())
    options.logger?.warn(
      { variable },
      'a persisted value that Shoal cannot honor is ignored; set the variable again, or run RESET PERSIST',
    );
  const usage = new AccountUsage(env.clock);
  const status = new ServerStatus(env.clock);
  sharedPlanner.catalog.listeners.add((tables) => status.tables.followSchema(tables, sharedPlanner.catalog.snapshot()));
  const resources = new ResourceControl({
    env,
    groups: await ResourceGroupStore.open(storage),
    address,
    coordination,
    thread: options.threads?.own,
  });
  resources.setConcurrencyLimit(globals.number('innodb_thread_concurrency'));
  const logs = new ServerLogs({
    env,
    globals,
    status,
    version: announcedVersion.text,
    directory,
    sharedFile: options.sharedLogFile,
  });
  const accounts = await AccountStore.open(storage, coordination.features, settings);
  accounts.hasLiteralDatabaseGrants = globals.number('partial_revokes') === 1;
  const deadlocks = new DeadlockLog({
    env,
    processes,
    globals,
    logger: options.logger,
    elsewhere: (ids) => context.gateways.otherTransactions({ ids, lockBytes: MAX_REPORTED_LOCK_BYTES }),
  });
  const summaries = new StatementSummaries(env.clock);
  const context: ServerContext = {
    sharedPlanner,
    env,
    storage,
    globals,
    persisted,
    accounts,
    processes,
    status,
    logger: options.logger,
    logs,
    resources,
    summaries,
    activities: new AccountActivities(),
    usage,
    userLocks,
    deadlocks,
    branches: new XaTransactions({
      env,
      storage,
      coordination,
      serverLocks: coordination.locks.serverLocks,
      address,
      logger: options.logger,
    }),
    address,
    gateways: newGatewayGroup({
      address,
      processes,
      replicas,
      logs,
      deadlocks,
      clock: env.clock,
      members,
      usage,
      summaries,
      analyzeJobs: sharedPlanner.statistics.jobs,
    }),
    settings,
    sharedGlobals: newSharedGlobals({
      storage,
      persisted: persisted.all(),
      apply: (definition, value) =>
        applyGlobal(context, definition, value === undefined ? globals.defaultOf(definition) : value),
      noteChange: (author) => logs.settingsChanged(author),
    }),
    sharedPlans: new PlanCache(shares.keptPlansBytes),
    bindings: await BindingStore.open(storage),
    runningStatementMemory: new RunningStatementMemory(shares.planBytes, env.host),
    preparedTexts: new PreparedTextCache(shares.keptPlansBytes),
    planCacheCounts: new PlanCacheCounts(),
    normalizer: new Normalizer(),
    systemTimeZone: findTimeZone(options.systemTimeZone) ?? UTC,
    temporaryMemory: {
      usedBytes: 0,
      limitBytes: () => Math.min(globals.number('temptable_max_ram'), shares.statementsBytes),
    },
    memory: new MemoryAccount(options.memory?.serverBytes ?? shares.statementsBytes, {
      files: options.temporaryFiles ?? createDefaultTemporaryFiles(env),
      host: env.host,
      threads: options.threads,
    }),
    statementMemoryBytes: options.memory?.statementBytes ?? shares.statementBytes,
    transactionBytes: Math.min(options.memory?.transactionBytes ?? MAX_TRANSACTION_BYTES, MAX_TRANSACTION_BYTES),
    memoryBudget: options.memoryBudget,
    transfers: options.transfers,
    cluster: options.cluster,
    members,
    threads: options.threads,
    offload,
    columnar: options.columnarStatus,
    binlog,
    logSettings: binlog && (await BinlogSettingsStore.open(storage, globals, binlog)),
    clockHistory: new ClockHistory(env.clock, storage),
    backups: options.backups,
    clientTls: options.clientTls,
    files: serverFilesOf(options),
    gtidClaims: new GtidClaims(storage, binlog),
    openDecoder: options.openDecoder,
    replicas,
    announcedVersion,
    get version() {
      return announcedVersion.text;
    },
  };
  await shareTotals(context);
  shareConnections(context);
  await shareAccountUsage(context);
  const { memoryBudget, transfers } = options;
  memoryBudget?.trackStatementUsage(context.memory);
  if (transfers !== undefined) memoryBudget?.trackUsage('transfers', () => transfers.usedBytes);
  return context;
}

function serverFilesOf({ outsideFiles, variables }: SessionLayerOptions): ServerFiles | undefined {
  const { secure_file_priv: folder, datadir = '.' } = variables;
  return outsideFiles && typeof folder === 'string'
    ? new ServerFiles(outsideFiles, folder, String(datadir))
    : undefined;
}

function createDefaultTemporaryFiles({ disk, host, random }: Env): TemporaryFiles {
  const name = randomHex(random, 8);
  return new TemporaryFiles(disk, {
    directory: `${host.temporaryDirectory}/shoal-${name}`,
    quotaBytes: Number.MAX_SAFE_INTEGER,
  });
}
