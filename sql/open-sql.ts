/** Assembles the SQL layer on top of a storage: catalog, system tables, planner, accounts and sessions. */

import type { Env, ValueOrPromise } from '../base/index.ts';
import type { TableInfo } from '../engine/index.ts';
import { DdlJobRunner } from './background/ddl-job-runner.ts';
import { type EventFailureListener, EventScheduler } from './background/event-scheduler.ts';
import { ChannelRunner } from './background/replica/channel-runner.ts';
import { TtlScheduler } from './background/ttl-scheduler.ts';
import { ColumnarQueries } from './columnar/columnar-queries.ts';
import { ColumnarReplicas, type ColumnarSettings } from './columnar/columnar-replicas.ts';
import { ColumnarRouter, type OwnReplicas } from './columnar/columnar-router.ts';
import { ColumnarNodes, type ColumnarNodesOptions } from './columnar/nodes/columnar-nodes.ts';
import { SqlPlanner } from './compiler/sql-planner.ts';
import type { FeatureUpgrade } from './coordination/membership/feature-upgrade.ts';
import { type Deployment, openSingleServer, type SingleServerOptions } from './deployment.ts';
import { type GatewayOptions, openGateway } from './gateway-deployment.ts';
import { createVirtualSchemas } from './infoschema/virtual-schemas.ts';
import { TableMigrator } from './migrations/table-migrator.ts';
import type { HelperSettings } from './offload/helper-pool.ts';
import { QueryOffloader } from './offload/offload.ts';
import type { Catalog } from './schema/catalog/catalog.ts';
import { allTables } from './schema/catalog/catalog-snapshot.ts';
import { PlacementSync } from './schema/placement/placement-sync.ts';
import { StatisticsManager } from './schema/statistics/statistics-manager.ts';
import { applyRestoredSettings, followSettings } from './session/dispatch/load-settings.ts';
import { openServerContext } from './session/dispatch/open-server-context.ts';
import { SqlSessionFactory } from './session/dispatch/session-factory.ts';
import { SlotTracker } from './session/replication/slot-tracker.ts';
import type { ServerContext } from './session/state/server-context.ts';
import type { StreamDecoder } from './statement/source-stream.ts';

const STATISTICS_TOPIC = 'statistics';

export interface SqlOptions extends SingleServerOptions, GatewayOptions {
  /** Replaces the deployment that `isShared` selects. */
  readonly openDeployment?: ((options: SingleServerOptions) => Promise<Deployment>) | undefined;
  readonly onEventFailure?: EventFailureListener | undefined;
  /** Creates the decoder for a connection to a replication source. Without it, this server cannot be a replica. */
  readonly openSourceDecoder?: (() => StreamDecoder) | undefined;
  /** Enables helper processes for expensive queries. Without it, all queries run in this process. */
  readonly helpers?: HelperSettings | undefined;
  /** Enables columnar replicas. */
  readonly columnar?: ColumnarSettings | undefined;
  /** The replicas that another thread manages. This layer then has none of its own. */
  readonly sharedReplicas?: OwnReplicas | undefined;
  /** The transport to the cluster's columnar nodes, which hold the replicas if there are any. */
  readonly columnarNodes?: Omit<ColumnarNodesOptions, 'env' | 'catalog' | 'helpers'> | undefined;
}

export interface SqlLayer {
  readonly catalog: Catalog;
  readonly context: ServerContext;
  /** Finishes a rolling upgrade. Undefined on a single server. */
  readonly upgrade: FeatureUpgrade | undefined;
  /** Copies the tables of earlier releases into the current format. */
  readonly migrator: TableMigrator;
  readonly sessions: SqlSessionFactory;
  readonly offload: QueryOffloader | undefined;
  readonly columnar: { readonly replicas: ColumnarReplicas; readonly queries: ColumnarQueries } | undefined;
  /** The binlog's replication slots, if there is a binlog. */
  readonly slots: SlotTracker | undefined;
  /** Deletes the expired rows of tables with a TTL. */
  readonly expiry: TtlScheduler;
  /** Runs the channels through which this server replicates from others. */
  readonly channels: ChannelRunner | undefined;
  /** Reloads tables, accounts, variables and counters after they were written directly to the storage. */
  reload(): Promise<void>;
  /** Closes the layer and returns reserved ids. The storage stays open. */
  close(): Promise<void>;
}

