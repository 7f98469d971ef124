/**
 * Runs third-party clients and tools against Shoal: `npm run test:ecosystem -- tikv` (TiKV's Go client), or one of:
 * - `tikv-rust`: TiKV's Rust client
 * - `clients`: MySQL drivers
 * - `orm`: ORMs
 * - `http-faults`: transactions over HTTP whose requests and responses are lost, delayed and duplicated
 * - `apps`: whole applications, compared with MySQL
 * - `dumps`: dump tools
 * - `cdc`: binlog consumers
 * - `replica`: a MySQL replica
 * - `sources`: Shoal as a replica of MySQL, MariaDB and Shoal
 * - `migrate`: moving in from a running MySQL, and back
 * - `migrate-random`: random migrations in which changes get lost
 * - `copies`: replicas, restores and migrations of random schemas
 * - `flight`: Arrow Flight SQL clients
 * - `vectors`: the vector stores for TiDB
 * - `s3`: backups to an object store
 * - `tpch`, `tpcds`: the results of analytical queries compared with DuckDB
 * - `haproxy`: gateways behind a load balancer
 * - `alerts`: the alert rules in Prometheus
 * - `monitoring`: mysqld_exporter's counters, compared with MySQL
 * - `gh-ost`: an online schema change under load
 * - `kubernetes`: the manifests
 *
 * The suites need the clients' toolchains and the network to download them, and report what is missing.
 */

import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startCluster } from '../support/cluster-process.ts';
import { runAlerts } from './alerts/run-alerts.ts';
import { runApps } from './apps/run-apps.ts';
import { runCdc } from './cdc/run-cdc.ts';
import { runClients } from './clients/run-clients.ts';
import { runCopies } from './copies/run-copies.ts';
import { runDumps } from './dumps/run-dumps.ts';
import { runFlight } from './flight/run-flight.ts';
import { runGhOst } from './gh-ost/run-gh-ost.ts';
import { runHaproxy } from './haproxy/run-haproxy.ts';
import { runHttpFaults } from './http-faults/run-http-faults.ts';
import { runKubernetes } from './kubernetes/run-kubernetes.ts';
import { runRandomMigrations } from './migrate/random/run-random.ts';
import { runMigrate } from './migrate/run-migrate.ts';
import { runMonitoring } from './monitoring/run-monitoring.ts';
import { runOrm } from './orm/run-orm.ts';
import { runReplica } from './replica/run-replica.ts';
import { runS3 } from './s3/run-s3.ts';
import { runSources } from './sources/run-sources.ts';
import { runDrivers } from './tikv-pd/run-drivers.ts';
import { runTpcds } from './tpcds/run-tpcds.ts';
import { runTpch } from './tpch/run-tpch.ts';
import { runVectors } from './vectors/run-vectors.ts';

const sources = join(import.meta.dirname, '..', '..', '..', 'test', 'ecosystem');
/** A suite that hangs is ended after this time. */
const TIMEOUT_MS = 10 * 60 * 1000;

/** The commands that run the tests of TiKV's clients. */
const suites: Readonly<Record<string, Suite>> = {
  tikv: ['go', 'test', '-count=1', '-v', './...'],
  'tikv-rust': ['cargo', 'test', '--locked'],
};
type Suite = readonly [string, ...string[]];

/** Runs the client in the folder `name` against three stores. */
async function runClient(name: string, [tool, ...args]: Suite): Promise<number> {
  if (spawnSync(tool, ['version']).error !== undefined) {
    console.error(`${tool} is not installed: the client in ${name} cannot be run`);
    return 2;
  }
  const cluster = await startCluster({ stores: 3, gateways: 0 });
  try {
    const address = `${cluster.pd.host}:${cluster.pd.port}`;
    const test = spawn(tool, [...args, ...process.argv.slice(3)], {
      cwd: join(sources, name),
      env: { CARGO_TARGET_DIR: join(tmpdir(), 'shoal-ecosystem-cargo'), ...process.env, TXN_PD: address },
      stdio: ['ignore', 'inherit', 'inherit'],
      timeout: TIMEOUT_MS,
    });
    return await exitCodeOf(test);
  } finally {
    await cluster.stop();
  }
}

async function exitCodeOf(child: ChildProcess): Promise<number> {
  const [code] = (await once(child, 'exit')) as [number | null];
  return code ?? 1;
}

/** Suites that start their own servers. */
const others: Readonly<Record<string, (args: readonly string[]) => Promise<number>>> = {
  'tikv-pd': runDrivers,
  clients: runClients,
  orm: runOrm,
  'http-faults': runHttpFaults,
  apps: runApps,
  dumps: runDumps,
  cdc: runCdc,
  replica: runReplica,
  sources: runSources,
  migrate: runMigrate,
  'migrate-random': runRandomMigrations,
  copies: runCopies,
  flight: runFlight,
  vectors: runVectors,
  s3: runS3,
  tpcds: runTpcds,
  tpch: runTpch,
  haproxy: runHaproxy,
  alerts: runAlerts,
  monitoring: runMonitoring,
  'gh-ost': runGhOst,
  kubernetes: runKubernetes,
};
const known = [...Object.keys(suites), ...Object.keys(others)];
const names = process.argv[2] === undefined ? known : [process.argv[2]];
let exitCode = 0;
for (const name of names) {
  const suite = suites[name];
  const other = others[name];
  if (other !== undefined) {
    exitCode = Math.max(exitCode, await other(process.argv.slice(3)));
  } else if (suite === undefined) {
    console.error(`no suite ${name}; there are ${known.join(', ')}`);
    exitCode = 2;
  } else {
    exitCode = Math.max(exitCode, await runClient(name, suite));
  }
}
process.exitCode = exitCode;
