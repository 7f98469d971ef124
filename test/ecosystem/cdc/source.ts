/**
 * The replication source of the CDC tests: one Shoal server, a Shoal cluster, a MySQL started by the test, or a running
 * server.
 */

import mysql, { type Connection, type RowDataPacket } from 'mysql2/promise';
import { startCluster, TIKV_ONLY } from '../../support/cluster-process.ts';
import { untilReplicated } from '../../support/cluster-view.ts';
import { placeLeaders, withPd } from '../../support/leader-placement.ts';
import { startNodes } from '../../support/node-cluster.ts';
import { startServer } from '../../support/server-process.ts';
import { SMALL_TIKV_REGIONS } from '../../support/tikv.ts';
import type { LogPosition, Source } from './consumer.ts';
import { startWithGtids } from './mysql-replica.ts';
import { createEarlyTables, hasExtensions } from './workload.ts';

const FOLLOWER = { user: 'follower', password: 'secret' } as const;
/** The privileges of the account in docs/integrate/binlog.md. */
const PRIVILEGES = 'SELECT, RELOAD, REPLICATION SLAVE, REPLICATION CLIENT';
const LOG_FILE_BYTES = 1024 * 1024;
/** They split while consumers read. */
const SMALL_REGIONS = {
  SHOAL_STORE_REGION_SPLIT_MB: '1',
  SHOAL_STORE_REGION_SPLIT_KEYS: '3000',
  SHOAL_STORE_SPLIT_CHECK_INTERVAL_S: '1',
} as const;
const LOG_ATTEMPTS = 600;
const RETRY_MS = 100;

export interface RunningSource {
  readonly url: string;
  /** Injects faults into the source and waits until it has recovered. */
  readonly disturb?: () => Promise<void>;
  /** What `disturb` did so far, in words. */
  readonly faults?: () => string;
  stop(): Promise<void>;
}

/** Three stores with small regions, and two processes that write the log. */
async function openCluster(environment: Readonly<Record<string, string>>): Promise<RunningSource> {
  const cluster = await startCluster({ stores: 3, gateways: 1, binlogs: 2, environment, tikv: SMALL_TIKV_REGIONS });
  const url = cluster.gateways[0]?.url ?? '';
  await untilLogged(url);
  let rounds = 0;
  return {
    url,
    // This includes every region leader and the binlog node that is being read.
    disturb: async () => {
      for (const member of [...cluster.stores, ...cluster.binlogs]) {
        await member.end('SIGKILL');
        await member.start();
      }
      rounds++;
    },
    faults: () =>
      `${rounds * cluster.stores.length} times a store was killed, ${rounds * cluster.binlogs.length} times a process that writes the log`,
    stop: () => cluster.stop(),
  };
}

/** Three nodes with small regions. The clients use the last one, and the others are killed while they lead all regions. */
async function openNodes(): Promise<RunningSource> {
  const cluster = await startNodes(3, { environment: SMALL_REGIONS });
  const [used, others] = [cluster.nodes[2]!, cluster.nodes.slice(0, 2)];
  const lead = (address: string): Promise<void> => withPd(cluster, (pd) => placeLeaders(pd, () => address));
  await untilReplicated(cluster, 3);
  await untilLogged(used.url);
  await lead(used.address);
  let kills = 0;
  return {
    url: used.url,
    disturb: async () => {
      for (const node of others) {
        await lead(node.address);
        await node.end('SIGKILL');
        await node.start();
        kills++;
      }
      await lead(used.address);
    },
    faults: () => `${kills} times the leading node was killed`,
    stop: () => cluster.stop(),
  };
}

/** Waits until the gateway has found a binlog node. */
async function untilLogged(url: string): Promise<void> {
  const connection = await mysql.createConnection(url);
  for (let attempt = 1; ; attempt++) {
    const [rows] = await connection.query<RowDataPacket[]>('SHOW MASTER STATUS').catch(() => [[]]);
    if (rows.length > 0) break;
    if (attempt === LOG_ATTEMPTS) throw new Error('the cluster has no binary log');
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
  }
  await connection.end();
}

/** `shoal`, `cluster`, `nodes`, `tikv-only` (a cluster in that mode), `mysql` or an address. */
export async function openSource(name: string): Promise<RunningSource> {
  if (name.startsWith('mysql://')) return { url: name, stop: async () => undefined };
  if (name === 'shoal') return startServer({ environment: SMALL_REGIONS });
  if (name === 'cluster') return openCluster(SMALL_REGIONS);
  if (name === 'nodes') return openNodes();
  if (name === 'tikv-only') return openCluster({ ...SMALL_REGIONS, ...TIKV_ONLY });
  if (name !== 'mysql')
    throw new Error(`no source ${name}: shoal, cluster, nodes, tikv-only, mysql or mysql://user@host:port`);
  const server = await startWithGtids(3000, ['--binlog-row-metadata=FULL']);
  return { url: `mysql://root@127.0.0.1:${server.port}`, stop: () => server.stop() };
}

/** Where the log ends. */
export async function logPosition(connection: Connection): Promise<LogPosition> {
  const ask = (sql: string): Promise<[RowDataPacket[], unknown]> => connection.query<RowDataPacket[]>(sql);
  // the old name is gone from MySQL 8.4, the new one is not in 8.0
  const [[status]] = await ask('SHOW BINARY LOG STATUS').catch(() => ask('SHOW MASTER STATUS'));
  const [[clock]] = await ask('SELECT UNIX_TIMESTAMP() * 1000 AS milliseconds');
  if (status === undefined) throw new Error('the source has no binary log');
  return {
    file: String(status['File']),
    position: Number(status['Position']),
    gtids: String(status['Executed_Gtid_Set']).replace(/\s/g, ''),
    milliseconds: Number(clock?.['milliseconds']),
  };
}

/** Removes what an earlier run left, makes the account that consumers sign in with and lets files rotate often. */
export async function prepareSource(connection: Connection, url: URL): Promise<Source> {
  const [databases] = await connection.query<RowDataPacket[]>("SHOW DATABASES LIKE 'followed%'");
  for (const row of databases) await connection.query(`DROP DATABASE \`${Object.values(row)[0]}\``);
  await connection.query(`CREATE USER IF NOT EXISTS ${FOLLOWER.user} IDENTIFIED BY '${FOLLOWER.password}'`);
  await connection.query(`GRANT ${PRIVILEGES} ON *.* TO ${FOLLOWER.user}`);
  await connection.query(`SET GLOBAL max_binlog_size = ${LOG_FILE_BYTES}`);
  const address = { host: url.hostname, port: Number(url.port) };
  // a server that has seen the password needs no RSA key for the next login without TLS
  const first = await mysql.createConnection({ ...address, ...FOLLOWER });
  await first.end();
  const isShoal = await hasExtensions(connection);
  if (isShoal) await createEarlyTables(connection);
  return { ...address, ...FOLLOWER, hasExtensions: isShoal, start: await logPosition(connection) };
}