function openColumnarNodes(
  env: Env,
  catalog: Catalog,
  { temporaryDirectory, ...program }: ColumnarSettings,
  links: NonNullable<SqlOptions['columnarNodes']>,
): ColumnarNodes {
  const helpers = {
    ...program,
    // One process has the memory that local replicas would have. A second one only retries queries after its death.
    extra: { count: 1, heapMegabytes: program.heapMegabytes },
    takesHeavyQueries: true,
    isForced: false,
    temporaryDirectory: `${temporaryDirectory}/nodes`,
  };
  return new ColumnarNodes({ env, catalog, ...links, helpers });
}

/** Loads the catalog, accounts and persisted variables. A new store gets the account root@localhost. */
export async function openSql(given: SqlOptions): Promise<SqlLayer> {
  const deployment = await (given.openDeployment ?? (given.isShared === true ? openGateway : openSingleServer))(given);
  const { env, catalog, regions, upgrade } = deployment;
  const options = { ...given, env };
  const { storage } = options;
  await deployment.recoverIds();
  catalog.cluster = regions;
  const placement = new PlacementSync(env, catalog, regions);
  const { helpers, threads } = options;
  const statistics = await StatisticsManager.open({
    env,
    catalog,
    announce: threads && ((count) => threads.askAll(STATISTICS_TOPIC, count)),
  });
  threads?.answer(STATISTICS_TOPIC, statistics.adopt.bind(statistics));
  const tableRows = (tableId: number): number => catalog.statistics.rows(tableId) ?? 0;
  const offload = helpers && new QueryOffloader(env, helpers, tableRows);
  const managed = options.sharedReplicas === undefined ? options.columnar : undefined;
  const replicas =
    managed && new ColumnarReplicas(env, storage, catalog, { temporaryFiles: options.temporaryFiles, ...managed });
  const nodes =
    options.columnar &&
    options.columnarNodes &&
    openColumnarNodes(env, catalog, options.columnar, options.columnarNodes);
  if (replicas !== undefined)
    options.memoryBudget?.trackProcessUsage('columnar', () => [replicas.processId, ...(nodes?.processIds ?? [])]);
  const ownReplicas = replicas ?? options.sharedReplicas;
  const columns = ownReplicas && new ColumnarRouter(ownReplicas, nodes, tableRows);
  const queries = columns && new ColumnarQueries(columns, offload, tableRows, options.logger);
  const context = await openServerContext(
    { ...options, storage: catalog.storage, columnarStatus: columns },
    new SqlPlanner(catalog, statistics, columns),
    deployment,
    queries ?? offload,
  );
  await followSettings(context);
  statistics.start(() => context.globals.number('innodb_stats_auto_recalc') === 1);
  const nextId = (table: TableInfo): ValueOrPromise<bigint> => catalog.ids.peek(table);
  const schemas = createVirtualSchemas(
    context,
    () => catalog.snapshot(),
    { nextId, statistics },
    deployment.shareSystemTables?.(context),
  );
  for (const schema of schemas) catalog.registerVirtualSchema(schema);
  const slots = context.binlog && new SlotTracker(context, storage, context.binlog);
  slots?.start();
  const sessions = new SqlSessionFactory(context);
  const migrator = new TableMigrator(env, catalog, sessions, options.logger);
  const jobs = new DdlJobRunner(env, catalog, sessions, migrator);
  jobs.start();
  migrator.start();
  await migrator.waitIfSmall();
  const events = new EventScheduler(context, catalog, sessions, options);
  events.start();
  const expiry = new TtlScheduler(context, catalog, sessions, options.logger);
  expiry.start();
  context.branches.start();
  const { openSourceDecoder: openDecoder, logger } = options;
  const channels = openDecoder && new ChannelRunner(catalog, { server: context, sessions, openDecoder, logger });
  context.channels = channels;
  channels?.start();
  return {
    catalog,
    context,
    upgrade,
    migrator,
    sessions,
    offload,
    columnar: replicas && queries && { replicas, queries },
    slots,
    expiry,
    channels,
    reload: async () => {
      await catalog.reload();
      for (const table of allTables(catalog.snapshot().databases)) catalog.ids.forgetTable(table);
      await deployment.recoverIds();
      await applyRestoredSettings(context);
      await statistics.reload();
      await migrator.waitIfSmall();
    },
    close: async () => {
      await upgrade?.close();
      await migrator.close();
      await events.close();
      await expiry.close();
      await placement.close();
      await jobs.close();
      await channels?.close();
      await context.branches.close();
      await slots?.close();
      await nodes?.close();
      replicas?.close();
      await context.logSettings?.kinds.waitForIdAssignment();
      offload?.close();
      await context.settings.close();
      await statistics.close();
      await catalog.close();
      await context.logs.close();
      await context.resources.close();
      await context.memory.files?.close();
    },
  };
}
