/**
 * `npm run bench -- replica [--json] [--transactions 50000] [--rows 100000] [--threads 8] [--cluster]`
 *
 * A MySQL 8.0 source logs sysbench's oltp_write_only while its two replicas are stopped: Shoal, and a MySQL 8.0 with
 * default settings. Then each replica applies the backlog in turn, and the time from START REPLICA until it has
 * executed the last GTID is measured. Both replicas write a binlog of their own.
 */

import { parseArgs } from 'node:util';
import { connect, firstRow, ReplicaPair } from '../../test/ecosystem/sources/replica-pair.ts';
import { startShoal, startShoalCluster, startSource } from '../../test/ecosystem/sources/servers.ts';
import { startMySql } from '../../test/support/mysql-server.ts';
import { cpuMicros, listenerOn } from '../oltp/cpu-time.ts';
import { untilAtRest } from '../oltp/rest.ts';
import { capture } from '../oltp/sysbench.ts';

/** GTIDs, and MySQL's defaults where the test servers have other settings. */
const REPLICA_OPTIONS = [
  '--server-id=3300',
  '--gtid-mode=ON',
  '--enforce-gtid-consistency=ON',
  '--log-bin=binlog',
  '--innodb-flush-log-at-trx-commit=1',
  '--innodb-redo-log-capacity=100M',
];
const CHECKSUM = "SELECT COUNT(*) AS n, SUM(CRC32(CONCAT_WS(',', id, k, c, pad))) AS sum FROM sbtest.sbtest1";

interface Figures {
  readonly transactionsPerSecond: number;
  /** Of the process that serves SQL, which in a cluster is only the gateway. */
  readonly cpuMicrosPerTransaction: number | undefined;
}

async function untilApplied(pair: ReplicaPair): Promise<void> {
  const { gtids } = await pair.sourceEnd();
  while ((await firstRow(pair.replica, `SELECT WAIT_FOR_EXECUTED_GTID_SET('${gtids}', 1) AS late`))['late'] !== 0) {
    const status = await pair.status();
    const error = status['Last_SQL_Error'] || status['Last_IO_Error'];
    if (error) throw new Error(`the replica on port ${pair.replicaPort} has stopped: ${error}`);
  }
}

async function measure(pair: ReplicaPair, transactions: number): Promise<Figures> {
  const pid = listenerOn(pair.replicaPort);
  const [cpuBefore, startMs] = [cpuMicros(pid), performance.now()];
  await pair.onReplica('START REPLICA');
  await untilApplied(pair);
  const seconds = (performance.now() - startMs) / 1000;
  await untilAtRest(pid);
  const cpu = cpuBefore === undefined ? undefined : (cpuMicros(pid) ?? cpuBefore) - cpuBefore;
  const [expected, found] = await Promise.all([pair.source, pair.replica].map((side) => firstRow(side, CHECKSUM)));
  if (JSON.stringify(expected) !== JSON.stringify(found))
    throw new Error(`the replica on port ${pair.replicaPort} differs`);
  return {
    transactionsPerSecond: Math.round(transactions / seconds),
    cpuMicrosPerTransaction: cpu && Math.round(cpu / transactions),
  };
}

export async function runReplicaBench(argv: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      cluster: { type: 'boolean', default: false },
      transactions: { type: 'string', default: '50000' },
      rows: { type: 'string', default: '100000' },
      threads: { type: 'string', default: '8' },
    },
  });
  const servers: { readonly port: number; stop(): Promise<void> }[] = [];
  const pairs = new Map<string, ReplicaPair>();
  try {
    const source = await startSource('mysql8');
    servers.push(source);
    const replicas = {
      shoal: values.cluster ? startShoalCluster : startShoal,
      mysql: () => startMySql(REPLICA_OPTIONS),
    };
    for (const [name, start] of Object.entries(replicas)) {
      const replica = await start();
      servers.push(replica);
      pairs.set(name, await ReplicaPair.open(source.port, replica.port));
    }
    const sysbench = (...args: string[]): Promise<string> =>
      capture('sysbench', [
        ...['oltp_write_only', '--db-driver=mysql', '--mysql-host=127.0.0.1', `--mysql-port=${source.port}`],
        ...['--mysql-user=root', `--table-size=${values.rows}`, ...args],
      ]);
    for (const pair of pairs.values()) await pair.follow();
    const admin = await connect(source.port);
    await admin.query('CREATE DATABASE sbtest');
    await admin.end();
    await sysbench('prepare');
    for (const pair of pairs.values()) {
      await untilApplied(pair);
      await pair.onReplica('STOP REPLICA');
    }
    await sysbench(`--threads=${values.threads}`, `--events=${values.transactions}`, '--time=0', 'run');
    for (const { port } of servers) await untilAtRest(listenerOn(port));
    const figures: Record<string, Figures> = {};
    for (const [name, pair] of pairs) figures[name] = await measure(pair, Number(values.transactions));
    if (values.json) console.log(JSON.stringify(figures));
    else console.table(figures);
    return 0;
  } finally {
    for (const pair of pairs.values()) pair.close();
    for (const server of servers.toReversed()) await server.stop();
  }
}
