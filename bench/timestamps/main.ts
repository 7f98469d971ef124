/**
 * `npm run bench -- timestamps [--json] [--drivers 1] [--seconds 3] [--callers 1000]`
 *
 * Measures the CPU time of TSO requests over gRPC, in PD and in its clients, and estimates the rate that two cores
 * could serve. There are two workloads: large batch requests, as another server would send them, and eight clients with
 * many callers each (as in pd-tso-bench).
 */

import { parseArgs } from 'node:util';
import { defined, realEnv, type Ts } from '../../base/index.ts';
import { GrpcChannel, pdpb } from '../../base/rpc/index.ts';
import { GrpcPdClient } from '../../pd/rpc/index.ts';
import { startCluster } from '../../test/support/cluster-process.ts';
import { leadingDriver } from '../../test/support/cluster-view.ts';
import { cpuMicros } from '../oltp/cpu-time.ts';

interface Report {
  readonly name: string;
  readonly timestamps: number;
  readonly perSecond: number;
  readonly driverMicros: number;
  readonly clientMicros: number;
}

const BATCH = 10_000;
const IN_FLIGHT = 4;
const CLIENTS = 8;
const CORES = 2;

async function measure(name: string, pid: number, run: () => Promise<number>): Promise<Report> {
  const before = defined(cpuMicros(pid), 'this system has /proc');
  const own = process.cpuUsage();
  const startedMs = performance.now();
  const timestamps = await run();
  const perSecond = (timestamps / (performance.now() - startedMs)) * 1000;
  const { user, system } = process.cpuUsage(own);
  const driverMicros = (defined(cpuMicros(pid), 'the driver is still there') - before) / timestamps;
  return { name, timestamps, perSecond, driverMicros, clientMicros: (user + system) / timestamps };
}

/** Requests timestamps in large batches until `endMs`. */
function inBatches(channel: GrpcChannel, clusterId: bigint, endMs: number): Promise<number> {
  const header = pdpb.RequestHeader.create({ clusterId });
  const stream = channel.client(pdpb.PDDefinition).tso();
  let got = 0;
  let underWay = IN_FLIGHT;
  const ask = (): void => {
    stream.send({ header, count: BATCH, dcLocation: '', sequences: [] });
  };
  return new Promise((resolve, reject) => {
    stream.onClose((error) => (error === undefined ? undefined : reject(error)));
    stream.onMessage(({ count }) => {
      got += count;
      if (performance.now() < endMs) ask();
      else if (--underWay === 0) {
        resolve(got);
        stream.end();
      }
    });
    for (let i = 0; i < IN_FLIGHT; i++) ask();
  });
}

async function oneByOne(client: GrpcPdClient, callers: number, endMs: number): Promise<number> {
  let got = 0;
  let greatest = 0n as Ts;
  const caller = async (): Promise<void> => {
    while (performance.now() < endMs) {
      const before = greatest;
      const ts = await client.getTs();
      if (ts <= before) throw new Error(`${ts} came after ${before}`);
      if (ts > greatest) greatest = ts;
      got++;
    }
  };
  await Promise.all(Array.from({ length: callers }, caller));
  return got;
}

export async function runTimestampsBench(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      drivers: { type: 'string', default: '1' },
      seconds: { type: 'string', default: '3' },
      callers: { type: 'string', default: '1000' },
    },
  });
  const cluster = await startCluster({ drivers: Number(flags.drivers), stores: 0, gateways: 0 });
  const endpoints = cluster.drivers.map(({ host, port }) => `${host}:${port}`);
  const { clock, timers } = realEnv;
  const { driver } = await leadingDriver(cluster);
  const channel = new GrpcChannel({ address: `${driver.host}:${driver.port}`, clock });
  const clients: GrpcPdClient[] = [];
  for (let i = 0; i < CLIENTS; i++) clients.push(await GrpcPdClient.connect({ endpoints, clock, timers }));
  const [first] = clients;
  const pid = driver.pid ?? 0;
  const soonMs = (): number => performance.now() + Number(flags.seconds) * 1000;
  const reports = [
    await measure(`${BATCH} at a time`, pid, () => inBatches(channel, first?.clusterId ?? 0n, soonMs())),
    await measure(`${CLIENTS} clients with ${flags.callers} callers each`, pid, async () => {
      const endMs = soonMs();
      const counts = await Promise.all(clients.map((client) => oneByOne(client, Number(flags.callers), endMs)));
      return counts.reduce((sum, count) => sum + count, 0);
    }),
  ];
  channel.close();
  for (const client of clients) await client.close();
  await cluster.stop();
  for (const { name, perSecond, driverMicros, clientMicros } of reports) {
    const busiest = Math.max(driverMicros, clientMicros, (driverMicros + clientMicros) / CORES);
    const possible = 1e6 / busiest;
    if (flags.json) console.log(JSON.stringify({ name, perSecond, driverMicros, clientMicros, possible }));
    else {
      const costs = `${driverMicros.toFixed(4)} µs of the driver, ${clientMicros.toFixed(4)} µs of the clients each`;
      console.log(`${name}: ${Math.round(perSecond)}/s here; ${costs}: ${Math.round(possible)}/s on two idle cores`);
    }
  }
  return 0;
}
