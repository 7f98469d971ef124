/** `npm run bench -- NAME [options]`: the entry point of all benchmarks. */

import { events } from './analytics/events.ts';
import { runAnalytics } from './analytics/main.ts';
import { laterReports, reports } from './analytics/reports/shop.ts';
import { tpcds } from './analytics/tpcds.ts';
import { runApps } from './apps/main.ts';
import { runBackup } from './backup/main.ts';
import { runBinlog } from './binlog/main.ts';
import { runBrowserStorage } from './browser/durable.ts';
import { runBrowser } from './browser/main.ts';
import { runCapacity } from './capacity/main.ts';
import { runClusterBench } from './cluster/main.ts';
import { runColumnar } from './columnar/main.ts';
import { runConnections } from './connections/main.ts';
import { runContention } from './contention/main.ts';
import { runDashboard } from './dashboard/main.ts';
import { runDashboardViews } from './dashboard/views.ts';
import { runFill } from './disk/fill.ts';
import { runSlowReads } from './disk/slow-reads.ts';
import { runDml } from './dml/main.ts';
import { runDump } from './dump/main.ts';
import { runEmbedded } from './embedded/main.ts';
import { runFollowers } from './followers/main.ts';
import { runGrowth } from './growth/main.ts';
import { runHttp } from './http/main.ts';
import { runIds } from './ids/main.ts';
import { runImport } from './import/main.ts';
import { runIntrospection } from './introspection/main.ts';
import { runLargeWrites } from './large-writes/main.ts';
import { runLoad } from './load/main.ts';
import { runMemory } from './memory/main.ts';
import { runMigrate } from './migrate/main.ts';
import { runNeighbours } from './neighbours/main.ts';
import { runCores } from './oltp/cores.ts';
import { runOltp } from './oltp/main.ts';
import { runPaced } from './oltp/paced.ts';
import { runSteady } from './oltp/steady.ts';
import { runOrm } from './orm/main.ts';
import { everydayRequests, unseenRequests } from './orm/requests.ts';
import { runRaft } from './raft/main.ts';
import { runReplicaBench } from './replica/main.ts';
import { runReplication } from './replication/main.ts';
import { runRpc } from './rpc/main.ts';
import { runScaling } from './scaling/main.ts';
import { runSchemaChanges } from './schema-changes/main.ts';
import { runStatements } from './statements/main.ts';
import { runTenants } from './tenants/main.ts';
import { runTestSuite } from './test-suite/main.ts';
import { runTikv } from './tikv/main.ts';
import { runTimestampsBench } from './timestamps/main.ts';
import { runCh } from './tpcc/ch.ts';
import { runTpcc } from './tpcc/main.ts';
import { runTpch } from './tpch/main.ts';
import { runVectors } from './vectors/main.ts';
import { runWholeTables } from './whole-tables/main.ts';

const benchmarks: Readonly<Record<string, (argv: readonly string[]) => Promise<number>>> = {
  apps: runApps,
  backup: runBackup,
  binlog: runBinlog,
  browser: runBrowser,
  'browser-storage': runBrowserStorage,
  ch: runCh,
  cluster: runClusterBench,
  columnar: runColumnar,
  connections: runConnections,
  contention: runContention,
  cores: runCores,
  dashboard: runDashboard,
  'dashboard-views': runDashboardViews,
  dml: runDml,
  dump: runDump,
  embedded: runEmbedded,
  events: (argv) => runAnalytics(events, argv),
  fill: runFill,
  followers: runFollowers,
  growth: runGrowth,
  http: runHttp,
  ids: runIds,
  import: runImport,
  introspection: runIntrospection,
  'later-reports': (argv) => runAnalytics(laterReports, argv),
  'large-writes': runLargeWrites,
  'whole-tables': runWholeTables,
  load: runLoad,
  memory: runMemory,
  migrate: runMigrate,
  neighbours: runNeighbours,
  oltp: runOltp,
  orm: (argv) => runOrm(everydayRequests, argv),
  paced: runPaced,
  raft: runRaft,
  replica: runReplicaBench,
  replication: runReplication,
  reports: (argv) => runAnalytics(reports, argv),
  rpc: runRpc,
  capacity: runCapacity,
  statements: runStatements,
  scaling: runScaling,
  'schema-changes': runSchemaChanges,
  'slow-reads': runSlowReads,
  steady: runSteady,
  tenants: runTenants,
  'test-suite': runTestSuite,
  tikv: runTikv,
  timestamps: runTimestampsBench,
  tpcc: runTpcc,
  tpcds: (argv) => runAnalytics(tpcds, argv),
  tpch: runTpch,
  unseen: (argv) => runOrm(unseenRequests, argv),
  vectors: runVectors,
};

const [name = '', ...argv] = process.argv.slice(2);
const benchmark = benchmarks[name];
if (benchmark === undefined) {
  console.error(`usage: npm run bench -- ${Object.keys(benchmarks).join('|')} [--json]`);
  process.exitCode = 2;
} else {
  try {
    process.exitCode = await benchmark(argv);
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    process.exitCode = 1;
  }
}
